// Decides which records a replica discards. Whoever asks for a truncation states its reason, and
// plan_truncation() turns that into an offset. "The other log" is the leader's for a follower, and
// the source's for the leader of a mirror. Everything here is pure.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "broker/replica/recopy.h"
#include "broker/replica/role.h"

namespace broker {

class ReplicaState;
struct LogBase;

// The other log does not continue this one, which is emptied to start where the other does.
struct StartsOver {
  base::Offset start{-1};
};
// The last leader epoch of this log ends earlier in the other one (KIP-595).
struct EpochDiverges {
  EpochEnd other;
  base::Offset other_high_watermark{-1};
};
// The other log has a batch at this offset, which is below our end, and this log lacks that batch.
struct BatchDiffers {
  base::Offset at;
};
// The next records are only in the bucket. The log is emptied and continues behind them.
struct SkipsRemote {
  base::Offset start{-1};
  base::Offset local_start{-1};
  std::optional<base::LeaderEpoch> last_epoch;  // This is the epoch of the last remote record.
  std::shared_ptr<const LogBase> log_base;
};
// The leader's log continues this one, but compaction has made them differ (recopy.h).
struct CopiesAgain {
  base::Offset start{-1};
  CopyTerms terms;
};
using TruncationReason =
    std::variant<StartsOver, EpochDiverges, BatchDiffers, SkipsRemote, CopiesAgain>;

struct TruncationRequest {
  // The request is stale once the replica has another leader epoch, or its log has another end.
  base::LeaderEpoch leader_epoch;
  std::optional<base::Offset> log_end;
  TruncationReason reason;
};

struct Truncation {
  base::Offset to{0};    // The log ends here afterwards, or at the start of the batch that is here.
  bool empties = false;  // No record stays.
  // The records before the divergence are only in the bucket. A follower empties its log and asks
  // its leader how to continue behind them. A leader leaves the truncation to its copier.
  bool is_remote = false;
  friend bool operator==(const Truncation&, const Truncation&) = default;
};

// The error is for operators.
std::expected<Truncation, std::string> plan_truncation(const TruncationReason& reason,
                                                       const ReplicaState& state,
                                                       const LogFacts& log);

// Every leader that was elected cleanly has all committed records, so one that lacks some has lost
// data, and the follower may have the only copy. Returns the offset of the first such record, in
// which case the follower must not truncate.
std::optional<base::Offset> first_lost_by_leader(const TruncationReason& reason,
                                                 const ReplicaState& state, const LogFacts& log);

}  // namespace broker
