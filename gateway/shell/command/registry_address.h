// Decides which registry `moldau` talks to, and with which credentials. The functions throw
// cli::Failure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/cli/properties.h"
#include "common/host/http/http_client.h"

namespace gateway::command {

using cli::Properties;

// Returns an empty string for a missing key.
const std::string& value_in(const Properties& values, std::string_view key);

// It has secrets, so it is never printed.
struct RegistryAddress {
  std::vector<std::string> urls;  // They are tried in order, and have no slash at the end.
  bool is_guessed = false;
  bool withholds_credentials = false;
  std::string basic_credentials;  // It is user:password, or empty.
  std::string token_file;
};

// `settings` are the arguments of the operation "connect" in session.h.
RegistryAddress registry_address(const Properties& settings);
// Takes the keys that begin with schema.registry.ssl. if there are any, and else the brokers' ones.
host::HttpTlsOptions registry_tls(const Properties& settings);

}  // namespace gateway::command
