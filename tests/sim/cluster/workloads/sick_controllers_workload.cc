// One controller at a time has a disk that fails, fills or hangs, or a slow network. Meanwhile a
// broker crashes and a client creates a topic. The other two controllers must handle both.
#include <algorithm>
#include <memory>
#include <string>

#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/load.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kTopic = "kept";
constexpr std::int32_t kPartitions = 2;
constexpr int kRounds = 4;
// The bound covers an election, the search of the brokers for the next leader, and a fencing. Each
// of the latter two may take the session timeout.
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
    cluster_.facts.slowness = 8;  // The faults matter here, not the load.
    cluster_.start();
    if (!admin_.create({.name = kTopic, .partitions = kPartitions})) return;
    load_.start();
    for (int round = 0; round < kRounds && !world_.failed(); ++round) {
      if (!load_.settles(seconds(30))) return no_progress("not all replicas are in sync");
      if (!controllers_settle()) return no_progress("a controller does not come along");
      world_.run_for(milliseconds(random_.between(100, 3000)));
      ControllerMachine& faulty = choose();
      inject_fault(faulty);
      work_during_fault("made-in-round-" + std::to_string(round));
      if (!world_.failed()) clear_fault(faulty);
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
  // The fault usually hits the leader.
  ControllerMachine& choose() {
    const auto leads = [](const auto& each) { return each->leading(); };
    const auto leader = std::ranges::find_if(cluster_.controllers, leads);
    if (leader != cluster_.controllers.end() && random_.chance(3, 4)) return **leader;
    return *cluster_.controllers[random_.below(cluster_.controllers.size())];
  }

  // Returns whether all controllers have the same metadata, including the one that had the fault.
  bool controllers_settle() {
    const auto comes_along = [&](const auto& each) {
      const meta::ImagePtr image = cluster_.image();
      return image && !each->broken() && each->controller()->image()->offset() >= image->offset();
    };
    return world_.run_until([&] { return std::ranges::all_of(cluster_.controllers, comes_along); },
                            seconds(30));
  }

  void inject_fault(ControllerMachine& faulty) {
    SimDisk& disk = faulty.disk;
    faulty.may_fail_to_start = true;
    switch (random_.below(5)) {
      case 0:
        world_.trace("fails a sync", faulty.host());
        disk.faults.fail_sync = disk.syncs() + random_.below(3);
        return;
      case 1:
        world_.trace("fails an operation", faulty.host());
        disk.faults.fail_operation = disk.operations() + random_.below(4);
        return;
      case 2: {
        world_.trace("has a full disk", faulty.host());
        const auto space = disk.space("/");
        disk.faults.capacity_bytes = space->total_bytes - space->free_bytes + random_.below(300);
        return;
      }
      case 3:
        world_.trace("has a disk that hangs", faulty.host());
        return faulty.stall_disk(seconds(7));
      default:
        world_.trace("slow links", faulty.host());
        cluster_.rpc.faults.delay_min = milliseconds(random_.between(1, 50));
        cluster_.rpc.faults.delay_max = milliseconds(random_.between(50, 250));
    }
  }

  void work_during_fault(const std::string& topic) {
    world_.run_for(milliseconds(random_.between(0, 3000)));
    BrokerMachine& dead = any_broker_up();
    dead.crash(random_.chance(1, 2));
    const base::Instant since = world_.now();
    if (!admin_.create({.name = topic, .replicas = 2})) return;
    if (world_.now() - since > kBound) return cluster_.facts.wrong("a topic is made late");
    world_.run_for(since + kBound - world_.now());
    load_.newly_acknowledged();
    world_.run_for(seconds(4));
    if (load_.newly_acknowledged() == 0) return no_progress("a partition has no leader for long");
    dead.start();
  }

  void clear_fault(ControllerMachine& faulty) {
    faulty.disk.faults = {};
    cluster_.rpc.faults = {};
    faulty.stall_disk(base::Duration(0));
    // An operator restarts a process that has exited or did not start. A full disk needs no
    // restart.
    if (faulty.broken()) {
      faulty.crash(true);
      faulty.may_fail_to_start = false;
      faulty.start();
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
