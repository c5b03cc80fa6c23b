// Interprets the replies of controllers for QuorumClient, and builds the error that lists their
// states when none of them leads. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace control {

struct Verdict {
  bool leads = true;
  std::int32_t leader = 0;  // is the leader that the member knows, or 0
  std::string message;
};
Verdict judge(const std::string& reply);

// Describes the outcome of the last call to a member.
struct MemberState {
  bool is_down = false;
  std::string text = "has not been asked";

  static MemberState unreachable(const std::string& cause);
  static MemberState silent() { return {true, "does not answer"}; }
  static MemberState running(const Verdict& verdict);
};

struct NamedMember {
  std::int32_t id = 0;
  std::string address;  // is empty if it is unknown
  MemberState state;
};
// The command line recognizes this error by how it begins (cli/client/client_error.h).
std::string no_leader_error(const std::vector<NamedMember>& members);

}  // namespace control
