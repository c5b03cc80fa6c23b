#include "common/text/json_slices.h"

#include <charconv>
#include <cstdint>

#include "common/base/text.h"
#include "common/text/encode.h"
#include "common/text/quantity.h"

namespace text {
namespace {

constexpr std::string_view kEscapeLetters = "\"\\/bfnrt";
constexpr std::string_view kEscapedCharacters = "\"\\/\b\f\n\r\t";

bool is_blank(char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; }

void skip_blanks(std::string_view& rest) {
  while (!rest.empty() && is_blank(rest.front())) rest.remove_prefix(1);
}

bool skip(std::string_view& rest, std::string_view word) {
  if (!rest.starts_with(word)) return false;
  rest.remove_prefix(word.size());
  return true;
}

bool skip_token(std::string_view& rest, char token) {
  skip_blanks(rest);
  if (!rest.starts_with(token)) return false;
  rest.remove_prefix(1);
  return true;
}

bool skip_digits(std::string_view& rest) {
  const std::size_t before = rest.size();
  while (!rest.empty() && rest.front() >= '0' && rest.front() <= '9') rest.remove_prefix(1);
  return rest.size() < before;
}

bool skip_number(std::string_view& rest) {
  skip(rest, "-");
  if (!skip(rest, "0") && !skip_digits(rest)) return false;
  if (skip(rest, ".") && !skip_digits(rest)) return false;
  if (!skip(rest, "e") && !skip(rest, "E")) return true;
  if (!skip(rest, "+")) skip(rest, "-");
  return skip_digits(rest);
}

std::optional<std::uint32_t> take_code_unit(std::string_view& rest) {
  if (!skip(rest, "\\u") || rest.size() < 4) return std::nullopt;
  std::uint32_t unit = 0;
  const char* end = rest.data() + 4;
  if (std::from_chars(rest.data(), end, unit, 16).ptr != end) return std::nullopt;
  rest.remove_prefix(4);
  return unit;
}

// `rest` begins with a backslash. A surrogate is valid only as part of a pair.
std::optional<char32_t> take_escape(std::string_view& rest) {
  if (const std::size_t at =
          rest.size() < 2 ? std::string_view::npos : kEscapeLetters.find(rest[1]);
      at != std::string_view::npos) {
    rest.remove_prefix(2);
    return static_cast<char32_t>(kEscapedCharacters[at]);
  }
  const auto high = take_code_unit(rest);
  if (!high || *high >> 10 == 0x37) return std::nullopt;
  if (*high >> 10 != 0x36) return *high;
  const auto low = take_code_unit(rest);
  if (!low || *low >> 10 != 0x37) return std::nullopt;
  return 0x10000 + ((*high & 0x3FF) << 10 | (*low & 0x3FF));
}

std::optional<std::string_view> take_string(std::string_view& rest) {
  skip_blanks(rest);
  const std::string_view start = rest;
  if (!skip(rest, "\"")) return std::nullopt;
  bool is_ascii = true;
  while (!rest.empty() && rest.front() != '"') {
    const auto byte = static_cast<unsigned char>(rest.front());
    if (byte < 0x20) return std::nullopt;
    if (byte == '\\') {
      if (!take_escape(rest)) return std::nullopt;
    } else {
      is_ascii = is_ascii && byte < 0x80;
      rest.remove_prefix(1);
    }
  }
  if (!skip(rest, "\"")) return std::nullopt;
  const std::string_view slice = start.substr(0, start.size() - rest.size());
  if (is_ascii || is_utf8(slice)) return slice;
  rest = start;
  return std::nullopt;
}

bool skip_scalar(std::string_view& rest) {
  if (rest.starts_with('"')) return take_string(rest).has_value();
  return skip(rest, "true") || skip(rest, "false") || skip(rest, "null") || skip_number(rest);
}

// Calls `visit(name, value)` for the members of an object or the elements of an array, until it
// returns false. A name still has its quotes. Returns whether what it has read is valid.
template <class Visit>
bool visit_children(std::string_view rest, bool is_object, Visit visit) {
  const char closer = is_object ? '}' : ']';
  if (!skip_token(rest, is_object ? '{' : '[')) return false;
  for (bool is_first = true; !skip_token(rest, closer); is_first = false) {
    if (!is_first && !skip_token(rest, ',')) return false;
    const auto name = is_object ? take_string(rest) : std::string_view();
    if (!name || (is_object && !skip_token(rest, ':'))) return false;
    const auto value = take_json_value(rest);
    if (!value) return false;
    if (!visit(*name, *value)) return true;
  }
  return base::trim(rest).empty();
}

struct Step {
  std::string_view value;
  std::size_t name_size = 0;
};

// Finds the child whose name is the longest that the path begins with.
std::optional<Step> first_step(std::string_view json, std::string_view path) {
  std::optional<Step> best;
  if (base::trim(json).starts_with('[')) {
    const std::string_view name = path.substr(0, path.find('.'));
    std::int64_t left = parse_integer(name).value_or(-1);
    const auto count = [&](std::string_view, std::string_view value) {
      if (left == 0) best = Step{.value = value, .name_size = name.size()};
      return left-- > 0;
    };
    return visit_children(json, false, count) ? best : std::nullopt;
  }
  const auto compare = [&](std::string_view quoted, std::string_view value) {
    const std::string name = json_content(quoted).value_or("");
    if (path.starts_with(name) && (path.size() == name.size() || path[name.size()] == '.') &&
        (!best || name.size() >= best->name_size)) {
      best = Step{.value = value, .name_size = name.size()};
    }
    return true;
  };
  return visit_children(json, true, compare) ? best : std::nullopt;
}

}  // namespace

bool is_json(std::string_view text) { return take_json_value(text) && base::trim(text).empty(); }

std::optional<std::string_view> take_json_value(std::string_view& text) {
  skip_blanks(text);
  const std::string_view start = text;
  std::string closers;
  while (true) {
    if (closers.ends_with('}') && !(take_string(text) && skip_token(text, ':')))
      return std::nullopt;
    skip_blanks(text);
    if (text.starts_with('{') || text.starts_with('[')) {
      const char closer = text.front() == '{' ? '}' : ']';
      text.remove_prefix(1);
      if (!skip_token(text, closer)) {
        closers += closer;
        continue;
      }
    } else if (!skip_scalar(text)) {
      return std::nullopt;
    }
    while (!closers.empty() && skip_token(text, closers.back())) closers.pop_back();
    if (closers.empty()) return start.substr(0, start.size() - text.size());
    if (!skip_token(text, ',')) return std::nullopt;
  }
}

std::optional<JsonSlices> json_object_slices(std::string_view json, std::size_t count_max) {
  JsonSlices members;
  const auto add = [&](std::string_view name, std::string_view value) {
    members.emplace_back(json_content(name).value_or(""), value);
    return members.size() < count_max;
  };
  if (!visit_children(json, true, add)) return std::nullopt;
  return members;
}

std::optional<std::vector<std::string_view>> json_array_slices(std::string_view json,
                                                               std::size_t count_max) {
  std::vector<std::string_view> elements;
  const auto add = [&](std::string_view, std::string_view value) {
    elements.push_back(value);
    return elements.size() < count_max;
  };
  if (!visit_children(json, false, add)) return std::nullopt;
  return elements;
}

std::optional<std::string_view> json_slice_at(std::string_view json, std::string_view path) {
  while (const auto step = first_step(json, path)) {
    if (step->name_size == path.size()) return step->value;
    json = step->value;
    path.remove_prefix(step->name_size + 1);
  }
  return std::nullopt;
}

std::optional<std::string> json_content(std::string_view slice) {
  if (slice == "null") return std::nullopt;
  if (slice.size() < 2 || !slice.starts_with('"')) return std::string(slice);
  std::string_view rest = slice.substr(1, slice.size() - 2);
  std::string content;
  while (true) {
    const std::size_t escape = rest.find('\\');
    content += rest.substr(0, escape);
    if (escape == std::string_view::npos) return content;
    rest.remove_prefix(escape);
    const auto point = take_escape(rest);
    if (!point) return content;
    config::append_utf8(*point, content);
  }
}

std::string compact_json(std::string_view json) {
  std::string out;
  bool is_quoted = false;
  bool is_escaped = false;
  for (const char c : json) {
    if (is_quoted || !is_blank(c)) out += c;
    if (c == '"' && !is_escaped) is_quoted = !is_quoted;
    is_escaped = c == '\\' && !is_escaped;
  }
  return out;
}

void append_json_string(std::string_view content, std::string& out) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  out += '"';
  std::size_t copied = 0;
  for (std::size_t at = 0; at < content.size(); ++at) {
    const auto byte = static_cast<unsigned char>(content[at]);
    if (byte >= 0x20 && byte != '"' && byte != '\\') continue;
    out.append(content.substr(copied, at - copied)) += '\\';
    copied = at + 1;
    if (const std::size_t known = kEscapedCharacters.find(content[at]);
        known != std::string_view::npos) {
      out += kEscapeLetters[known];
    } else {
      out.append("u00").append({kDigits[byte >> 4], kDigits[byte & 0xF]});
    }
  }
  out.append(content.substr(copied)) += '"';
}

}  // namespace text
