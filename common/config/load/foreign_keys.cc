// Classifies and explains the keys of Kafka's brokers that have no effect in Moldau.
#include <algorithm>
#include <string>
#include <string_view>

#include "common/config/def.h"
#include "common/config/load/from_kafka.h"

namespace config {
namespace {

// Keys with these prefixes tune what Moldau does not have. kRefusals has the exceptions.
constexpr std::string_view kTuning[] = {
    "add.partitions.to.txn.",
    "alter.log.dirs.replication.quota.",
    "broker.id.generation.",
    "confluent.",
    "control.plane.listener.name",
    "controlled.shutdown.max.",
    "controlled.shutdown.retry.",
    "controller.performance.",
    "controller.quorum.append.",
    "controller.quorum.election.",
    "controller.quorum.fetch.",
    "controller.quorum.request.",
    "controller.quorum.retry.",
    "controller.socket.",
    "delegation.token.expiry.",
    "delegation.token.max.",
    "delete.records.purgatory.",
    "early.start.listeners",
    "errors.deadletterqueue.",
    "fetch.purgatory.",
    "follower.fetch.last.tiered.",
    "group.consumer.assignor.offload.",
    "group.consumer.regex.",
    "group.coordinator.append.",
    "group.coordinator.background.",
    "group.coordinator.cached.",
    "group.coordinator.threads",
    "group.share.",
    "group.streams.",
    "initial.broker.registration.",
    "inter.broker.protocol.version",
    "internal.metadata.",
    "kafka.metrics.",
    "leader.imbalance.per.broker.",
    "log.cleaner.io.buffer.size",
    "log.dir.failure.",
    "log.flush.",
    "log.initial.task.",
    "log.local.retention.",
    "log.message.downconversion.",
    "log.message.format.version",
    "log.preallocate",
    "log.remote.copy.",
    "metadata.log.max.",
    "metadata.log.segment.",
    "metadata.max.",
    "metric.reporters",
    "metrics.",
    "num.io.threads",
    "num.network.threads",
    "num.replica.alter.",
    "offsets.commit.required.acks",
    "offsets.load.",
    "offsets.topic.compression.",
    "password.encoder.",
    "producer.id.expiration.check.",
    "producer.purgatory.",
    "queued.max.",
    "remote.",
    "replica.fetch.backoff.",
    "replica.high.watermark.",
    "replica.socket.",
    "replication.quota.window.",
    "request.timeout.ms",
    "reserved.broker.max.id",
    "sasl.client.callback.",
    "sasl.kerberos.",
    "sasl.login.",
    "sasl.mechanism.controller.",
    "sasl.oauthbearer.assertion.",
    "sasl.oauthbearer.client.credentials.",
    "sasl.oauthbearer.jwks.endpoint.retry.",
    "sasl.oauthbearer.jwt.retriever.",
    "sasl.oauthbearer.scope",
    "sasl.oauthbearer.token.endpoint.",
    "server.max.startup.",
    "share.",
    "socket.connection.setup.",
    "socket.receive.buffer.",
    "socket.send.buffer.",
    "ssl.allow.",
    "ssl.keymanager.algorithm",
    "ssl.secure.random.",
    "ssl.trustmanager.algorithm",
    "telemetry.",
    "transaction.state.log.load.",
    "unclean.leader.election.interval.",
    "zookeeper.",
};

struct Refusal {
  std::string_view start;  // is a prefix of the key
  std::string_view reason;
};

constexpr std::string_view kNoPlugins = "it cannot load Java classes";
constexpr std::string_view kNoDelegation = "it has no delegation tokens; use SCRAM or OAUTHBEARER";

constexpr Refusal kRefusals[] = {
    {"advertised.host.name", "use advertised.listeners"},
    {"advertised.port", "use advertised.listeners"},
    {"alter.config.policy.", kNoPlugins},
    {"client.quota.callback.", "it cannot load Java classes; use `moldau quota set`"},
    {"config.providers", "it cannot load Java classes; set the values in environment variables"},
    {"confluent.authorizer.access.rule.providers", "it has no role bindings; use ACLs"},
    {"confluent.tier.enable",
     "it cannot read Confluent's tiers; set moldau.s3.bucket to use its own"},
    {"controller.quorum.auto.join.enable", "add controllers with `moldau quorum add`"},
    {"cordoned.log.dirs", "it places new partitions in all log directories"},
    {"create.topic.policy.", kNoPlugins},
    {"create.topics", "create the topics with `moldau topic create`"},
    {"delegation.token.master.key", kNoDelegation},
    {"delegation.token.secret.key", kNoDelegation},
    {"principal.builder.", "it cannot load Java classes; use ssl.principal.mapping.rules"},
    {"sasl.kerberos.service.name", "it has no Kerberos; use SCRAM, OAUTHBEARER or mutual TLS"},
    {"sasl.oauthbearer.jwt.validator.",
     "it cannot load Java classes; use sasl.oauthbearer.jwks.endpoint.url"},
    {"security.providers", "it always uses OpenSSL"},
    {"ssl.engine.", "it always uses OpenSSL"},
    {"ssl.provider", "it always uses OpenSSL"},
    {"transaction.partition.verification.", "it always verifies the partitions of transactions"},
    {"transaction.two.phase.", "it has no two-phase commit"},
    {"unstable.", "it has no unstable APIs or feature versions"}};

// These values of those keys describe what Moldau does anyway. Class names are listed without their
// package.
constexpr std::string_view kHoldsAnyway[] = {
    "confluent.authorizer.access.rule.providers=KRAFT_ACL",
    "confluent.authorizer.access.rule.providers=ZK_ACL",
    "confluent.tier.enable=false",
    "controller.quorum.auto.join.enable=false",
    "principal.builder.class=DefaultKafkaPrincipalBuilder",
    "sasl.oauthbearer.jwt.validator.class=BrokerJwtValidator",
    "sasl.oauthbearer.jwt.validator.class=DefaultJwtValidator",
    "transaction.partition.verification.enable=true",
    "transaction.two.phase.commit.enable=false",
    "unstable.api.versions.enable=false",
    "unstable.feature.versions.enable=false"};

// Moldau has these limits only for a whole node, so they have no effect with a listener's prefix.
constexpr std::string_view kNodeWide[] = {"max.connection.creation.rate", "max.connections",
                                          "sasl.server.max.receive.size"};

// Returns the KEY of listener.name.NAME.[MECHANISM.]KEY, and any other key unchanged.
std::string_view without_listener(std::string_view key) {
  constexpr std::string_view kStart = "listener.name.";
  if (!key.starts_with(kStart)) return key;
  std::string_view stem = key;
  for (const std::string_view part :
       {".sasl.", ".ssl.", ".principal.builder.", ".num.network.", ".max.connection"}) {
    const std::size_t at = key.rfind(part);
    if (at != std::string_view::npos && at >= kStart.size() && key.size() - at <= stem.size())
      stem = key.substr(at + 1);
  }
  return stem;
}

const Refusal* refusal_of(std::string_view stem) {
  const Refusal* found = std::ranges::find_if(
      kRefusals, [&](const Refusal& each) { return stem.starts_with(each.start); });
  return found == std::ranges::end(kRefusals) ? nullptr : found;
}

bool holds_anyway(std::string_view stem, std::string_view value) {
  if (value.starts_with("org.apache.kafka.")) value.remove_prefix(value.rfind('.') + 1);
  return value.empty() ||
         std::ranges::count(kHoldsAnyway, std::string(stem) + "=" + std::string(value)) > 0;
}

}  // namespace

Foreign classify_foreign_key(std::string_view key, std::string_view value) {
  const std::string_view stem = without_listener(key);
  if (refusal_of(stem) != nullptr)
    return holds_anyway(stem, value) ? Foreign::kHarmless : Foreign::kChangesBehaviour;
  if (std::ranges::any_of(kTuning, [&](std::string_view start) { return stem.starts_with(start); }))
    return Foreign::kHarmless;
  if (stem != key && std::ranges::count(kNodeWide, stem) > 0) return Foreign::kHarmless;
  if (key == "group.coordinator.rebalance.protocols" && value.contains("classic") &&
      value.contains("consumer"))
    return Foreign::kHarmless;
  return Foreign::kUnknown;
}

std::string foreign_error(std::string_view key, std::string_view value) {
  if (classify_foreign_key(key, value) != Foreign::kChangesBehaviour)
    return std::string(key) + " has no effect in Moldau; remove it";
  return std::string(key) + " configures a feature that Moldau does not have: " +
         std::string(refusal_of(without_listener(key))->reason);
}

std::optional<Replacement> replacement_of(std::string_view key, std::string_view value) {
  if (key == "authorizer.class.name" && value == "kafka.security.auth.SimpleAclAuthorizer")
    return Replacement{"moldau", "Moldau's own authorizer enforces the ACLs"};
  if (without_listener(key) != "ssl.enabled.protocols") return std::nullopt;
  std::string kept;
  bool has_old = false;
  for (const std::string& each : split_list(value)) {
    if (each == "TLSv1" || each == "TLSv1.1" || each == "SSLv3" || each == "SSLv2Hello") {
      has_old = true;
    } else {
      kept += (kept.empty() ? "" : ",") + each;
    }
  }
  if (!has_old || kept.empty()) return std::nullopt;
  return Replacement{kept, "versions before TLS 1.2 are not served"};
}

}  // namespace config
