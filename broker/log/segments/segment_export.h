// The records of one closed segment from some offset on, with everything that a reader needs to use
// them as a segment of their own. A SegmentExporter is taken from the log under the partition's
// lock, and runs without it.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "broker/log/segments/epoch_cache.h"
#include "broker/log/segments/segment.h"
#include "broker/producer/aborted.h"
#include "common/base/bytes.h"
#include "common/base/diag.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/io/disk.h"
#include "common/io/net.h"

namespace broker {

struct SegmentExport {
  // The start is below the offset that was asked for if a batch holds both. It is above it only if
  // the offsets between have no records.
  base::Offset start{0};
  base::Offset end{0};
  io::FileSlice bytes;
  // Both have Kafka's formats, and are relative to `start` and to the first of `bytes`.
  base::Bytes offset_index;
  base::Bytes time_index;
  base::Bytes producers;  // This is the .snapshot file of `end`.
  // These are all that overlap the range, also those whose markers come later, in the markers'
  // order.
  std::vector<AbortedTxn> aborted;
  EpochCache epochs;  // They reach from the log start offset to `end`.
  // If no record has a timestamp, this is the time of the segment's last write.
  base::WallMs largest_timestamp = -1;
  std::uint64_t truncations = 0;  // The export is void once Log::truncations() differs.
};

class SegmentExporter {
 public:
  // Reads the range, verifies every checksum and builds the indexes. It blocks, and fails with
  // EBADMSG at a damaged batch, unless no replica has that intact (recovery/known_damage.h).
  // An export that `until` shortens has no producer snapshot.
  io::IoResult<SegmentExport> run(base::Offset until = base::Offset(INT64_MAX)) &&;

 private:
  friend class Log;
  SegmentExport export_;  // The log sets all but the indexes.
  std::shared_ptr<const Segment> segment_;
  FileCache* files_ = nullptr;
  io::Disk* disk_ = nullptr;
  base::Diag* diag_ = nullptr;
  std::uint32_t index_interval_bytes_ = 0;
};

}  // namespace broker
