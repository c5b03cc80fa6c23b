// This is the flusher's lane for small appends.
//
// Handing a write to the kernel blocks if the file system is frozen, and reading the appends back
// blocks if the disk hangs. Only an executor that has just used the disk takes that risk, so that a
// broker which gets no writes goes on serving reads and sending heartbeats.
#include <algorithm>
#include <utility>

#include "broker/log/durability/flusher.h"

namespace broker {
namespace {

// After a write to the journal, this many bytes are written back in small ranges.
constexpr std::int64_t kSmallRangeBytes = 32 << 20;
// A limited rate may be exceeded to make up for this much time, which is more than timers are late.
constexpr base::Duration kBurst = std::chrono::milliseconds(10);

}  // namespace

void Flusher::request_small(std::shared_ptr<Flushable> partition, bool has_appended) {
  if (options_.journal == nullptr) return request_sync(std::move(partition));
  if (!options_.journal->is_ready()) {
    request_sync(std::move(partition));
    return maintain_journal();
  }
  io::Executor& nearest = home_.nearest();
  // A round that is ahead shows that the disk has just answered.
  add_small(std::move(partition), nearest.here() ? &nearest : nullptr, !has_appended);
}

void Flusher::add_small(std::shared_ptr<Flushable> partition, io::Executor* writer,
                        bool only_behind_round) {
  {
    base::Lock lock(mutex_);
    if (!add_locked(smalls_, std::move(partition))) return;
    if (smalls_.running > 0) {
      if (next_writer_ == nullptr) next_writer_ = writer;
      return;
    }
    smalls_.running = 1;
    ++workers_;
  }
  post_journal_round(only_behind_round ? nullptr : writer);
}

// The other appends of the writer's turn join the round.
void Flusher::post_journal_round(io::Executor* writer) {
  io::Executor& there = writer != nullptr ? *writer : home_.nearest();
  there.post([this, &there, writer] { begin_journal_round_when_due(there, writer != nullptr); });
}

void Flusher::begin_journal_round_when_due(io::Executor& here, bool may_write) {
  if (const std::int32_t per_second = journal_writes_per_second_; per_second > 0) {
    const base::Instant due = std::max(next_round_due_, here.now() - kBurst);
    next_round_due_ = due + base::Duration(std::chrono::seconds(1)) / per_second;
    if (due > here.now()) {
      // Once the round has begun, another executor may set the timer again.
      round_timer_.on_fire(
          [this, &here] { here.post([this, &here] { write_journal_on_worker(here); }); });
      return here.timers().set(round_timer_, due);
    }
  }
  may_write ? write_journal_here(here) : write_journal_on_worker(here);
}

void Flusher::write_journal_here(io::Executor& here) {
  auto frame = prepare_journal_round();
  if (!frame || frame->sectors.empty()) return end_journal_round(frame.has_value());
  auto done = [this, generation = frame->generation](const io::IoResult<void>& wrote) {
    end_journal_round(options_.journal->finish(generation, wrote));
  };
  if (!frame->is_in_first_block)
    return here.write_through(frame->file, std::move(frame->sectors), frame->position, done);
  const auto wrote = std::make_shared<io::IoResult<void>>();
  here.blocking(
      [this, first = std::move(*frame), wrote] { *wrote = options_.journal->write(first); },
      [done, wrote] { done(*wrote); });
}

void Flusher::write_journal_on_worker(io::Executor& here) {
  const auto wrote = std::make_shared<io::IoResult<bool>>();
  here.blocking(
      [this, wrote] {
        Journal& journal = *options_.journal;
        const auto frame = prepare_journal_round();
        *wrote = !frame || frame->sectors.empty()
                     ? frame.has_value()
                     : journal.finish(frame->generation, journal.write(*frame));
      },
      [this, wrote] { end_journal_round(*wrote); });
}

std::optional<Journal::Frame> Flusher::prepare_journal_round() {
  const std::uint64_t release_count = options_.journal->release_count();
  Partitions partitions;
  {
    base::Lock lock(mutex_);
    partitions.swap(smalls_.waiting);
    smalls_.waiting_set.clear();
    next_writer_ = nullptr;
  }
  take_for_journal(std::move(partitions));
  round_.began = now();
  return options_.journal->prepare(round_.batches, release_count);
}

void Flusher::take_for_journal(Partitions partitions) {
  std::uint64_t size = 0;
  for (auto& partition : partitions) {
    if (health_.failed()) {
      refuse(partition);
    } else if (size + Journal::kAppendMax > Journal::kFrameMax) {
      add_small(std::move(partition), nullptr, true);
    } else if (auto batch = partition->take_unjournaled(*this); !batch) {
      request_sync(std::move(partition));
    } else if (!is_covered(batch->directory)) {
      // The journal is emptied after a sync of the file system.
      partition->flushed({.for_journal = true}, {});
      request_sync(std::move(partition));
    } else {
      for (const auto& data : batch->data) size += data.size - data.from;
      round_.partitions.push_back(std::move(partition));
      round_.batches.push_back(std::move(*batch));
    }
  }
}

void Flusher::end_journal_round(const io::IoResult<bool>& wrote) {
  if (!wrote) stats_.failures.fetch_add(1, std::memory_order_relaxed);
  if (wrote == true && !std::ranges::all_of(round_.batches, &FlushBatch::nothing_to_sync)) {
    count_round(round_.partitions.size(), round_.began);
    stats_.journal_rounds.fetch_add(1, std::memory_order_relaxed);
    small_range_bytes_left_.store(kSmallRangeBytes, std::memory_order_relaxed);
  }
  for (std::size_t i = 0; i < round_.partitions.size(); ++i) {
    const auto& partition = round_.partitions[i];
    if (wrote == true) {
      partition->flushed(round_.batches[i], {});
    } else if (wrote) {
      partition->flushed({.for_journal = true}, {});
      request_sync(partition);
    } else {
      partition->flushed({}, std::unexpected(wrote.error()));
    }
  }
  round_.partitions.clear();
  round_.batches.clear();
  maintain_journal();
  base::Lock lock(mutex_);
  io::Executor* writer = next_writer_;
  const bool has_more = !smalls_.waiting.empty();
  if (!has_more) smalls_.running = 0;
  lock.unlock();
  has_more ? post_journal_round(writer) : worker_ended();
}

}  // namespace broker
