// The bounds of an audit.
#pragma once

#include <cstddef>
#include <cstdint>

namespace broker::tier::audit {

// This many partitions are checked at once, and this many segments of each.
inline constexpr std::size_t kPartitionsAtOnce = 8;
inline constexpr std::size_t kSegmentsAtOnce = 4;
// A backup can be large, so fewer of them are read at once.
inline constexpr std::size_t kBackupsAtOnce = 2;
// This holds about 250,000 segments. A folder with a larger listing is reported as not checked.
inline constexpr std::size_t kListingBytesMax = 128 << 20;
// The cache of one partition's manifests and pages is emptied when it exceeds this size.
inline constexpr std::size_t kCachedBytesMax = 16 << 20;
// This holds 370 backups of 20,000 partitions. Older backups are reported as not checked.
inline constexpr std::size_t kPointBytesMax = 256 << 20;
// A segment is read in pieces of this size.
inline constexpr std::uint64_t kReadBytes = 4 << 20;
// A larger .rsm-manifest counts as damaged.
inline constexpr std::uint64_t kDescriptionBytesMax = 1 << 20;
// A backup or a partition that has findings is checked at most this often.
inline constexpr int kAttemptsMax = 3;
// Further findings of one kind in a partition, and of the whole prefix, are only counted.
inline constexpr std::size_t kPartitionFindingsMax = 20;
inline constexpr std::size_t kFindingsMax = 10'000;
// After the bucket has failed for this many backups or partitions, the rest are not checked.
inline constexpr std::uint64_t kFailuresMax = 32;

}  // namespace broker::tier::audit
