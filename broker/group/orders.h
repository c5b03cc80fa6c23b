// Work that a shard of the group coordinator needs from other parts of the cluster, and its
// results.
//
// An order leaves through Output::orders once the append that it follows from is committed. The
// owner of the shard reports exactly one result for it, unless the shard ends first. Orders are not
// stored: a new coordinator derives them from the state of its groups again.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>

#include "broker/group/ids.h"
#include "broker/group/topics.h"
#include "common/wire/error_code.h"

namespace broker::group {

// A share partition with this start offset begins where share.auto.offset.reset says.
inline constexpr std::int64_t kNoStartOffset = -1;

// Replaces the state of share partitions at the share coordinator with an empty one.
struct InitializeShareState {
  std::int32_t state_epoch = 0;
  std::map<PartitionId, std::int64_t> start_offsets;
};
struct DeleteShareState {
  Partitions partitions;
};
// Asks for the state epochs of share partitions.
struct InspectShareState {
  Partitions partitions;
};

using OrderWork = std::variant<InitializeShareState, DeleteShareState, InspectShareState>;

struct Order {
  OrderNumber number;
  std::string group_id;
  OrderWork work;
};

// The group may have been deleted or replaced since the order left.
struct OrderResult {
  OrderNumber number;
  std::string group_id;
  std::map<PartitionId, wire::ErrorCode> errors;  // The other partitions succeeded.
  // This is the result of InspectShareState. A partition without a state is missing.
  std::map<PartitionId, std::int32_t> state_epochs;
};

}  // namespace broker::group
