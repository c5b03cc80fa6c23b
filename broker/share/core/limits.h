// Every bound of share partitions and share sessions, with its reason and what happens at it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace broker::share::limits {

// A whole batch may be acquired although the window has no room for it, but the unfinished records
// never exceed this multiple of share.partition.max.record.locks. A longer batch is cut.
inline constexpr std::int64_t kWindowOvershoot = 2;
// They never exceed this number either, so that the state fits into one record.
inline constexpr std::int64_t kUnfinishedMax = 10'000;

// Finished neighbors stay apart if their outcomes or counts differ. When a window has more such
// pairs, it joins them and forgets their outcomes.
inline constexpr std::size_t kFinishedPairsMax = 256;

// A caller without a session gets at most this lock, unless the broker's configs set a maximum.
inline constexpr std::chrono::hours kLockMax{12};
// A lock up to this long is stored whole before its response. Gateways confirm a longer one.
inline constexpr std::chrono::milliseconds kStoredLockMin{30'000};
// A request with a longer delay or reason gets INVALID_REQUEST.
inline constexpr std::int32_t kDelayMsMax = 7 * 24 * 3'600'000;
inline constexpr std::size_t kReasonBytesMax = 1'024;

// The leader does not look into a batch with more bytes, after decompression. A group that reads
// delays stops before it with an error. By default, topics accept an eighth of this.
inline constexpr std::size_t kScannedBytesMax = 256 << 20;
// Of a batch with more bytes or records than these, it keeps only the delays. It sends such a batch
// whole, and leaves its gaps to the consumer.
inline constexpr std::size_t kDecodedBytesMax = 16 << 20;
inline constexpr std::int32_t kDecodedRecordsMax = 200'000;
// One look at the log starts no further batch once it has decoded so many bytes.
inline constexpr std::size_t kDecodedBytesPerLookMax = 4 << 20;
// The reactors share this memory for decoded batches equally, and drop the oldest. Each keeps its
// latest batch in any case.
inline constexpr std::size_t kBatchCacheBytesMax = 64 << 20;

// A response has one slice of the log per partition, which includes the batches between those that
// were acquired. Once it has so many bytes of them, further records wait for the next request.
inline constexpr std::uint64_t kUnusedBytesMax = 256 << 10;

// The partitions of all share sessions together. A request that adds more gets
// SHARE_SESSION_LIMIT_REACHED. Simultaneous requests may each exceed it by what they add.
inline constexpr std::size_t kSessionPartitionsMax = 1'000'000;

// Kafka's bound. A longer member ID gets INVALID_REQUEST.
inline constexpr std::size_t kMemberIdBytesMax = 36;

// Each share partition keeps its group's ID. If the partitions of one request would keep more than
// this, it gets INVALID_REQUEST.
inline constexpr std::size_t kGroupIdBytesPerRequestMax = 8 << 20;

// Each entry of a MoldauShareAcknowledge is applied by itself, which takes a pass over its window.
// A request with more gets INVALID_REQUEST.
inline constexpr std::size_t kAcknowledgedEntriesMax = 10'000;

// A holder's client ID is kept only for descriptions, and is cut to this length.
inline constexpr std::size_t kClientIdBytesMax = 256;

// A description lists so many ranges of one partition. Its counts include the others.
inline constexpr std::size_t kDescribedRangesMax = 1'000;

// A request waits at most this long for records, whatever it asks for.
inline constexpr std::chrono::seconds kWaitMax{60};

// A share partition without locks, requests and unwritten changes leaves memory after this time.
inline constexpr std::chrono::seconds kIdleMax{60};
// With a backlog it stays longer than the time between two scrapes, so that its age has no gaps.
inline constexpr std::chrono::minutes kIdleWithBacklogMax{5};
// A queue's counts of dropped records outlast its share partitions by this time, for the alerts.
inline constexpr std::chrono::minutes kDroppedKeptFor{15};

// The gauges name so many pairs of group and topic per broker. The rest is summed without labels.
inline constexpr std::size_t kLabeledQueuesMax = 1'000;

}  // namespace broker::share::limits
