// Who may call which of a controller's methods, by the identity in its certificate.
#pragma once

#include <string>

#include "common/base/node_identity.h"

namespace controller::cluster {

// Brokers check their clients' ACLs before they call for them.
bool may_call(const base::NodeIdentity& caller, const std::string& method,
              const std::string& request);

}  // namespace controller::cluster
