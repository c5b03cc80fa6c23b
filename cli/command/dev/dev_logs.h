// `moldau dev logs` prints the logs of the nodes of a cluster on this machine.
#pragma once

#include <cstddef>

#include "cli/command/context.h"
#include "cli/dev/dev_list.h"

namespace cli {

struct DevLogOptions {
  std::size_t lines = 20;  // This many lines are shown for each node.
  bool follow = false;
};

// With several members, each line begins with its node. Throws Failure.
void show_dev_logs(const DevMembers& members, const DevLogOptions& options, Context& context);

}  // namespace cli
