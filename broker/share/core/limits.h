// Every bound of share partitions and share sessions, with its reason and what happens at it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace broker::share::limits {

// A whole batch may be acquired although it ends beyond the window, but the window never grows to
// more than this multiple of share.partition.max.record.locks. A longer batch is cut.
inline constexpr std::int64_t kWindowOvershoot = 2;

// A response has one slice of the log per partition, which includes the batches between those that
// were acquired. Once it has so many bytes of them, further records wait for the next request.
inline constexpr std::uint64_t kUnusedBytesMax = 256 << 10;

// The partitions of all share sessions together. A request that adds more gets
// SHARE_SESSION_LIMIT_REACHED.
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

// The gauges name so many pairs of group and topic per broker. The rest is summed without labels.
inline constexpr std::size_t kLabeledQueuesMax = 1'000;

}  // namespace broker::share::limits
