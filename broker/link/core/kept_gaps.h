// A reverse link keeps the records that both clusters share, and so also the gaps among them. The
// source may have copied those records before they were lost here, and would then have the only
// copy. An acknowledged loss is therefore reported again, before that source is deleted. It is
// pure.
#pragma once

#include <string>
#include <vector>

#include "common/meta/tier/loss.h"

namespace broker {

// Returns the losses to record for a partition that has `losses`, and the offsets [start, end).
std::vector<meta::Loss> losses_for_kept_gaps(const std::vector<meta::Loss>& losses,
                                             base::Offset start, base::Offset end,
                                             const std::string& link);

}  // namespace broker
