// Topics are created while controllers crash and their wall clocks jump by hours.
#include <map>

#include "common/base/timed_uuid.h"
#include "common/meta/apply.h"
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/operator_client.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {

void run_topic_ages(World& world) {
  using std::chrono::milliseconds;
  constexpr base::Duration kCalm = std::chrono::seconds(10);
  base::Random random = world.random("ages");
  Cluster cluster(world, {});
  InsistentAdmin admin(cluster, [&] { return cluster.brokers.front()->host(); });
  OperatorClient client(cluster);
  std::map<std::string, base::Instant> requested;
  const auto jump = [&] {
    for (const auto& each : cluster.controllers) each->skew(random.between(-5, 6) * 3'600'000);
  };
  cluster.start();
  for (int round = 0; round < 5; ++round) {
    jump();
    const std::string name = "t" + std::to_string(round);
    requested[name] = world.now();
    if (!admin.create({.name = name})) return;
    jump();
    for (const auto& each : cluster.controllers) {
      if (each->leading() && random.chance(2, 3)) each->crash(/*power=*/false);
    }
    cluster.heal();
    world.run_for(2 * kCalm);
    const auto reply = client.describe_topics();
    if (!world.run_until([&] { return reply->has_value(); }, OperatorClient::kPatience))
      return cluster.facts.no_progress("the controllers do not describe the topics");
    for (const auto& each : (*reply)->topics()) {
      if (each.internal()) continue;
      const milliseconds age((*reply)->now_ms() -
                             base::time_of(meta::from_proto(each.topic_id())).value());
      if (age > world.now() - requested.at(each.name()) + milliseconds(1))
        return cluster.facts.wrong(each.name() + " looks older than it is");
      if (age < kCalm) return cluster.facts.wrong(each.name() + " does not get older");
    }
  }
}

}  // namespace sim
