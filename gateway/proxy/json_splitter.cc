#include "gateway/proxy/json_splitter.h"

#include <utility>

#include "common/base/text.h"

namespace gateway::proxy {

void JsonSplitter::feed(std::string_view part) {
  buffer_.erase(0, start_);
  if (start_ > buffer_.size()) buffer_.shrink_to_fit();
  at_ -= std::exchange(start_, 0);
  buffer_.append(part);
}

Try<std::optional<std::string_view>> JsonSplitter::next() {
  for (; at_ < buffer_.size(); ++at_) {
    const char c = buffer_[at_];
    if (depth_ == 0 && base::kWhitespace.contains(c)) {
      ++start_;
    } else if (depth_ == 0 && c != '{') {
      return fail(400, "The body must be JSON objects with nothing but whitespace between them.");
    } else if (at_ - start_ >= object_bytes_max_) {
      return fail(413, "An object is longer than " + std::to_string(object_bytes_max_) + " bytes.");
    } else if (is_in_string_) {
      is_in_string_ = is_escaped_ || c != '"';
      is_escaped_ = !is_escaped_ && c == '\\';
    } else if (c == '"') {
      is_in_string_ = true;
    } else if (c == '{' || c == '[') {
      ++depth_;
    } else if ((c == '}' || c == ']') && --depth_ == 0) {
      const std::size_t start = std::exchange(start_, ++at_);
      return std::string_view(buffer_).substr(start, at_ - start);
    }
  }
  return std::nullopt;
}

}  // namespace gateway::proxy
