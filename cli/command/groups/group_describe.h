// moldau group describe: members, what they read, and how far behind they are.
#pragma once

#include <string>
#include <vector>

#include "cli/command/context.h"
#include "common/admin/groups.h"

namespace cli {

struct DescribeGroupOptions {
  std::vector<std::string> names;
  bool members = false;
  bool in_flight = false;
  bool topology = false;
  bool wide = false;
};

void describe_groups(const DescribeGroupOptions& options, Context& context);

// Returns the group without its partitions. Throws a Failure, which suggests similar names.
admin::Group find_group(Context& context, const std::string& name);

}  // namespace cli
