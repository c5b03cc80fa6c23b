// A request to the share partitions of one group, and its answer. Both cross between reactors, so
// they are values. All five APIs at the leader take this form.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/share/core/acknowledgement.h"
#include "broker/share/core/range_list.h"
#include "broker/share/core/sessions.h"
#include "common/io/net.h"
#include "common/wire/error_code.h"

namespace broker {
class Partition;
}

namespace broker::share {

// The share coordinator has no state for the group and partition. Each API has its own code for
// this.
inline constexpr wire::ErrorCode kNotInitialized = wire::ErrorCode::kGroupIdNotFound;

struct Description {
  std::optional<Span> window;  // It is absent until the group's first fetch.
  base::Offset high_watermark;
  Totals totals;
  bool is_full = false;
  std::optional<std::int64_t> oldest_age_ms;
  std::int64_t removed_count = 0;
  std::string dead_letter_error;
  std::vector<Range> unfinished;
  base::Instant now;
};

// One partition of a request, and what became of it.
struct Item {
  PartitionId id;
  std::shared_ptr<Partition> partition;  // It is null if the item has already been refused.
  std::vector<Acknowledgement> acknowledgements;
  bool is_read = false;   // The request fetches or describes it. No other item has the same ID.
  bool is_named = false;  // The response lists it even if there is nothing to report.

  wire::Error acknowledge_error;
  wire::Error read_error;
  std::vector<Acquired> records;
  io::FileSlice batches;           // They contain `records`.
  base::Bytes excerpt;             // Unless it is empty, it takes the place of `batches`.
  std::int64_t skipped_count = 0;  // The group has just started behind so many offsets.
  bool is_available = false;
  std::shared_ptr<const Description> description;

  std::uint64_t records_size() const { return batches.length + excerpt.size(); }
};

struct Request {
  enum class Reading : std::uint8_t {
    kNone,
    kAcquire,
    kAwait,  // It waits until records are available, and acquires none.
    kDescribe
  };

  std::string group;
  HolderPtr holder;  // It is null for kDescribe.
  std::vector<Item> items;
  bool opens_session = false;
  bool closes_session = false;                  // What the holder has not acknowledged is released.
  std::optional<base::Duration> lock_duration;  // Without it, the group's applies.
  std::int32_t delay_ms = 0;                    // These two are described at Terms.
  ReasonPtr reason;

  Reading reading = Reading::kNone;
  base::Duration wait_max{};
  std::int64_t bytes_min = 0;
  std::int64_t bytes_max = 0;
  std::int64_t records_max = 0;
  bool is_strict = false;  // These two are described at Allowance.
  std::int64_t range_records = 0;
  bool omits_ranges = false;  // A description has only the counts.
};

struct Answer {
  std::vector<Item> items;  // They are the request's, in its order.
  std::int32_t lock_duration_ms = 0;
};
using Done = std::move_only_function<void(Answer)>;

}  // namespace broker::share
