#include "tests/sim/cluster/product/features.h"

#include <utility>

namespace sim::product {
namespace {

constexpr std::pair<const char*, const char*> kCommonSettings[] = {
    {"group.initial.rebalance.delay.ms", "0"},
    {"group.share.min.record.lock.duration.ms", "1000"},
    {"group.share.min.heartbeat.interval.ms", "500"},
    {"group.share.min.session.timeout.ms", "4000"},
    {"group.share.heartbeat.interval.ms", "1500"},
    {"group.share.session.timeout.ms", "4000"},
    {"share.coordinator.state.topic.num.partitions", "1"},
    {"share.coordinator.snapshot.update.records.per.snapshot", "20"},
    {"share.coordinator.state.topic.prune.interval.ms", "5000"},
    {"moldau.link.fetchers", "1"},
    {"moldau.link.fetch.max.bytes", "65536"}};
// They also apply to the internal topics.
constexpr std::pair<const char*, const char*> kCompactionSettings[] = {
    {"log.roll.ms", "4000"},
    {"log.cleaner.backoff.ms", "1000"},
    {"log.cleaner.min.cleanable.ratio", "0.001"}};
constexpr std::pair<const char*, const char*> kTieringSettings[] = {
    {"moldau.s3.owner.timeout.ms", "6000"},
    {"moldau.s3.backup.interval.ms", "1500"},
    {"moldau.s3.orphan.interval.ms", "15000"},
    {"moldau.s3.cleanup.interval.ms", "10000"},
    {"remote.log.manager.task.interval.ms", "500"}};
// Brokers, links and the operator use the same listener, and do not authenticate.
constexpr std::pair<const char*, const char*> kSecuritySettings[] = {
    {"listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT"},
    {"moldau.former.protocol", "PLAINTEXT"},
    {"sasl.enabled.mechanisms", "PLAIN"},
    {"authorizer.class.name", "moldau"},
    {"super.users", "User:ANONYMOUS"}};

}  // namespace

Features Features::draw(base::Random& random) {
  return {.compaction = random.chance(2, 3),
          .transactions = random.chance(2, 3),
          .tiering = random.chance(1, 2),
          .queues = random.chance(2, 3),
          .link = random.chance(1, 2),
          .quotas = random.chance(1, 3),
          .security = random.chance(1, 4),
          .queue_reads_committed = random.chance(1, 2)};
}

std::string Features::to_string() const {
  return std::string(compaction ? " compaction" : "") + (transactions ? " transactions" : "") +
         (tiering ? " tiering" : "") + (queues ? " queues" : "") + (link ? " link" : "") +
         (quotas ? " quotas" : "") + (security ? " security" : "");
}

std::vector<std::string> Features::topics() const {
  if (queues) return {kOrders, kInvoices, kKeyed, kJobs, kDeadJobs};
  return {kOrders, kInvoices, kKeyed};
}

config::GivenValues Features::broker_settings(base::Random& random) const {
  config::GivenValues settings;
  const auto add = [&](const auto& pairs) {
    for (const auto& [key, value] : pairs) settings[key].value = value;
  };
  add(kCommonSettings);
  if (security) add(kSecuritySettings);
  if (tiering) add(kTieringSettings);
  if (!compaction) return settings;
  add(kCompactionSettings);
  settings["log.cleaner.delete.retention.ms"].value = std::to_string(kTombstoneRetention.count());
  if (random.chance(2, 3)) settings["moldau.cleaner.wait.for.offline.replicas"].value = "false";
  if (tiering) settings["moldau.s3.backup.topics"].value = kKeyed;
  return settings;
}

Configs Features::topic_configs(const std::string& topic) const {
  if (is_compacted(topic)) return {{"cleanup.policy", "compact"}, {"segment.ms", "1000"}};
  Configs configs{{"segment.ms", "20000"}};
  if (topic == kDeadJobs) configs["errors.deadletterqueue.group.enable"] = "true";
  return configs;
}

Configs Features::tiering_configs(const std::string& topic, base::Random& random) const {
  if (!tiering || is_compacted(topic)) return {};
  return {{"remote.storage.enable", "true"},
          {"local.retention.ms", random.chance(3, 4) ? "100" : "8000"},
          {"moldau.remote.upload.max.ms", std::to_string(random.between(1500, 7000))}};
}

Configs Features::queue_configs() const {
  return {{"share.isolation.level", queue_reads_committed ? "read_committed" : "read_uncommitted"},
          {"share.delivery.count.limit", "3"},
          {"share.record.lock.duration.ms", "2500"},
          {"share.partition.max.record.locks", "100"},
          {"errors.deadletterqueue.topic.name", kDeadJobs},
          {"errors.deadletterqueue.copy.record.enable", "true"}};
}

}  // namespace sim::product
