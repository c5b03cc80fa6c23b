// Authorizes calls of a controller's methods by the identity in the caller's certificate.
#pragma once

#include <string>

#include "common/base/node_identity.h"

namespace controller::cluster {

// A broker may make any administrative call, because it checks its client's ACLs before it forwards
// one.
bool may_call(const base::NodeIdentity& caller, const std::string& method,
              const std::string& request);

}  // namespace controller::cluster
