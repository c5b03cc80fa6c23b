// Bounds on the topology of a Streams group and on the work of assigning its tasks.
#pragma once

#include <cstddef>
#include <cstdint>

namespace broker::group {

// A topology beyond one of these three bounds gets STREAMS_INVALID_TOPOLOGY.
inline constexpr std::size_t kSubtopologiesMax = 5'000;
// This counts every mention of a topic, including those in copartition groups.
inline constexpr std::size_t kTopologyTopicsMax = 50'000;
// Every task carries a copy of the ID. Kafka Streams uses decimal numbers.
inline constexpr std::size_t kSubtopologyIdBytesMax = 64;

// A group with more tasks gets none, and a status that says why. The first assignment runs on a
// reactor, and takes time in proportion to the number of tasks.
inline constexpr std::int64_t kTasksMax = 20'000;

// The assignor runs on a reactor. After it has compared this many candidates for standby tasks, it
// stops improving their placement and puts the remaining ones on the least loaded processes.
inline constexpr std::int64_t kStandbyComparisonsMax = 2'000'000;

}  // namespace broker::group
