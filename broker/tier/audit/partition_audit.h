// Checks what restores to several points would get of one partition, and rebuilds its manifest if
// the options ask for that.
#pragma once

#include <optional>
#include <vector>

#include "broker/tier/audit/partition_view.h"

namespace broker::tier::audit {

struct PartitionResult {
  std::vector<Outcome> outcomes;  // There is one for each point.
  std::vector<Finding> findings;  // They concern the first point, and do not name the partition.
  Report::Counts checked;
};

// A point is empty if its backup lacks the partition. `options` outlives the task.
io::Task<PartitionResult> audit_partition(Services services, const Options& options,
                                          SegmentOrigin origin,
                                          std::vector<std::optional<Expectation>> points);

}  // namespace broker::tier::audit
