#include "common/control/member_state.h"

#include "common/wire/error_code.h"
#include "proto/controller.pb.h"
#include "proto/quorum.pb.h"

namespace control {

Verdict judge(const std::string& reply) {
  proto::ReplyHead head;
  // The caller reports a reply that cannot be parsed.
  if (!head.ParseFromString(reply)) return {};
  if (head.error().code() != static_cast<int>(wire::ErrorCode::kNotController)) return {};
  return {.leads = false, .leader = head.error().leader_id(), .message = head.error().message()};
}

// A closed port is the usual cause, and gRPC's text for it is long. Other causes, such as TLS
// errors, are shown.
MemberState MemberState::unreachable(const std::string& cause) {
  return {.is_down = true,
          .text = cause.contains("Connection refused") ? "is unreachable"
                                                       : "is unreachable (" + cause + ")"};
}

MemberState MemberState::running(const Verdict& verdict) {
  return {.is_down = false,
          .text = verdict.message.empty() ? "is running" : "is running (" + verdict.message + ")"};
}

std::string no_leader_error(const std::vector<NamedMember>& members) {
  std::string states;
  std::size_t down = 0;
  for (const NamedMember& each : members) {
    states += (states.empty() ? "controller " : ", controller ") + std::to_string(each.id) +
              (each.address.empty() ? "" : " at " + each.address) + " " + each.state.text;
    if (each.state.is_down) ++down;
  }
  const bool lacks_majority = 2 * down >= members.size();
  return (lacks_majority ? "no controller leads, and a majority is not running: "
                         : "no controller leads: ") +
         states;
}

}  // namespace control
