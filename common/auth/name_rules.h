// Implements ssl.principal.mapping.rules, which map the subject of a certificate to a user name.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace auth {

class NameRules {
 public:
  // `text` is a comma-separated list of DEFAULT and RULE:pattern/replacement/[LU]. An error names
  // the rule.
  static std::expected<NameRules, std::string> parse(std::string_view text);
  // Applies the first rule that matches the whole subject. Returns nothing if no rule does.
  std::optional<std::string> user_of(const std::string& subject) const;

 private:
  struct Rule;
  std::vector<std::shared_ptr<const Rule>> rules_;  // A null entry stands for DEFAULT.
};

}  // namespace auth
