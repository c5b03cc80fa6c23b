// Interprets the security settings in the properties of a Java or librdkafka client. It is pure,
// and reads none of the files that they name. No error quotes a secret.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/auth/scram.h"
#include "common/config/tls_settings.h"

namespace config {

using ClientProperties = std::map<std::string, std::string, std::less<>>;

struct ClientPropertyError {
  std::string what;
  std::string hint;  // It says what to do, and may be empty.
};

// It contains secrets, so it is never printed.
struct ClientSecurity {
  std::optional<TlsSettings> tls;
  std::optional<auth::Mechanism> mechanism;  // Without it, the client does not use SASL.
  std::string user;
  std::string password;                      // It may be missing.
  std::optional<std::string> password_file;  // It overrides `password`.
  std::string token_file;
};
std::expected<ClientSecurity, ClientPropertyError> client_security(const ClientProperties& all);

// A file may have keys for other clients. They are ignored, unless they concern security.
std::expected<void, ClientPropertyError> check_client_key(const std::string& key, bool is_in_file);
// Sets the key, and removes the other client's key for the same setting.
void put_client_property(ClientProperties& to, const std::string& key, const std::string& value);
// Returns true if the key's value is a path.
bool is_client_path_key(std::string_view key);

// Authentication uses TLS unless security.protocol says otherwise.
std::string client_protocol(const ClientProperties& all);
// `part` is "username" or "password".
std::expected<std::string, ClientPropertyError> client_sasl_value(const ClientProperties& all,
                                                                  const std::string& part);

}  // namespace config
