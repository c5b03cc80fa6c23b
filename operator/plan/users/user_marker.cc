#include "operator/plan/users/user_marker.h"

#include <algorithm>
#include <utility>

#include "operator/plan/cluster/nodes.h"
#include "operator/plan/names.h"
#include "operator/plan/readiness.h"
#include "operator/plan/users/user.h"
#include "operator/types/user.h"

namespace kube {
namespace {

// The ACL's resource name is moldau.dev/users/NAMESPACE/password/USER, or the same with acls. It is
// stored, so never change it.
constexpr std::string_view kMarkerStart = "moldau.dev/users/";
constexpr std::string_view kWithPassword = "/password/";
constexpr std::string_view kWithoutPassword = "/acls/";

}  // namespace

UserMarker UserMarker::of(const Json& resource) {
  const std::string type = text_at(resource, {"spec", "authentication", "type"}, "scram-sha-512");
  return {.name_space = text_at(resource, {"metadata", "namespace"}),
          .user = user_name(resource),
          .has_password = type == "scram-sha-512"};
}

std::optional<UserMarker> UserMarker::read(const auth::Acl& acl) {
  if (!acl.name.starts_with(kMarkerStart)) return std::nullopt;
  const std::string rest = acl.name.substr(kMarkerStart.size());
  const std::size_t first = rest.find('/');
  if (first == 0 || first == std::string::npos) return std::nullopt;
  const std::size_t second = rest.find('/', first + 1);
  if (second == std::string::npos || second + 1 == rest.size()) return std::nullopt;
  UserMarker out{.name_space = rest.substr(0, first),
                 .user = rest.substr(second + 1),
                 .has_password = rest.substr(first).starts_with(kWithPassword)};
  // The namespace becomes part of a request's path.
  const bool is_namespace = std::ranges::all_of(out.name_space, [](char each) {
    return (each >= 'a' && each <= 'z') || (each >= '0' && each <= '9') || each == '-';
  });
  if (!is_namespace || out.user == kMarkerUser || out.acl() != acl) return std::nullopt;
  return out;
}

auth::Acl UserMarker::acl() const {
  return {.principal = "User:" + std::string(kMarkerUser),
          .resource = auth::Resource::kTransactionalId,
          .name = std::string(kMarkerStart) + name_space +
                  std::string(has_password ? kWithPassword : kWithoutPassword) + user,
          .operation = auth::Operation::kDescribe,
          .permission = auth::Permission::kDeny};
}

bool has_managed_password(const UserSeen& seen) {
  return std::ranges::any_of(seen.markers, [](const auth::Acl& each) {
    return UserMarker::read(each).value_or(UserMarker()).has_password;
  });
}

AlterUser removal_of(const UserMarker& marker, UserSeen seen) {
  // The observed markers may be some seconds old.
  seen.markers.insert(marker.acl());
  if (!has_managed_password(seen)) seen.credentials.clear();
  return {.user = marker.user, .from = std::move(seen), .to = {}};
}

bool manages(const Json& resource, const Json& cluster, const UserMarker& marker) {
  const Names names(cluster);
  if (cluster_of_user(resource) != std::pair(names.name_space(), names.cluster()) ||
      user_name(resource) != marker.user)
    return false;
  return has_finalizer(resource, kUserFinalizer) ||
         (!is_ending(&resource) &&
          text_at(resource, {"metadata", "namespace"}) == marker.name_space &&
          user_spec(resource).has_value());
}

}  // namespace kube
