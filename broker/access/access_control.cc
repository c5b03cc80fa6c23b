#include "broker/access/gate.h"

#include <algorithm>

#include "common/base/check.h"

namespace broker {

Gate::Gate(const config::BrokerConfig& config, base::Diag& log, std::size_t reactors,
           std::string secret, const std::map<std::string, KeySource*>& keys)
    : settings(*config.security),
      diag(log),
      quotas({settings.quota_samples, settings.quota_sample_seconds},
             {settings.mutation_samples, settings.mutation_sample_seconds}),
      connections({settings.quota_samples, settings.quota_sample_seconds}),
      pending(reactors,
              PendingLogins((static_cast<std::size_t>(settings.logins_pending_max) + reactors - 1) /
                            reactors)),
      config_(config),
      secret_(std::move(secret)) {
  connections.set({.given = &config.given});
  for (const config::ListenerSecurity& each : settings.listeners) {
    Door& added = doors_.emplace_back();
    added.settings = &each;
    if (keys.contains(each.name)) added.keys = keys.at(each.name);
    const bool has_peers = each.is_between_brokers && !config.controller_quorum_voters.empty();
    added.is_spared = has_peers && settings.listeners.size() > 1;
    const bool peers_are_anonymous = settings.node_tls < config::NodeTls::kUse &&
                                     (each.former || !each.has(&config::Protocol::tls));
    if (has_peers && peers_are_anonymous && settings.has_authorizer &&
        std::ranges::count(settings.super_users, "User:ANONYMOUS") == 0) {
      diag.warn("access",
                "without node certificates brokers are User:ANONYMOUS to each other, who then "
                "needs ClusterAction");
    }
  }
}

void Gate::on_change(const meta::Image& after, const meta::Delta& delta) {
  if (!delta.broker_configs.empty()) {
    connections.set({.broker = &after.broker_configs(base::BrokerId(config_.node_id.value_or(1))),
                     .cluster = &after.cluster_configs(),
                     .given = &config_.given});
  }
  if (access_.exchange(after.access()) != after.access()) ++version_;
}

// Compiled by the first who needs them: an administrator's many changes cost nothing.
auth::Rights Gate::rights_of(const std::string& principal, const std::string& host) {
  if (!settings.has_authorizer || std::ranges::count(settings.super_users, principal) > 0)
    return auth::Rights::unlimited();
  const base::Lock lock(mutex_);
  if (const auto now = access(); now != compiled_from_) {
    std::vector<const auth::Acl*> acls;
    for (const auto& each : now->acls) acls.push_back(&each.key);
    compiled_ = auth::compile(acls, settings.open_without_rules);
    compiled_from_ = now;
  }
  return {compiled_, principal, host};
}

Door& Gate::door(std::string_view listener) {
  const auto found = std::ranges::find_if(
      doors_, [&](const Door& each) { return each.settings->name == listener; });
  CHECK(found != doors_.end());
  return *found;
}

std::string Gate::new_nonce() {
  return auth::word_from(auth::hmac(auth::Hash::kSha256, secret_, std::to_string(++nonces_)));
}

}  // namespace broker
