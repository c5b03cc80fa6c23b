#include "broker/share/backlog_age.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <span>
#include <utility>

#include "broker/share/slice_reader.h"

namespace broker::share {
namespace {

// One update passes so many bytes of markers and aborted batches.
constexpr std::uint32_t kAgeSearchBytes = 1 << 20;

// Returns when the first record from `offset` on is due, if its producer has delayed it.
std::optional<base::WallMs> end_of_delay(std::span<const RecordRun> runs, base::Offset offset,
                                         std::int32_t delay_max_ms) {
  const auto run = std::ranges::partition_point(
      runs, [offset](const RecordRun& each) { return each.span.end <= offset; });
  if (run == runs.end() || run->delay_ms == 0 || run->sent_ms < 0 ||
      run->sent_ms > INT64_MAX - delay_max_ms)
    return std::nullopt;
  return run->sent_ms + std::min(run->delay_ms, delay_max_ms);
}

// A batch whose timestamp is missing or in the future is at least as old as the next one with a
// possible timestamp. Without one, its age begins now.
base::WallMs written_by(base::WallMs timestamp, SliceReader& later, base::WallMs now_ms) {
  while (timestamp < 0 || timestamp > now_ms) {
    const auto next = later.next();
    if (!next || !*next) return now_ms;
    timestamp = (*next)->max_timestamp;
  }
  return timestamp;
}

}  // namespace

void BacklogAge::update(const Window& window, const LogSource& log, base::WallMs now_ms) {
  const std::int32_t delay_max_ms = window.config().delivery_delay_max_ms;
  if (std::exchange(delay_max_ms_, delay_max_ms) != delay_max_ms) oldest_.reset();
  if (open_at_ && open_at_ != log.visible_end()) oldest_.reset();
  if (const base::Offset oldest = window.oldest_offset();
      std::exchange(oldest_, oldest) != oldest) {
    next_ = oldest;
    open_at_.reset();
    is_found_ = false;
  }
  if (is_found_) return;
  next_ = std::max(next_, log.bounds().start);
  is_in_window_ = next_ < window.end();
  if (next_ < log.visible_end()) read(log, window.config().read_committed, now_ms);
  // The records from an open transaction on are waiting too, although nobody can get them yet.
  if (!is_found_ && next_ >= log.visible_end() && next_ < log.bounds().visible) {
    open_at_ = log.visible_end();
    read(log, /*read_committed=*/false, now_ms);
  }
  has_backlog_ = is_found_ || next_ < log.bounds().visible;
  if (!has_backlog_) due_ms_.reset();
}

void BacklogAge::read(const LogSource& log, bool read_committed, base::WallMs now_ms) {
  ReadRequest request{.from = next_,
                      .bytes_max = kAgeSearchBytes,
                      .at_least_one_batch = true,
                      .read_committed = read_committed,
                      .leader_epoch = log.leader_epoch()};
  ReadAnswer answer;
  if (reader_.read(*log.partition(), request, answer) != tier::TieredReader::Outcome::kAnswered ||
      answer.error != wire::ErrorCode::kNone)
    return;
  if (answer.cold) {
    reader_.warm_up({*answer.cold}, [] {});
  } else if (answer.slice) {
    search({log.partition()->topic_id(), log.partition()->index()}, answer, now_ms);
  } else {
    // Compaction has removed the rest.
    next_ = read_committed ? log.bounds().last_stable : log.bounds().visible;
  }
}

void BacklogAge::search(const PartitionId& partition, const ReadAnswer& answer,
                        base::WallMs now_ms) {
  SliceReader batches(answer, reader_.may_block());
  while (!is_found_) {
    const auto next = batches.next();
    if (!next && next.error().code == EAGAIN) return reader_.warm_up({batches.rest()}, [] {});
    if (!next || !*next) break;
    const BatchHeader& header = **next;
    std::span<const RecordRun> runs;
    if (header.batch.is_deliverable && delay_max_ms_ > 0) {
      std::size_t work = 0;
      const auto decoded = cache_.decode(partition, batches, header, work);
      if (!decoded && decoded.error().code == EAGAIN)
        return reader_.warm_up({batches.rest()}, [] {});
      if (decoded) runs = (*decoded)->runs();
    }
    is_found_ = header.batch.is_deliverable;
    if (is_found_) {
      due_ms_ = end_of_delay(runs, next_, delay_max_ms_);
      if (!due_ms_) due_ms_ = written_by(header.max_timestamp, batches, now_ms);
      if (is_in_window_) due_ms_ = std::min(*due_ms_, now_ms);
    }
    next_ = header.batch.span.end;
  }
  reader_.note_warm();
}

std::optional<std::int64_t> BacklogAge::age_ms(base::WallMs now_ms) const {
  if (!due_ms_) return std::nullopt;
  return std::max<std::int64_t>(now_ms - *due_ms_, 0);
}

}  // namespace broker::share
