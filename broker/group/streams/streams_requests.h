// The requests and responses of Streams groups (KIP-1071), as one shard sees them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/ids.h"
#include "broker/group/streams/streams_settings.h"
#include "broker/group/topics.h"
#include "common/wire/msg/streams_group_describe_response.h"
#include "common/wire/msg/streams_group_heartbeat_request.h"
#include "common/wire/msg/streams_group_heartbeat_response.h"
#include "common/wire/msg/streams_group_topology_value.h"

namespace broker::group {

struct StreamsHeartbeat {
  wire::StreamsGroupHeartbeatRequest request;
  // The core needs these never to be null or older than those of an earlier request. GroupShard
  // therefore sets them.
  std::shared_ptr<const Topics> topics;
  std::optional<StreamsSettings> settings;  // Without them, Config::streams applies.
};

// An order to create internal topics. It leaves with the response to a heartbeat, because the
// topics are created with that member's permissions. StreamsTopicsCreated reports the result.
struct CreateStreamsTopics {
  OrderNumber number;
  // A replication factor of 0 stands for the cluster's default.
  std::vector<wire::StreamsGroupTopologyValue::TopicInfo> topics;
};

struct StreamsHeartbeatAnswer {
  wire::StreamsGroupHeartbeatResponse response;
  std::optional<CreateStreamsTopics> order;
};

struct StreamsTopicsCreated {
  std::string group_id;
  OrderNumber number;
  // The member may not create the topics, so the next heartbeat of any member gets a new order.
  bool is_denied = false;
  std::string failure;  // Members are told this. It is empty if the topics exist now.
};
struct StreamsTopicsNoted {};

struct DescribeStreamsGroup {
  std::string group_id;
  std::shared_ptr<const Topics> topics;  // GroupShard sets these too.
};
struct DescribedStreamsGroup {
  wire::StreamsGroupDescribeResponse::DescribedGroup group;
};

}  // namespace broker::group
