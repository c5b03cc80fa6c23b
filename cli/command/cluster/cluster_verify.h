// Implements `moldau cluster verify`, which compares the replicas of each partition (cli/verify).
#pragma once

#include <CLI/App.hpp>

#include "cli/command/context.h"

namespace cli {

void add_verify_command(CLI::App& cluster, Context& context);

}  // namespace cli
