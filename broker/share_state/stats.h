// The counters of the share coordinator.
#pragma once

#include <cstdint>

#include "common/base/metric_row.h"

namespace broker::share_state {

struct Stats {
  std::uint64_t writes = 0;
  std::uint64_t snapshots = 0;
  std::uint64_t fenced = 0;
  std::uint64_t prunes = 0;
};
inline constexpr base::MetricRow<Stats> kMetrics[] = {
    {"moldau_share_coordinator_writes_total", "Writes that the share coordinator accepted.",
     &Stats::writes},
    {"moldau_share_coordinator_snapshots_total", "Snapshots written to __share_group_state.",
     &Stats::snapshots},
    {"moldau_share_coordinator_fenced_total",
     "Requests that the share coordinator refused because of their leader epoch or state epoch.",
     &Stats::fenced},
    {"moldau_share_coordinator_prunes_total",
     "Times that the old records of a partition of __share_group_state were given up for deletion.",
     &Stats::prunes},
};

}  // namespace broker::share_state
