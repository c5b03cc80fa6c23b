// The file .moldau-compaction of a partition says what compaction has done to its log, which the
// batches do not show. Replication uses it to find followers that have missed a removed record
// (broker/replica/recopy.h).
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/io/disk.h"

namespace broker {

inline constexpr std::string_view kCompactionFile = ".moldau-compaction";

// A missing file stands for these defaults.
struct CompactionMarks {
  // The cleaner has compacted these very files up to here. The log directory's checkpoint may still
  // describe an earlier replica or records that were truncated.
  base::Offset clean_end{0};
  // The following are the log's CopyTerms.
  base::Offset removed_end{0};
  std::int64_t generation = 0;
  std::int64_t stamp = 0;

  // Earlier releases keep no marks. If the checkpoint shows that one of them has compacted the log,
  // it may have removed tombstones anywhere below that offset.
  void assume_removals(base::Offset checkpoint) {
    if (checkpoint > clean_end) removed_end = std::max(removed_end, checkpoint);
  }
  friend bool operator==(const CompactionMarks&, const CompactionMarks&) = default;
};

struct CompactionState {
  CompactionMarks marks;
  // This many swaps have removed a tombstone or a marker since the log was opened.
  std::uint32_t removal_count = 0;
  // While this lives, the log is being copied to another log directory, and none is removed.
  std::weak_ptr<void> copier;
};

// Both functions block. A malformed file gives EBADMSG.
io::IoResult<CompactionMarks> read_compaction_marks(io::Disk& disk, const std::string& directory);
io::IoResult<void> write_compaction_marks(io::Disk& disk, const std::string& directory,
                                          const CompactionMarks& marks);

}  // namespace broker
