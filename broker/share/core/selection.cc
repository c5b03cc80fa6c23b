#include "broker/share/core/selection.h"

#include <algorithm>

#include "broker/share/core/limits.h"

namespace broker::share {

bool Selection::add(const LogBatch& batch) {
  const std::uint64_t size_with_batch = seen_bytes_ + batch.size - position_;
  const bool must_fit = !records_.empty() || (!allowance_.is_first && batch.is_deliverable);
  is_closed_ = must_fit && static_cast<std::int64_t>(size_with_batch) > allowance_.bytes;
  if (is_closed_) return false;
  // Compaction has removed the offsets before the batch.
  skip({cursor_, batch.is_deliverable ? batch.span.start : batch.span.end});
  count_before_batch_ = record_count_;
  if (batch.is_deliverable) choose_in(batch);
  cursor_ = std::max(cursor_, batch.span.end);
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

void Selection::skip(Span span) {
  if (span.end <= span.start) return;
  if (!skipped_.empty() && skipped_.back().end == span.start) {
    skipped_.back().end = span.end;
  } else {
    skipped_.push_back(span);
  }
}

void Selection::choose_in(const LogBatch& batch) {
  const base::Offset from = std::max(cursor_, batch.span.start);
  for (const Range& range : window_.ranges().from(from)) {
    if (range.span.start >= batch.span.end) break;
    const Span part{std::max(from, range.span.start), std::min(batch.span.end, range.span.end)};
    if (range.is_ready() && !take(part, range.sent_count(), batch)) return;
  }
  const base::Offset start = std::max(from, window_.end());
  const std::int64_t locks_max = window_.config().record_locks_max;
  const std::int64_t used = start - window_.start();
  if (start >= batch.span.end || used >= locks_max) return;
  const std::int64_t room =
      locks_max * (allowance_.is_strict ? 1 : limits::kWindowOvershoot) - used;
  take({start, start + std::min(room, batch.span.end - start)}, 0, batch);
}

// One record that makes its consumer fail must not take its neighbors to the delivery limit. As in
// Kafka, from half of the limit on a response has half of the batch, then a quarter and so on, and
// in the last attempt a single record.
bool Selection::take(Span span, std::int16_t sent_count, const LogBatch& batch) {
  if (span.size() <= 0) return true;
  const std::int32_t limit = window_.config().delivery_count_limit;
  const std::int32_t suspect_from = std::max(2, (limit + 1) / 2);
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
  // Where the window only passes over undeliverable batches, it moves along and has room.
  const bool only_skips = records_.empty() && skipped_.size() == 1 &&
                          skipped_[0] == Span{window_.start(), cursor_} && cursor_ >= window_.end();
  if (only_skips) return true;
  if (std::max(cursor_, window_.end()) - window_.start() < window_.config().record_locks_max) {
    return true;
  }
  return std::ranges::any_of(window_.ranges().from(cursor_), &Range::is_ready);
}

}  // namespace broker::share
