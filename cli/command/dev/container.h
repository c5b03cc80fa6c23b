// These commands are for containers, whose image has no shell. One is a health check, and the other
// issues the certificates of all nodes in one step.
#pragma once

#include <CLI/App.hpp>

#include "cli/command/context.h"

namespace cli {

// Call it after add_cert_commands().
void add_container_commands(CLI::App& root, Context& context);

}  // namespace cli
