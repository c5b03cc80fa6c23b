// Finds the segments that a partition had at an earlier time. They are those of the manifest of
// that time, and the records of later uploads whose timestamps are not after it. It only reads.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/tier/undo/undo_context.h"

namespace broker::tier {

struct PastPartition {
  enum class End : std::uint8_t {
    kExact,     // The next record is from after the time.
    kOpen,      // The bucket has no further record.
    kDiverged,  // The partition's later records do not continue these.
  };
  Manifest manifest;
  End end = End::kOpen;
  std::vector<MissingRange> missing;
  std::vector<OffsetRange> unlisted;  // No segment had these, and the entry before each spans it.
  bool ends_by_timestamps = false;    // Neither uploads nor backups show exactly where it ended.
};

struct PastQuery {
  SegmentOrigin origin;
  // The first one owned the prefix at the time, and is cut off there. The others are its ancestors.
  std::vector<meta::BucketAncestor> generations;
  // The backup of that time shows that the log's start and end were at least these.
  base::Offset start_min{0};
  base::Offset end_min{0};
  std::vector<MissingRange> given_up;     // The source's own losses name these.
  base::Offset end_max{INT64_MAX};        // A later backup shows that the log had not passed this.
  base::Offset replaced_from{INT64_MAX};  // A later unclean election gave these to other records.
};
io::Task<CopyResult<PastPartition>> find_past_partition(UndoContext* context, PastQuery query);

}  // namespace broker::tier
