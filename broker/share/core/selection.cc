#include "broker/share/core/selection.h"

#include <algorithm>
#include <utility>

#include "broker/share/core/limits.h"
#include "common/base/mutant.h"

namespace broker::share {

bool Selection::add(const LogBatch& batch) {
  const std::uint64_t size_with_batch = seen_bytes_ + batch.size - position_;
  const bool must_fit = !records_.empty() || (!allowance_.is_first && batch.is_deliverable);
  is_closed_ = must_fit && static_cast<std::int64_t>(size_with_batch) > allowance_.bytes;
  if (is_closed_) return false;
  count_before_batch_ = record_count_;
  is_closed_ = batch.is_deliverable && !choose_in(batch);
  if (!is_closed_) skip_to(batch.span.end);
  seen_bytes_ += batch.size;
  if (record_count_ > count_before_batch_) {
    size_ = size_with_batch;
  } else if (records_.empty()) {
    position_ = seen_bytes_;
  } else {
    unused_bytes_ += batch.size;
  }
  is_closed_ = !wants_more();
  return !is_closed_;
}

bool Selection::may_choose_in(Span span) const {
  for (const Range& range : window_.ranges().from(span.start)) {
    if (range.span.start >= span.end) break;
    if (range.is_ready()) return true;
  }
  return span.end > window_.end();
}

void Selection::skip_to(base::Offset end) {
  if (end <= cursor_) return;
  if (skipped_.empty() || skipped_.back().end != cursor_) skipped_.push_back({.start = cursor_});
  skipped_.back().end = cursor_ = end;
}

bool Selection::choose_in(const LogBatch& batch) {
  if (batch.runs.empty()) return choose_in({.span = batch.span}, batch);
  const auto first = std::ranges::partition_point(
      batch.runs, [this](const RecordRun& run) { return run.span.end <= cursor_; });
  return std::all_of(first, batch.runs.end(),
                     [&](const RecordRun& run) { return choose_in(run, batch); });
}

bool Selection::choose_in(const RecordRun& run, const LogBatch& batch) {
  // Compaction has removed the offsets before the run.
  skip_to(run.span.start);
  const base::Offset from = std::exchange(cursor_, std::max(cursor_, run.span.end));
  for (const Range& range : window_.ranges().from(from)) {
    if (range.span.start >= run.span.end) break;
    const Span part{std::max(from, range.span.start), std::min(run.span.end, range.span.end)};
    if (range.is_ready() && !take(part, range.sent_count(), batch)) return false;
  }
  const base::Offset start = std::max(from, window_.end());
  if (start >= run.span.end) return true;
  const std::int64_t locks_max = window_.config().record_locks_max;
  const std::int64_t used = window_.used() + added_count_;
  const std::int32_t delay_ms = delay_left_ms(run);
  const std::int64_t factor = allowance_.is_strict || delay_ms > 0 ? 1 : limits::kWindowOvershoot;
  const std::int64_t room = std::min(locks_max * factor, limits::kUnfinishedMax) - used;
  if (used >= locks_max || room <= 0) return false;
  const Span added{start, start + std::min(room, run.span.end - start)};
  added_count_ += added.size();
  const std::int32_t whole_ms = std::min(run.delay_ms, window_.config().delivery_delay_max_ms);
  if (delay_ms > 0) deferred_.push_back({added, delay_ms, whole_ms - delay_ms});
  return (delay_ms > 0 || take(added, 0, batch)) && added.end == run.span.end;
}

// The delay of a record without a timestamp, or with one in the future, starts now.
std::int32_t Selection::delay_left_ms(const RecordRun& run) const {
  const std::int64_t asked = std::min(run.delay_ms, window_.config().delivery_delay_max_ms);
  const std::int64_t passed = run.sent_ms < 0 ? 0 : now_ms_ - run.sent_ms;
  return static_cast<std::int32_t>(asked - std::clamp<std::int64_t>(passed, 0, asked));
}

// One record that makes its consumer fail must not take its neighbors to the delivery limit. As in
// Kafka, from half of the limit on a response has half of the batch, then a quarter and so on, and
// in the last attempt a single record.
bool Selection::take(Span span, std::int16_t sent_count, const LogBatch& batch) {
  if (span.size() <= 0) return true;
  const std::int32_t limit = window_.config().delivery_count_limit;
  const std::int32_t suspect_from =
      std::max(MUTANT("share-last-delivery-not-alone") ? 2 : 1, (limit + 1) / 2);
  if (sent_count >= suspect_from) {
    const bool is_last = sent_count >= limit - 1;
    is_closed_ = !allowance_.is_first || (is_last ? record_count_ : count_before_batch_) > 0;
    if (is_closed_) return false;
    const std::int64_t part = batch.span.size() >> std::min(sent_count - suspect_from + 1, 62);
    isolated_count_max_ = std::min(isolated_count_max_.value_or(INT64_MAX),
                                   is_last ? 1 : std::max<std::int64_t>(part, 1));
  }
  const std::int64_t count_max = std::min(isolated_count_max_.value_or(INT64_MAX),
                                          allowance_.is_strict ? allowance_.records : INT64_MAX);
  const std::int64_t count = std::min(span.size(), count_max - record_count_);
  is_closed_ = count < span.size();
  if (count <= 0) return false;
  const Acquired next{{span.start, span.start + count}, static_cast<std::int16_t>(sent_count + 1)};
  const bool is_joined = !records_.empty() && records_.back().span.end == span.start &&
                         records_.back().delivery_count == next.delivery_count &&
                         (allowance_.range_records <= 0 || span.start != batch.span.start ||
                          records_.back().span.size() < allowance_.range_records);
  if (is_joined) {
    records_.back().span.end = next.span.end;
  } else {
    records_.push_back(next);
  }
  record_count_ += count;
  return !is_closed_;
}

bool Selection::wants_more() const {
  if (is_closed_ || is_isolated() || record_count_ >= allowance_.records ||
      unused_bytes_ > limits::kUnusedBytesMax) {
    return false;
  }
  if (window_.used() + added_count_ < window_.config().record_locks_max) return true;
  return std::ranges::any_of(window_.ranges().from(cursor_), &Range::is_ready);
}

}  // namespace broker::share
