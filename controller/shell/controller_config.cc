#include "controller/shell/controller_config.h"

#include "common/config/security_config.h"
#include "common/host/entropy.h"
#include "common/host/secret_file.h"
#include "common/meta/access.h"
#include "controller/shell/config_rules.h"

namespace controller::shell {

namespace {

std::vector<proto::CredentialRecord> first_user(const config::SecurityConfig& from) {
  std::vector<proto::CredentialRecord> all;
  const auto password = host::read_secret(from.first_password_file);
  if (!password) return all;  // check_files() has told
  for (const auto mechanism : {auth::Mechanism::kScramSha256, auth::Mechanism::kScramSha512}) {
    auth::Credential credential{.mechanism = mechanism,
                                .salt = auth::word_from(host::system_secret())};
    credential.set_keys(credential.salted(*password));
    all.push_back(meta::record_of(from.first_user, credential));
  }
  return all;
}

}  // namespace

std::string check_files(const config::BrokerConfig& from) {
  for (const char* key : {"moldau.first.user.password.file", "moldau.metrics.token.file"}) {
    const auto given = from.given.find(key);
    if (given == from.given.end() || given->second.value.empty()) continue;
    if (const auto secret = host::read_secret(given->second.value); !secret)
      return key + (": " + secret.error());
  }
  return "";
}

Config controller_config(const config::BrokerConfig& from) {
  Config out;
  out.node_id = *from.node_id;
  out.voters.clear();
  if (from.controller_quorum_voters.empty()) out.voters.push_back(out.node_id);
  for (const config::Voter& each : from.controller_quorum_voters) {
    out.voters.push_back(each.id);
    out.endpoints[each.id] = {each.address.host, each.address.port};
  }
  if (from.cluster_id) {
    out.cluster_id = base::Uuid::parse(*from.cluster_id).value_or(base::Uuid{});
  }
  out.default_partitions = from.num_partitions;
  // Only a factor that somebody asked for may fail for want of brokers.
  if (from.given.contains("default.replication.factor")) {
    out.default_replication_factor = static_cast<std::int16_t>(from.default_replication_factor);
  }
  out.broker_session_timeout = std::chrono::milliseconds(from.broker_session_timeout_ms);
  out.leader_balance_interval =
      from.auto_leader_rebalance_enable
          ? std::chrono::seconds(from.leader_imbalance_check_interval_seconds)
          : base::Duration::zero();
  out.balance_new_brokers = from.balance_new_brokers;
  out.first_user = first_user(*from.security);
  out.config_rules = config_rules(from.given);
  return out;
}

}  // namespace controller::shell
