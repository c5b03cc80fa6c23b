// The series of moldau_group_lag_records, from committed offsets and high watermarks.
//
// A sum over these series is either the whole lag or NaN, never a lower figure: a partition whose
// high watermark is unknown has the value NaN, and a group is never cut off halfway.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/host/metrics/metrics.h"

namespace broker::shell {

// The key is the topic and the partition.
using PartitionOffsets = std::map<std::pair<std::string, std::int32_t>, std::int64_t>;

struct GroupOffsets {
  std::string group;
  std::optional<PartitionOffsets> committed;  // It has no value if they could not be read.
  bool is_share_group = false;
};

// Emits at most `series_max` series of single partitions. Groups that do not fit get one series for
// each topic, without the label `partition`, again at most `series_max`. Groups beyond those are
// left out, and one series without labels is NaN in their place. Returns the number of groups whose
// lag is unknown, in part or in whole.
std::size_t emit_lag_series(const std::vector<GroupOffsets>& groups,
                            const PartitionOffsets& high_watermarks, std::size_t series_max,
                            const host::Metrics::Emit& emit);

// Says that there are groups which no other series covers.
void emit_unknown_lag(const host::Metrics::Emit& emit);

}  // namespace broker::shell
