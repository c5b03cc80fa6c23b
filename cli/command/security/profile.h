// A profile has a cluster's address and the credentials for it, under the keys of the Java and
// librdkafka clients. All functions throw Failure.
#pragma once

#include <string>
#include <vector>

#include "cli/client/security.h"
#include "common/cli/properties.h"

namespace cli {

// `profile` is a name in the file of profiles, the path of a properties file, or empty. `sets` are
// the values of -X.
Properties load_profile(const std::string& profile, const std::vector<std::string>& sets);
// Asks on the terminal for a password that is needed and not there, if `may_ask`.
Security security_of(const Properties& profile, bool may_ask);
// Reads a secret from the terminal without echo. Returns nothing if there is no terminal.
std::optional<std::string> ask_secret(const std::string& question);

}  // namespace cli
