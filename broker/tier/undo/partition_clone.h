// Copies the segments of a manifest into the folder of another topic, and writes a manifest there.
// The key of each copy follows from its content, so a repetition skips what is there already, and a
// late request of an earlier attempt changes nothing.
#pragma once

#include <vector>

#include "broker/tier/undo/undo_context.h"

namespace broker::tier {

struct CloneOrder {
  SegmentOrigin source;
  SegmentOrigin target;
  Manifest manifest;
  // The new manifest gets this name. Its leader epoch is above zero, and each attempt has a greater
  // name than the one before.
  ManifestName name;
  base::WallMs now = 0;
  std::vector<OffsetRange> unlisted;  // These are those of PastPartition.
};

struct ClonedPartition {
  Manifest manifest;
  std::vector<MissingRange> missing;  // The objects of these segments are missing or damaged.
};

io::Task<CopyResult<ClonedPartition>> clone_partition(UndoContext* context, CloneOrder order);

}  // namespace broker::tier
