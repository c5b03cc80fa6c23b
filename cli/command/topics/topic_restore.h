// moldau topic restore, which brings back one tiered topic as it was at an earlier time.
#pragma once

#include "cli/command/context.h"

namespace cli {

void add_topic_restore_command(CLI::App& topic, Context& context);

}  // namespace cli
