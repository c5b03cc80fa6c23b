// The flusher's background work: it writes indexes, maintains the journal and starts write-back.
#include "broker/log/durability/flusher.h"

namespace broker {
namespace {

constexpr std::uint64_t kSmallRange = 64 << 10;
constexpr std::uint64_t kLargeRange = 16 << 20;
constexpr std::uint64_t kWriteBackBytesMin = 256 << 10;
constexpr std::size_t kRangesMax = 4096;  // further ranges are left to the next sync

}  // namespace

void Flusher::add_upkeeps(const std::vector<std::shared_ptr<Upkeep>>& upkeeps) {
  {
    base::Lock lock(mutex_);
    upkeeps_.insert(upkeeps_.end(), upkeeps.begin(), upkeeps.end());
    if (!start_worker_locked(upkeep_running_)) return;
  }
  wake([this] { run_upkeep(); });
}

void Flusher::run_upkeep() {
  const auto note = [this](std::size_t count, const io::IoResult<void>& ran) {
    stats_.upkeeps.fetch_add(count, std::memory_order_relaxed);
    if (ran) return;
    stats_.failures.fetch_add(1, std::memory_order_relaxed);
    health_.fail(ran.error());
  };
  while (true) {
    std::vector<std::shared_ptr<Upkeep>> upkeeps;
    {
      base::Lock lock(mutex_);
      if (upkeeps_.empty()) {
        upkeep_running_ = false;
        return;
      }
      upkeeps.swap(upkeeps_);
    }
    std::vector<std::shared_ptr<Upkeep>> together;
    for (const auto& upkeep : upkeeps) {
      if (upkeeps.size() >= options_.whole_filesystem_from && is_covered(upkeep->directory)) {
        together.push_back(upkeep);
      } else if (!health_.failed()) {
        note(1, upkeep->run(disk_));
      }
    }
    if (!health_.failed()) note(together.size(), Upkeep::run_together(disk_, path_, together));
  }
}

void Flusher::maintain_journal() {
  if (!options_.journal->needs_maintenance() || health_.failed()) return;
  {
    base::Lock lock(mutex_);
    if (stopped_ || !start_worker_locked(maintaining_journal_)) return;
  }
  wake([this] {
    if (!options_.journal->maintain()) stats_.failures.fetch_add(1, std::memory_order_relaxed);
    base::Lock lock(mutex_);
    maintaining_journal_ = false;
  });
}

std::uint64_t Flusher::write_back_bytes() const {
  return small_range_bytes_left_.load(std::memory_order_relaxed) > 0 ? kSmallRange : kLargeRange;
}

void Flusher::write_back(WrittenRange range) {
  small_range_bytes_left_.fetch_sub(static_cast<std::int64_t>(range.length),
                                    std::memory_order_relaxed);
  {
    base::Lock lock(mutex_);
    if (stopped_ || ranges_.size() >= kRangesMax) return;
    ranges_bytes_ += range.length;
    ranges_.push_back(std::move(range));
    if (ranges_bytes_ < kWriteBackBytesMin || !start_worker_locked(write_back_running_)) return;
  }
  wake([this] { run_write_back(); });
}

void Flusher::run_write_back() {
  while (true) {
    std::vector<WrittenRange> ranges;
    {
      base::Lock lock(mutex_);
      if (ranges_bytes_ < kWriteBackBytesMin) {
        write_back_running_ = false;
        return;
      }
      ranges.swap(ranges_);
      ranges_bytes_ = 0;
    }
    for (const WrittenRange& range : ranges) {
      if (const auto file = range.file.lock()) file->start_write_back(range.position, range.length);
    }
  }
}

}  // namespace broker
