// A heartbeat of the consumer protocol or a JoinGroup that is being decided, and what is wrong with
// one by itself.
// It lives as long as one call of the core.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/group/config.h"
#include "broker/group/consumer/consumer_group.h"
#include "broker/group/migration/protocol_migration.h"
#include "broker/group/requests.h"
#include "broker/group/turn.h"

namespace broker::group {

struct BeatRefusal {
  wire::ErrorCode error;
  std::string message;
};

// What no group has to be asked about: fields that contradict each other.
std::optional<BeatRefusal> invalid_beat(std::int16_t version,
                                        const wire::ConsumerGroupHeartbeatRequest& request,
                                        const Config& config);

struct Beat {
  const Call& call;
  const ConsumerHeartbeat& ask;
  Turn& turn;
  std::string member_id = {};
  std::optional<ConsumerMember::Classic> classic = {};  // it came as a JoinGroup
  std::optional<Upgrade> upgrade = {};                  // its group is to be changed first
  ConsumerMember before = {};                           // the member as it was found, or a new one
  bool raises_epoch = false;
  bool reads_less = false;  // a topic that it read before is not among its own any more
  std::vector<Record> records = {};
};

}  // namespace broker::group
