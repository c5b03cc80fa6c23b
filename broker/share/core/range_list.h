// The ranges of a window: they are sorted and cover every offset from its start to its end. The
// list cuts and joins them and keeps totals, and leaves all transitions to Window.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "broker/share/core/range.h"

namespace broker::share {

// These count offsets in the window.
struct Totals {
  std::int64_t available = 0;
  std::int64_t delayed = 0;
  std::int64_t acquired = 0;
  std::int64_t acknowledged = 0;
  std::int64_t archiving = 0;
  std::int64_t archived = 0;

  std::int64_t unfinished() const { return available + delayed + acquired + archiving; }
};

class RangeList {
 public:
  explicit RangeList(base::Offset start) : start_(start) {}

  base::Offset start() const { return start_; }
  base::Offset end() const { return ranges_.empty() ? start_ : ranges_.back().span.end; }
  std::span<const Range> all() const { return ranges_; }
  std::span<Range> all() { return ranges_; }
  // Returns the ranges that end after `offset`.
  std::span<const Range> from(base::Offset offset) const;

  // Returns ranges that cover exactly the part of `span` from the start on. It cuts ranges where
  // necessary, and extends the window with available records. The next call invalidates the result.
  std::span<Range> isolate(Span span);
  // Forgets the offsets from `end` on, and lowers the start if that is above it.
  void truncate(base::Offset end);
  // Joins equal neighbors, moves the start over finished records, and updates the values below.
  // The owner calls it after each change.
  void settle();
  // Keeps the list within kFinishedPairsMax. The owner calls settle() before and after it.
  void forget_outcomes();

  const Totals& totals() const { return totals_; }
  std::optional<base::Offset> first_ready() const { return first_ready_; }
  base::Instant next_deadline() const { return next_deadline_; }
  bool has_changes() const { return has_changes_; }

 private:
  // Returns the index of the range that starts at `offset` afterwards.
  std::size_t cut_at(base::Offset offset);
  void count(const Range& range);

  base::Offset start_;
  std::vector<Range> ranges_;
  Totals totals_;
  std::optional<base::Offset> first_ready_;
  base::Instant next_deadline_ = base::Instant::max();
  bool has_changes_ = false;
};

}  // namespace broker::share
