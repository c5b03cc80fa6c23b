// Runs three brokers and three controllers as an operator would, one step after another. Every call
// runs the world until its step is done, and fails the run if the step is never done.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/writer.h"
#include "tests/sim/cluster/cluster.h"

namespace sim {

// Every topic of these workloads has one partition.
class OperatedCluster {
 public:
  explicit OperatedCluster(World& world, ClusterOptions options = {});

  void expect(bool holds, const std::string& otherwise);
  // A new idempotent producer writes for a while. The history checks what is acknowledged.
  void write(const std::string& topic);
  // Waits until every broker serves and the topic's replicas are in sync and equal.
  void settle(const std::string& topic);
  // Stops the broker with SIGTERM, or kills it, and waits until the controllers have fenced it.
  void stop(BrokerMachine& broker, bool cleanly);
  // Stops all brokers, so that `last` is the only one left in the ISR.
  void stop_all(BrokerMachine& last, bool cleanly);
  void start_all();

  BrokerMachine& any_broker() { return *cluster.brokers[random.below(cluster.brokers.size())]; }
  // These return null if there is none.
  BrokerMachine* leader_of(const std::string& topic);
  static std::shared_ptr<broker::Partition> replica_on(BrokerMachine& broker,
                                                       const std::string& topic);

  World& world;
  base::Random random;
  Cluster cluster;
  // The admin asks this broker, or any if it is null.
  const BrokerMachine* asked = nullptr;
  InsistentAdmin admin;

 private:
  std::vector<std::unique_ptr<Writer>> writers_;  // The world's events refer to them.
};

}  // namespace sim
