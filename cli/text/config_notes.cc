#include "cli/text/config_notes.h"

#include <fmt/format.h>

#include <utility>

#include "cli/text/shared.h"
#include "common/config/def.h"

namespace cli {

std::optional<std::string> topic_config_note(const std::string& name, const std::string& value,
                                             std::size_t replicas) {
  const config::Def* def = config::find(config::Resource::kTopic, name);
  if (def != nullptr && def->effect == config::Effect::kHarmless && def->default_value != value) {
    return fmt::format("{} has no effect in Moldau{}", name,
                       name.starts_with("flush.")
                           ? "; moldau.durability controls when records are flushed to disk"
                           : "");
  }
  const std::int64_t number = parse_integer(value).value_or(-1);
  if (name == "min.insync.replicas" && replicas > 0 && std::cmp_greater(number, replicas)) {
    return fmt::format(
        "min.insync.replicas={0} exceeds the replication factor, so it acts as {1}: writes with "
        "acks=all fail whenever a replica is down",
        number, replicas);
  }
  if (name == "retention.ms" && number > 0 && number < 1000) {
    return fmt::format(
        "retention.ms={0} keeps records for {0} milliseconds; for {0} days, write "
        "retention.ms={0}d",
        number);
  }
  if (name == "retention.bytes" && number > 0 && number < 1000) {
    return fmt::format(
        "retention.bytes={0} keeps {0} bytes of each partition; for {0} gigabytes, write "
        "retention.bytes={0}GB",
        number);
  }
  return std::nullopt;
}

}  // namespace cli
