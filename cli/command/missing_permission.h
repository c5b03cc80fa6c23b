// Says which permission on the cluster a command lacks. Kafka's error code does not.
#pragma once

#include <string>

#include "cli/client/client_error.h"

namespace cli {

// Other errors are left unchanged. `action` is the subject of a sentence.
inline void name_missing_permission(ClientError& error, const std::string& action,
                                    const std::string& operation) {
  if (error.code != wire::ErrorCode::kClusterAuthorizationFailed) return;
  error.what = action + " requires the " + operation +
               " permission on the cluster (CLUSTER_AUTHORIZATION_FAILED)";
  error.hint =
      "the user is not authorized for this; an administrator can run `moldau acl allow USER "
      "--cluster --operation " +
      operation + "`";
}

}  // namespace cli
