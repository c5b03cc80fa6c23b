// The bounds of the Kafka client, each with its reason.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace client {

// A fetch response with the largest possible batch fits. A longer response ends the connection.
inline constexpr std::int32_t kResponseBytesMax = 512 << 20;

// One connection attempt fails after this time, because another address may answer.
inline constexpr std::chrono::milliseconds kConnectTimeout{5000};
// A client that has never reached a broker gives up after this time, which is enough for a broker
// that is just starting.
inline constexpr std::chrono::milliseconds kBootstrapTimeout{3000};
// The pause between two attempts doubles from the first value up to the second.
inline constexpr std::chrono::milliseconds kRetryPauseMin{50};
inline constexpr std::chrono::milliseconds kRetryPauseMax{1000};
// An operation fails once this many connections in a row were closed at their first request. The
// listener then probably requires authentication.
inline constexpr int kClosedAtFirstRequestMax = 6;
// A broker's throttle time is honoured up to this length. A request that the broker ignores for
// longer then times out.
inline constexpr std::chrono::milliseconds kThrottleMax = std::chrono::hours(1);
// The owner gets a Notice about a wait that lasts longer than this.
inline constexpr std::chrono::milliseconds kNoticeAfter{4000};

// The producer starts a new batch at this size, which includes the header. Two such batches fit
// the 1 MiB that consumers fetch from a partition by default. Of a larger second one, they would
// receive almost all, drop it, and fetch it again.
inline constexpr std::size_t kBatchBytesMax = 512 << 10;
// The producer asks for a flush when all partitions together hold this many bytes.
inline constexpr std::size_t kPendingBytesMax = 4 << 20;

// A fetch asks for at most so many bytes in all, and so many of each partition.
inline constexpr std::int32_t kFetchBytesMax = 50 << 20;
inline constexpr std::int32_t kFetchPartitionBytesMax = 1 << 20;
// A client asks the leader again which replica it is to read from after this time, as Java's does.
inline constexpr std::chrono::minutes kFollowerAgeMax{5};
// It asks earlier if the follower sends no records, because one that is cut off from its leader
// looks like one of an idle partition.
inline constexpr std::chrono::seconds kFollowerIdleMax{15};
// A follower that stays silent for so long after a long poll has failed.
inline constexpr std::chrono::seconds kFollowerSilenceMax{5};
// The client reads from the leader for so long after a follower was behind or gave an error, and
// after one has failed. The second pause is long, because each attempt can stall the reader.
inline constexpr std::chrono::seconds kLaggingFollowerPause{5};
inline constexpr std::chrono::seconds kFailedFollowerPause{60};
// A client that knows the followers of so many partitions forgets them, and asks the leaders again.
inline constexpr std::size_t kFollowedPartitionsMax = 100'000;
// A batch whose records decompress to more than this cannot be read. The value is far above what
// brokers accept by default, and far below the memory of a machine.
inline constexpr std::size_t kDecompressedBytesMax = 256 << 20;

}  // namespace client
