// Finds out whether a mirror that may have missed tombstones (mirror_progress.h) can go
// on. The *head* is the range of offsets that the mirror has, and the *tail* is the rest of the
// source's log. It is pure: the caller fetches what next_read() names, and passes it to take().
//
//   1. It notes the tail's tombstones and markers. The copy must later find each of them.
//   2. It compares the heads. A tombstone that was gone in step 1 has left a value in the mirror
//      that the source lacks, because a cleaner removes the value first.
//   3. It reads the tail again, until a later record or an abort explains each such value.
//
// A transaction may be open in the mirror while the source has none of its records. Behind a gap,
// its producer's next marker may then end a later transaction. The mirror therefore aborts it in
// the gap, which hides only records that the source has removed too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/link/core/limits.h"
#include "common/record/batch_view.h"

namespace broker {

// The offsets below `end` may be copied in spite of gaps, as long as these batches are unchanged.
struct CheckedTail {
  struct Batch {
    base::Offset last_offset;
    std::int32_t count = 0;
  };
  base::Offset end;
  std::vector<Batch> needed;  // These have tombstones or markers, and are sorted.
  // These transactions get abort markers at the offsets from `gap_start` on, which the source
  // lacks.
  std::vector<std::pair<base::ProducerId, base::ProducerEpoch>> aborted;
  base::Offset gap_start{0};

  // Returns those of the batches, which were fetched at `from`, that may be copied.
  base::BytesView safe_prefix(base::BytesView records, base::Offset from) const;
  // Returns the batches with those markers among them, or nothing if they do not pass that gap.
  std::optional<base::Bytes> with_markers(base::BytesView records, base::Offset from) const;
};

class TombstoneCheck {
 public:
  // With more than `keys_max` unexplained keys, it repeats steps 2 and 3 for the remaining ones.
  TombstoneCheck(base::Offset start, base::Offset end, std::size_t keys_max = kCheckedKeysMax);

  struct Read {
    bool is_source = true;
    base::Offset from;
  };
  // Returns nothing when the check has ended.
  std::optional<Read> next_read() const;
  // Returns false if the answer lacks the batches that were due.
  bool take(base::BytesView records, base::Offset high_watermark);
  // The source has refused the read, and starts here. Returns false if that does not help.
  bool skip_deleted(base::Offset source_start);

  // Returns a sentence that says why the mirror cannot go on, or an empty text.
  const std::string& objection() const { return objection_; }
  // Returns whether the source has another record at one of the mirror's offsets.
  bool has_diverged() const { return has_diverged_; }
  const CheckedTail& tail() const { return tail_; }

 private:
  enum class Stage : std::uint8_t { kNoting, kSourceHead, kMirrorHead, kExplaining, kDone };
  // The last record of a key in one open transaction, or outside all of them.
  struct Latest {
    std::int64_t offset = 0;
    bool is_unexplained = false;
  };
  static constexpr std::int64_t kCommitted = -1;  // It stands in for a producer ID.
  struct Transaction {
    std::set<std::uint64_t> keys;
    base::ProducerEpoch producer_epoch;
    bool is_at_source = false;  // The source has one of its batches, and so keeps its marker.
  };

  // Returns whether the source may have removed a marker before the batch that step 3 has reached.
  bool may_lack_markers() const {
    return stage_ == Stage::kExplaining && (has_passed_gap_ || unconfirmed_epoch_);
  }
  base::Offset& position();
  void take_batch(const record::BatchView& batch, std::int64_t& budget_bytes);
  void take_epoch(const record::BatchView& batch);
  void take_record(std::uint64_t key, std::int64_t producer, Latest latest);
  bool is_at_source(std::int64_t offset, std::uint64_t hash);
  void take_marker(const record::BatchView& batch);
  void take_first_gap(base::Offset start, base::Offset end);
  void forget(std::uint64_t key, std::int64_t up_to);
  void advance(base::Offset high_watermark);
  void begin_pass();
  std::string find_unexplained() const;

  const base::Offset start_;
  const base::Offset end_;
  const std::size_t keys_max_;
  Stage stage_ = Stage::kNoting;
  std::string objection_;
  bool has_diverged_ = false;

  CheckedTail tail_;
  base::Offset noting_until_{-1};
  int noting_rounds_ = 0;
  // Later stages go on noting between their reads, until the tail has a gap. Otherwise a check that
  // outlasts delete.retention.ms would always need another one.
  bool can_extend_ = true;
  bool is_extending_ = false;

  bool has_passed_gap_ = false;  // Step 3 has.
  // The source has shown neither the mirror's last batch, which has this epoch, nor a later one of
  // the epoch. It may have lost that batch, and removed a marker that took its offset.
  std::optional<base::LeaderEpoch> unconfirmed_epoch_;
  base::Offset source_start_{0};
  base::Offset source_next_;
  base::Offset next_;  // The records below it have been replayed.
  // These are the offsets in the source's last answer about the head.
  std::vector<std::int64_t> source_records_;
  std::vector<std::uint64_t> source_hashes_;  // There is one for each of those records.
  std::vector<base::Offset> source_batches_;
  // A pass looks at the keys whose hashes are in this range.
  std::uint64_t first_key_ = 0;
  std::uint64_t last_key_ = UINT64_MAX;
  std::map<std::pair<std::uint64_t, std::int64_t>, Latest> latest_;  // by key and producer
  std::map<std::int64_t, Transaction> open_;                         // by producer
};

}  // namespace broker
