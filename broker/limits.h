// Every bound of the broker, with its reason and what happens at it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace broker::limits {

// Unanswered requests of one connection; at the bound the socket is not read. librdkafka's default
// pipelines far more than it needs; a hundred keep any link busy.
inline constexpr std::size_t kRequestsInFlightMax = 128;

// Responses queued for a slow reader; at the bound its next request waits.
inline constexpr std::uint64_t kSendQueueBytesMax = 16 << 20;

// Longest request other than Produce; real ones stay below one MiB.
inline constexpr std::int32_t kOtherRequestBytesMax = 8 << 20;

// The memory that a request may take at its peak, from decoding to the encoded response: so much
// for each of its bytes and for each entry of its arrays (wire::kRequestEntriesMax at most).
// State that it creates or describes comes on top, but only once, however often the
// request names it. broker/request_cost_test.cc holds every API to this.
inline constexpr std::size_t kCostPerRequestByte = 16;
inline constexpr std::size_t kCostPerRequestEntry = 3 << 10;
// CreateTopics and DescribeConfigs take this much for all configs of one topic or group.
inline constexpr std::size_t kCostPerConfigSet = 32 << 10;

// Groups without configs of their own that one DescribeConfigs may name: each has the defaults,
// which are a thousand times longer than a name. Further ones get INVALID_REQUEST.
inline constexpr std::size_t kDescribedDefaultGroupsMax = 1'000;

// Invalid records that one Produce response names. Further batches only get their error.
inline constexpr std::size_t kRecordErrorsPerRequestMax = 1'000;

// Searches by timestamp that one ListOffsets runs at a time, each with a list of segments.
inline constexpr std::size_t kOffsetSearchesMax = 32;

// Requests in flight and unsent responses of all connections together (broker/api/in_flight.h),
// unless moldau.inflight.max.bytes is set.
inline constexpr std::size_t kInFlightBytesDefault = 512 << 20;
// They are counted in steps of this size, so that ordinary traffic touches no shared counter.
inline constexpr std::size_t kInFlightStepBytes = 64 << 10;
// While more than half is in use, a longer request is delayed for kInFlightDelayMax at most, and a
// connection that holds memory for kInFlightHoldMax without a break is closed.
inline constexpr std::size_t kUndelayedRequestBytesMax = 16 << 10;
inline constexpr std::chrono::seconds kInFlightDelayMax{1};
inline constexpr std::chrono::seconds kInFlightHoldMax{30};
// A request that is longer than a step waits for its turn to be received, for kTurnWaitMax at most.
// A client that takes longer than kTurnMax to send its own no longer holds up the next one.
inline constexpr std::chrono::seconds kTurnWaitMax{15};
inline constexpr std::chrono::seconds kTurnMax{1};

// A frame that was begun must make progress within this; else the connection ends.
inline constexpr std::chrono::seconds kPartialFrameMax{30};

// What one response may carry in records; a client's larger wish is cut to it.
inline constexpr std::int64_t kFetchBytesMax = 55 << 20;

}  // namespace broker::limits
