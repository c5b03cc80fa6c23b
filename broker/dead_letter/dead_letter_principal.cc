#include "broker/dead_letter/dead_letter_principal.h"

#include "broker/link/core/share_configs.h"
#include "common/auth/acl.h"

namespace broker {
namespace {

constexpr std::string_view kBeforePrincipalHost = " from ";

}  // namespace

std::optional<DeadLetterPrincipal> DeadLetterPrincipal::of(const config::Overrides& group,
                                                           std::string_view key) {
  const auto found = group.find(key);
  if (found == group.end() || found->second == config::kUnrestrictedPrincipal) return std::nullopt;
  const std::string& text = found->second;
  const std::size_t at = text.rfind(kBeforePrincipalHost);
  if (at == std::string::npos) return DeadLetterPrincipal{.principal = text};
  return DeadLetterPrincipal{text.substr(0, at), text.substr(at + kBeforePrincipalHost.size())};
}

std::string DeadLetterPrincipal::to_string() const {
  if (host.empty()) return principal;
  return principal + std::string(kBeforePrincipalHost) + host;
}

wire::Error DeadLetterPrincipal::check(const auth::Permissions& permissions,
                                       const DeadLetterAccess& access) const {
  using auth::Operation;
  const auto lacks = [&](Operation operation, std::string_view topic) {
    return !permissions.allows(operation, auth::Resource::kTopic, topic);
  };
  const auto denial = [&](const std::string& what) {
    return wire::Error{wire::ErrorCode::kTopicAuthorizationFailed,
                       to_string() + " has configured the dead letters and lacks " + what +
                           ". Grant that, or check who can read the dead-letter topic and set "
                           "errors.deadletterqueue.topic.name again as a user who has it"};
  };
  if (lacks(Operation::kWrite, access.topic)) return denial("Write on it");
  if (access.copied_topic && lacks(Operation::kRead, *access.copied_topic))
    return denial("Read on topic " + std::string(*access.copied_topic));
  if (access.creates_topic && lacks(Operation::kCreate, access.topic) &&
      !permissions.allows(Operation::kCreate, auth::Resource::kCluster, auth::kClusterName)) {
    return denial("Create on it");
  }
  return {};
}

wire::Error check_copied_dead_letters(const meta::Image& image, const meta::Configs& group,
                                      std::string_view copied_topic) {
  if (!would_expose_to_source(image, group, copied_topic)) return {};
  return {wire::ErrorCode::kTopicAuthorizationFailed,
          "a cluster link has configured the dead letters, and topic " + std::string(copied_topic) +
              " may not come from the same cluster. Check who can read the dead-letter topic, and "
              "then have a super user delete the group's config " +
              config::kCopiedConfigsKey};
}

}  // namespace broker
