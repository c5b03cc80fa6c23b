// Judges how the partition of a mirror stands towards its source: how far it lags, and whether it
// can go on without losing records. It is pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/meta/reportable_text.h"  // IWYU pragma: export

namespace broker {

struct OffsetRange {
  base::Offset start;
  base::Offset end;
};

// Measures the lag in time by when the source's end offsets were seen. The records' timestamps do
// not serve, because producers choose them.
class LagTracker {
 public:
  explicit LagTracker(base::Instant now) : began_(now) {}

  // The source's high watermark was at least `end` at that time.
  void observe(base::Offset end, base::Instant at);
  // Returns the time since the source had the first record that the mirror lacks or may lack.
  base::Duration lag(base::Offset high_watermark, base::Instant now);

  std::optional<base::Offset> source_end() const { return source_end_; }
  std::optional<base::Instant> observed_at() const { return observed_at_; }

  // Returns whether the source may have removed the tombstone or the marker for a record of the
  // copy. It must be called while the log is empty too, because a new copy counts from then.
  bool may_have_missed_tombstones(OffsetRange copy, std::chrono::milliseconds retention,
                                  base::Instant now);
  // The source may have compacted on other terms than those known here. Its tombstones count as
  // missed until the mirror has caught up again, or is empty.
  void distrust_source(base::Instant now) { distrusted_at_ = now; }

 private:
  struct Sample {
    base::Offset end;
    base::Instant at;
  };
  void distrust_after_silence(base::Instant now);

  base::Instant began_;
  std::deque<Sample> unreached_;  // They rise in both fields.
  std::optional<base::Offset> source_end_;
  std::optional<base::Instant> observed_at_;
  std::optional<base::Instant> complete_at_;  // The mirror has all that the source had then.
  std::optional<base::Instant> empty_at_;
  base::Instant distrusted_at_{began_};
  std::chrono::milliseconds retention_{};
};

// The log start offset that one leader of the source tells, and how far the mirror may follow it.
class SourceStart {
 public:
  void on_told(base::Offset start, base::Instant now);
  // All replicas of the source start here or later. One outside the ISR may be elected too.
  void confirm(base::Offset start) { confirmed_ = std::max(confirmed_, start); }

  base::Offset confirmed() const { return confirmed_; }
  // Returns the offset that the replicas should be asked about.
  std::optional<base::Offset> unconfirmed(base::Instant now) const;

 private:
  base::Offset confirmed_{0};
  base::Offset told_{0};  // It stays until it is confirmed, so that a rising start is followed too.
  base::Instant told_at_;
};

// What to do after the source has refused a fetch as out of range.
enum class RangeVerdict : std::uint8_t {
  kFetchAgain,     // The offset is in range by now.
  kStartAtSource,  // The mirror is empty, and the source still has what the link began with.
  kGap,            // The source has deleted records that the mirror lacks.
  kTruncated,      // The mirror is ahead of the source.
};
RangeVerdict judge_range(OffsetRange mirror, OffsetRange source, base::Offset first_offset);

// What the headers of fetched batches say. It stops at the first batch that does not parse.
struct BatchSurvey {
  base::LeaderEpoch largest_epoch{-1};
  bool was_compacted = false;  // Offsets from `from` on are missing, or a batch fills a gap.
};
BatchSurvey survey_batches(base::BytesView records, base::Offset from);
// Cuts the records off before the first batch whose base offset is not below `end`.
base::BytesView batches_below(base::BytesView records, base::Offset end);

// Compares the first batch of each, of which compaction may have removed records. Returns nothing
// unless both are intact and contain `offset`, or if nothing is left that could tell them apart.
std::optional<bool> batches_differ(base::BytesView ours, base::BytesView theirs,
                                   base::Offset offset);
// Returns whether the source has lost the mirror's batch at `offset` and also what has followed it,
// which may be the marker of an open transaction. `theirs` and `next` are what the source returns
// for that offset and for the one after it.
bool continues_in_gap(base::BytesView ours, base::BytesView theirs, base::BytesView next,
                      base::Offset offset);

// Finds the last batch of a compacted log that overlaps a range. The first fetch shows whether
// there is any. The others go back from the end in growing steps, and then bisect.
class LastBatchSearch {
 public:
  explicit LastBatchSearch(OffsetRange range)
      : left_(range), end_(range.end), step_min_(range.end.value() - range.start.value()) {}
  bool is_done() const { return left_.start >= left_.end; }
  base::Offset next_offset() const;
  // Takes what a fetch at next_offset() has returned.
  void take(base::BytesView records, bool is_below_log_start);
  // Returns the batch's offsets below the range's end.
  std::optional<OffsetRange> found() const { return found_; }

 private:
  OffsetRange left_;
  const base::Offset end_;
  std::optional<OffsetRange> found_;
  // Steps below the last batch's count of records would fetch a large batch again and again.
  std::int64_t step_min_;
};

}  // namespace broker
