// Asks leaders where their partitions start, end, or reach a time.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cli/client/cluster.h"
#include "cli/text/shared.h"
#include "common/client/offsets.h"

namespace cli {

using client::kEarliest;
using client::kLatest;
using client::OffsetQuery;

// common/client/offsets.h describes these two. The first throws Failure.
client::Offsets list_offsets(Cluster& cluster, TopicInfo topic,
                             const std::vector<OffsetQuery>& queries, bool read_committed);
client::Offsets list_offsets_leniently(Cluster& cluster, const TopicInfo& topic,
                                       std::int64_t timestamp);

struct ResolvedOffset {
  std::int64_t log_start = 0;
  std::int64_t high_watermark = 0;
  std::int64_t offset = 0;  // between the two
};
// Where `spec` is in each of the partitions. It is neither kStored nor kUntil. Throws Failure.
std::vector<ResolvedOffset> resolve_offsets(Cluster& cluster, const TopicInfo& topic,
                                            const std::vector<std::int32_t>& partitions,
                                            const OffsetSpec& spec);

}  // namespace cli
