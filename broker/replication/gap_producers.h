// Finds out which transactions were open where a gap begins, from the batches before it. Both
// functions block, and hold the log's lock only between segments.
#pragma once

#include <functional>

#include "broker/log/compaction/cleaning.h"
#include "common/record/batch_view.h"

namespace broker {

// Calls `take` for the batches in [from, until), of which large ones have only their headers, until
// it returns false. The error ENODATA means that it has reached a gap.
io::IoResult<void> scan_batches(CleanableLog& log, base::Offset from, base::Offset until,
                                const std::function<bool(const record::BatchView&)>& take);

// Gives the log the producers' state at the gap, unless it has it. The error ENODATA means that an
// earlier gap or the bucket has the batches that tell it.
io::IoResult<void> find_producers_at(CleanableLog& log, const Gap& gap, base::WallMs now);

}  // namespace broker
