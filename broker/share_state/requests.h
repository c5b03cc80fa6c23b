// The values that go into and come out of the share coordinator, which stores for each share
// partition where its window starts and what became of the records in it.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"
#include "common/wire/error_code.h"

namespace broker::share_state {

// Names a share partition: one partition of a topic as one share group reads it.
struct Key {
  std::string group;
  base::Uuid topic_id;
  std::int32_t partition = 0;

  friend auto operator<=>(const Key&, const Key&) = default;
};

// The numbers are Kafka's. kAcquired is never stored by this broker.
enum class DeliveryState : std::int8_t {
  kAvailable = 0,
  kAcquired = 1,
  kAcknowledged = 2,
  kArchiving = 3,
  kArchived = 4,
};

// Describes the records from `first` to `last`, both included, as on the wire.
struct StateBatch {
  base::Offset first;
  base::Offset last;
  DeliveryState state = DeliveryState::kAvailable;
  std::int16_t delivery_count = 0;
  base::WallMs not_before_ms = 0;  // The records are not redelivered before this time.
  // The fields below need base::kLossLevel.
  // This is the whole length of the lock or the delay, or 0 if the group's configs bound it.
  std::int32_t duration_ms = 0;
  // It orders the changes of a lock, which leave the count and the state as they are.
  std::int32_t revision = 0;
  base::Uuid holder_id;  // Unless it is zero, this caller holds the records until `not_before_ms`.
  std::string reason;    // The consumer gave it when it rejected these Archiving records.

  friend bool operator==(const StateBatch&, const StateBatch&) = default;
};

// A request with this epoch is not checked against the stored one.
inline constexpr std::int32_t kAnyEpoch = -1;

// These two stand in for State::last_record_epoch. With the second, the window is empty and was
// put beyond the end of the log on purpose.
inline constexpr base::LeaderEpoch kUnknownRecordEpoch{-1};
inline constexpr base::LeaderEpoch kBeyondLogEnd{-2};

struct State {
  std::int32_t state_epoch = kAnyEpoch;       // Only an initialization changes it.
  base::LeaderEpoch leader_epoch{kAnyEpoch};  // Only a read changes it.
  // It is absent until the first write, if the group's share.auto.offset.reset is to decide.
  std::optional<base::Offset> start;
  // The count of acknowledged and archived records from `start` on, or -1 if it is unknown.
  std::int32_t complete_count = -1;
  // Stored batches are sorted, disjoint and not below `start`. Offsets between them are available.
  std::vector<StateBatch> batches;
  // This is the leader epoch of the record before the window's end, which shows whether the log
  // still has that record. A write changes it only if it reaches the end or replaces the state.
  base::LeaderEpoch last_record_epoch = kUnknownRecordEpoch;
  // A cluster link has initialized the state, and no worker has used it since. Only an
  // initialization sets this, from base::kLossLevel on, and only a summary tells it.
  bool is_followed = false;
  // Retention or DeleteRecords has removed so many unfinished offsets since the initialization. It
  // needs base::kLossLevel, and a write never lowers it.
  std::int64_t removed_count = 0;

  friend bool operator==(const State&, const State&) = default;
};

enum class Operation : std::uint8_t {
  // Replaces the state by an empty one with `state_epoch` and `start`. It fails with
  // FENCED_STATE_EPOCH if the stored epoch is higher. The result has the stored state epoch, also
  // with that error.
  kInitialize,
  // Returns the whole state, and fences the leaders before `leader_epoch`. It fails with
  // INVALID_REQUEST if the share partition is not initialized, or with FENCED_LEADER_EPOCH and the
  // stored leader epoch.
  kRead,
  // Merges `batches` into the state: for each offset the higher delivery count wins, then the
  // higher state, revision and time. The start never falls. It fails as a read does, or with
  // FENCED_STATE_EPOCH if the state has another epoch or was not read since its initialization.
  kWrite,
  // Removes the state, and succeeds if there is none.
  kDelete,
  // Returns the state without its batches. Its leader epoch is -1 until a leader has read it, where
  // Kafka's APIs show 0. Without a state, both epochs are 0 and `start` is absent.
  kSummarize,
};

// If the metadata lacks the partition, a read or a write fails as if it was not initialized, and
// the other operations fail with UNKNOWN_TOPIC_OR_PARTITION.
struct Request {
  Operation operation = Operation::kSummarize;
  Key key;
  State state;  // Each operation uses the fields that its description names.
  // An initialization with this flag succeeds without a change if any state exists, so that it can
  // be repeated at any time. Together with `is_followed`, it keeps only what workers have done from
  // `start` on, and otherwise acts as it does without the flag.
  bool keeps_existing = false;
  // A write with this flag replaces the start and all batches, as after a truncation of the log.
  bool replaces = false;
};

struct Result {
  wire::Error error;
  State state;
};

}  // namespace broker::share_state
