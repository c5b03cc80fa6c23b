// Group commit over one log directory, in two lanes that do not wait for each other. In each, a
// request starts a round at once if the lane has room, and otherwise shares the next one. So the
// slower the disk is, the fewer rounds there are.
//
// - Small appends take one write to the journal. An executor that has just appended prepares it and
//   hands it to the kernel, so no other thread is woken. Otherwise a worker does
//   (flusher_journal.cc).
// - The rest is synced on worker threads, file by file or, when there are many, by one sync of the
//   file system. Rounds overlap, but never have the same partition.
//
// A failure takes the directory out of service (LogHealth), fails everybody who waits, and is never
// retried. The class is thread-safe. It may be called with a partition's lock held, and calls
// partitions without its own. docs/decisions/0006-flush.md has the reasons for the constants.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "broker/log/directories/log_health.h"
#include "broker/log/durability/flush_batch.h"
#include "broker/log/durability/journal.h"
#include "common/base/histogram.h"
#include "common/base/mutex.h"
#include "common/base/time.h"
#include "common/base/timer_wheel.h"
#include "common/io/clock.h"
#include "common/io/executor.h"

namespace broker {

class Flusher;
class SyncScope;

// What can be flushed: a partition, which puts its own lock around its log. No call comes while
// the flusher's own lock is held. Calls about the journal, and refused(), may come on an executor's
// thread and must not block.
class Flushable {
 public:
  virtual ~Flushable() = default;
  // Log::take_unflushed() under the partition's lock. Every append before the request is
  // in it, unless the partition is of another directory than `by` by now.
  virtual FlushBatch take_unflushed(const Flusher& by) = 0;
  // Log::take_unjournaled(), likewise. After nothing, flushed() is not called.
  virtual std::optional<FlushBatch> take_unjournaled(const Flusher& by) = 0;
  // Once for every batch that was taken. On success: Log::mark_flushed() under the lock, then wake
  // who waits (post to their executors). On failure nothing of the batch may be called durable.
  virtual void flushed(const FlushBatch& batch, const io::IoResult<void>& result) = 0;
  // In place of all that, for a request that came after a failure.
  virtual void refused(const io::IoError& why) = 0;
};

struct FlusherOptions {
  // From this many dirty files or upkeeps on, sync_filesystem() replaces syncing file by file.
  std::size_t whole_filesystem_from = 40;
  // So many rounds may sync files at once. The disk then has data to write while one round waits
  // for the file system's own journal.
  std::size_t sync_rounds_max = 2;
  // Bounds of schedule(): moldau.durability=interval.
  base::Duration interval = std::chrono::milliseconds(100);
  std::uint64_t interval_bytes = 256 << 10;
  Journal* journal = nullptr;
  // What it does not cover is synced file by file and never journaled. Null: it covers all.
  const SyncScope* scope = nullptr;
  const io::Clock* clock = nullptr;  // measures rounds; without one nothing does
};

// Counters since start; read with relaxed loads by metrics.
struct FlusherStats {
  std::atomic<std::uint64_t> rounds{0};
  std::atomic<std::uint64_t> partitions{0};
  std::atomic<std::uint64_t> whole_filesystem_rounds{0};
  std::atomic<std::uint64_t> journal_rounds{0};
  std::atomic<std::uint64_t> upkeeps{0};
  std::atomic<std::uint64_t> failures{0};
  base::Histogram sync_ns;  // what the syncs of a round took; recorded under the lock
};

class Flusher {
 public:
  using Options = FlusherOptions;
  using Stats = FlusherStats;
  // `path` lies on the directory's file system. `home` must outlive the flusher. After the first
  // request, stop() must have called back before the flusher is destroyed.
  Flusher(io::Disk& disk, std::string path, LogHealth& health, io::Executor& home,
          Options options = {});
  ~Flusher();

  // Asks for everything appended so far to be made durable. Requests of the same partition that
  // are still waiting for their round are one.
  void request_sync(std::shared_ptr<Flushable> partition);
  // The same for a log that fits the journal, whether there is one or not.
  // `has_appended` says that the calling thread has just appended to it.
  void request_small(std::shared_ptr<Flushable> partition, bool has_appended);
  // Asks for the same within Options::interval, or sooner once interval_bytes have been appended
  // since. `appended_bytes` is what this call's append added. The journal is used if every call
  // since the last round has said that the log fits it.
  void schedule(std::shared_ptr<Flushable> partition, std::uint64_t appended_bytes,
                bool fits_journal = false);
  // From now on, the journal is written at most this often. 0 removes the limit.
  void limit_journal_writes(std::int32_t per_second) { journal_writes_per_second_ = per_second; }
  // Steady write-back, so that no sync finds a flood. Ranges are small while the journal is in use,
  // as its writes queue behind them, and large otherwise, which is cheaper.
  std::uint64_t write_back_bytes() const;
  void write_back(WrittenRange range);
  const Stats& stats() const { return stats_; }
  // Home thread. Serves what was requested or scheduled; `done` runs on the home executor when the
  // last round and its upkeep have ended. From then on requests are dropped: nobody may wait any
  // more.
  void stop(std::move_only_function<void()> done);
  // The executor was killed (simulated kill -9): what was under way never ends.
  void abandon();

 private:
  using Partitions = std::vector<std::shared_ptr<Flushable>>;
  struct Scheduled {
    std::shared_ptr<Flushable> partition;
    std::uint64_t bytes = 0;
    bool fits_journal = true;
  };
  struct Lane {
    Partitions waiting;
    std::unordered_set<Flushable*> waiting_set;
    std::size_t running = 0;
  };
  // These are the partitions of the journal's round, with what was taken from each.
  struct JournalRound {
    Partitions partitions;
    std::vector<FlushBatch> batches;
    base::Instant began;
  };
  bool add_locked(Lane& lane, std::shared_ptr<Flushable> partition) MOLDAU_REQUIRES(mutex_);
  bool start_sync_locked() MOLDAU_REQUIRES(mutex_);
  void wake(io::Executor::Work work);  // any thread, without the lock
  Partitions take_for_sync(const Partitions& ended);
  void run_sync_rounds();  // worker thread
  void run_round(const Partitions& partitions);
  // These are in flusher_journal.cc.
  void add_small(std::shared_ptr<Flushable> partition, io::Executor* writer,
                 bool only_behind_round);
  void post_journal_round(io::Executor* writer);
  void begin_journal_round_when_due(io::Executor& here, bool may_write);
  void write_journal_here(io::Executor& here);
  void write_journal_on_worker(io::Executor& here);
  std::optional<Journal::Frame> prepare_journal_round();
  void take_for_journal(Partitions partitions);
  void end_journal_round(const io::IoResult<bool>& wrote);
  bool is_covered(const std::string& folder) const;
  base::Instant now() const;
  void count_round(std::size_t partitions, base::Instant began);
  void sync_round(std::vector<FlushBatch>& batches, std::vector<io::IoResult<void>>& results);
  // What nobody waits for, each on a worker of its own: flusher_maintenance.cc.
  void add_upkeeps(const std::vector<std::shared_ptr<Upkeep>>& upkeeps);
  void run_upkeep();
  void maintain_journal();
  void run_write_back();
  bool start_worker_locked(bool& running) MOLDAU_REQUIRES(mutex_);
  bool is_over_locked() const MOLDAU_REQUIRES(mutex_) { return stopped_ && workers_ == 0; }
  void refuse(const std::shared_ptr<Flushable>& partition);
  void arm_timer();     // home thread
  void on_interval();   // home thread
  void worker_ended();  // any thread

  io::Disk& disk_;
  const std::string path_;
  LogHealth& health_;
  io::Executor& home_;
  const Options options_;
  Stats stats_;
  // This many more bytes are written back in small ranges.
  std::atomic<std::int64_t> small_range_bytes_left_{0};
  std::atomic<std::int32_t> journal_writes_per_second_{0};
  // Only the thread that runs the journal's round uses these.
  JournalRound round_;
  base::Instant next_round_due_{};
  base::Timer round_timer_;

  base::Mutex mutex_;
  Lane syncs_ MOLDAU_GUARDED_BY(mutex_);
  Lane smalls_ MOLDAU_GUARDED_BY(mutex_);
  std::unordered_set<Flushable*> syncing_ MOLDAU_GUARDED_BY(mutex_);
  // This executor writes the next round of the journal. If it is null, a worker does.
  io::Executor* next_writer_ MOLDAU_GUARDED_BY(mutex_) = nullptr;
  std::unordered_map<Flushable*, Scheduled> scheduled_ MOLDAU_GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<Upkeep>> upkeeps_ MOLDAU_GUARDED_BY(mutex_);
  std::vector<WrittenRange> ranges_ MOLDAU_GUARDED_BY(mutex_);
  std::uint64_t ranges_bytes_ MOLDAU_GUARDED_BY(mutex_) = 0;
  bool is_sync_due_ MOLDAU_GUARDED_BY(mutex_) = false;
  bool write_back_running_ MOLDAU_GUARDED_BY(mutex_) = false;
  bool maintaining_journal_ MOLDAU_GUARDED_BY(mutex_) = false;
  bool upkeep_running_ MOLDAU_GUARDED_BY(mutex_) = false;
  bool timer_wanted_ MOLDAU_GUARDED_BY(mutex_) = false;
  bool stopped_ MOLDAU_GUARDED_BY(mutex_) = false;
  // This counts the calls of blocking() whose second half has not run, and the journal's round.
  std::size_t workers_ MOLDAU_GUARDED_BY(mutex_) = 0;
  std::move_only_function<void()> on_stopped_ MOLDAU_GUARDED_BY(mutex_);
  base::Timer timer_;  // home thread
};

}  // namespace broker
