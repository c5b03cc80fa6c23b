// The bounds and intervals of cluster links.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace broker {

// ---- fetching

// A response may hold one batch beyond what was asked for, and Kafka accepts requests of 100 MiB by
// default. A larger response ends the connection, and the partition is reported as unavailable.
inline constexpr std::int32_t kSourceResponseBytesMax = 128 << 20;

// ---- forwarding

// A link holds at most so many bytes of batches that the source has not acknowledged, and so many
// batches of one partition. Further batches get a retriable error. Partitions whose oldest batch
// has waited for kForwardStalledAfter get only half of the bytes, which leaves room for the others.
inline constexpr std::size_t kForwardQueueBytesMax = 128 << 20;
inline constexpr std::size_t kForwardPartitionBatchesMax = 10'000;
inline constexpr std::chrono::seconds kForwardStalledAfter{2};
// So many requests are on their way to one broker of the source. Kafka handles them one after the
// other, so more would only add to the latency. A request takes no further batch above this size.
inline constexpr std::size_t kForwardRequestsInFlightMax = 10;
inline constexpr std::size_t kForwardRequestBytes = 4 << 20;
// A write fails after this time, even if its producer would wait longer.
inline constexpr std::chrono::seconds kForwardTimeoutMax{60};
// A broker of the source has this long to answer after the request's own timeout has passed.
inline constexpr std::chrono::seconds kForwardAnswerGrace{5};
// The pause before a partition's next attempt doubles from the first value up to the second.
inline constexpr std::chrono::milliseconds kForwardPauseMin{25};
inline constexpr std::chrono::milliseconds kForwardPauseMax{500};
// A mirror that lags by more than this forwards nothing, because it would not come back in time.
inline constexpr std::chrono::seconds kForwardLagMax{10};
// After a failure or a change of the leader, a gap in a producer's sequence is retriable for this
// long (docs/decisions/0017-early-batches.md).
inline constexpr std::chrono::seconds kForwardEarlyBatchWindow{30};
// A partition remembers the recent results of so many producers. It sends the batches of further
// ones one at a time, and a failure of one of them counts for all.
inline constexpr std::size_t kForwardProducersMax = 1000;
// The source's error messages are cut to this size.
inline constexpr std::size_t kForwardMessageBytesMax = 500;
// A partition keeps so many observations of the source's end that wait for answers, and so many
// separate ranges of forwarded offsets. A later observation replaces the last one, and a range that
// is dropped counts as a direct write.
inline constexpr std::size_t kSourceObservationsMax = 4;
inline constexpr std::size_t kForwardedRangesMax = 256;

// ---- following topics, groups and ACLs

// ---- previews and verification

// Each call holds a few rounds of batches, so further calls get a retriable error.
inline constexpr std::size_t kLinkChecksAtOnceMax = 4;
// The largest cursor fits, beside a link's patterns. A larger request is refused.
inline constexpr std::size_t kLinkCheckRequestBytesMax = 8 << 20;

}  // namespace broker
