// The user whose ACLs apply to a share group's dead letters, which is whoever has chosen their
// topic or enabled their copies. A config of the group names that user, so that each dead letter
// can be checked, also for a topic that the group begins to read later. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/auth/permissions.h"
#include "common/config/def.h"
#include "common/wire/error_code.h"

namespace broker {

// Only brokers and super users choose this config's value.
inline constexpr std::string_view kDeadLetterPrincipalConfig = "moldau.share.dead.letter.principal";
// It has this value if a super user has configured the dead letters.
inline constexpr std::string_view kUnrestrictedPrincipal = "unrestricted";

// What the broker is about to do in the user's name.
struct DeadLetterAccess {
  std::string_view topic;
  bool creates_topic = false;
  std::optional<std::string_view> copied_topic;
};

struct DeadLetterPrincipal {
  std::string principal;
  std::string host;

  // Returns nothing if the dead letters were configured by somebody to whom no ACL applied, or
  // before feature version 11.
  static std::optional<DeadLetterPrincipal> of(const config::Overrides& group);
  std::string to_string() const;
  // The error names the missing permission.
  wire::Error check(const auth::Permissions& permissions, const DeadLetterAccess& access) const;
};

}  // namespace broker
