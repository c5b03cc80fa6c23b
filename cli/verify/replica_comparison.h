// Compares what the replicas of a partition give to a read_committed consumer, one fetch of each at
// a time. It is pure. The comparison of cluster links checks the batches that two replicas share,
// and this class judges the records that only some have.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "cli/verify/suspect_keys.h"
#include "cli/verify/verdict.h"
#include "common/base/bytes.h"
#include "common/client/batch_walk.h"

namespace cli {

// What a replica has answered to a read_committed fetch.
struct ReplicaAnswer {
  base::Bytes batches;  // If there are none, the replica has none below its last stable offset.
  std::vector<client::AbortedRange> aborted;
  std::int64_t log_start = 0;
  std::int64_t last_stable = 0;
  std::int64_t high_watermark = 0;
};

class ReplicaComparison {
 public:
  struct Options {
    BrokerIds brokers;
    std::int64_t start = 0;
    std::int64_t end = 0;
    bool is_compacted = false;
    std::size_t suspects_max = kSuspectKeysMax;
    std::size_t round_records_max = kVerifyRoundRecordsMax;
  };
  // It adds its results to `verdict`, which outlives it.
  ReplicaComparison(Options options, PartitionVerdict& verdict);

  bool is_done() const { return stage_ == Stage::kDone; }
  std::int64_t next() const { return next_; }
  // Takes each broker's answer for the offset next(), which is below their last stable offsets.
  void take(std::span<const ReplicaAnswer> answers);
  // Leaves out the offsets below `start`, which some replica no longer has.
  void skip_to(std::int64_t start);

 private:
  // Each reading is followed by one of the records that have arrived meanwhile, because replicas
  // may have compacted for their sake.
  enum class Stage : std::uint8_t {
    kCollecting,
    kAfterCollecting,
    kConfirming,
    kAfterConfirming,
    kDone
  };
  using Records = std::vector<CommittedRecord>;

  client::Try<Records> records_of(const ReplicaAnswer& answer, std::int64_t& horizon) const;
  void compare_batches(std::span<const ReplicaAnswer> answers, std::int64_t horizon);
  void merge(const std::vector<Records>& records, std::int64_t horizon);
  void on_record(const CommittedRecord& record, ReplicaMask holders);
  void name_suspects(const ReplicaAnswer& answer);
  void give_up(std::int32_t broker, const client::Error& error);
  void begin(Stage stage);
  void settle();

  Options options_;
  PartitionVerdict& verdict_;
  SuspectKeys suspects_;
  Stage stage_ = Stage::kCollecting;
  bool is_first_reading_ = true;
  std::int64_t next_;
  std::int64_t stage_end_;
  std::int64_t last_stable_max_ = 0;
};

}  // namespace cli
