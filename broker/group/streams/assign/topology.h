// Derives the tasks and the internal topics of a Streams application from its topology and the
// cluster's topics. The functions are pure, and accept any topology that can be decoded.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/streams/assign/tasks.h"
#include "broker/group/topics.h"
#include "common/wire/msg/streams_group_topology_value.h"

namespace broker::group {

using Topology = wire::StreamsGroupTopologyValue;

// The values are those of StatusCode in a StreamsGroupHeartbeat response.
enum class StreamsStatusCode : std::int8_t {
  kStaleTopology = 0,
  kMissingSourceTopics = 1,
  kIncorrectlyPartitionedTopics = 2,
  kMissingInternalTopics = 3,
  kShutdownApplication = 4,
  kAssignmentDelayed = 5,
};

struct StreamsStatus {
  StreamsStatusCode code = StreamsStatusCode::kStaleTopology;
  std::string detail;
  friend bool operator==(const StreamsStatus&, const StreamsStatus&) = default;
};

// The topology cannot work with any topics. Members get STREAMS_INVALID_TOPOLOGY with the message.
struct InvalidTopology {
  std::string message;
};

struct ConfiguredTopology {
  // Tasks may be assigned only if there is no status.
  std::optional<StreamsStatus> status;
  // The other fields are empty if source topics are missing or partition counts conflict.
  TopologyTasks tasks;
  // The partition count of every repartition and changelog topic.
  std::map<std::string, std::int32_t, std::less<>> internal_partitions;
  // The internal topics to create, by name, with their partition counts. A replication factor of 0
  // stands for the cluster's default.
  std::vector<Topology::TopicInfo> missing_topics;
};

// Checks everything that does not depend on the cluster's topics, including the bounds in limits.h.
std::expected<void, InvalidTopology> check_topology(const Topology& topology);

// Fails exactly if `check_topology` does.
std::expected<ConfiguredTopology, InvalidTopology> configure_topology(const Topology& topology,
                                                                      const Topics& topics);

}  // namespace broker::group
