// Holds how far a verification of a link has come. The caller keeps it between calls, so any broker
// can continue, and no broker trusts it. It is pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/link/core/link_comparison.h"
#include "broker/link/core/log_comparison.h"
#include "common/base/uuid.h"

namespace broker {

struct VerifiedPartition {
  base::Uuid topic_id;  // This is the mirror's.
  std::int32_t index = 0;
  // `log` has got its offsets. Until then, its `end` is what the mirror is given time to reach.
  bool has_range = false;
  std::int32_t wanted_bytes = 0;  // Smaller fetches have brought no whole batch.
  std::int64_t failing_ms = 0;    // It has been unreadable or behind for so long.
  LogComparison log;
  friend bool operator==(const VerifiedPartition&, const VerifiedPartition&) = default;
};

struct VerifyCursor {
  enum class Phase : std::uint8_t { kBatches, kTopics, kGroups, kAcls, kDone };
  Phase phase = Phase::kBatches;
  // The phase goes on with the first topic or group whose name is not before this one.
  std::string name;

  // The phase kBatches has taken the partitions of that topic that are before this one.
  std::int32_t partition = 0;
  std::vector<VerifiedPartition> partitions;  // These are in progress.

  // The other phases use it for the items from `name` on. In the phase kBatches, `waited_ms` says
  // how long a lagging partition was awaited in vain.
  Recheck recheck;
  friend bool operator==(const VerifyCursor&, const VerifyCursor&) = default;

  void begin_next_phase();
};

// A verification that is done has the empty cursor, and so has one that begins.
std::string encode_cursor(const VerifyCursor& cursor);
// Returns nothing if the bytes are malformed, or exceed a limit.
std::optional<VerifyCursor> decode_cursor(std::string_view bytes);

}  // namespace broker
