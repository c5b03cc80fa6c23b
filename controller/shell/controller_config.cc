#include "controller/shell/controller_config.h"

#include "common/auth/shared_password.h"
#include "common/config/security_config.h"
#include "common/host/entropy.h"
#include "common/host/secret_file.h"
#include "common/meta/access.h"
#include "controller/shell/config_rules.h"

namespace controller::shell {

namespace {

void add_credentials(const std::string& user, const std::string& password,
                     std::vector<proto::CredentialRecord>& to) {
  for (const auto mechanism : {auth::Mechanism::kScramSha256, auth::Mechanism::kScramSha512}) {
    auth::Credential credential{
        .mechanism = mechanism,
        .salt = auth::as_own_salt(auth::base36_digest(host::system_secret()))};
    credential.set_keys(credential.salted(password));
    to.push_back(meta::record_of(user, credential));
  }
}

std::vector<proto::CredentialRecord> first_user(const config::BrokerConfig& from) {
  std::vector<proto::CredentialRecord> all;
  // If the file cannot be read, check_files() reports it.
  if (const auto password = host::read_secret(from.security->first_password_file))
    add_credentials(from.security->first_user, *password, all);
  return all;
}

std::vector<proto::CredentialRecord> initial_users(const config::BrokerConfig& from) {
  std::vector<proto::CredentialRecord> all;
  const auto listed = config::BrokerLayers{.given = &from.given}.value("moldau.initial.users");
  for (const std::string& each : config::split_list(listed.value_or("")))
    add_credentials(each.substr(0, each.find(':')), each.substr(each.find(':') + 1), all);
  return all;
}

}  // namespace

std::expected<void, std::string> check_files(const config::BrokerConfig& from) {
  for (const char* key : {"moldau.first.user.password.file", "moldau.metrics.token.file"}) {
    const auto given = from.given.find(key);
    if (given == from.given.end() || given->second.value.empty()) continue;
    if (const auto secret = host::read_secret(given->second.value); !secret)
      return std::unexpected(key + (": " + secret.error()));
  }
  return {};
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
  // Only an explicitly configured factor may fail because there are too few brokers.
  if (from.given.contains("default.replication.factor")) {
    out.default_replication_factor = static_cast<std::int16_t>(from.default_replication_factor);
  }
  out.broker_session_timeout = std::chrono::milliseconds(from.broker_session_timeout_ms);
  out.leader_balance_interval =
      from.auto_leader_rebalance_enable
          ? std::chrono::seconds(from.leader_imbalance_check_interval_seconds)
          : base::Duration::zero();
  out.balance_new_brokers = from.balance_new_brokers;
  out.first_user = first_user(from);
  out.initial_users = initial_users(from);
  out.secret = host::system_secret();
  out.config_rules = config_rules(from.given);
  return out;
}

}  // namespace controller::shell
