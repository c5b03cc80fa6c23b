// Plans a User: first its password, ACLs and quotas in the cluster, then its Secret. This code is
// pure and keeps no state between plans.
#pragma once

#include <optional>
#include <string>

#include "operator/plan/action.h"
#include "operator/plan/security/certificate_issuer.h"
#include "operator/types/cluster.h"

namespace kube {

// A User has this finalizer while it has anything in the cluster, so that this is removed with it.
inline constexpr const char* kUserFinalizer = "moldau.dev/user";

Plan plan_user(const UserHave& have, const CertificateIssuer& issuer, base::WallMs now);

// Returns the prefix of the names that Users of `name_space` may be granted in a Cluster of the
// namespace `home`. Returns nothing if the Cluster does not allow them.
std::optional<std::string> user_prefix(const SecuritySpec& security, const std::string& home,
                                       const std::string& name_space);

}  // namespace kube
