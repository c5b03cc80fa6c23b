// Parses the JAAS files that -Djava.security.auth.login.config names. They have sections of the
// form `Name { Module required option="value" ...; ... };`, with Java's comments and escapes. Pure.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/auth/jaas.h"

namespace auth {

struct JaasEntry {
  std::string module;
  JaasOptions options;
};
using JaasSections = std::map<std::string, std::vector<JaasEntry>, std::less<>>;

// An error names the line, but never quotes it.
std::expected<JaasSections, std::string> parse_jaas_file(std::string_view text);

// Returns the user_NAME options of the section's PlainLoginModule entries. The first entry for a
// name wins.
JaasOptions plain_users_of(const std::vector<JaasEntry>& section);

// Returns the text in double quotes, with its quotes and backslashes escaped.
std::string in_jaas_quotes(std::string_view text);

// Returns a sasl.jaas.config value for SASL/PLAIN, from which parse_jaas() reads the same options.
std::string plain_jaas_config(const JaasOptions& options);

}  // namespace auth
