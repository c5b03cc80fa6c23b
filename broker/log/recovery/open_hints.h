// The values that go into Log::open() and come out of it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace broker {

// What is known of a log before its files are looked at.
struct OpenHints {
  // Everything below is durable: it need not be scanned.
  base::Offset recovery_point{0};
  // The process before ended cleanly: nothing need be scanned.
  bool clean_shutdown = false;
  base::Offset log_start{0};
  base::WallMs now = 0;
  // The file system was synced after the process before ended: what is read is on the medium.
  bool synced = false;
  // Open even if bytes below the recovery point turn out damaged (they are cut off, with all
  // behind them). Otherwise such a log is not opened: EBADMSG.
  bool tolerate_loss = false;
  // Each segment ended where the next one begins, so a missing one is a gap (segments/gap.h).
  bool was_complete = false;
  // An earlier release, which writes no summaries (segments/index_summary.h), may have had the log.
  bool may_lack_summaries = false;
};

struct RecoveryReport {
  bool scanned = false;  // checksums were verified from the recovery point on
  std::uint64_t scanned_bytes = 0;
  std::uint64_t truncated_bytes = 0;  // cut off the end: never acknowledged as durable
  std::size_t removed_segments = 0;   // stood behind the cut
  bool lost_below_recovery_point = false;
  std::string why;                 // of the first cut, for operators
  std::optional<std::string> gap;  // names a segment that is missing before the newest one
};

}  // namespace broker
