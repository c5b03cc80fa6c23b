// One transactional id: who owns it and what its transaction has touched. Plain data; the rules are
// TxnCoordinator's.
//
//              AddPartitions              EndTxn, timeout, fence           markers written
//   Empty ─────────────────────▶ Ongoing ───────────────────────▶ Prepare* ───────────────▶
//   Complete*
//     ▲                             ▲                                ▲                          │ │
//     │                             └────────── AddPartitions ───────┼──────────────────────────┘ │
//     └──────────────────────────────────────── InitProducerId
//     ──────┼─────────────────────────────┘
//                                  an abort of nothing (version 2) ──┘
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/txn/ids.h"
#include "common/base/bytes.h"
#include "common/base/time.h"

namespace broker::txn {

// Kafka's numbers: they are in the log.
enum class State : std::int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
  kDead = 6,
};

// Kafka's names: "PrepareCommit".
std::string_view name(State state);
std::optional<State> state_of(std::string_view name);

struct TopicPartition {
  std::string topic;
  std::int32_t partition = 0;
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};

// Where a producer's last abort marker is in each partition (broker/producer/log_position.h). In
// version 1 of the protocol, nothing else tells a leader that its log has lost that marker.
using LastAborts = std::map<TopicPartition, base::Bytes>;
// Returns no bytes if there is no such marker.
base::Bytes last_abort_in(const LastAborts& aborts, const TopicPartition& at);

// In version 1 of the protocol, only these numbers tell the transactions of an epoch apart. They
// rise, and are at least the time of the decision, so a coordinator that has gone back repeats
// none.
struct Numbers {
  std::int64_t last = 0;         // It is 0 until the feature version allows numbers in markers.
  std::int64_t last_commit = 0;  // It is 0 without a commit, and 1 for a commit without a number.
  friend bool operator==(const Numbers&, const Numbers&) = default;
};

struct Transaction {
  std::string id;
  State state = State::kEmpty;
  base::ProducerId producer_id = kNoProducerId;
  base::ProducerId previous_producer_id = kNoProducerId;  // before the last change of state
  base::ProducerId next_producer_id = kNoProducerId;      // takes over when this one is complete
  base::ProducerEpoch epoch = kNoEpoch;
  std::int32_t timeout_ms = 0;
  std::set<TopicPartition> partitions;
  base::WallMs started_ms = -1;  // of the transaction; -1 before the first
  base::WallMs updated_ms = 0;
  std::int16_t client_version = 0;  // transaction version by which it was last moved
  LastAborts last_aborts;           // These are the aborts of the present epoch.
  Numbers numbers;
  bool retires_producer = false;  // retire_producer() follows once the markers are written.
  // These of its partitions take no records and no commit until PartitionChecks has passed them.
  std::set<TopicPartition> unchecked;

  // Not in the log.
  std::optional<base::Instant> started_at;    // by the clock that does not jump
  base::ProducerEpoch last_epoch = kNoEpoch;  // the one before, while its owner may retry
  AppendNumber last_append{};                 // the last one that speaks of this id
  OrderNumber order{};                        // of the markers being written; 0: none
  bool has_loaded_producer = false;           // The producer ID comes from the log.

  bool is(State s) const { return state == s; }
  bool is_preparing() const { return is(State::kPrepareCommit) || is(State::kPrepareAbort); }
  bool is_open() const { return is(State::kOngoing) || is_preparing(); }
  bool is_complete() const { return is(State::kCompleteCommit) || is(State::kCompleteAbort); }
  bool epoch_exhausted() const { return epoch >= kLastEpoch; }
  // Uses up the producer's epochs. That fences all of them, and the next owner gets another ID.
  void retire_producer();
  // Returns what counts against Config::id_bytes_max.
  std::size_t kept_bytes() const;
  // What a restart would find.
  bool same_record(const Transaction& other) const;
};

}  // namespace broker::txn
