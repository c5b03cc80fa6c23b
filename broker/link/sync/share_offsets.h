// What differs for share groups when a link follows them. Of their state, only the start offsets
// are copied, so records that were finished above those are delivered again.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "broker/link/core/share_configs.h"
#include "broker/link/sync/cluster_reads.h"

namespace broker {

enum class ShareStartKind : std::uint8_t {
  kUnmarked,
  kMarked,
  kRaised,  // It is marked too, unless workers have got records from there on, whose states stay.
};
// Sets start offsets in one attempt. The offset -1 removes a start. It fails with NON_EMPTY_GROUP
// while members read the topic, or without a mark any topic. The client outlives the task.
io::Task<client::Try<void>> set_share_starts(client::Client& local, std::int32_t coordinator,
                                             std::string group, client::Positions starts,
                                             ShareStartKind kind = ShareStartKind::kMarked);

// The list is empty if the source lacks the API.
io::Task<client::Try<std::vector<std::string>>> list_configured_groups(client::Client& source);
// Returns the configs that are set for the group, and the source's defaults that differ from
// `defaults`. The clients outlive these tasks.
io::Task<client::Try<SourceShareConfigs>> read_share_configs(client::Client& source,
                                                             std::string group,
                                                             meta::Configs defaults);
// Returns the error for the first of these groups whose configs cannot be read.
io::Task<client::Try<void>> probe_share_configs(client::Client& source,
                                                std::set<std::string> groups);
// An empty value deletes its config.
io::Task<client::Try<void>> set_share_configs(client::Client& local, std::string group,
                                              meta::Configs configs);

// Gives a start to each copied partition of the group's topics that has none at the source, because
// share.auto.offset.reset could skip its records. That is 0, or the start that it has here: Apache
// Kafka also reports none if it cannot read the state.
void add_missing_share_starts(const meta::Link& link, const meta::Image& image,
                              const GroupOffsets& here, GroupOffsets& source);

}  // namespace broker
