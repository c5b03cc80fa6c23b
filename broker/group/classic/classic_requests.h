// The parts of the classic protocol's requests that need no group: checks, differences between
// versions, and responses. They apply to classic members in any type of group.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/classic/classic_group.h"
#include "broker/group/config.h"
#include "broker/group/requests.h"
#include "common/base/random.h"
#include "common/base/time.h"
#include "common/wire/error_code.h"
#include "common/wire/msg/join_group_request.h"
#include "common/wire/msg/leave_group_request.h"
#include "common/wire/msg/sync_group_request.h"

namespace broker::group {

// From version 4 on, a member first gets its ID and then joins with it (KIP-394). A client that
// gives up waiting thus leaves no member behind.
inline constexpr std::int16_t kMemberIdRequiredSince = 4;

// A valid JoinGroup request. It lives as long as the call that decides it.
struct Joining {
  const Call& call;
  const wire::JoinGroupRequest& request;
  std::vector<Protocol> protocols;
  base::Duration session_timeout;
  base::Duration rebalance_timeout;  // Version 0 has only the session timeout.

  const std::optional<std::string>& instance_id() const { return request.group_instance_id; }
  bool has_member_id() const { return !request.member_id.empty(); }
};

std::expected<Joining, wire::ErrorCode> validate_join(const Call& call,
                                                      const wire::JoinGroupRequest& request,
                                                      const Config& config);
wire::JoinGroupResponse join_error(std::string_view member_id, wire::ErrorCode error);
// Returns `prefix`, a hyphen and a random UUID. The prefix is shortened if the ID would be too
// long.
std::string random_member_id(std::string_view prefix, base::Random& random);

// Returns the error of a request that no group would accept, or kNone.
wire::ErrorCode validate_sync(const Call& call, const wire::SyncGroupRequest& request);

// Returns an entry with UNKNOWN_MEMBER_ID for each member that the request names.
wire::LeaveGroupResponse unknown_leavers(const Call& call, const wire::LeaveGroupRequest& request);
// Converts a response with an entry for each member to the form of the request's version.
wire::LeaveGroupResponse in_version(const Call& call, wire::LeaveGroupResponse response);

}  // namespace broker::group
