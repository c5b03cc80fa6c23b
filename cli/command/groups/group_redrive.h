// moldau group redrive: sends the dead letters of a share group back to their topics.
#pragma once

#include "cli/command/context.h"

namespace cli {

void add_redrive_command(CLI::App& group, Context& context);

}  // namespace cli
