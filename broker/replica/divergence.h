// A follower's side of the rules: where to cut when the leader's log parted from ours (KIP-101,
// KIP-279, KIP-595), and what of its answer may be appended. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace broker {

// Batches that were converted from Kafka's formats before 0.11 have no leader epoch.
inline constexpr base::LeaderEpoch kWithoutEpoch{-1};
// A follower that has only such batches gives this as its last epoch. -1 would say that it has
// none.
inline constexpr base::LeaderEpoch kBeforeAllEpochs{-2};

// The end of the largest leader epoch at or below the one asked about.
struct EpochEnd {
  base::LeaderEpoch leader_epoch;
  base::Offset end;
};

// Where our log is to be cut, given the leader's epoch end and ours for that epoch (nothing: all
// our epochs are smaller). Never above our end. A cut too low costs records that come again, one
// too high would keep what the leader never had. The high watermark does not count: KIP-101 tells
// why.
base::Offset cut_of(const EpochEnd& leader, const std::optional<EpochEnd>& ours, base::Offset end,
                    base::Offset high_watermark);

// A follower has committed records that its leader lacks, and no unclean election explains it.
struct Divergence {
  base::LeaderEpoch leader_epoch;  // of that leader
  // The leader has committed nothing since the logs diverged, so the follower can replace it.
  bool leader_is_behind = false;
  friend bool operator==(const Divergence&, const Divergence&) = default;
};

// What of a leader's answer may be appended: batches that are whole, undamaged, rising from `end`
// on, of epochs that do not fall and are not above `leader_epoch`. A last batch that was cut short
// is passed over, and so is everything from the first batch of a later epoch on (KAFKA-18723).
// Batches below `end` are held already, from a fetch that began at the durable end, if they are of
// the epoch that stands there; if not, the logs part at them. The error is for operators.
// A batch without an epoch belongs to the epoch before it, if there is one.
struct Acceptance {
  base::Offset start{0};
  base::Offset end;
  base::LeaderEpoch leader_epoch;  // in which the records were asked for
  std::function<std::optional<base::LeaderEpoch>(base::Offset)> epoch_at;  // below `end`
  std::optional<base::Offset> damaged_at;  // this batch is taken although its checksum is wrong
};
struct Accepted {
  std::vector<base::BytesView> batches;
  std::optional<base::Offset> parted_at;
  // Up to here the answer shows that the logs agree, once `batches` are appended; -1 by nothing.
  base::Offset agreed{-1};
};
std::expected<Accepted, std::string> accept_batches(base::BytesView records,
                                                    const Acceptance& rules);

// Two leaders of a mirror may have copied the same offsets before and after the source compacted
// them. The epochs do not show that. Both arguments begin with the batch at or after `from`.
struct CopyComparison {
  base::Offset equal_until;
  bool differs = false;  // Otherwise one of the two has no more whole batches.
};
CopyComparison compare_copies(base::BytesView ours, base::BytesView theirs, base::Offset from);

}  // namespace broker
