// A reverse link keeps the records that both clusters share, and so also the gaps among them. The
// source may have copied those records before they were lost here, and would then have the only
// copy. Each gap is therefore reported again, before that source is deleted. It is pure.
#pragma once

#include <string>
#include <vector>

#include "common/meta/tier/loss.h"

namespace broker {

// Returns the losses to record for a partition that has `losses`. The source's log begins at
// `start`, and the link copies the records from `end` on. The mirror's `promoted_epoch` tells one
// reversal from the next.
std::vector<meta::Loss> losses_for_kept_gaps(const std::vector<meta::Loss>& losses,
                                             base::Offset start, base::Offset end,
                                             const std::string& link,
                                             base::LeaderEpoch promoted_epoch);

}  // namespace broker
