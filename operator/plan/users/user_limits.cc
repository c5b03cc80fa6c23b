#include "operator/plan/users/user_limits.h"

#include <algorithm>
#include <utility>

#include "operator/types/user.h"

namespace kube {
namespace {

using auth::Operation;

bool allows(const auth::Acl& acl) { return acl.permission == auth::Permission::kAllow; }
bool is_topic(const auth::Acl& acl) { return acl.resource == auth::Resource::kTopic; }

// The leader of Kafka Connect's workers uses the ID connect-cluster-GROUP. No setting changes that.
bool is_connect_leader_id(const TopicGrant& names, const auth::Acl& acl) {
  const std::string start = "connect-cluster-";
  return acl.resource == auth::Resource::kTransactionalId &&
         acl.pattern != auth::Pattern::kPrefixed && acl.name.starts_with(start) &&
         names.owns(acl.name.substr(start.size()), false);
}

// Returns the highest part that any User gets. `asked` is sorted.
std::int64_t share_max(std::int64_t total, const std::vector<std::int64_t>& asked) {
  std::int64_t count = std::ssize(asked);
  for (const std::int64_t each : asked) {
    if (each > total / count) return total / count;
    total -= each;
    --count;
  }
  return asked.back();
}

}  // namespace

std::optional<Readiness> remove_ungranted(const TopicGrant& names, std::set<auth::Acl>& acls) {
  std::optional<Readiness> out;
  std::erase_if(acls, [&](const auth::Acl& each) {
    if (names.prefix.empty() || !allows(each) || is_connect_leader_id(names, each) ||
        (each.resource != auth::Resource::kCluster && names.owns(each.name, is_topic(each))))
      return false;
    const std::string rule =
        names.why_withheld(each.name, is_topic(each))
            .value_or("Users in this namespace may have ACLs only for names that start with " +
                      names.prefix + ".");
    out =
        Readiness::failed(reason::kNotAllowed, rule + " This ACL was skipped: " + each.to_string());
    return true;
  });
  return out;
}

std::string deny_excluded(const TopicGrant& names, std::set<auth::Acl>& acls) {
  std::set<auth::Acl> denials;
  for (const auth::Acl& each : acls) {
    if (!allows(each) || each.pattern != auth::Pattern::kPrefixed) continue;
    for (const std::string& prefix : names.withheld(is_topic(each))) {
      if (!prefix.starts_with(each.name)) continue;
      denials.insert({.principal = each.principal,
                      .resource = each.resource,
                      .name = prefix,
                      .pattern = auth::Pattern::kPrefixed,
                      .operation = Operation::kAll,
                      .permission = auth::Permission::kDeny});
    }
  }
  acls.insert(denials.begin(), denials.end());
  return denials.empty() ? "" : denials.begin()->name;
}

void deny_topic_admin(const TopicGrant& topics, std::set<auth::Acl>& acls) {
  if (topics.allows_kafka_admin || acls.empty()) return;
  std::vector denied{Operation::kCreate, Operation::kAlter, Operation::kAlterConfigs};
  if (!topics.allows_deletion) denied.push_back(Operation::kDelete);
  const std::string principal = acls.begin()->principal;
  for (const Operation each : denied) {
    acls.insert({.principal = principal,
                 .resource = auth::Resource::kTopic,
                 .name = "*",
                 .operation = each,
                 .permission = auth::Permission::kDeny});
  }
}

std::map<auth::QuotaKind, double> quota_shares(const Json& totals, const Json& user,
                                               const std::vector<Json>& others) {
  std::map<auth::QuotaKind, double> out;
  for (const auto& [field, kind] : kQuotaFields) {
    const std::int64_t total = number_at(totals, {field});
    if (total == 0) continue;
    const auto asked_by = [&, name = field](const Json& each) {
      return std::clamp<std::int64_t>(number_at(each, {"spec", "quotas", name}, total), 1, total);
    };
    std::vector asked{asked_by(user)};
    for (const Json& each : others) asked.push_back(asked_by(each));
    std::ranges::sort(asked);
    const std::int64_t share = std::min(asked_by(user), share_max(total, asked));
    // Byte rates must be whole numbers, while the other quotas may be fractions.
    const bool is_bytes = kind == auth::QuotaKind::kProduce || kind == auth::QuotaKind::kFetch;
    out[kind] = share > 0 || is_bytes
                    ? static_cast<double>(std::max<std::int64_t>(share, 1))
                    : static_cast<double>(total) / static_cast<double>(asked.size());
  }
  return out;
}

}  // namespace kube
