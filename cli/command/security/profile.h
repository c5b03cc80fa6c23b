// Profiles: where a cluster is and how to get in, under the keys of Java's and librdkafka's
// clients. All throw Failure.
#pragma once

#include <string>
#include <vector>

#include "cli/client/security.h"
#include "cli/text/properties.h"

namespace cli {

// `profile`: a name in the file of profiles, a file of its own, or empty. `sets` are those of -X.
Properties load_profile(const std::string& profile, const std::vector<std::string>& sets);
// Asks on the terminal for a password that is needed and not there, if `may_ask`.
Security security_of(const Properties& profile, bool may_ask);
// Without showing it. Nothing where there is no terminal.
std::optional<std::string> ask_secret(const std::string& question);

}  // namespace cli
