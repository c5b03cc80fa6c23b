// Reads the batches of a remote segment in pieces, and verifies their checksums and offsets. It
// lives on the home executor, and the checks run on worker threads.
#pragma once

#include <cstdint>
#include <string>

#include "broker/tier/undo/undo_context.h"

namespace broker::tier {

class SegmentScan {
 public:
  // `context` and `objects` outlive it.
  SegmentScan(UndoContext& context, PartitionObjects& objects, const RemoteSegment& segment,
              base::WallMs time_ms = 0)
      : context_(context),
        objects_(objects),
        segment_(segment),
        time_ms_(time_ms),
        seen_{.end = segment.start, .end_at_time = segment.start} {}

  struct Seen {
    std::uint64_t size = 0;
    std::uint32_t checksum = 0;  // This is the CRC32C of those bytes.
    base::Offset end{0};
    base::Offset end_at_time{0};  // The last batch without a timestamp after `time_ms` ends here.
  };
  const Seen& seen() const { return seen_; }
  bool is_done() const { return seen_.size == segment_.size; }
  // Returns the next whole batches. It waits out an outage.
  io::Task<CopyResult<std::string>> next();

 private:
  io::Task<CopyResult<std::string>> try_next();

  UndoContext& context_;
  PartitionObjects& objects_;
  const RemoteSegment segment_;
  const base::WallMs time_ms_;
  Seen seen_;
};

}  // namespace broker::tier
