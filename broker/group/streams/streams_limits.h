// Bounds on what the members of a Streams group can make its coordinator keep or do. The bounds on
// the topology are in assign/limits.h.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace broker::group {

// A longer member ID or process ID gets INVALID_REQUEST. Kafka Streams uses UUIDs for both.
inline constexpr std::size_t kStreamsIdBytesMax = 255;
// A member with more client tags gets INVALID_REQUEST. Kafka Streams assigns by at most five.
inline constexpr std::size_t kClientTagsMax = 100;
// One group remembers this many task offsets and end offsets. A report that exceeds the number is
// forgotten, so that its member is treated like one that does not report.
inline constexpr std::size_t kReportedOffsetsMax = 500'000;
// Error messages and status details are cut to this size, because they quote what clients sent.
inline constexpr std::size_t kStreamsMessageBytesMax = 4'096;

// The controller creates at most this many partitions at once. Further topics get a later order.
inline constexpr std::int64_t kPartitionsPerOrderMax = 10'000;
// An order to create topics is given again if it has no result after this time. That happens if
// the response that carried it was replaced with an error.
inline constexpr std::chrono::seconds kTopicOrderTimeout{15};
// After the result of an order, the next one waits this long.
inline constexpr std::chrono::seconds kTopicOrderPause{1};

}  // namespace broker::group
