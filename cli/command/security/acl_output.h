// Shows ACLs as lines, tables and JSON, always with their pattern type.
#pragma once

#include <string_view>
#include <vector>

#include "cli/command/context.h"
#include "common/auth/acl.h"

namespace cli {

Json acl_as_json(const auth::Acl& acl);
// Prints a table if `done` is empty, and otherwise one line for each ACL that begins with that
// word.
void show_acls(Context& context, const std::vector<auth::Acl>& acls, std::string_view done);

}  // namespace cli
