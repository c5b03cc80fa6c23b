// The commands that work on a bucket without a cluster.
#pragma once

#include "cli/command/context.h"

namespace cli {

void add_bucket_commands(CLI::App& root, Context& context);

}  // namespace cli
