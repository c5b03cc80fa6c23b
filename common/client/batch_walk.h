// The records of a fetched run of batches, as a consumer sees them: without control batches, and
// without those of aborted transactions. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"
#include "common/client/error.h"
#include "common/client/limits.h"
#include "common/client/record.h"

namespace client {

struct AbortedRange {
  std::int64_t producer_id = 0;
  std::int64_t first_offset = 0;
};

struct WalkResult {
  // Where reading goes on: behind the last batch or record seen, also when nothing was shown.
  std::int64_t next = 0;
  std::int32_t leader_epoch = -1;  // The record before `next` has it, if the walk has advanced.
  bool stopped = false;            // by the sink
};

// A reader with little memory lowers these. The walk fails at a batch or record that exceeds them.
struct WalkLimits {
  std::size_t decompressed_size_max = kDecompressedBytesMax;
  // It counts the key, the value and the headers, including the memory that each header takes.
  std::size_t record_size_max = SIZE_MAX;
  std::string_view hint;  // It becomes the hint of that error.
};

// Shows records from offset `from` on. `message` carries what is the same for all (topic,
// partition). The sink says whether to go on; its views live until it returns. The error is
// kCorruptBatch or kBatchTooLarge, and names the batch.
Try<WalkResult> walk_batches(base::BytesView bytes, std::int64_t from,
                             std::vector<AbortedRange> aborted, FetchedRecord message,
                             const std::function<bool(const FetchedRecord&)>& sink,
                             const WalkLimits& limits = {});

}  // namespace client
