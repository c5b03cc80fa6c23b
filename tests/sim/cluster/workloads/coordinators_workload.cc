#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/coordination/core/byte_limit.h"
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/keepers.h"
#include "tests/sim/cluster/clients/newcomers.h"
#include "tests/sim/cluster/clients/operator_client.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class CoordinatorsRun {
 public:
  explicit CoordinatorsRun(World& world)
      : world_(world),
        random_(world.random("workload")),
        cluster_(world, {.brokers = 3}),
        admin_(
            cluster_,
            [this] { return cluster_.brokers[random_.below(cluster_.brokers.size())]->host(); },
            seconds(3)) {
    for (int i = 0; i < 3; ++i) {
      const std::string number = std::to_string(i);
      keepers_.push_back(
          std::make_unique<IdKeeper>(cluster_.facts, "id" + number, cluster_.broker_hosts()));
      keepers_.push_back(std::make_unique<OffsetKeeper>(cluster_.facts, "group" + number,
                                                        cluster_.broker_hosts()));
    }
  }

  void run() {
    cluster_.start();
    if (!admin_.create({.name = "kept"})) return;
    // In some runs the partitions of coordinators are first wanted while all disks are full.
    if (random_.chance(1, 3)) fill_disks(milliseconds(random_.between(100, 5000)));
    for (auto& each : keepers_) each->start();
    if (confirm_again(cluster_.facts, keepers_, 5, "at first")) restart_brokers();
  }

  void run_to_the_limit() {
    constexpr std::size_t kBytesMax = 65536;
    for (auto& each : cluster_.brokers) {
      each->coordinator_partitions = 1;
      each->given[std::string(broker::kCoordinatorBytesKey)] = {std::to_string(kBytesMax)};
    }
    cluster_.start();
    if (!admin_.create({.name = "kept"}) || !first_use_during_an_outage()) return;
    for (const auto kind : {Newcomers::Kind::kGroups, Newcomers::Kind::kTransactionalIds}) {
      keepers_.push_back(
          std::make_unique<Newcomers>(cluster_.facts, kind, cluster_.broker_hosts(), kBytesMax));
      keepers_.back()->start();
    }
    // The restarts begin before or after the partitions are full.
    world_.run_for(seconds(random_.between(0, 40)));
    restart_brokers();
  }

 private:
  // The internal topics are first needed while one or two brokers are down, or one is draining.
  bool first_use_during_an_outage() {
    if (!world_.run_until([this] { return cluster_.everybody_serves(); }, seconds(30))) {
      cluster_.facts.no_progress("the brokers do not start");
      return false;
    }
    const auto down_count = random_.below(3);
    for (std::size_t i = 0; i < down_count; ++i) cluster_.brokers[i]->crash(false);
    if (down_count == 0) operator_.emplace(cluster_).drain(cluster_.brokers[0]->id());
    world_.run_for(seconds(6));
    for (auto& each : keepers_) each->start();
    world_.run_for(seconds(6));
    if (operator_) operator_->resume(cluster_.brokers[0]->id());
    cluster_.heal();
    if (!confirm_again(cluster_.facts, keepers_, 5, "after the outage")) return false;
    for (const std::string topic : {"__consumer_offsets", "__transaction_state"}) {
      if (cluster_.image()->partition(topic, 0)->replicas.size() != cluster_.brokers.size())
        cluster_.facts.wrong(topic + " has too few replicas");
    }
    return !world_.failed();
  }

  void restart_brokers() {
    mischief();
    world_.run_for(seconds(20));
    over_ = true;
    if (world_.failed()) return;
    cluster_.heal();
    confirm_again(cluster_.facts, keepers_, 5, "after all healed");
  }

  void fill_disks(base::Duration span) {
    for (auto& each : cluster_.brokers) {
      const auto space = each->disk.space("/");
      if (space) each->disk.faults.capacity_bytes = space->total_bytes - space->free_bytes;
    }
    world_.after(span, [this] {
      for (auto& each : cluster_.brokers) each->disk.faults.capacity_bytes.reset();
    });
  }

  // Brokers end and come back, one or all of them, with their power or without.
  void mischief() {
    if (over_) return;
    const bool all = random_.chance(1, 2);
    const bool power = random_.chance(1, 2);
    const auto chosen = random_.below(cluster_.brokers.size());
    for (std::size_t i = 0; i < cluster_.brokers.size(); ++i) {
      if (!all && i != chosen) continue;
      BrokerMachine& broker = *cluster_.brokers[i];
      if (broker.up()) broker.crash(power);
      world_.after(milliseconds(random_.between(20, 2500)), [&broker, this] {
        if (!broker.up() && !over_) broker.start();
      });
    }
    world_.after(milliseconds(random_.between(300, 6000)), [this] { mischief(); });
  }

  World& world_;
  base::Random random_;
  Cluster cluster_;
  InsistentAdmin admin_;
  std::optional<OperatorClient> operator_;
  std::vector<std::unique_ptr<Keeper>> keepers_;
  bool over_ = false;
};

}  // namespace

void run_coordinators(World& world) { std::make_unique<CoordinatorsRun>(world)->run(); }

void run_full_coordinators(World& world) {
  std::make_unique<CoordinatorsRun>(world)->run_to_the_limit();
}

}  // namespace sim
