#include "common/auth/jaas.h"

#include "common/base/text.h"

namespace auth {
namespace {

// Images write variables into a properties file, so values may have its line continuations.
std::string_view without_blanks(std::string_view text) {
  text = base::trim(text);
  while (text.starts_with('\\') && text.find_first_of(" \t\r\n") == 1)
    text = base::trim(text.substr(1));
  return text;
}

// Removes a word or a quoted string from the front of `text`, and returns it.
std::optional<std::string> take_word(std::string_view& text) {
  text = without_blanks(text);
  std::string word;
  if (!text.starts_with('"') && !text.starts_with('\'')) {
    word = text.substr(0, text.find_first_of(" \t\r\n=;"));
    text = without_blanks(text.substr(word.size()));
    return word.empty() ? std::nullopt : std::optional(word);
  }
  for (std::size_t at = 1; at < text.size(); ++at) {
    if (text[at] == text.front()) {
      text = without_blanks(text.substr(at + 1));
      return word;
    }
    if (text[at] == '\\' && at + 1 < text.size()) ++at;
    word += text[at];
  }
  return std::nullopt;
}

}  // namespace

std::optional<JaasOptions> parse_jaas(std::string_view text) {
  const auto module = take_word(text);
  const auto flag = take_word(text);
  if (!module || !flag) return std::nullopt;
  JaasOptions options;
  while (!text.empty() && text != ";") {
    const auto key = take_word(text);
    if (!key || !text.starts_with('=')) return std::nullopt;
    text.remove_prefix(1);
    const auto value = take_word(text);
    if (!value) return std::nullopt;
    options[*key] = *value;
  }
  return options;
}

}  // namespace auth
