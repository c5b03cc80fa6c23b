#include "common/auth/jaas_file.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace auth {
namespace {

constexpr std::string_view kPlainLoginModule =
    "org.apache.kafka.common.security.plain.PlainLoginModule";

// Reads words, quoted strings and punctuation as Java's StreamTokenizer does.
class JaasScanner {
 public:
  explicit JaasScanner(std::string_view text) : all_(text), rest_(text) { skip_comments(); }

  bool is_at_end() const { return rest_.empty(); }

  bool take(char sign) {
    if (!rest_.starts_with(sign)) return false;
    advance(1);
    return true;
  }

  std::optional<std::string> take_text() {
    if (rest_.starts_with('"') || rest_.starts_with('\'')) return take_quoted();
    const std::string word(rest_.substr(0, rest_.find_first_of(" \t\r\n=;{}\"'/")));
    if (word.empty()) return std::nullopt;
    advance(word.size());
    return word;
  }

  std::unexpected<std::string> error(const std::string& why) const {
    const auto line = std::ranges::count(all_.substr(0, all_.size() - rest_.size()), '\n') + 1;
    return std::unexpected("line " + std::to_string(line) + ": " + why);
  }

 private:
  void advance(std::size_t size) {
    rest_.remove_prefix(size);
    skip_comments();
  }

  // A single slash also begins a comment.
  void skip_comments() {
    while (true) {
      rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
      if (!rest_.starts_with('/')) return;
      const bool is_block = rest_.starts_with("/*");
      const std::size_t end = is_block ? rest_.find("*/", 2) : rest_.find_first_of("\r\n");
      rest_.remove_prefix(end == std::string_view::npos ? rest_.size() : end + (is_block ? 2 : 1));
    }
  }

  // `at` is behind the backslash, and moves to the last character of the escape.
  char escaped(std::size_t& at) const {
    const auto is_octal = [&](std::size_t index) {
      return index < rest_.size() && rest_[index] >= '0' && rest_[index] <= '7';
    };
    if (!is_octal(at)) {
      const std::size_t known = std::string_view("abfnrtv").find(rest_[at]);
      return known == std::string_view::npos ? rest_[at] : "\a\b\f\n\r\t\v"[known];
    }
    const std::size_t last = at + (rest_[at] <= '3' ? 2 : 1);
    int code = rest_[at] - '0';
    while (at < last && is_octal(at + 1)) code = code * 8 + (rest_[++at] - '0');
    return static_cast<char>(code);
  }

  std::optional<std::string> take_quoted() {
    std::string text;
    for (std::size_t at = 1; at < rest_.size() && rest_[at] != '\n'; ++at) {
      if (rest_[at] == rest_.front()) {
        advance(at + 1);
        return text;
      }
      const bool is_escape = rest_[at] == '\\' && at + 1 < rest_.size();
      text += is_escape ? escaped(++at) : rest_[at];
    }
    return std::nullopt;
  }

  std::string_view all_;
  std::string_view rest_;
};

bool is_control_flag(std::string word) {
  for (char& c : word) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return word == "required" || word == "requisite" || word == "sufficient" || word == "optional";
}

std::expected<JaasEntry, std::string> take_entry(JaasScanner& scanner) {
  const auto module = scanner.take_text();
  if (!module) return scanner.error("expected the class name of a module, or }");
  if (!is_control_flag(scanner.take_text().value_or("")))
    return scanner.error("expected required, requisite, sufficient or optional");
  JaasEntry entry{.module = *module};
  while (!scanner.take(';')) {
    const auto name = scanner.take_text();
    if (!name || !scanner.take('=')) return scanner.error("expected name=\"value\" or ;");
    const auto value = scanner.take_text();
    if (!value) return scanner.error("a value is missing, or its quote is not closed");
    entry.options[*name] = *value;
  }
  return entry;
}

}  // namespace

std::expected<JaasSections, std::string> parse_jaas_file(std::string_view text) {
  JaasSections sections;
  for (JaasScanner scanner(text); !scanner.is_at_end();) {
    const auto name = scanner.take_text();
    if (!name || !scanner.take('{')) return scanner.error("expected the name of a section and {");
    const auto [section, is_new] = sections.try_emplace(*name);
    if (!is_new) return scanner.error("an earlier section has the same name");
    while (!scanner.take('}')) {
      auto entry = take_entry(scanner);
      if (!entry) return std::unexpected(entry.error());
      section->second.push_back(*std::move(entry));
    }
    if (!scanner.take(';')) return scanner.error("expected ; after }");
  }
  return sections;
}

JaasOptions plain_users_of(const std::vector<JaasEntry>& section) {
  JaasOptions users;
  for (const JaasEntry& entry : section) {
    if (entry.module != kPlainLoginModule) continue;
    for (const auto& [name, password] : entry.options) {
      if (name.starts_with("user_")) users.try_emplace(name, password);
    }
  }
  return users;
}

std::string in_jaas_quotes(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

std::string plain_jaas_config(const JaasOptions& options) {
  std::string text = std::string(kPlainLoginModule) + " required";
  for (const auto& [name, value] : options)
    text += " " + in_jaas_quotes(name) + "=" + in_jaas_quotes(value);
  return text + ";";
}

}  // namespace auth
