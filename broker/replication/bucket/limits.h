// The bounds of replication through the bucket.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace broker::transport {

// An object is closed at this size, because one connection to S3 carries less than 100 MB/s. A
// larger batch gets an object of its own.
inline constexpr std::uint64_t kObjectBytesMax = std::uint64_t{8} << 20U;
// If more than this waits for one round of uploads, the bucket cannot keep up, and the bytes go
// directly.
inline constexpr std::uint64_t kRoundBytesMax = std::uint64_t{128} << 20U;
// A follower does not ask while it downloads and syncs, so uploads go on for this long without it.
inline constexpr base::Duration kUploadAhead = std::chrono::milliseconds(500);
// All downloads of a broker with ample memory hold at most this much. Further ones wait.
inline constexpr std::size_t kDownloadBytesMax = std::size_t{128} << 20U;
// A follower leaves further objects of a response to its next fetch.
inline constexpr std::size_t kDownloadsAtOnce = 16;

// After a failure, the bytes go directly for a time that doubles between these two values.
inline constexpr base::Duration kBypassFirst = std::chrono::seconds(1);
inline constexpr base::Duration kBypassMax = std::chrono::seconds(60);
// After that time, a request that nobody waits for tests the bucket this often.
inline constexpr base::Duration kProbeInterval = std::chrono::seconds(2);

// No follower is sent to an object that is older than a few seconds, so it is deleted at this age.
inline constexpr base::Duration kObjectLifetime = std::chrono::minutes(2);
inline constexpr base::Duration kSweepInterval = std::chrono::minutes(1);

}  // namespace broker::transport
