// The bounds of reads from the bucket. The sizes of the cache, of a chunk and of the read-ahead are
// configs.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace broker::tier::read_limits {

// A chunk of the configured size has this many blocks. Downloads begin and end between blocks, and
// the first one after a seek has two of them.
inline constexpr std::uint64_t kBlocksPerChunk = 32;
// A chunk remembers one batch in so many bytes. Finding any other takes one read of this size.
inline constexpr std::uint64_t kMarkSpacingBytes = 16 << 10;
// The cache has at most this many files, because smaller chunks are counted as larger than they
// are.
inline constexpr std::uint64_t kChunksMax = 65'536;
// Any further file of the cache is opened again when it is needed.
inline constexpr std::size_t kOpenChunksMax = 256;
// With less of its file system free, the cache shrinks to the smaller of the next two sizes. So it
// gives way before a log directory on the same file system is short of space, which is at 10 %.
inline constexpr std::uint64_t kSparePercent = 12;
inline constexpr std::uint64_t kCacheBytesMin = 64 << 20;
inline constexpr std::uint64_t kCachePercentMin = 1;
// With less free than the smaller of these, the cache is emptied and nothing is downloaded.
inline constexpr std::uint64_t kFreeBytes = 1 << 30;
inline constexpr std::uint64_t kFreePercent = 5;

// So many downloads of each of the two caches may wait for a thread, as by default in Kafka's
// remote.log.reader.max.pending.tasks. Further readers try again after kBusyPause.
inline constexpr std::size_t kPendingDownloadsMax = 100;
// Read-ahead leaves so many threads to those who wait for a chunk.
inline constexpr std::size_t kThreadsReserved = 2;
// Read-ahead ends after so many chunks or segments, however small they are.
inline constexpr std::uint64_t kChunksAheadMax = 64;
inline constexpr std::size_t kSegmentsAheadMax = 16;

// Parsed indexes take at most so much memory, besides those that were used within kJustUsed.
inline constexpr std::uint64_t kIndexMemoryBytes = 32 << 20;
// A larger index is not downloaded, and its segment cannot be read.
inline constexpr std::uint64_t kIndexBytesMax = 128 << 20;
// A time index is thinned out to this many entries, which makes a search read more batches.
inline constexpr std::size_t kTimeEntriesMax = 4096;

// What has just arrived is not evicted before those who wait for it have had their turn.
inline constexpr base::Duration kJustUsed = std::chrono::seconds(1);
// After this time without use, a chunk no longer counts as being read.
inline constexpr base::Duration kAbandonedAfter = std::chrono::seconds(10);
// After this time without use, chunks and indexes leave their caches.
inline constexpr base::Duration kExpiresAfter = std::chrono::minutes(10);
inline constexpr base::Duration kSweepInterval = std::chrono::seconds(1);
// A download that has failed is not repeated sooner, however many clients ask for it.
inline constexpr base::Duration kFailurePause = std::chrono::milliseconds(500);
// A reader tries again after this time if the manifest is not loaded or the cache has no room.
inline constexpr base::Duration kBusyPause = std::chrono::milliseconds(20);
// Failures are logged at most this often.
inline constexpr base::Duration kWarningInterval = std::chrono::seconds(10);

}  // namespace broker::tier::read_limits
