#include "broker/log/durability/flusher.h"

#include <algorithm>
#include <cerrno>

#include "broker/log/durability/sync_scope.h"
#include "common/base/check.h"

namespace broker {

Flusher::Flusher(io::Disk& disk, std::string path, LogHealth& health, io::Executor& home,
                 Options options)
    : disk_(disk),
      path_(std::move(path)),
      health_(health),
      home_(home),
      options_(options),
      timer_([this] { on_interval(); }) {}

Flusher::~Flusher() {
  base::Lock lock(mutex_);
  CHECK(workers_ == 0);
}

void Flusher::request_sync(std::shared_ptr<Flushable> partition) {
  {
    base::Lock lock(mutex_);
    // The round that has the partition takes it again when it ends.
    const bool is_syncing = syncing_.contains(partition.get());
    if (!add_locked(syncs_, std::move(partition)) || is_syncing || !start_sync_locked()) return;
  }
  wake([this] { run_sync_rounds(); });
}

// A worker that has not begun yet takes all that waits, so it needs no second one.
bool Flusher::start_sync_locked() {
  if (syncs_.running == options_.sync_rounds_max || std::exchange(is_sync_due_, true)) return false;
  ++syncs_.running;
  ++workers_;
  return true;
}

bool Flusher::add_locked(Lane& lane, std::shared_ptr<Flushable> partition) {
  if (is_over_locked() || !lane.waiting_set.insert(partition.get()).second) return false;
  scheduled_.erase(partition.get());
  lane.waiting.push_back(std::move(partition));
  return true;
}

bool Flusher::start_worker_locked(bool& running) {
  if (std::exchange(running, true)) return false;
  ++workers_;
  return true;
}

void Flusher::schedule(std::shared_ptr<Flushable> partition, std::uint64_t appended_bytes,
                       bool fits_journal) {
  bool arm = false;
  {
    base::Lock lock(mutex_);
    if (is_over_locked() || syncs_.waiting_set.contains(partition.get()) ||
        smalls_.waiting_set.contains(partition.get()))
      return;
    // Closing the log syncs what nobody waits for. Without the timer, a partition that asks again
    // after each flush would keep the last round from ending.
    if (stopped_ && appended_bytes == 0) return;
    Scheduled& scheduled = scheduled_[partition.get()];
    scheduled.bytes += appended_bytes;
    scheduled.fits_journal = scheduled.fits_journal && fits_journal;
    if (!scheduled.partition) scheduled.partition = partition;
    if (!stopped_ && scheduled.bytes < options_.interval_bytes) {
      arm = !std::exchange(timer_wanted_, true);
      if (!arm) return;
    }
  }
  if (!arm) return request_sync(std::move(partition));
  home_.post([this] { arm_timer(); });
}

void Flusher::arm_timer() {
  base::Lock lock(mutex_);
  if (!stopped_) home_.timers().set(timer_, home_.now() + options_.interval);
}

// A sync costs the disk an operation for each file, and the journal only one for all of them.
void Flusher::on_interval() {
  Partitions small;
  bool starts_sync = false;
  bool wants_journal = false;
  {
    base::Lock lock(mutex_);
    timer_wanted_ = false;
    const bool has_journal = options_.journal != nullptr && options_.journal->is_ready();
    for (auto& [key, due] : std::exchange(scheduled_, {})) {
      wants_journal = wants_journal || due.fits_journal;
      // A limit on the journal's writes must not delay the syncs of moldau.durability=interval.
      const bool may_wait = due.bytes == 0 || journal_writes_per_second_ == 0;
      if (has_journal && due.fits_journal && may_wait) {
        small.push_back(std::move(due.partition));
      } else {
        starts_sync = add_locked(syncs_, std::move(due.partition)) || starts_sync;
      }
    }
    starts_sync = starts_sync && start_sync_locked();
  }
  if (starts_sync) wake([this] { run_sync_rounds(); });
  for (auto& partition : small) add_small(std::move(partition), nullptr, true);
  if (wants_journal && options_.journal != nullptr) maintain_journal();
}

void Flusher::wake(io::Executor::Work work) {
  home_.nearest().blocking(std::move(work), [this] { worker_ended(); });
}

// The kernel reports a failure to only one of two syncs of a file, so they must not overlap.
Flusher::Partitions Flusher::take_for_sync(const Partitions& ended) {
  base::Lock lock(mutex_);
  if (ended.empty()) is_sync_due_ = false;
  for (const auto& partition : ended) syncing_.erase(partition.get());
  Partitions taken;
  for (auto& partition : std::exchange(syncs_.waiting, {})) {
    const bool is_free = syncing_.insert(partition.get()).second;
    if (is_free) syncs_.waiting_set.erase(partition.get());
    (is_free ? taken : syncs_.waiting).push_back(std::move(partition));
  }
  if (taken.empty()) --syncs_.running;
  return taken;
}

// Rounds follow each other on the worker: no hop to the home thread in between.
void Flusher::run_sync_rounds() {
  for (Partitions round = take_for_sync({}); !round.empty(); round = take_for_sync(round)) {
    if (!health_.failed()) {
      run_round(round);
    } else {
      for (const auto& partition : round) refuse(partition);
    }
  }
}

void Flusher::refuse(const std::shared_ptr<Flushable>& partition) {
  const auto reason = health_.reason();
  CHECK(reason.has_value());
  partition->refused(*reason);
}

bool Flusher::is_covered(const std::string& folder) const {
  return options_.scope == nullptr || options_.scope->covers(folder);
}

base::Instant Flusher::now() const {
  return options_.clock != nullptr ? options_.clock->now() : base::Instant{};
}

void Flusher::count_round(std::size_t partitions, base::Instant began) {
  stats_.rounds.fetch_add(1, std::memory_order_relaxed);
  stats_.partitions.fetch_add(partitions, std::memory_order_relaxed);
  if (options_.clock == nullptr) return;
  const auto took = now() - began;
  base::Lock lock(mutex_);
  stats_.sync_ns.record(static_cast<std::uint64_t>(std::max<std::int64_t>(took.count(), 0)));
}

void Flusher::run_round(const Partitions& partitions) {
  std::vector<FlushBatch> batches;
  batches.reserve(partitions.size());
  for (const auto& partition : partitions) batches.push_back(partition->take_unflushed(*this));
  std::vector<io::IoResult<void>> results(partitions.size());
  const auto began = now();
  sync_round(batches, results);
  count_round(partitions.size(), began);
  std::vector<std::shared_ptr<Upkeep>> upkeeps;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    partitions[i]->flushed(batches[i], results[i]);
    if (results[i] && batches[i].upkeep) upkeeps.push_back(std::move(batches[i].upkeep));
  }
  if (!upkeeps.empty()) add_upkeeps(upkeeps);
}

void Flusher::sync_round(std::vector<FlushBatch>& batches,
                         std::vector<io::IoResult<void>>& results) {
  std::size_t files = 0;
  for (const FlushBatch& batch : batches) {
    if (is_covered(batch.directory)) files += batch.data.size() + (batch.sync_directory ? 1 : 0);
  }
  const auto note = [&](const io::IoResult<void>& result) {
    // A partition that was deleted meanwhile says nothing about the medium.
    if (result || result.error().code == ENOENT) return;
    stats_.failures.fetch_add(1, std::memory_order_relaxed);
    health_.fail(result.error());
  };
  std::optional<io::IoResult<void>> whole;
  if (files >= options_.whole_filesystem_from) {
    stats_.whole_filesystem_rounds.fetch_add(1, std::memory_order_relaxed);
    whole = disk_.sync_filesystem(path_);
    note(*whole);
  } else if (batches.size() > 1) {
    // The disk writes all files at once, and one commit of the file system then serves them all.
    for (const FlushBatch& batch : batches) {
      for (const auto& data : batch.data) data.file->start_write_back(0, data.size);
    }
  }
  for (std::size_t i = 0; i < batches.size(); ++i) {
    if (whole && is_covered(batches[i].directory)) {
      results[i] = *whole;
      continue;
    }
    // After a failure nothing more is called durable.
    results[i] = health_.failed() ? io::IoResult<void>(std::unexpected(*health_.reason()))
                                  : batches[i].sync(disk_);
    note(results[i]);
  }
}

void Flusher::worker_ended() {
  std::move_only_function<void()> done;
  {
    base::Lock lock(mutex_);
    --workers_;
    if (workers_ == 0 && stopped_) done = std::exchange(on_stopped_, nullptr);
  }
  if (done) home_.post(std::move(done));
}

void Flusher::abandon() {
  // A partition may have moved on, and must not outlive the directory that it is in now.
  round_ = {};
  round_timer_.cancel();
  Lane syncs;
  Lane smalls;
  std::unordered_map<Flushable*, Scheduled> scheduled;
  base::Lock lock(mutex_);
  std::swap(syncs, syncs_);
  std::swap(smalls, smalls_);
  scheduled.swap(scheduled_);
  stopped_ = true;
  workers_ = 0;
}

void Flusher::stop(std::move_only_function<void()> done) {
  timer_.cancel();
  on_interval();
  {
    base::Lock lock(mutex_);
    stopped_ = true;
    if (workers_ > 0) {
      on_stopped_ = std::move(done);
      return;
    }
  }
  home_.post(std::move(done));
}

}  // namespace broker
