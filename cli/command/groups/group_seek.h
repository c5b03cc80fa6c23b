// moldau group seek: sets what a group without members has committed; shows it first.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/command/context.h"

namespace cli {

struct SeekGroupOptions {
  std::string group;
  std::string to;                        // as `moldau consume -o`
  std::optional<std::int64_t> shift_by;  // from the committed offsets, in place of `to`
  std::vector<std::string> topics;  // TOPIC or TOPIC:PARTITION; none = all the group has committed
  bool execute = false;
};

void seek_group(const SeekGroupOptions& options, Context& context);

// TOPIC or TOPIC:PARTITION. Throws a usage Failure.
std::pair<std::string, std::optional<std::int32_t>> parse_topic_partition(const std::string& text);

}  // namespace cli
