// What Control asks and orders about users.
#include "common/meta/access.h"
#include "operator/node/control_calls.h"
#include "proto/methods.h"

namespace kube {

io::Task<std::expected<UserSeen, std::string>> Control::user(std::string name) {
  proto::DescribeUserRequest request;
  request.set_user(name);
  const auto reply =
      co_await ask<proto::DescribeUserReply>(proto::methods::kDescribeUser, request, kAskTimeout);
  if (!reply) co_return std::unexpected(reply.error());
  if (auto good = verdict(reply->error()); !good) co_return std::unexpected(good.error());
  UserSeen out;
  for (const auto& each : reply->acls()) out.acls.insert(meta::acl_of(each));
  for (const auto& each : reply->credentials())
    out.credentials[meta::credential_of(each).mechanism] = meta::credential_of(each);
  for (const auto& each : reply->quotas()) out.quotas[meta::quota_of(each).kind] = each.value();
  co_return out;
}

// The controller passes over ACLs and quotas that are so already.
io::Task<ControlResult> Control::carry_out(AlterUser order) {
  const auto& [user, from, to] = order;
  proto::AlterAccessRequest request;
  auto& change = *request.add_changes();
  for (const auth::Acl& each : to.acls) *change.add_acls() = meta::record_of(each);
  for (const auth::Acl& each : from.acls) {
    if (!to.acls.contains(each)) (*change.add_acls() = meta::record_of(each)).set_removed(true);
  }
  for (const auto& [mechanism, each] : to.credentials)
    *change.add_credentials() = meta::record_of(user, each);
  for (const auto& [mechanism, each] : from.credentials) {
    if (!to.credentials.contains(mechanism))
      (*change.add_credentials() = meta::record_of(user, {mechanism})).set_removed(true);
  }
  for (const auto& [kind, value] : to.quotas)
    *change.add_quotas() = meta::record_of({{.user = user}, kind}, value);
  for (const auto& [kind, value] : from.quotas) {
    if (!to.quotas.contains(kind))
      *change.add_quotas() = meta::record_of({{.user = user}, kind}, std::nullopt);
  }
  const auto reply =
      co_await ask<proto::AlterAccessReply>(proto::methods::kAlterAccess, request, kOrderTimeout);
  if (!reply) co_return std::unexpected(reply.error());
  co_return verdict(reply->results().empty() ? reply->error() : reply->results(0).error());
}

}  // namespace kube
