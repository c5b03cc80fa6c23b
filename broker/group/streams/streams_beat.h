// A StreamsGroupHeartbeat that is being decided. It lives as long as one call of the core.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/requests.h"
#include "broker/group/streams/assign/topology.h"
#include "broker/group/streams/streams_requests.h"
#include "broker/group/turn.h"
#include "common/wire/error_code.h"
#include "common/wire/msg/streams_group_member_metadata_value.h"

namespace broker::group {

struct StreamsRefusal {
  wire::ErrorCode error;
  std::string message;
};

struct StreamsBeat {
  const Call& call;
  const wire::StreamsGroupHeartbeatRequest& request;
  const Topics& topics;
  const StreamsSettings& settings;
  Turn& turn;

  // `parse` sets these two from the request.
  std::optional<Topology> topology = {};
  std::optional<TaskAssignment> reported = {};

  bool raises_epoch = false;
  // The member's tasks have changed, or it may have missed the response that told it so.
  bool sends_tasks = false;
  std::vector<Record> records = {};

  bool joins() const;
  // Checks what does not depend on the group.
  std::expected<void, StreamsRefusal> parse();
  // Returns the member's metadata with the request's changes. `known` is null for a new member.
  wire::StreamsGroupMemberMetadataValue updated_metadata(
      const wire::StreamsGroupMemberMetadataValue* known) const;
};

// Cuts a message between two characters, so that a response can hold it.
std::string bounded_streams_message(std::string message);

}  // namespace broker::group
