// Decides whether the records of another replica may take the place of a lost segment. Replicas
// compact on their own, so a mix of two logs could keep a value whose tombstone one of them has
// removed, or a transaction without its marker:
//
//   this log    a=1 . . . . ┊       gap        ┊ . . (b=∅) . . . .
//   the other   (a=1) . . . ┊ (a=∅) . . b=1 . .┊ . .  b=∅  . . . .      Removed records are in ().
//
// Everything here is pure. See docs/decisions/0046-lost-segments.md.
#pragma once

#include <algorithm>

#include "common/base/ids.h"

namespace broker {

// This is how far one log is compacted (broker/log/compaction/compaction_state.h).
struct Compacted {
  base::Offset clean_end{0};
  base::Offset removed_end{0};
};

// At this offset, the records of one log end and those of the other begin.
struct LogJoint {
  base::Offset at;
  bool has_open_transaction = false;
};

// Returns whether the log `before` still has everything that it needs behind the joint. `behind`
// may have removed a tombstone there only if `before` has applied it. Compaction does not say when
// a transaction's last record went, so no marker may be gone if one is open.
inline bool may_join_logs(const Compacted& before, const LogJoint& joint, const Compacted& behind) {
  if (behind.removed_end <= joint.at) return true;
  return behind.removed_end <= before.clean_end && !joint.has_open_transaction;
}

// Returns how far this log is compacted with the other one's records from `from` to `end`.
inline Compacted after_filling(const Compacted& own, const Compacted& other, base::Offset from,
                               base::Offset end) {
  const base::Offset removed_end = std::min(other.removed_end, end);
  return {
      .clean_end = std::min(own.clean_end, std::max(other.clean_end, from)),
      .removed_end = removed_end > from ? std::max(own.removed_end, removed_end) : own.removed_end};
}

}  // namespace broker
