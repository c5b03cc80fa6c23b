// A transaction that is open before a gap may have lost its marker there. A copy of the log would
// end it with its producer's next marker, and could commit aborted records. So the last offsets of
// the gap become a segment with such markers. The copier and the restore of a topic both build it
// here.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/tier/copy/partition_objects.h"

namespace broker::tier {

struct MarkerQuery {
  std::shared_ptr<const Manifest> manifest;  // It has the segment before the gap.
  OffsetRange gap;
  std::vector<RemoteEpoch> epochs;  // They reach at least to the gap's end.
  // These are set if the local log begins at the gap's end. Otherwise the manifest's next segment
  // tells which transactions go on.
  std::optional<base::Bytes> local_producers;
  std::vector<AbortedTxn> local_aborted;
  bool ends_log = false;  // No consumer reaches the log's end unless a batch ends there.
};

struct GapMarkers {
  RemoteSegment segment;  // The caller sets `id` and `copied_ms`.
  std::string log;        // It is empty if the gap needs no segment.
  std::string indexes;
  std::optional<OffsetRange> undecided;  // The caller reports these with meta::kOutcomeIsUnknown.
};

// It only reads.
io::Task<CopyResult<GapMarkers>> build_gap_markers(PartitionObjects* objects, MarkerQuery query);
// Returns whether the segment has the size of one that fills a gap.
bool may_fill_gap(const RemoteSegment& segment);

}  // namespace broker::tier
