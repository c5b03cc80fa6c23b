// The values that go into and come out of Log::append() and Log::read().
#pragma once

#include <cstdint>

#include "common/base/ids.h"
#include "common/io/net.h"

namespace broker {

struct AppendResult {
  base::Offset first{-1};  // base offset of the first batch
  base::Offset end{-1};    // one beyond the last record
  std::uint64_t bytes = 0;
  bool rolled = false;  // a segment was closed: a flush will seal it (Flusher::request_sync)
};

struct ReadSpec {
  base::Offset from;
  base::Offset upper_bound;  // exclusive: nothing of a batch at or above it is returned
  std::uint64_t bytes_max = 0;
  bool at_least_one_batch = true;  // even if it is larger than bytes_max
  bool may_block = false;          // read index and headers from the medium if they are not cached
};

// A run of bytes of one segment, from the start of a batch. Among small batches the last one may be
// cut short when bytes_max says so (clients drop it); the first never is.
struct LogSlice {
  io::FileSlice bytes;           // length 0: nothing to read
  base::Offset base_offset{-1};  // of the first batch; at or below `from`
  base::Offset end_bound{-1};    // no offset of the slice is at or above it
  bool ends_at_bound = false;    // the slice was not cut: it reaches upper_bound or segment end
  // Not answered: what is needed to find the place is not in memory. `bytes` names what to prefetch
  // (File::prefetch, off the reactor) before asking again.
  bool cold = false;
};

}  // namespace broker
