// This part of Control describes and alters users.
#include "common/meta/access.h"
#include "operator/node/control_calls.h"
#include "operator/types/user.h"
#include "proto/methods.h"

namespace kube {
namespace {

// The markers of all users come in one response, which must not be fetched for each of them.
constexpr base::Duration kMarkersTtl = std::chrono::seconds(10);

template <class Record>
Record as_removal(Record record) {
  record.set_removed(true);
  return record;
}

void add_acl_changes(const std::set<auth::Acl>& from, const std::set<auth::Acl>& to,
                     proto::AlterAccessRequest::Change& change) {
  for (const auth::Acl& each : to) *change.add_acls() = meta::record_of(each);
  for (const auth::Acl& each : from) {
    if (!to.contains(each)) *change.add_acls() = as_removal(meta::record_of(each));
  }
}

}  // namespace

io::Task<std::expected<UserSeen, std::string>> Control::user(std::string name) {
  if (!markers_at_ || executor_.now() - *markers_at_ >= kMarkersTtl) {
    const auto all = co_await user_markers();
    if (!all) co_return std::unexpected(all.error());
  }
  auto out = co_await describe_user(name);
  if (const auto at = markers_.find(name); out && at != markers_.end()) out->markers = at->second;
  co_return out;
}

io::Task<std::expected<std::vector<UserMarker>, std::string>> Control::user_markers() {
  const auto owner = co_await describe_user(std::string(kMarkerUser));
  if (!owner) co_return std::unexpected(owner.error());
  std::vector<UserMarker> out;
  markers_.clear();
  markers_at_ = executor_.now();
  for (const auth::Acl& each : owner->acls) {
    auto marker = UserMarker::read(each);
    if (!marker) continue;
    markers_[marker->user].insert(each);
    out.push_back(std::move(*marker));
  }
  co_return out;
}

io::Task<std::expected<UserSeen, std::string>> Control::describe_user(std::string name) {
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

// The controller ignores ACLs and quotas that do not change.
io::Task<ControlResult> Control::carry_out(AlterUser order) {
  const auto& [user, from, to] = order;
  proto::AlterAccessRequest request;
  auto& change = *request.add_changes();
  add_acl_changes(from.acls, to.acls, change);
  add_acl_changes(from.markers, to.markers, change);
  for (const auto& [mechanism, each] : to.credentials)
    *change.add_credentials() = meta::record_of(user, each);
  for (const auto& [mechanism, each] : from.credentials) {
    if (!to.credentials.contains(mechanism))
      *change.add_credentials() = as_removal(meta::record_of(user, {.mechanism = mechanism}));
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
  ControlResult result =
      verdict(reply->results().empty() ? reply->error() : reply->results(0).error());
  if (result) markers_[user] = to.markers;
  co_return result;
}

}  // namespace kube
