// Checks whether ACLs match what their author meant, and what they decide. This code is pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/auth/acl.h"

namespace cli {

// Returns "literal" or "prefixed".
std::string pattern_type_of(const auth::Acl& acl);
// Returns the name, with a star after a prefix.
std::string name_as_typed(const auth::Acl& acl);
// Returns a text such as "allow User:alice Read on Topic orders-* (prefixed)".
std::string acl_in_words(const auth::Acl& acl);

// Returns why no topic can match the ACL. Returns nothing if one can, or if the ACL is not for
// topics.
std::optional<std::string> why_acl_never_matches(const auth::Acl& acl);
// Returns a warning about a name that looks like a regular expression or a list.
std::optional<std::string> acl_name_warning(const auth::Acl& acl);
// Returns a warning about a principal that is not among the users with a password.
std::optional<std::string> acl_user_warning(const std::string& principal,
                                            const std::vector<std::string>& users);

struct AclDecision {
  bool allowed = false;
  std::string why;
  const auth::Acl* rule = nullptr;  // It points into the ACLs that were given.
};
// Decides whether a broker authorizes `asked`. `settings` are its super.users and
// allow.everyone.if.no.acl.found.
AclDecision decide_access(const std::vector<auth::Acl>& acls, const auth::Acl& asked,
                          std::map<std::string, std::string>& settings);

}  // namespace cli
