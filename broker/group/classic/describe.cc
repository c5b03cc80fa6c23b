// DescribeGroups 0-6, for one group.
#include <utility>

#include "broker/group/classic/classic_rules.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

// Since version 6 a group that does not exist is an error; before it is a Dead one.
constexpr std::int16_t kGroupIdNotFoundSince = 6;

DescribedMember described(const ClassicGroup& group, const Member& member) {
  DescribedMember out{.member_id = member.id,
                      .instance_id = member.instance_id,
                      .client_id = member.client_id,
                      .client_host = member.client_host,
                      .metadata = {},
                      .assignment = member.assignment};
  if (!group.is(GroupState::kStable)) return out;
  if (const Protocol* chosen = member.find_protocol(*group.protocol)) {
    out.metadata = chosen->metadata;
  }
  return out;
}

DescribedGroup not_found(const Call& call, const std::string& group_id) {
  DescribedGroup out{.group_id = group_id, .state = "Dead"};
  if (call.version < kGroupIdNotFoundSince) return out;
  out.error = ErrorCode::kGroupIdNotFound;
  out.error_message = "Group " + group_id + " not found.";
  return out;
}

}  // namespace

void ClassicRules::describe(const Call& call, const DescribeGroup& request, Turn& turn) {
  const Group* any = groups_.find(request.group_id);
  if (any == nullptr) {
    return log_.answer_after(log_.last_append(), call.token, not_found(call, request.group_id),
                             turn);
  }
  const auto* group = group_cast<ClassicGroup>(any);
  if (group == nullptr) {
    DescribedGroup other = not_found(call, request.group_id);
    if (other.error_message) {
      other.error_message = "Group " + request.group_id + " is not a classic group.";
    }
    return log_.answer_after(any->last_append, call.token, std::move(other), turn);
  }
  DescribedGroup response{.group_id = group->id,
                          .state = std::string(name(group->state)),
                          .protocol_type = group->protocol_type.value_or("")};
  if (group->is(GroupState::kStable)) response.protocol = group->protocol.value_or("");
  for (const auto& [id_, member] : group->members) {
    response.members.push_back(described(*group, member));
  }
  log_.answer_after(group->last_append, call.token, std::move(response), turn);
}

}  // namespace broker::group
