#include "common/config/load/text_file.h"

namespace config {

void append_utf8(char32_t point, std::string& to) {
  const int more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  constexpr char32_t kMarks[] = {0, 0xC0, 0xE0, 0xF0};
  to += static_cast<char>(kMarks[more] | point >> (6 * more));
  for (int i = more - 1; i >= 0; --i) to += static_cast<char>(0x80 | (point >> (6 * i) & 0x3F));
}

void TextDecoder::add(std::string_view bytes, bool is_last, std::string& to) {
  held_ += bytes;
  if (form_ == Form::kUnknown) {
    if (!is_last && held_.size() < 3 && !held_.contains('\n')) return;
    form_ = held_.starts_with("\xFF\xFE")   ? Form::kLittleEnd
            : held_.starts_with("\xFE\xFF") ? Form::kBigEnd
                                            : Form::kBytes;
    held_.erase(0, form_ != Form::kBytes ? 2 : held_.starts_with("\xEF\xBB\xBF") ? 3 : 0);
  }
  const auto unit = [this](std::size_t at) -> char32_t {
    const std::size_t high = form_ == Form::kLittleEnd ? at + 1 : at;
    return static_cast<unsigned char>(held_[high]) * 256U +
           static_cast<unsigned char>(held_[high ^ 1]);
  };
  std::size_t at = 0;
  for (; form_ != Form::kBytes && at + 2 <= held_.size(); at += 2) {
    char32_t point = unit(at);
    if (point >> 10 == 0x36) {  // This is the first half of a surrogate pair.
      if (at + 4 > held_.size()) break;
      if (unit(at + 2) >> 10 == 0x37)
        point = 0x10000 + ((point & 0x3FF) << 10 | (unit(at += 2) & 0x3FF));
    }
    append_utf8(point, to);
  }
  held_.erase(0, at);
  if (form_ != Form::kBytes && !is_last) return;
  to += held_;
  held_.clear();
}

std::string decoded_text(std::string_view bytes) {
  std::string text;
  TextDecoder().add(bytes, true, text);
  return text;
}

std::string with_line_feeds(std::string text) {
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\r' && (at + 1 == text.size() || text[at + 1] != '\n')) text[at] = '\n';
  }
  return text;
}

}  // namespace config
