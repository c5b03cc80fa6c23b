// The records that a share group's leader has acquired for a reader. The leader sends whole
// batches, so they can have other records too, and an acquired offset can lack a record. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "common/base/bytes.h"
#include "common/client/batch_walk.h"
#include "common/client/error.h"
#include "common/client/record.h"

namespace client {

// The values are those of the protocol.
enum class Acknowledgement : std::int8_t {
  kGap,
  kAccept,
  kRelease,
  kReject,
  kRenew,
  // Nobody has seen the record, so it is available at once and this delivery does not count. Only
  // Moldau's own API has this type and the next two.
  kUnsent,
  kReleaseAfterDelay,
  kRejectWithReason,
};

// Both ends are included, as in the protocol.
struct AcquiredRange {
  std::int64_t first = 0;
  std::int64_t last = 0;
  std::int16_t delivery_count = 0;
};

struct OffsetRun {
  enum class Kind : std::uint8_t {
    kShown,   // The sink got these records.
    kGap,     // The log has no such records, or only markers of transactions.
    kUnread,  // The walk ended before these offsets.
    kFailed,  // These belong to the batch that could not be read.
  };
  std::int64_t first = 0;
  std::int64_t last = 0;
  Kind kind = Kind::kShown;

  friend bool operator==(const OffsetRun&, const OffsetRun&) = default;
};

struct AcquiredWalk {
  std::vector<OffsetRun> runs;  // They cover the acquired offsets in ascending order.
  bool is_stopped = false;      // The sink has returned false.
  std::optional<Error> error;   // A batch is damaged, or the ranges are malformed.
};

// A record's views are valid until the sink returns. If it returns false, the walk ends after that
// record.
using AcquiredSink = std::function<bool(const FetchedRecord&, std::int16_t delivery_count)>;

// `message` has the topic and the partition.
AcquiredWalk walk_acquired(base::BytesView batches, std::vector<AcquiredRange> ranges,
                           const FetchedRecord& message, const AcquiredSink& sink,
                           const WalkLimits& limits = {});

// Converts the AcquiredRecords of a response.
template <class Acquired>
std::vector<AcquiredRange> acquired_ranges_of(const std::vector<Acquired>& acquired) {
  std::vector<AcquiredRange> ranges;
  ranges.reserve(acquired.size());
  for (const Acquired& each : acquired)
    ranges.push_back({each.first_offset, each.last_offset, each.delivery_count});
  return ranges;
}

}  // namespace client
