#include "tests/sim/cluster/operated_cluster.h"

#include <chrono>
#include <utility>

#include "broker/partition/partition.h"

namespace sim {

using std::chrono::seconds;

OperatedCluster::OperatedCluster(World& at, ClusterOptions options)
    : world(at),
      random(at.random("operator")),
      cluster(at, std::move(options)),
      admin(cluster, [this] { return asked != nullptr ? asked->host() : any_broker().host(); }) {}

void OperatedCluster::expect(bool holds, const std::string& otherwise) {
  if (!holds && !world.failed()) cluster.facts.wrong(otherwise);
}

void OperatedCluster::write(const std::string& topic) {
  if (world.failed()) return;
  Writer& writer = *writers_.emplace_back(
      std::make_unique<Writer>(cluster.facts, "writer" + std::to_string(writers_.size()),
                               cluster.broker_hosts(), Writer::Options{.topic = topic}));
  writer.start();
  const std::uint64_t wanted = 20 + random.below(30);
  const bool wrote = world.run_until([&] { return writer.acknowledged() >= wanted; }, seconds(60));
  writer.finish();
  if (!wrote || !world.run_until([&] { return writer.done(); }, seconds(60))) {
    cluster.facts.no_progress("a producer cannot write to " + topic);
  }
}

void OperatedCluster::settle(const std::string& topic) {
  // Metadata that was restored names an ISR before anybody has fetched.
  const auto has_settled = [&] {
    if (!cluster.everybody_serves() || !cluster.fully_replicated(topic)) return false;
    BrokerMachine* leader = leader_of(topic);
    if (leader == nullptr) return false;
    const auto theirs = replica_on(*leader, topic)->bounds();
    for (const auto& each : cluster.brokers) {
      const auto replica = replica_on(*each, topic);
      if (replica == nullptr) return false;
      const auto ours = replica->bounds();
      if (ours.end != theirs.end || ours.visible != theirs.end) return false;
    }
    return true;
  };
  if (!world.run_until(has_settled, seconds(60))) {
    cluster.describe(topic);
    return cluster.facts.no_progress("the replicas of " + topic + " do not get in sync");
  }
  cluster.check_replicas_equal(topic);
}

void OperatedCluster::stop(BrokerMachine& broker, bool cleanly) {
  cleanly ? broker.stop() : broker.crash(random.chance(1, 2));
  const auto is_fenced = [&] {
    const meta::ImagePtr image = cluster.image();
    return !broker.up() && image && image->broker(base::BrokerId(broker.id()))->fenced;
  };
  if (!world.run_until(is_fenced, seconds(60))) {
    cluster.facts.no_progress(broker.host() + " does not stop");
  }
}

void OperatedCluster::stop_all(BrokerMachine& last, bool cleanly) {
  for (const auto& each : cluster.brokers) {
    if (each.get() != &last && each->up()) stop(*each, cleanly);
  }
  stop(last, cleanly);
}

void OperatedCluster::start_all() {
  for (const auto& each : cluster.brokers) {
    if (!each->up()) each->start();
  }
}

BrokerMachine* OperatedCluster::leader_of(const std::string& topic) {
  for (const auto& each : cluster.brokers) {
    const auto replica = replica_on(*each, topic);
    if (replica != nullptr && replica->bounds().is_leader) return each.get();
  }
  return nullptr;
}

std::shared_ptr<broker::Partition> OperatedCluster::replica_on(BrokerMachine& broker,
                                                               const std::string& topic) {
  if (broker.broker() == nullptr) return nullptr;
  return broker.broker()->node().partitions->snapshot()->find(topic, 0);
}

}  // namespace sim
