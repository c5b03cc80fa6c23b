// moldau group seek: sets what a group without members has committed; shows it first.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cli/command/context.h"
#include "cli/text/shared.h"

namespace cli {

void add_seek_command(CLI::App& group, Context& context);

// Reads the value of an option that names a position in a partition. Throws a usage Failure.
OffsetSpec parse_position(std::string_view option, const std::string& text);

// TOPIC or TOPIC:PARTITION. Throws a usage Failure.
std::pair<std::string, std::optional<std::int32_t>> parse_topic_partition(const std::string& text);

}  // namespace cli
