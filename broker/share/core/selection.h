// Chooses the records of one partition for one response. The caller starts at the window's
// next_offset() and shows it the log's batches in order. The window must not change meanwhile, and
// is not changed: the caller passes the results to Window::acquire() and Window::skip().
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/share/core/window.h"

namespace broker::share {

struct LogBatch {
  Span span;
  std::uint64_t size = 0;
  bool is_deliverable = true;  // Control batches, empty ones and aborted ones are not.
};

// Says how much more a response may take.
struct Allowance {
  std::int64_t records = 0;
  std::int64_t bytes = 0;
  // A batch is cut at `records` (record_limit) instead of being completed (batch_optimized).
  bool is_strict = false;
  // A new range begins with the first batch after so many records. Zero means never.
  std::int64_t range_records = 0;
  // The response has no records yet. It takes its first batch even if that exceeds `bytes`.
  bool is_first = true;
};

class Selection {
 public:
  Selection(const Window& window, base::Offset from, Allowance allowance)
      : window_(window), allowance_(allowance), cursor_(from) {}

  // Returns whether the next batch is of interest.
  bool add(const LogBatch& batch);

  const std::vector<Acquired>& records() const { return records_; }
  const std::vector<Span>& skipped() const { return skipped_; }
  // Returns whether add() has declined further batches.
  bool is_complete() const { return is_closed_; }
  std::int64_t record_count() const { return record_count_; }
  // The batches with the records lie at this distance from the first batch that was added.
  std::uint64_t position() const { return position_; }
  std::uint64_t size() const { return size_; }
  // The records have failed often, and the response must not have others, which would fail with
  // them.
  bool is_isolated() const { return isolated_count_max_.has_value(); }

 private:
  void skip(Span span);
  void choose_in(const LogBatch& batch);
  // Returns false if nothing more may be chosen.
  bool take(Span span, std::int16_t sent_count, const LogBatch& batch);
  bool wants_more() const;

  const Window& window_;
  const Allowance allowance_;
  base::Offset cursor_;  // All offsets below it have been considered.
  std::vector<Acquired> records_;
  std::vector<Span> skipped_;
  std::int64_t record_count_ = 0;
  std::int64_t count_before_batch_ = 0;
  std::optional<std::int64_t> isolated_count_max_;
  bool is_closed_ = false;
  std::uint64_t seen_bytes_ = 0;
  std::uint64_t unused_bytes_ = 0;
  std::uint64_t position_ = 0;
  std::uint64_t size_ = 0;
};

}  // namespace broker::share
