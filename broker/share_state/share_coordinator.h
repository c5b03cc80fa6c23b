// The rules of one partition of __share_group_state. The core applies a change at once, returns the
// record to append, and holds the reply until that record is committed. It has no clock and does no
// I/O. ShareShard owns it. docs/internals/share-coordinator.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "broker/share_state/limits.h"
#include "broker/share_state/record_codec.h"
#include "broker/share_state/requests.h"
#include "broker/share_state/stats.h"
#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/time.h"

namespace broker::share_state {

using Token = base::Strong<struct TokenTag, std::uint64_t>;
using AppendNumber = base::Strong<struct AppendNumberTag, std::uint64_t>;

struct Config {
  std::int32_t updates_per_snapshot = 500;
  base::Duration sweep_interval = std::chrono::minutes(5);
  std::size_t batch_bytes_max = limits::kRecordBatchBytesMax;  // The topic's limit applies.
};

struct Call {
  Token token;
  base::WallMs wall_ms = 0;
  bool partition_exists = true;  // The metadata has the request's partition.
};

struct Append {
  AppendNumber number;
  base::WallMs timestamp_ms = 0;
  Record record;
};
struct Reply {
  Token token;
  Result response;
};
struct Output {
  std::vector<Append> append;
  std::vector<Reply> reply;
  // A sweep appends a snapshot of every state. The owner notes where the log ends when one begins,
  // and may delete what lies before that once the sweep is committed.
  bool sweep_began = false;
  bool sweep_committed = false;
};

class ShareCoordinator {
 public:
  using PartitionExists = std::function<bool(const Key&)>;

  explicit ShareCoordinator(const Config& config) : config_(config) {}

  // Call replay() for the records in the log's order, then finish_replay(), then the rest.
  void replay(base::BytesView key, std::optional<base::BytesView> value);
  void finish_replay(base::Instant now) { next_sweep_ = now + config_.sweep_interval; }
  std::uint64_t malformed_records() const { return malformed_records_; }
  std::uint64_t later_records() const { return later_records_; }

  void handle(const Call& call, Request request, Output& out);

  void on_committed(AppendNumber number, Output& out);
  // Fails the requests that wait for `number`, although its record may still be committed.
  void give_up_waiting(AppendNumber number, Output& out);
  // Fails every waiting request. The owner then destroys the core.
  void fail(wire::ErrorCode append_error, Output& out);

  // Call this at or after wake_at().
  void step(base::Instant now, base::WallMs wall_ms, const PartitionExists& exists, Output& out);
  std::optional<base::Instant> wake_at() const;
  // Skips the sweep that is due.
  void postpone_sweep(base::Instant now);

  const Stats& stats() const { return stats_; }
  std::size_t state_count() const { return states_.size(); }
  bool has_state(const Key& key) const { return states_.contains(key); }

 private:
  struct Stored {
    Snapshot current;  // This is the last snapshot with the updates since.
    std::int32_t update_count = 0;
    AppendNumber last_append;
    bool was_orphan = false;  // The last sweep did not find the partition in the metadata.
  };
  using States = std::map<Key, Stored>;

  Result decide(const Call& call, Request& request, Output& out);
  Result initialize(const Call& call, const Request& request, Output& out);
  Result read(const Call& call, const Request& request, Stored& stored, Output& out);
  Result write(const Call& call, Request& request, Stored& stored, Output& out);
  Result fenced(wire::ErrorCode code, State stored_epochs);
  void save(const Key& key, Stored& stored, const State& change, base::WallMs wall_ms, Output& out);
  void save_snapshot(const Key& key, Stored& stored, base::WallMs wall_ms, Output& out);
  void append(Record record, base::WallMs wall_ms, Output& out);
  bool fits(const Key& key, const std::vector<StateBatch>& batches) const;
  bool is_sweep_urgent() const;
  void release(AppendNumber through, const wire::Error& error, Output& out);

  const Config config_;
  States states_;
  AppendNumber last_append_;
  AppendNumber committed_;
  AppendNumber given_up_;
  std::multimap<AppendNumber, Reply> waiting_;

  base::Instant next_sweep_{};
  std::optional<AppendNumber> sweep_end_;  // It is set until the sweep is committed.
  std::uint64_t records_since_sweep_ = 0;
  bool is_postponed_ = false;

  std::uint64_t malformed_records_ = 0;
  std::uint64_t later_records_ = 0;
  Stats stats_;
};

}  // namespace broker::share_state
