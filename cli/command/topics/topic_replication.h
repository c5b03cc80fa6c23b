// `moldau topic alter --replication-factor` starts a reassignment that adds or removes replicas.
#pragma once

#include <cstddef>
#include <string>

#include "cli/command/context.h"

namespace cli {

struct ReplicationOptions {
  std::size_t factor = 0;  // With 0, the replication factor is not changed.
  bool no_wait = false;
  bool yes = false;
};

// A dry run prints the plan. Throws Failure.
void change_replication_factor(Context& context, const std::string& topic,
                               const ReplicationOptions& options, bool dry_run);

}  // namespace cli
