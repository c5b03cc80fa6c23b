// How far a replica of a tiered topic is copied, as PartitionTiers::state() returns it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/log/segments/gap.h"
#include "common/base/ids.h"
#include "common/base/time.h"

namespace broker {

// What a leader's copier has last said about its work.
struct CopierReport {
  // Requests to the bucket fail. A quota, a damaged segment or another owner is no such failure.
  bool is_bucket_failing = false;
  bool has_problem = false;  // It is stuck for any reason.
  // The manifest agrees with the log as it was after this many truncations.
  std::optional<std::uint64_t> agrees_after;
  // No later leader would take the records from this offset on back, so the log may discard them.
  std::optional<base::Offset> may_discard_from{};
};

struct TierState {
  bool is_tiered = false;
  // The metadata names this replica as the leader. While it awaits its manifest, it serves nothing.
  bool leads = false;
  bool awaits_manifest = false;
  // The log is being truncated or is closed. Only `is_tiered` and the leader epoch are set then.
  bool is_unavailable = false;
  // Its log directory wants copied segments to be freed, or it leads with too few replicas in
  // sync, whose disks may be full.
  bool is_short_of_space = false;
  base::LeaderEpoch leader_epoch{-1};
  base::Offset start{0};
  base::Offset local_start{0};
  std::optional<base::Offset> copied;
  // The newest closed segment at or below the last stable offset ends here. There is something to
  // copy if this is above both `start` and `copied`.
  base::Offset copyable_end{0};
  base::Offset last_stable{0};
  base::Offset end{0};
  std::optional<Gap> gap;  // This is the first one.
  bool knows_producers_at_gap = false;
  std::uint64_t truncations = 0;
  // The copier of a mirror is to make the log end at this offset, which is among the remote
  // records.
  std::optional<base::Offset> rewind_to;
  // A resync waits until the manifest says that the records from this offset on are discarded.
  std::optional<base::Offset> discard_from;
  // The copier has yet to confirm that the manifest lists nothing that the log has truncated.
  bool awaits_cut = false;
  std::optional<base::WallMs> bucket_failing_since;
  std::uint64_t local_bytes = 0;
  // The rest describes the segments that end above the copied offset.
  std::uint64_t uncopied_bytes = 0;
  std::size_t uncopied_segments = 0;           // The active one does not count.
  std::optional<base::WallMs> uncopied_since;  // The oldest one got its first record then.
  std::optional<base::WallMs> closed_at;       // The oldest one was closed then.
};

}  // namespace broker
