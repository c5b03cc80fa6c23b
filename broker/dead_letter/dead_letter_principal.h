// The users whose ACLs apply to a share group's dead letters: whoever has chosen their topic, and
// whoever has enabled their copies since. The group's configs name them, so that each dead letter
// can be checked, also for a topic that the group begins to read later. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/auth/permissions.h"
#include "common/config/def.h"
#include "common/config/share_group_config.h"
#include "common/meta/image.h"
#include "common/wire/error_code.h"

namespace broker {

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
  static std::optional<DeadLetterPrincipal> of(
      const config::Overrides& group, std::string_view key = config::kDeadLetterPrincipalKey);
  std::string to_string() const;
  // The error names the missing permission.
  wire::Error check(const auth::Permissions& permissions, const DeadLetterAccess& access) const;
};

// A link's source may have named any user in the configs that the link has copied. So on a cluster
// with an authorizer, they allow copies only of that source's topics.
wire::Error check_copied_dead_letters(const meta::Image& image, const meta::Configs& group,
                                      std::string_view copied_topic);

}  // namespace broker
