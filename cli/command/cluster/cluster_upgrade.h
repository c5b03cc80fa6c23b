// `moldau cluster upgrade` shows and finalizes the feature version. That version decides what the
// cluster stores, and so which releases can run in it.
#pragma once

#include "cli/command/context.h"

namespace cli {

void add_upgrade_commands(CLI::App& cluster, Context& context);

}  // namespace cli
