// Serves one partition of a coordinator topic. It loads a core from the log, passes it requests and
// time, appends its records and releases its responses when those are committed. GroupShard and
// TxnShard are the subclasses. A shard lives on one executor, and any thread may call start() and
// stop().
//
//            load ok                append or sync fails
//  Loading ──────────▶ Serving ───────────────────────────▶ Loading (after a pause)
//     └────────────────────┴──▶ Stopped: another broker leads the partition
//
// The appends of one turn of the executor leave together, in one write.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <expected>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordination/gathering.h"
#include "broker/coordination/load_result.h"
#include "broker/node/node.h"
#include "broker/partition/partition.h"
#include "common/base/backoff.h"
#include "common/base/check.h"
#include "common/base/timer_wheel.h"

namespace broker {

// Returns whether the error means that another broker leads the partition, or that it was deleted.
bool is_end_of_leadership(wire::ErrorCode error);

// Returns the value of kCoordinatorBytesKey.
std::size_t coordinator_bytes_max(const Node& node);

// `Kind` names the types of a core (Core, Output, Append, Reply, AppendNumber, Token, Response and
// Stats), its kMetrics, and kSubject for log lines. Kind::replay applies a batch of the log to a
// core, and Kind::encode turns an Append into a batch.
template <class Kind>
class Shard : public PartitionListener, public std::enable_shared_from_this<Shard<Kind>> {
 public:
  using Core = typename Kind::Core;
  using Output = typename Kind::Output;
  using Answer = std::expected<typename Kind::Response, wire::ErrorCode>;
  using Done = std::move_only_function<void(Answer)>;

  const std::shared_ptr<Partition>& partition() const { return partition_; }
  base::LeaderEpoch leader_epoch() const { return leader_epoch_; }

  void start() { post(&Shard::load); }
  void stop() { post(&Shard::end); }

  // Adds the counters of the core as of its last step. Any thread may call this.
  void add_to(typename Kind::Stats& sum) const {
    for (std::size_t i = 0; i < std::size(Kind::kMetrics); ++i) {
      sum.*Kind::kMetrics[i].field += counters_[i].load(std::memory_order_relaxed);
    }
  }
  bool loading() const { return loading_.load(std::memory_order_relaxed); }
  // Returns the result of the last attempt to load, or null before the first. Any thread may call
  // this.
  std::shared_ptr<const LoadResult> last_load() const { return last_load_.load(); }

  void on_partition_event(std::uint64_t about, wire::ErrorCode error) override;

 protected:
  enum class State : std::uint8_t { kLoading, kServing, kStopped };

  Shard(Node& node, io::Executor& executor, std::shared_ptr<Partition> partition,
        base::LeaderEpoch leader_epoch);

  virtual std::unique_ptr<Core> make_core() = 0;
  // Returns false if the core, which has replayed the log, must be loaded again later.
  virtual bool may_begin(Core& /*loaded*/) { return true; }
  // This is called when core() has replayed the whole log and may make decisions.
  virtual void begin(Output& out) = 0;
  virtual void committed(typename Kind::AppendNumber number, Output& out) = 0;
  virtual void step(Output& out) = 0;
  // Does what the core wants besides appends and responses.
  virtual void carry_out(Output& /*out*/) {}
  // `failures` counts the writes that failed in a row.
  virtual void on_write_failed(wire::ErrorCode /*error*/, std::uint32_t /*failures*/) {}
  // This is called before the core is destroyed.
  virtual void drop() {}
  // Publishes further counters for other threads. core() is not null.
  virtual void publish_core() = 0;
  virtual base::Duration commit_timeout() const = 0;

  void post(void (Shard::*work)()) {
    executor_.post([self = this->shared_from_this(), work] { (self.get()->*work)(); });
  }
  State state() const { return state_; }
  // Returns null unless the shard is serving.
  Core* core() const { return core_.get(); }
  // This number rises with each new core, so that late callbacks for an older one are ignored.
  std::uint64_t incarnation() const { return incarnation_; }
  // Returns the token for a new request. `done` gets the response on the executor `back`.
  typename Kind::Token await_answer(io::Executor& back, Done done);
  // Does what the core decided. Responses come last, because they may trigger the next request.
  void take(Output out);
  // Counts a request that exceeded the limit in bytes, and logs it at most once a minute.
  void note_refusal(const std::string& why) {
    node_.coordinator_refusals.fetch_add(1, std::memory_order_relaxed);
    if (executor_.now() < next_warning_at_) return;
    next_warning_at_ = executor_.now() + std::chrono::minutes(1);
    node_.diag.warn(Kind::kSubject, about("have reached their limit"),
                    {{"partition", partition_->name().to_string()}, {"why", why}});
  }

  Node& node_;
  io::Executor& executor_;
  const std::shared_ptr<Partition> partition_;

 private:
  using AppendNumber = typename Kind::AppendNumber;
  struct Waiting {
    io::Executor* back;
    Done done;
  };
  struct Uncommitted {
    AppendNumber number;
    base::Instant deadline;
  };
  struct Loaded {
    std::unique_ptr<Core> core;
    LoadResult result;
    std::uint64_t incarnation = 0;
  };
  // A tag for the partition combines the incarnation with the number of an append.
  static constexpr int kNumberBits = 40;
  static constexpr AppendNumber kLoading{0};
  static constexpr std::chrono::milliseconds kReloadDelayMin{100};
  static constexpr std::chrono::milliseconds kReloadDelayMax{10'000};

  std::uint64_t tag(AppendNumber number) const {
    CHECK(number.value() >> kNumberBits == 0);
    return incarnation_ << kNumberBits | number.value();
  }
  void load();
  void read_log();
  void on_loaded(Loaded& loaded);
  void report_load(const LoadResult& result);
  void load_later(wire::ErrorCode error);
  void deliver(std::vector<typename Kind::Reply> replies);
  void append_pending();
  void on_committed(AppendNumber number);
  void fail(wire::ErrorCode error);
  void end();
  void drop_core(wire::ErrorCode error);
  void publish();
  void arm();
  void on_timer();
  std::string about(const char* what) const {
    return std::string("the ") + Kind::kSubject + " of a partition " + what;
  }

  const base::LeaderEpoch leader_epoch_;
  State state_ = State::kLoading;
  std::unique_ptr<Core> core_;
  std::uint64_t incarnation_ = 0;
  std::map<typename Kind::Token, Waiting> waiting_;
  typename Kind::Token next_token_{1};
  std::vector<typename Kind::Append> pending_;
  bool append_posted_ = false;
  std::deque<Uncommitted> uncommitted_;
  base::Timer timer_;
  base::Backoff reload_{kReloadDelayMin, kReloadDelayMax};
  base::Instant next_warning_at_{};
  bool logged_waiting_ = false;  // The log says once that loading has to wait.
  std::atomic<bool> loading_{true};
  std::atomic<std::shared_ptr<const LoadResult>> last_load_;
  std::array<std::atomic<std::uint64_t>, std::size(Kind::kMetrics)> counters_{};
};

}  // namespace broker
