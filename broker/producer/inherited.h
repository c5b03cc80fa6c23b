// A leader that continues behind the bucket's records inherits their producers. If the volumes have
// returned to a snapshot, the transaction coordinator gives out their epochs a second time. So an
// inherited entry neither fences nor deduplicates its producer's next transaction
// (docs/internals/transactions.md).
#pragma once

#include <cstdint>

#include "common/base/bytes.h"

namespace broker {

// An inherited entry has this coordinator epoch, which snapshots store like any other.
inline constexpr std::int32_t kInheritedCoordinatorEpoch = -2;

// Marks every entry of a producer snapshot, which must be valid or empty.
void mark_inherited(base::Bytes& snapshot);

}  // namespace broker
