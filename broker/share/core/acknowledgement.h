// What a consumer says about the records that it holds, and the checks that need no state.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "common/base/ids.h"
#include "common/wire/error_code.h"

namespace broker::share {

// The numbers up to kRenew are Kafka's.
enum class AcknowledgeType : std::int8_t {
  kGap = 0,
  kAccept = 1,
  kRelease = 2,
  kReject = 3,
  kRenew = 4,
  // The holder never passed the record on, so its delivery does not count. Only
  // MoldauShareAcknowledge has this type and the following ones.
  kUnsent = 5,
  // These use fields of the request. A broker that would ignore those fields refuses the types.
  kReleaseWithDelay = 6,
  kRejectWithReason = 7,
};
// The metrics count the last two types as kRelease and kReject.
inline constexpr std::size_t kAcknowledgeTypeCount = 6;

// Covers the offsets from `first` to `last`, both included, as on the wire.
struct Acknowledgement {
  base::Offset first;
  base::Offset last;
  std::vector<std::int8_t> types;  // There is one for all offsets, or one for each.
};

// Returns INVALID_REQUEST unless the ranges ascend and have fitting types up to `highest`.
wire::Error check_form(std::span<const Acknowledgement> acknowledgements, AcknowledgeType highest);

}  // namespace broker::share
