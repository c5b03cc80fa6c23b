// Checks the objects of one segment against its entry in a manifest. The results mean nothing if
// the view's folder has a failure afterwards.
#pragma once

#include <optional>

#include "broker/tier/audit/partition_view.h"
#include "broker/tier/audit/segment_description.h"

namespace broker::tier::audit {

// Checks that the .log and .indexes objects exist, and are as long as the entry needs them.
io::Task<std::optional<Finding>> check_presence(PartitionView& view, RemoteSegment entry);
// Checks all three objects as deeply as the options say, and returns the worst finding.
io::Task<std::optional<Finding>> check_segment(PartitionView& view, RemoteSegment entry,
                                               base::LeaderEpoch leader_epoch_max);
// Reads the .rsm-manifest. Returns nothing if it is missing, damaged or another segment's.
io::Task<std::optional<SegmentDescription>> read_description(PartitionView& view,
                                                             base::Offset start, base::Uuid id);
// A description has no checksum, so this takes the end offset from the segment's last batches if
// they are intact.
io::Task<void> correct_end(PartitionView& view, SegmentDescription& description);

}  // namespace broker::tier::audit
