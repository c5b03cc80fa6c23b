// What the share partitions of one reactor count for /metrics. Its thread writes, and any reads.
#pragma once

#include <array>
#include <cstdint>

#include "broker/share/core/acknowledgement.h"
#include "common/base/histogram.h"
#include "common/base/metric_row.h"

namespace broker::share {

// Counts the records that a group has finished although no consumer accepted them.
struct Dropped {
  std::int64_t exhausted = 0;  // They reached the delivery limit.
  std::int64_t rejected = 0;
  std::int64_t removed = 0;  // These offsets fell below the start of the log.

  friend bool operator==(const Dropped&, const Dropped&) = default;
};

struct Stats {
  base::Counter acquired;
  base::Counter redelivered;
  base::Counter locks_expired;
  base::Counter given_up;
  base::Counter dead_letters;
  base::Counter dead_letter_failures;
  base::Counter write_failures;
  std::array<base::Counter, kAcknowledgeTypeCount> acknowledged;
};

inline constexpr base::MetricRow<Stats, base::Counter> kShareMetrics[] = {
    {"moldau_share_records_acquired_total",
     "Records that were delivered to consumers of share groups.", &Stats::acquired},
    {"moldau_share_records_redelivered_total",
     "Deliveries to share groups that were not the first of their record.", &Stats::redelivered},
    {"moldau_share_locks_expired_total", "Records whose lock expired before an acknowledgement.",
     &Stats::locks_expired},
    {"moldau_share_records_given_up_total", "Records that reached share.delivery.count.limit.",
     &Stats::given_up},
    {"moldau_share_dead_letters_total",
     "Records that were archived after their copy to a dead-letter topic.", &Stats::dead_letters},
    {"moldau_share_dead_letter_failures_total", "Failed attempts to write to a dead-letter topic.",
     &Stats::dead_letter_failures},
    {"moldau_share_write_failures_total",
     "Writes of a share partition's state that the share coordinator did not confirm.",
     &Stats::write_failures},
};

}  // namespace broker::share
