// Chooses the records of one partition for one response. The caller starts at the window's
// next_offset() and shows it the log's batches in order. The window must not change meanwhile, and
// is not changed: the caller passes the results to the window's acquire(), skip() and defer().
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "broker/share/core/window.h"

namespace broker::share {

// Records of one batch with consecutive offsets, whose producer has asked for the same delay.
struct RecordRun {
  Span span;
  std::int32_t delay_ms = 0;
  base::WallMs sent_ms = 0;  // It is 0 without a delay.
};

struct LogBatch {
  Span span;
  std::uint64_t size = 0;
  bool is_deliverable = true;  // Control batches, empty ones and aborted ones are not.
  // Without runs, every offset is taken to have a record without a delay.
  std::span<const RecordRun> runs;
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

  friend bool operator==(const Allowance&, const Allowance&) = default;
};

class Selection {
 public:
  Selection(const Window& window, base::Offset from, Allowance allowance, base::WallMs now_ms)
      : window_(window), allowance_(allowance), now_ms_(now_ms), cursor_(from) {}

  // Returns whether a batch with these offsets has any that could be acquired.
  bool may_choose_in(Span span) const;
  // Returns whether the next batch is of interest.
  bool add(const LogBatch& batch);
  // The caller shows no further batches, although the log may have them.
  void close() { is_closed_ = true; }

  const std::vector<Acquired>& records() const { return records_; }
  const std::vector<Span>& skipped() const { return skipped_; }
  const std::vector<Deferred>& deferred() const { return deferred_; }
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
  void skip_to(base::Offset end);
  // These three return false if nothing more may be chosen.
  bool choose_in(const LogBatch& batch);
  bool choose_in(const RecordRun& run, const LogBatch& batch);
  bool take(Span span, std::int16_t sent_count, const LogBatch& batch);
  std::int32_t delay_left_ms(const RecordRun& run) const;
  bool wants_more() const;

  const Window& window_;
  const Allowance allowance_;
  const base::WallMs now_ms_;
  base::Offset cursor_;  // All offsets below it have been considered.
  std::vector<Acquired> records_;
  std::vector<Span> skipped_;
  std::vector<Deferred> deferred_;
  std::int64_t added_count_ = 0;  // So many unfinished records are new to the window.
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
