// The requests for share groups (KIP-932) that a shard of the group coordinator takes, and their
// responses. The shard must have seen the current topics before each of them.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/group/topics.h"
#include "common/base/time.h"
#include "common/base/uuid.h"
#include "common/wire/error_code.h"
#include "common/wire/msg/share_group_describe_response.h"
#include "common/wire/msg/share_group_heartbeat_request.h"
#include "common/wire/msg/share_group_heartbeat_response.h"

namespace broker::group {

// The configs of one share group.
struct ShareTiming {
  base::Duration session_timeout = std::chrono::seconds(45);
  base::Duration heartbeat_interval = std::chrono::seconds(5);
  base::Duration assignment_interval{};
};

// The response is a wire::ShareGroupHeartbeatResponse.
struct ShareHeartbeat {
  wire::ShareGroupHeartbeatRequest request;
  ShareTiming timing;
};

struct DescribeShareGroup {
  std::string group_id;
};
struct DescribedShareGroup {
  wire::ShareGroupDescribeResponse::DescribedGroup group;
};

// Asks for the initialized partitions. An unknown group, or one of another type, has none.
struct ListSharePartitions {
  std::string group_id;
};
struct SharePartitionsListed {
  wire::ErrorCode error = wire::ErrorCode::kNone;
  Partitions partitions;
};

// The next three requests are answered with ShareStateChanged when the share coordinator is done.

// Creates the group if necessary, and initializes the partitions of a topic that have no state.
struct SubscribeShareGroup {
  std::string group_id;
  base::Uuid topic_id;
  bool reads_existing = false;  // Those partitions start at the beginning, whatever the config is.
};
// Creates the group if necessary, and restarts the partitions at these offsets.
struct ResetShareOffsets {
  std::string group_id;
  std::map<PartitionId, std::int64_t> start_offsets;
  bool is_followed = false;     // A cluster link has copied the offsets.
  bool keeps_progress = false;  // What workers have done from these offsets on stays.
};
struct DeleteShareOffsets {
  std::string group_id;
  std::set<base::Uuid> topic_ids;
};

struct ShareStateChanged {
  wire::Error error;  // It concerns the whole request.
  // The error of a whole topic is that of its partition 0.
  std::map<PartitionId, wire::Error> partition_errors;
};

}  // namespace broker::group
