// The bounds of the copier.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace broker::tier {

// The copier looks for closed segments this often, unless the task interval is shorter.
inline constexpr base::Duration kCopyTickMax = std::chrono::seconds(1);
// It looks at this many partitions before the reactor serves its connections again.
inline constexpr std::size_t kPartitionsPerTurn = 256;
// This many partitions read or write manifests at once, which leaves some of the store's small lane
// to others. As many again may do so because a client waits. The rest wait in a queue.
inline constexpr std::size_t kManifestStepsMax = 16;
// This many segments are verified at once, so that syncs still find a worker thread. Other uploads
// ask again after the pause.
inline constexpr int kExportsMax = 2;
inline constexpr base::Duration kExportPause = std::chrono::milliseconds(5);
// One partition reads this many pages at once.
inline constexpr std::size_t kPageReadsMax = 8;
// A merge reads this many segments at once, and leaves the rest of the store's lane to consumers.
inline constexpr std::size_t kMergeReadsMax = 4;
// This many partitions compare their manifests with their objects at once.
inline constexpr std::size_t kAuditsMax = 4;
// A partition reports this many runs of missing segments, and further ones once those are settled.
inline constexpr std::size_t kMissingRunsMax = 20;
// A manifest counts as lost after so many attempts, since it may be replaced while it is read.
inline constexpr int kLossConfirmations = 3;
// A segment without a producer snapshot is read in pieces of this size, unless a batch is larger.
inline constexpr std::uint64_t kReplayBytes = 8 << 20;
// The first listing of a partition's manifests has this many names. More are rarely needed.
inline constexpr std::size_t kManifestNamesListed = 64;
// This many keys wait for their deletion. Further ones are left to the cleanup of orphans.
inline constexpr std::size_t kGarbageKeysMax = 100'000;
// A leader epoch in the bucket that is further ahead of the metadata is reported and not adopted.
inline constexpr std::int32_t kBucketEpochsAheadMax = 100'000;
// An outage fails every partition, so the broker logs only one failure in this time.
inline constexpr base::Duration kCopyWarningInterval = std::chrono::seconds(10);

}  // namespace broker::tier
