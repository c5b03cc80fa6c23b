// Checks a run of record batches while it is downloaded, in pieces of any size, and notes where its
// batches are. It is pure, and keeps no more of the bytes than one header.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/record/batch_view.h"

namespace broker::tier {

// Consecutive batches of a remote segment that are intact.
struct BatchRun {
  // The first batch has a mark, and so has each one that starts at least kMarkSpacingBytes after
  // the previous mark. Both members count from the start of the run.
  struct Mark {
    std::uint32_t offset = 0;
    std::uint32_t position = 0;
  };
  std::uint64_t start = 0;  // These are positions in the segment.
  std::uint64_t end = 0;
  base::Offset start_offset{0};
  base::Offset end_offset{0};
  std::vector<Mark> marks;

  std::uint64_t size() const { return end - start; }
};

class BatchCheck {
 public:
  // The checksum of a batch does not cover its offsets, so they are checked against these bounds
  // from the index, and against each other.
  struct Range {
    std::uint64_t start = 0;  // These are positions of batches in the segment.
    std::uint64_t end = 0;
    base::Offset offset_min{0};
    base::Offset first_offset_max{0};  // The first batch does not start above it.
    base::Offset end_offset_max{0};
    base::LeaderEpoch leader_epoch_max{INT32_MAX};  // The checksum does not cover that either.
    // Damaged batches below this offset are skipped. Any other damage ends the run.
    base::Offset wanted{0};
  };
  explicit BatchCheck(const Range& range);

  // Takes the next bytes of the range.
  void add(base::BytesView bytes);
  // Call this after the last bytes.
  void finish();

  // Further bytes can no longer become part of the run.
  bool is_stopped() const { return is_stopped_; }
  // The start of the run moves only to the end of a batch within the bytes that were just added.
  const BatchRun& run() const { return run_; }
  // Describes the last damage, and is empty if there was none.
  const std::string& damage() const { return damage_; }
  // If the wanted offset is in damaged batches that an intact one follows, this has their
  // positions, and its `end_offset` is where the intact one starts.
  const std::optional<BatchRun>& damaged_run() const { return damaged_run_; }

 private:
  void begin_batch();
  void end_batch();
  void note_damage(const char* what);
  void accept(base::Offset first, base::Offset next);

  Range range_;
  BatchRun run_;
  std::uint64_t position_;
  std::array<std::byte, record::kHeaderSize> header_{};
  std::uint64_t batch_start_;
  std::uint64_t batch_end_ = 0;
  std::uint32_t crc_ = 0;
  // This is where the run ended before its last batch.
  std::uint64_t previous_end_;
  base::Offset previous_end_offset_{0};
  bool is_stopped_ = false;
  std::string damage_;
  std::uint64_t damage_start_;
  std::optional<BatchRun> damaged_run_;
};

}  // namespace broker::tier
