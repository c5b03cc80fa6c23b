// min.insync.replicas rises and falls while one or all brokers restart. The leader and the
// controller must use the same value, or one acknowledges records that the other lets be lost.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/load.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/workloads.h"
#include "tests/sim/node/kafka_client.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kTopic = "kept";
constexpr std::int32_t kPartitions = 3;
constexpr int kRounds = 3;

class ChangingMinimumRun {
 public:
  explicit ChangingMinimumRun(World& world)
      : world_(world),
        random_(world.random("changes")),
        cluster_(world, {.brokers = 3}),
        admin_(cluster_, [this] { return any().host(); }),
        changer_(world, cluster_.facts.network, "changer"),
        load_(cluster_, kTopic, kPartitions) {}

  void run() {
    cluster_.facts.slowness = 3;
    cluster_.start();
    if (!admin_.create({.name = kTopic, .partitions = kPartitions})) return;
    load_.start();
    for (int round = 0; round < kRounds && !world_.failed(); ++round) {
      if (!load_.settles(seconds(30))) return no_progress("not all replicas are in sync");
      restart_brokers();
    }
    load_.finish();
  }

 private:
  void no_progress(const std::string& why) { cluster_.facts.no_progress(why); }
  BrokerMachine& any() { return *cluster_.brokers[random_.below(cluster_.brokers.size())]; }

  // The brokers stop one after another, until the last has acknowledged records alone or not at
  // all. The first to return may lead only if it has every record.
  void restart_brokers() {
    std::vector<BrokerMachine*> brokers;
    brokers.reserve(cluster_.brokers.size());
    for (auto& each : cluster_.brokers) brokers.push_back(each.get());
    for (std::size_t i = brokers.size(); i > 1; --i) {
      std::swap(brokers[i - 1], brokers[random_.below(i)]);
    }
    for (BrokerMachine* each : brokers) {
      for (auto changes = random_.below(3); changes > 0; --changes) {
        change();
        pause();
      }
      leave(*each);
    }
    for (BrokerMachine* each : brokers) {
      pause();
      start_again(*each);
      if (random_.chance(1, 4)) change();
    }
    pause();
    cluster_.heal();
  }
  void pause() { world_.run_for(milliseconds(random_.between(0, 4000))); }

  void leave(BrokerMachine& broker) {
    switch (random_.below(4)) {
      case 0:
        return broker.freeze();
      case 1:
        return broker.stop();
      default:
        return broker.crash(random_.chance(1, 2));
    }
  }
  static void start_again(BrokerMachine& broker) {
    broker.thaw();
    if (!broker.up()) broker.start();
  }

  // Changes the topic's value or the cluster's default, or removes the topic's value.
  void change() {
    constexpr std::int8_t kTopicResource = 2;
    constexpr std::int8_t kBrokerResource = 4;
    constexpr std::int8_t kDelete = 1;
    wire::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    const bool one_topic = random_.chance(2, 3);
    resource.resource_type = one_topic ? kTopicResource : kBrokerResource;
    resource.resource_name = one_topic ? kTopic : "";
    auto& config = resource.configs.emplace_back();
    config.name = "min.insync.replicas";
    config.value = std::to_string(random_.between(1, 4));
    if (one_topic && random_.chance(1, 4)) {
      config.config_operation = kDelete;
      config.value.reset();
    }
    world_.trace("minimum", config.value.value_or("none"));
    // The request may find no running broker.
    BrokerMachine* asked = &any();
    for (int i = 0; i < 10 && (!asked->up() || asked->frozen()); ++i) asked = &any();
    changer_.aim(asked->host());
    changer_.call<wire::IncrementalAlterConfigsResponse>(request, 1, [](const auto*) {});
  }

  World& world_;
  base::Random random_;
  Cluster cluster_;
  InsistentAdmin admin_;
  KafkaClient changer_;
  Load load_;
};

}  // namespace

void run_changing_minimum(World& world) { std::make_unique<ChangingMinimumRun>(world)->run(); }

}  // namespace sim
