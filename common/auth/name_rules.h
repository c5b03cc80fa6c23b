// ssl.principal.mapping.rules: from the subject of a certificate to the name of a user.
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
  // DEFAULT and RULE:pattern/replacement/[LU], with commas between. The error names the rule.
  static std::expected<NameRules, std::string> parse(std::string_view text);
  // By the first rule that matches the whole subject; nothing when none does.
  std::optional<std::string> user_of(const std::string& subject) const;

 private:
  struct Rule;
  std::vector<std::shared_ptr<const Rule>> rules_;  // null: DEFAULT
};

}  // namespace auth
