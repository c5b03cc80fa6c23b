// This is the flusher's lane for small appends. Its rounds run on executors, and never block.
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

void Flusher::request_small(std::shared_ptr<Flushable> partition) {
  if (options_.journal == nullptr) return request_sync(std::move(partition));
  if (!options_.journal->is_ready()) {
    request_sync(std::move(partition));
    return maintain_journal();
  }
  io::Executor& nearest = home_.nearest();
  {
    base::Lock lock(mutex_);
    if (!add_locked(smalls_, std::move(partition))) return;
    if (smalls_.waiting.size() == 1) next_journal_executor_ = &nearest;
    if (std::exchange(smalls_.running, 1) == 1) return;
    ++workers_;
  }
  // The other appends of this turn join the round.
  nearest.post([this, &nearest] { begin_journal_round_when_due(nearest); });
}

void Flusher::begin_journal_round_when_due(io::Executor& here) {
  const std::int32_t per_second = journal_writes_per_second_;
  if (per_second == 0) return begin_journal_round(here);
  const base::Instant due = std::max(next_round_due_, here.now() - kBurst);
  next_round_due_ = due + base::Duration(std::chrono::seconds(1)) / per_second;
  if (due <= here.now()) return begin_journal_round(here);
  // Once the round has begun, another executor may set the timer again.
  round_timer_.on_fire([this, &here] { here.post([this, &here] { begin_journal_round(here); }); });
  here.timers().set(round_timer_, due);
}

void Flusher::begin_journal_round(io::Executor& here) {
  Journal& journal = *options_.journal;
  const std::uint64_t release_count = journal.release_count();
  Partitions partitions;
  {
    base::Lock lock(mutex_);
    partitions.swap(smalls_.waiting);
    smalls_.waiting_set.clear();
  }
  take_for_journal(std::move(partitions));
  round_.began = now();
  auto frame = journal.prepare(round_.batches, release_count);
  if (!frame || frame->sectors.empty()) return end_journal_round(frame.has_value());
  auto done = [this, generation = frame->generation](const io::IoResult<void>& wrote) {
    end_journal_round(options_.journal->finish(generation, wrote));
  };
  if (!frame->is_in_first_block)
    return here.write_through(frame->file, std::move(frame->sectors), frame->position, done);
  const auto wrote = std::make_shared<io::IoResult<void>>();
  here.blocking(
      [&journal, first = std::move(*frame), wrote] { *wrote = journal.write_first(first); },
      [done, wrote] { done(*wrote); });
}

void Flusher::take_for_journal(Partitions partitions) {
  std::uint64_t size = 0;
  for (auto& partition : partitions) {
    if (health_.failed()) {
      refuse(partition);
    } else if (size + Journal::kAppendMax > Journal::kFrameMax) {
      request_small(std::move(partition));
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
  io::Executor* next = nullptr;
  {
    base::Lock lock(mutex_);
    if (smalls_.waiting.empty()) smalls_.running = 0;
    if (smalls_.running > 0) next = next_journal_executor_;
  }
  if (next == nullptr) return worker_ended();
  next->post([this, next] { begin_journal_round_when_due(*next); });
}

}  // namespace broker
