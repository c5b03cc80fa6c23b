// Builds the response to a heartbeat that a Streams group has accepted.
#pragma once

#include "broker/group/config.h"
#include "broker/group/streams/streams_beat.h"
#include "broker/group/streams/streams_group.h"
#include "common/wire/msg/streams_group_heartbeat_response.h"

namespace broker::group {

// The group already reflects the heartbeat. Only its cached table of endpoints and the time at
// which the member got that table change here.
wire::StreamsGroupHeartbeatResponse streams_response(StreamsGroup& group, const StreamsBeat& beat,
                                                     const Config& config);

}  // namespace broker::group
