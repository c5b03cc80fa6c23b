#include "cli/command/security/acl_output.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <string>

#include "cli/command/security/acl_checks.h"
#include "common/cli/table.h"

namespace cli {

Json acl_as_json(const auth::Acl& acl) {
  return {{"principal", acl.principal},
          {"permission", acl.permission == auth::Permission::kDeny ? "deny" : "allow"},
          {"operation", name(acl.operation)},
          {"resource", name(acl.resource)},
          {"name", acl.name},
          {"prefixed", acl.pattern == auth::Pattern::kPrefixed},
          {"pattern_type", pattern_type_of(acl)},
          {"host", acl.host}};
}

void show_acls(Context& context, const std::vector<auth::Acl>& acls, std::string_view done) {
  Table table({{"PRINCIPAL"},
               {"PERMISSION"},
               {"OPERATION"},
               {"RESOURCE"},
               {"NAME"},
               {"HOST"},
               {"PATTERN"}});
  Json all = Json::array();
  std::string lines;
  for (const auth::Acl& acl : acls) {
    all.push_back(acl_as_json(acl));
    lines += fmt::format("{}: {}\n", done, escape_control(acl_in_words(acl)));
    table.add({acl.principal, acl.permission == auth::Permission::kDeny ? "deny" : "allow",
               std::string(name(acl.operation)), std::string(name(acl.resource)),
               name_as_typed(acl), acl.host, pattern_type_of(acl)});
  }
  if (context.json()) return context.print_json(all);
  if (acls.empty()) return context.remark("no ACLs match");
  context.print(done.empty() ? table.draw(context.color()) : lines);
}

}  // namespace cli
