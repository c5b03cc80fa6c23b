// Builds the response to a heartbeat that a Streams group has accepted. The function is pure.
#pragma once

#include "broker/group/config.h"
#include "broker/group/streams/streams_beat.h"
#include "broker/group/streams/streams_group.h"
#include "common/wire/msg/streams_group_heartbeat_response.h"

namespace broker::group {

// The group already reflects the heartbeat.
wire::StreamsGroupHeartbeatResponse streams_response(const StreamsGroup& group,
                                                     const StreamsBeat& beat, const Config& config);

}  // namespace broker::group
