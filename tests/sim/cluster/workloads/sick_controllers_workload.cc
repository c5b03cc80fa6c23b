// Controllers whose disks fail, fill or hang, one at a time, or whose links are slow. While one is
// sick a broker dies, and somebody makes a topic: the other two controllers see to both.
#include <algorithm>
#include <memory>
#include <string>

#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/insistent_admin.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kTopic = "kept";
constexpr std::int32_t kPartitions = 2;
constexpr int kRounds = 4;
// An election, brokers that look for the next leader, and a fencing: the session timeout for each
// of the latter two.
constexpr base::Duration kBound = seconds(12);

class SickControllersRun {
 public:
  explicit SickControllersRun(World& world)
      : world_(world),
        random_(world.random("sickness")),
        cluster_(world, {.brokers = 3}),
        admin_(cluster_, [this] { return any_broker_up().host(); }),
        load_(cluster_, kTopic, kPartitions) {}

  void run() {
    cluster_.facts.slowness = 8;  // what counts are the faults
    cluster_.start();
    if (!admin_.create({.name = kTopic, .partitions = kPartitions})) return;
    load_.start();
    for (int round = 0; round < kRounds && !world_.failed(); ++round) {
      if (!load_.settles(seconds(30))) return no_progress("not all replicas are in sync");
      if (!controllers_settle()) return no_progress("a controller does not come along");
      world_.run_for(milliseconds(random_.between(100, 3000)));
      ControllerMachine& sick = choose();
      make_sick(sick);
      live_with_it("made-in-round-" + std::to_string(round));
      if (!world_.failed()) make_well(sick);
    }
    load_.finish();
  }

 private:
  void no_progress(const std::string& why) { cluster_.facts.no_progress(why); }

  BrokerMachine& any_broker_up() {
    while (true) {
      BrokerMachine& broker = *cluster_.brokers[random_.below(cluster_.brokers.size())];
      if (broker.up()) return broker;
    }
  }
  // Mostly the one that leads.
  ControllerMachine& choose() {
    const auto leads = [](const auto& each) { return each->leading(); };
    const auto leader = std::ranges::find_if(cluster_.controllers, leads);
    if (leader != cluster_.controllers.end() && random_.chance(3, 4)) return **leader;
    return *cluster_.controllers[random_.below(cluster_.controllers.size())];
  }

  // All have the same metadata: who was sick counts again.
  bool controllers_settle() {
    const auto comes_along = [&](const auto& each) {
      const meta::ImagePtr image = cluster_.image();
      return image && !each->broken() && each->controller()->image()->offset() >= image->offset();
    };
    return world_.run_until([&] { return std::ranges::all_of(cluster_.controllers, comes_along); },
                            seconds(30));
  }

  void make_sick(ControllerMachine& sick) {
    SimDisk& disk = sick.disk;
    sick.may_fail_to_start = true;
    switch (random_.below(5)) {
      case 0:
        world_.trace("fails a sync", sick.host());
        disk.faults.fail_sync = disk.syncs() + random_.below(3);
        return;
      case 1:
        world_.trace("fails an operation", sick.host());
        disk.faults.fail_operation = disk.operations() + random_.below(4);
        return;
      case 2: {
        world_.trace("has a full disk", sick.host());
        const auto space = disk.space("/");
        disk.faults.capacity_bytes = space->total_bytes - space->free_bytes + random_.below(300);
        return;
      }
      case 3:
        world_.trace("has a disk that hangs", sick.host());
        return sick.stall_disk(seconds(7));
      default:
        world_.trace("slow links", sick.host());
        cluster_.rpc.faults.delay_min = milliseconds(random_.between(1, 50));
        cluster_.rpc.faults.delay_max = milliseconds(random_.between(50, 250));
    }
  }

  void live_with_it(const std::string& topic) {
    world_.run_for(milliseconds(random_.between(0, 3000)));
    BrokerMachine& dead = any_broker_up();
    dead.crash(random_.chance(1, 2));
    const base::Instant since = world_.now();
    if (!admin_.create({.name = topic, .replicas = 2})) return;
    if (world_.now() - since > kBound) return cluster_.facts.wrong("a topic is made late");
    world_.run_for(since + kBound - world_.now());
    load_.acknowledged_anew();
    world_.run_for(seconds(4));
    if (load_.acknowledged_anew() == 0) return no_progress("a partition has no leader for long");
    dead.start();
  }

  void make_well(ControllerMachine& sick) {
    sick.disk.faults = {};
    cluster_.rpc.faults = {};
    sick.stall_disk(base::Duration(0));
    // Its process has ended, or would not start: somebody sees to it. A full disk needs nobody.
    if (sick.broken()) {
      sick.crash(true);
      sick.may_fail_to_start = false;
      sick.start();
    }
  }

  World& world_;
  base::Random random_;
  Cluster cluster_;
  InsistentAdmin admin_;
  Load load_;
};

}  // namespace

void run_sick_controllers(World& world) { std::make_unique<SickControllersRun>(world)->run(); }

}  // namespace sim
