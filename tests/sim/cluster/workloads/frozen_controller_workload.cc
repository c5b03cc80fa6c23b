// The only controller is frozen for longer than a session, while its brokers keep running. Then a
// broker restarts while the controller is frozen.
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/load.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {

void run_frozen_controller(World& world) {
  using std::chrono::milliseconds;
  base::Random random = world.random("freezes");
  Cluster cluster(world, {.controllers = 1, .brokers = 3});
  InsistentAdmin admin(cluster, [&] { return cluster.brokers.front()->host(); });
  Load load(cluster, "kept", 3);
  cluster.facts.slowness = 10;
  cluster.start();
  if (!admin.create({.name = "kept", .partitions = 3})) return;
  load.start();
  if (!load.settles(std::chrono::seconds(30)))
    return cluster.facts.no_progress("not all replicas are in sync");
  ControllerMachine& only = *cluster.controllers.front();
  for (int round = 0; round < 2; ++round) {
    only.freeze();
    world.run_for(milliseconds(random.between(2000, 8000)));
    only.thaw();
    world.run_for(milliseconds(random.between(1000, 4000)));
  }
  if (only.controller()->stats().brokers_fenced > 0)
    return cluster.facts.wrong("a broker was fenced for the controller's own pause");
  // This broker's first attempts to register time out.
  only.freeze();
  cluster.brokers.back()->crash(/*power=*/false);
  cluster.brokers.back()->start();
  world.run_for(milliseconds(random.between(3000, 8000)));
  only.thaw();
  load.finish();
}

}  // namespace sim
