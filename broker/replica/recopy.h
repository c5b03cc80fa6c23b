// Decides when compaction waits for another replica, and when a follower must empty its log and
// copy it again. Appending the rest of the leader's log would give it another committed state than
// the leader's in two cases:
//
//   leader     . . . . . . . . . . . . . . . . . . . . removed_end ─────▶
//   follower   a=1 ── open transaction ──▶ end     ▲
//                                                  └ The tombstone of `a` and the marker were here.
//
// 1. The leader has removed a tombstone or a transaction marker beyond the follower's end. That is
//    harmless only if the follower has copied its whole log from this leader since the last
//    removal, because the records that they concerned had gone before them. The stamp proves that.
// 2. The partition has given up records in an unclean election or a resync. The follower may have
//    dropped older records in their favour. The generation shows that.
//
// Everything here is pure. See docs/decisions/0041-coordinated-compaction.md.
#pragma once

#include <cstdint>
#include <optional>

#include "common/base/ids.h"

namespace broker {

class ReplicaState;

// A follower gets these from its leader, stores them with its emptied log, and shows the last two
// in each fetch.
struct CopyTerms {
  // No tombstone or marker at or above this offset was removed, here or before the log was copied.
  base::Offset removed_end{0};
  std::int64_t generation = 0;
  std::int64_t stamp = 0;
  friend bool operator==(const CopyTerms&, const CopyTerms&) = default;
};

struct LeaderCompaction {
  bool is_compacted = false;
  base::Offset log_start{0};
  base::Offset removed_end{0};
  std::int64_t generation = 0;
  std::uint32_t removal_count = 0;
};

struct FollowerCopy {
  base::BrokerId id;
  base::Offset end;
  std::optional<base::LeaderEpoch> last_epoch;
  CopyTerms terms;
};

// Returns the terms on which the follower must copy the log again, or nothing if it may go on. The
// replica leads, and has found no diverging epoch.
std::optional<CopyTerms> demand_recopy(const ReplicaState& state, const LeaderCompaction& log,
                                       const FollowerCopy& follower);

// Epochs show a divergence only among records that both logs still have. Returns whether a follower
// of any topic shares none with its leader, and may be left from records that were given up. It
// would then lack the records below its start, or keep transactions that the leader never had.
bool may_be_on_abandoned_branch(const ReplicaState& state, base::Offset log_start,
                                const FollowerCopy& follower);

// Returns whether a replica keeps all tombstones and markers, because another one is out of sync
// and may still need them. Followers do so too, as they may lead when it returns.
bool keeps_tombstones(const ReplicaState& state, bool waits_for_offline);

// Returns the generation for the leader of a mirror that empties its log.
std::int64_t next_generation(std::int64_t generation, base::LeaderEpoch leader_epoch);

}  // namespace broker
