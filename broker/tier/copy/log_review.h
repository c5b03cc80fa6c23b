// Applies a topic's total retention and its remote.copy.lag.* configs to a leader's log.
#pragma once

#include "broker/partition/partition.h"
#include "broker/tier/core/manifest.h"

namespace broker::tier {

struct LogReview {
  base::Offset start{0};    // The log should start here, unless it starts later already.
  base::Offset due_end{0};  // The segments that end at or below this have waited long enough.
};

// `manifest` is null unless it is loaded and agrees with the log. This may read time indexes, so it
// runs on a worker thread.
LogReview review_log(Partition& partition, const Manifest* manifest, base::WallMs now);

// Returns whether the topic's segments are due as soon as they are closed.
bool copies_at_once(const config::TopicConfig& config);

}  // namespace broker::tier
