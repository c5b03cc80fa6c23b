// How this client proves who it is, and whom it trusts. Has secrets: never printed.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "common/auth/scram.h"

namespace host {
class TlsContext;
}  // namespace host

namespace cli {

struct Security {
  std::shared_ptr<const host::TlsContext> tls;  // null: plain
  std::optional<auth::Mechanism> mechanism;     // nothing: no SASL
  std::string client_id = "moldau-cli";
  std::string user;
  std::string password;
  std::string token_file;   // read at every login: Kubernetes replaces it
  std::string node_folder;  // an operator's certificate, for controllers
};

}  // namespace cli
