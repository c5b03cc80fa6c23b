// Compares the log of a mirror's partition with that of its source, a few batches at a time. It is
// pure, and its whole state is a value that travels in the cursor of a verification.
//
// Both sides of a compacted topic clean at their own pace. A record that only one side has is
// therefore remembered until a later record with its key, or an abort marker, explains why the
// other side has removed it. What is left at the end is read again, and is a difference if it still
// exists.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/base/bytes.h"

namespace broker {

struct UnexplainedRecord {
  std::int64_t offset = 0;
  std::int64_t producer_id = -1;  // It is set while the record's transaction may still be aborted.
  bool is_at_source = false;      // Otherwise only the mirror has it.
  friend bool operator==(const UnexplainedRecord&, const UnexplainedRecord&) = default;
};

// What one side has answered to a fetch.
struct FetchedBatches {
  base::BytesView bytes;  // The last batch may be incomplete.
  std::int64_t high_watermark = 0;
  // No limit has kept a first batch out of the answer. So without one, the log has no more.
  bool is_unlimited = false;
};

struct LogComparison {
  enum class Stage : std::uint8_t {
    kComparing,
    kAheadAtSource,  // A side may have cleaned because of records behind `end`.
    kAheadAtMirror,
    kConfirming,
    kDone,
  };
  Stage stage = Stage::kComparing;
  std::int64_t next = 0;  // The next step needs the batches from this offset on.
  std::int64_t end = 0;   // Both sides had the offsets below it when the comparison began.
  bool is_compacted = false;
  // Since a promotion, that side has got records of its own, which may have replaced any other.
  bool has_source_moved_on = false;
  bool has_mirror_moved_on = false;
  bool has_begun = false;
  std::int32_t steps_ahead = 0;
  std::int32_t difference_count = 0;
  std::map<std::uint64_t, UnexplainedRecord> unexplained;  // The key is a hash of the record's.
  friend bool operator==(const LogComparison&, const LogComparison&) = default;

  bool is_done() const { return stage == Stage::kDone; }
  bool is_looking_ahead() const {
    return stage == Stage::kAheadAtSource || stage == Stage::kAheadAtMirror;
  }
  // Returns whether the next step needs an answer of the source, or of the mirror.
  bool needs(bool is_source) const {
    return stage != (is_source ? Stage::kAheadAtMirror : Stage::kAheadAtSource);
  }
  // Returns false if the answer lacks a first batch, which a larger request may bring.
  bool can_use(const FetchedBatches& fetched) const;
  // Leaves out the offsets that one of the sides has deleted meanwhile.
  void narrow(std::int64_t common_start, std::int64_t common_end);
};

// The steps of one round share this.
struct ComparisonBudget {
  std::int64_t decompressed_bytes = 0;  // A step ends early when they are used up.
  std::size_t unexplained_count = 0;    // The step adds at most so many records.
};

struct ComparisonStep {
  std::vector<std::string> differences;  // They are sentences.
  std::int64_t batch_count = 0;
  std::int64_t byte_count = 0;
  std::int64_t offset_count = 0;
  // Only one side has so many records, and the comparison gives up finding out why.
  std::int64_t undecided_count = 0;
  bool has_reached_limit = false;  // That is not only because a side has moved on.
};

// How the differences refer to the sides. `moldau cluster verify` compares two brokers.
struct SideNames {
  std::string source = "at the source";
  std::string mirror = "here";

  const std::string& of(bool is_source) const { return is_source ? source : mirror; }
};

// Compares as far as both answers reach. It changes nothing if it cannot use one that it needs.
ComparisonStep compare_logs(LogComparison& state, const FetchedBatches& source,
                            const FetchedBatches& mirror, ComparisonBudget& budget,
                            const SideNames& sides = {});

// Returns a hash that is the same on every broker.
std::uint64_t verification_hash(base::BytesView bytes);

}  // namespace broker
