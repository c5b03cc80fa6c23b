// The counters of one shard of the group coordinator, and the metrics that export them.
#pragma once

#include <cstdint>

#include "common/base/metric_row.h"

namespace broker::group {

struct Stats {
  std::uint64_t rebalances = 0;
  std::uint64_t streams_rebalances = 0;
  std::uint64_t streams_topic_creation_failures = 0;
  std::uint64_t offset_commits = 0;  // Each partition of a commit counts.
  std::uint64_t offsets_expired = 0;
  std::uint64_t members_expired = 0;
  std::uint64_t share_rebalances = 0;
  std::uint64_t share_state_failures = 0;
};

inline constexpr base::MetricRow<Stats> kMetrics[] = {
    {"moldau_group_rebalances_total", "Group rebalances started.", &Stats::rebalances},
    {"moldau_streams_group_rebalances_total", "Task assignments computed for Streams groups.",
     &Stats::streams_rebalances},
    {"moldau_streams_group_topic_creation_failures_total",
     "Attempts to create the internal topics of a Streams group that failed or were denied.",
     &Stats::streams_topic_creation_failures},
    {"moldau_group_offset_commits_total", "Offsets that groups committed.", &Stats::offset_commits},
    {"moldau_group_offsets_expired_total", "Committed offsets that expired.",
     &Stats::offsets_expired},
    {"moldau_group_members_expired_total", "Group members that were removed after a timeout.",
     &Stats::members_expired},
    {"moldau_share_group_rebalances_total", "Assignments computed for share groups.",
     &Stats::share_rebalances},
    {"moldau_share_group_state_failures_total",
     "Failed attempts to initialize or delete the state of a share group's partitions.",
     &Stats::share_state_failures},
};

}  // namespace broker::group
