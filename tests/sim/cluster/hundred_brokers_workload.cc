// A hundred brokers with 32 reactors each lose a rack and the active controller, and recover.
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/load.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::int32_t kBrokerCount = 100;
constexpr std::int32_t kRackCount = 5;
constexpr const char* kBusyTopic = "busy";
constexpr const char* kIdleTopic = "idle";
constexpr std::int32_t kBusyPartitionCount = 25;
constexpr std::int32_t kIdlePartitionCount = 975;
constexpr int kLeadershipsPerBroker = (kBusyPartitionCount + kIdlePartitionCount) / kBrokerCount;
// This allows for an election among the controllers and the end of the brokers' sessions.
constexpr seconds kFailoverMax{10};
// An idle broker sends heartbeats, and two fetches a second to each leader that it follows.
constexpr std::uint64_t kIdleEventsPerBrokerMax = 250;

ClusterOptions hundred_brokers() {
  ClusterOptions options{.brokers = kBrokerCount, .reactors = 32};
  for (std::int32_t i = 0; i < kBrokerCount; ++i) {
    options.racks.push_back("rack " + std::to_string(i % kRackCount));
  }
  return options;
}

class HundredBrokersRun {
 public:
  explicit HundredBrokersRun(World& world)
      : world_(world),
        random_(world.random("workload")),
        cluster_(world, hundred_brokers()),
        admin_(cluster_, [this] { return cluster_.brokers[random_.below(kBrokerCount)]->host(); }),
        load_(cluster_, kBusyTopic, kBusyPartitionCount) {
    cluster_.facts.slowness = 16;
  }

  void run() {
    cluster_.start();
    if (!await("all brokers serve", seconds(30), [&] { return cluster_.everybody_serves(); }) ||
        !admin_.create({.name = kBusyTopic, .partitions = kBusyPartitionCount}) ||
        !admin_.create({.name = kIdleTopic, .partitions = kIdlePartitionCount}) ||
        !await_balance()) {
      return;
    }
    check_racks();
    check_idle_events();
    load_.start();
    if (!await_writes() || !lose_rack() || !await_writes()) return;
    cluster_.heal();
    if (!await_balance() || !await_writes()) return;
    load_.finish();
  }

 private:
  // Unlike World::run_until(), it does not look at the whole cluster after each event.
  bool await(const std::string& what, seconds within, const std::function<bool()>& holds) {
    const base::Instant began = world_.now();
    while (!world_.failed() && !holds()) {
      if (world_.now() - began > within) {
        cluster_.facts.no_progress("it takes more than " + std::to_string(within.count()) +
                                   " s until " + what);
      }
      world_.run_for(milliseconds(100));
    }
    world_.trace("ms until " + what,
                 static_cast<std::uint64_t>((world_.now() - began) / milliseconds(1)));
    return !world_.failed();
  }

  // It is false while no controller knows both topics.
  bool holds_for_all(const std::function<bool(const meta::Partition&)>& holds) const {
    const meta::ImagePtr image = cluster_.image();
    return image != nullptr &&
           std::ranges::all_of(std::vector{kBusyTopic, kIdleTopic}, [&](const char* name) {
             const meta::Topic* topic = image->topic(name);
             return topic != nullptr && std::ranges::all_of(topic->partitions, holds);
           });
  }

  bool await_balance() {
    const auto is_balanced = [&] {
      std::map<base::BrokerId, int> leaderships;
      return cluster_.everybody_serves() && holds_for_all([&](const meta::Partition& partition) {
               return partition.isr.size() == 3 && partition.leader == partition.replicas.front() &&
                      ++leaderships[partition.leader] <= kLeadershipsPerBroker + 1;
             });
    };
    return await("all replicas are in sync and the leaders are even", seconds(60), is_balanced);
  }

  bool await_writes() {
    load_.newly_acknowledged();
    const auto all_were_written = [&] {
      world_.run_for(seconds(3));
      return load_.newly_acknowledged() > 0;
    };
    return await("every busy partition takes writes", seconds(15), all_were_written);
  }

  void check_racks() {
    const bool are_apart = holds_for_all([&](const meta::Partition& partition) {
      std::set<std::string> racks;
      for (const base::BrokerId id : partition.replicas) {
        racks.insert(cluster_.image()->broker(id)->rack);
      }
      return racks.size() == 3;
    });
    if (!are_apart) cluster_.facts.wrong("two replicas of a partition share a rack");
  }

  void check_idle_events() {
    world_.run_for(seconds(2));
    const std::uint64_t before = world_.events();
    world_.run_for(seconds(1));
    const std::uint64_t count = (world_.events() - before) / kBrokerCount;
    world_.trace("events of an idle broker in a second", count);
    if (count > kIdleEventsPerBrokerMax) {
      cluster_.facts.wrong("an idle broker has " + std::to_string(count) + " events a second");
    }
  }

  // One of the rack's brokers also loses its disk.
  bool lose_rack() {
    const std::uint64_t rack = random_.below(kRackCount);
    std::set<base::BrokerId> lost;
    for (std::uint64_t i = rack; i < kBrokerCount; i += kRackCount) {
      BrokerMachine& machine = *cluster_.brokers[i];
      lost.empty() ? machine.wipe() : machine.crash(true);
      lost.insert(base::BrokerId(machine.id()));
    }
    for (auto& controller : cluster_.controllers) {
      if (controller->leading()) controller->crash(true);
    }
    const auto have_other_leaders = [&] {
      return holds_for_all([&](const meta::Partition& partition) {
        return partition.leader != meta::kNoBroker && !lost.contains(partition.leader);
      });
    };
    if (!await("the other racks lead all partitions", kFailoverMax, have_other_leaders)) {
      return false;
    }
    for (const auto& [id, broker] : cluster_.image()->brokers()) {
      if (!broker->fenced || lost.contains(id)) continue;
      cluster_.facts.wrong("broker " + std::to_string(id.value()) + " is fenced although it runs");
    }
    return !world_.failed();
  }

  World& world_;
  base::Random random_;
  Cluster cluster_;
  InsistentAdmin admin_;
  Load load_;
};

}  // namespace

void run_hundred_brokers(World& world) { std::make_unique<HundredBrokersRun>(world)->run(); }

}  // namespace sim
