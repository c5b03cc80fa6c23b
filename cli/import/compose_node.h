// Turns one service that ran Kafka into one that runs Moldau. compose.cc decides what belongs
// together.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/import/compose_service.h"

namespace cli {

// Writes into the service's variables what its image took from elsewhere: from a mounted
// server.properties, from its command, and from the image's own defaults.
void gather_settings(ComposeService& service, const Report& report);

// Gives Bitnami's SCRAM users to the controllers of a cluster, which create them.
void share_users(const std::vector<ComposeService*>& nodes, const Report& report);

// Returns the path of a server.properties that is mounted but cannot be read here. The node must
// then read it.
std::optional<std::string> unread_properties(const ComposeService& service);

// Removes the variables that the program would ignore, or refuse without harm to security.
void drop_variables(ComposeService& service, config::Program program, const Report& report);

// Reports whatever would keep the program from starting in that container. Returns its settings.
config::GivenValues check_start(const ComposeService& service, config::Program program,
                                const Report& report);

}  // namespace cli
