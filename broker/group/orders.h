// Work that a shard of the group coordinator needs from the share coordinator, and its results.
//
// An order leaves through Output::orders once the append that it follows from is committed. The
// owner of the shard reports exactly one result for it, unless the shard ends first. Orders are not
// stored: a new coordinator derives them from the state of its groups again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "broker/group/ids.h"
#include "broker/group/topics.h"
#include "common/wire/error_code.h"

namespace broker::group {

// A share partition with this start offset begins where share.auto.offset.reset says.
inline constexpr std::int64_t kNoStartOffset = -1;
// A partition that the group has initialized before gets this start offset if its state was lost,
// because share.auto.offset.reset could skip its backlog. The leader raises it to the log's start.
inline constexpr std::int64_t kRestoredStartOffset = 0;

// What the share coordinator is to do for one group. No partition is in both lists.
struct ShareStateWork {
  std::map<PartitionId, std::int64_t> to_initialize;  // The value is the start offset.
  std::int32_t state_epoch = 0;
  bool keeps_existing = true;  // Only partitions without a state are initialized.
  Partitions to_delete;
  bool is_followed = false;  // See share_state::State.

  bool is_empty() const { return to_initialize.empty() && to_delete.empty(); }
};

struct Order {
  OrderNumber number;
  std::string group_id;
  ShareStateWork work;
};

struct OrderResult {
  OrderNumber number;
  std::string group_id;
  std::map<PartitionId, wire::Error> errors;  // The other partitions succeeded.
  // This is the highest stored state epoch of the partitions that failed with FENCED_STATE_EPOCH.
  std::optional<std::int32_t> fencing_state_epoch;
};

}  // namespace broker::group
