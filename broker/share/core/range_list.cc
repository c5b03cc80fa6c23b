#include "broker/share/core/range_list.h"

#include <algorithm>
#include <utility>

#include "broker/share/core/limits.h"

namespace broker::share {
namespace {

// Joined ranges take the lower progress, which at worst writes some offsets twice. Archiving ranges
// stay apart, because those that are stored may be with the dead-letter writer.
bool can_join(const Range& left, const Range& right) {
  return left.state == right.state && left.delivery_count == right.delivery_count &&
         left.until == right.until && left.not_before_ms == right.not_before_ms &&
         left.holder == right.holder && left.is_unsent == right.is_unsent &&
         left.is_rejected == right.is_rejected && left.duration_ms == right.duration_ms &&
         left.revision == right.revision && left.reason == right.reason &&
         (left.state != DeliveryState::kArchiving || left.progress == right.progress);
}

}  // namespace

std::span<const Range> RangeList::from(base::Offset offset) const {
  const auto first = std::ranges::partition_point(
      ranges_, [offset](const Range& range) { return range.span.end <= offset; });
  return {first, ranges_.end()};
}

std::span<Range> RangeList::isolate(Span span) {
  span.start = std::max(span.start, start_);
  if (span.end <= span.start) return {};
  if (span.end > end()) ranges_.push_back({.span = {end(), span.end}});
  const std::size_t first = cut_at(span.start);
  const std::size_t last = cut_at(span.end);
  return all().subspan(first, last - first);
}

std::size_t RangeList::cut_at(base::Offset offset) {
  const std::size_t index = ranges_.size() - from(offset).size();
  if (index == ranges_.size() || ranges_[index].span.start == offset) return index;
  Range rest = ranges_[index];
  ranges_[index].span.end = rest.span.start = offset;
  ranges_.insert(ranges_.begin() + static_cast<std::ptrdiff_t>(index + 1), std::move(rest));
  return index + 1;
}

void RangeList::truncate(base::Offset end) {
  ranges_.resize(end <= start_ ? 0 : cut_at(end));
  start_ = std::min(start_, end);
}

void RangeList::settle() {
  totals_ = {};
  first_ready_.reset();
  next_deadline_ = base::Instant::max();
  has_changes_ = false;
  std::size_t kept = 0;
  for (Range& range : ranges_) {
    if (kept == 0 && range.is_finished()) {
      start_ = range.span.end;
      continue;
    }
    count(range);
    if (kept > 0 && can_join(ranges_[kept - 1], range)) {
      Range& left = ranges_[kept - 1];
      left.span.end = range.span.end;
      left.progress = std::min(left.progress, range.progress);
    } else if (Range& place = ranges_[kept++]; &place != &range) {
      place = std::move(range);
    }
  }
  ranges_.resize(kept);
}

void RangeList::forget_outcomes() {
  if (ranges_.size() <= limits::kFinishedPairsMax) return;
  std::vector<std::size_t> pairs;
  for (std::size_t i = 0; i + 1 < ranges_.size(); ++i) {
    if (ranges_[i].is_finished() && ranges_[i + 1].is_finished()) pairs.push_back(i);
  }
  if (pairs.size() <= limits::kFinishedPairsMax) return;
  for (const std::size_t first : pairs) {
    for (Range& range : all().subspan(first, 2)) {
      range = {.span = range.span,
               .state = DeliveryState::kAcknowledged,
               .progress = Range::Progress::kChanged,
               .delivery_count = kForgottenCount};
    }
  }
}

void RangeList::count(const Range& range) {
  if (!first_ready_ && range.is_ready()) first_ready_ = range.span.start;
  next_deadline_ = std::min(next_deadline_, range.until);
  has_changes_ = has_changes_ || range.progress == Range::Progress::kChanged;
  const std::int64_t size = range.span.size();
  switch (range.state) {
    case DeliveryState::kAvailable:
      (range.is_delayed() ? totals_.delayed : totals_.available) += size;
      break;
    case DeliveryState::kAcquired:
      totals_.acquired += size;
      break;
    case DeliveryState::kAcknowledged:
      totals_.acknowledged += size;
      break;
    case DeliveryState::kArchiving:
      totals_.archiving += size;
      break;
    case DeliveryState::kArchived:
      totals_.archived += size;
      break;
  }
}

}  // namespace broker::share
