// A follower copies a batch over a network on which that takes longer than the timeout of a fetch.
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "common/record/builder.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {

void run_slow_follower(World& world) {
  using std::chrono::seconds;
  constexpr std::int64_t kValueBytes = 90'000;
  const std::string topic = "large";
  const auto cluster = std::make_unique<Cluster>(world, ClusterOptions{});
  const auto is_in_sync = [&] { return cluster->fully_replicated(topic); };
  std::size_t leader = 0;
  InsistentAdmin admin(*cluster, [&] { return cluster->brokers[leader]->host(); });
  cluster->start();
  if (!admin.create({.name = topic, .configs = {{"retention.ms", "-1"}}})) return;
  if (!world.run_until(is_in_sync, seconds(30)))
    return cluster->facts.no_progress("not all replicas are in sync");

  leader = static_cast<std::size_t>(cluster->image()->partition(topic, 0)->leader.value() - 1);
  const std::int64_t seconds_to_copy = world.random("workload").between(12, 30);
  cluster->facts.network.paths.set_rate(
      cluster->brokers[leader]->host(),
      cluster->brokers[(leader + 1) % cluster->brokers.size()]->host(),
      kValueBytes / seconds_to_copy);
  record::BatchBuilder builder;
  builder.add(1, std::nullopt, base::Bytes(kValueBytes));
  const base::Bytes batch = builder.build();
  wire::ProduceRequest request{.acks = 1, .timeout_ms = 1000};
  request.topic_data.emplace_back().name = topic;
  request.topic_data[0].partition_data.push_back({.records = wire::Records::of(batch)});
  const bool is_stored = admin.insist<wire::ProduceResponse>(request, 9, [](const auto& response) {
    return response.responses.at(0).partition_responses.at(0).error_code == wire::ErrorCode::kNone;
  });
  if (!is_stored) return cluster->facts.no_progress("the batch is not accepted");

  if (!world.run_until([&] { return !is_in_sync(); }, seconds(30)))
    return cluster->facts.wrong("the slow follower stays in sync");
  if (!world.run_until(is_in_sync, seconds(120)))
    return cluster->facts.no_progress("the slow follower does not catch up");
  cluster->check_replicas_equal(topic);
}

}  // namespace sim
