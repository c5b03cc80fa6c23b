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
  request(By::kSync, std::move(partition));
}

void Flusher::request_small(std::shared_ptr<Flushable> partition) {
  const Journal* journal = options_.journal;
  request(journal != nullptr && journal->is_ready() ? By::kJournal : By::kSync,
          std::move(partition));
  if (journal != nullptr) maintain_journal();
}

void Flusher::request(By by, std::shared_ptr<Flushable> partition) {
  {
    base::Lock lock(mutex_);
    Lane& to = lane(by);
    if (is_over_locked() || !to.waiting_set.insert(partition.get()).second) return;
    scheduled_.erase(partition.get());
    to.waiting.push_back(std::move(partition));
    if (!start_worker_locked(to.running)) return;
  }
  wake([this, by] { run_rounds(by); });
}

bool Flusher::start_worker_locked(bool& running) {
  if (std::exchange(running, true)) return false;
  ++workers_;
  return true;
}

void Flusher::schedule(std::shared_ptr<Flushable> partition, std::uint64_t appended_bytes) {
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

void Flusher::on_interval() {
  bool start = false;
  {
    base::Lock lock(mutex_);
    timer_wanted_ = false;
    for (auto& [key, scheduled] : scheduled_) {
      syncs_.waiting_set.insert(key);
      syncs_.waiting.push_back(std::move(scheduled.partition));
    }
    scheduled_.clear();
    if (!syncs_.waiting.empty()) start = start_worker_locked(syncs_.running);
  }
  if (start) wake([this] { run_rounds(By::kSync); });
}

void Flusher::wake(io::Executor::Work work) {
  home_.blocking(std::move(work), [this] { worker_ended(); });
}

// Rounds follow each other on the worker: no hop to the home thread in between.
void Flusher::run_rounds(By by) {
  while (true) {
    Partitions partitions;
    {
      base::Lock lock(mutex_);
      Lane& from = lane(by);
      if (from.waiting.empty()) {
        from.running = false;
        return;
      }
      partitions.swap(from.waiting);
      from.waiting_set.clear();
    }
    if (health_.failed()) {
      for (const auto& partition : partitions) refuse(partition);
    } else if (by == By::kJournal) {
      run_journal_round(partitions);
    } else {
      run_round(partitions);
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

void Flusher::run_journal_round(const Partitions& partitions) {
  constexpr std::int64_t kSmallRangeBytes = 32 << 20;
  const std::uint64_t release_count = options_.journal->release_count();
  Partitions taken;
  std::vector<FlushBatch> batches;
  for (const auto& partition : partitions) {
    auto batch = partition->take_unjournaled(*this);
    // The journal is emptied after a sync of the file system.
    if (batch && is_covered(batch->directory)) {
      taken.push_back(partition);
      batches.push_back(std::move(*batch));
    } else {
      if (batch) partition->flushed({}, {});
      request_sync(partition);
    }
  }
  const auto began = now();
  const auto wrote = options_.journal->write(batches, release_count);
  if (!wrote) stats_.failures.fetch_add(1, std::memory_order_relaxed);
  if (wrote == true && !std::ranges::all_of(batches, &FlushBatch::nothing_to_sync)) {
    count_round(taken.size(), began);
    stats_.journal_rounds.fetch_add(1, std::memory_order_relaxed);
    small_range_bytes_left_.store(kSmallRangeBytes, std::memory_order_relaxed);
  }
  for (std::size_t i = 0; i < taken.size(); ++i) {
    if (wrote == true) {
      taken[i]->flushed(batches[i], {});
    } else if (wrote) {
      taken[i]->flushed({}, {});
      request_sync(taken[i]);
    } else {
      taken[i]->flushed({}, std::unexpected(wrote.error()));
    }
  }
  maintain_journal();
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

// Home thread, once for each worker.
void Flusher::worker_ended() {
  std::move_only_function<void()> done;
  {
    base::Lock lock(mutex_);
    --workers_;
    if (workers_ == 0 && stopped_) done = std::exchange(on_stopped_, nullptr);
  }
  if (done) done();
}

void Flusher::abandon() {
  // A partition may have moved on, and must not outlive the directory that it is in now.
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
