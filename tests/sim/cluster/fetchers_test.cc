// Tests of a follower's fetchers that need a whole cluster.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "broker/hosting/partition_table.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/writer.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/operated_cluster.h"

namespace sim {
namespace {

using std::chrono::seconds;

constexpr const char* kTopic = "wide";
constexpr std::int32_t kPartitionCount = 30;
constexpr std::uint64_t kResponseBytesMax = 100'000;  // BrokerMachine sets it.

std::uint64_t stored_bytes(BrokerMachine& machine) {
  const auto table = machine.broker()->node().partitions->snapshot();
  std::uint64_t sum = 0;
  for (const auto& replica : table->find(kTopic)->partitions) sum += replica->bounds().size_bytes;
  return sum;
}

// Goal: a throttled follower that is far behind takes at first one response's bytes from each
// leader, and not from each fetcher.
TEST(Fetchers, ExceedAThrottleNoMoreThanOneFetcherWould) {
  World world(1);
  Cluster cluster(world, {.controllers = 1, .reactors = 32});
  InsistentAdmin admin(cluster, [&] { return cluster.brokers.front()->host(); });
  cluster.start();
  ASSERT_TRUE(admin.create({.name = kTopic,
                            .partitions = kPartitionCount,
                            .replicas = 3,
                            .configs = {{"follower.replication.throttled.replicas", "*"}}}));
  wire::IncrementalAlterConfigsRequest throttle;
  throttle.resources.push_back(
      {.resource_type = 4,
       .configs = {{.name = "follower.replication.throttled.rate", .value = "1000"}}});
  ASSERT_TRUE(
      admin.insist<wire::IncrementalAlterConfigsResponse>(throttle, 1, [](const auto& response) {
        return response.responses.at(0).error_code == wire::ErrorCode::kNone;
      }));
  BrokerMachine& follower = *cluster.brokers.back();
  follower.crash(false);
  std::vector<std::unique_ptr<Writer>> writers;
  for (std::int32_t i = 0; i < kPartitionCount; ++i) {
    writers.push_back(std::make_unique<Writer>(cluster.facts, "writer" + std::to_string(i),
                                               cluster.broker_hosts(),
                                               Writer::Options{.topic = kTopic, .partition = i}));
    writers.back()->start();
  }
  world.run_for(seconds(8));
  ASSERT_GT(stored_bytes(*cluster.brokers.front()), 8 * kResponseBytesMax);
  follower.start();
  world.run_for(seconds(2));
  EXPECT_GT(stored_bytes(follower), 0U);
  EXPECT_LT(stored_bytes(follower), 3 * kResponseBytesMax);
  EXPECT_FALSE(world.failed()) << world.why();
}

// Goal: only a follower that consumers read from pays for learning the high watermark at once.
TEST(Fetchers, TellTheHighWatermarkAtOnceWhereConsumersRead) {
  World world(1);
  OperatedCluster run(world, {.controllers = 1});
  run.cluster.start();
  ASSERT_TRUE(run.admin.create({.name = kTopic}));
  run.settle(kTopic);
  std::vector<std::shared_ptr<broker::Partition>> followers;
  for (const auto& each : run.cluster.brokers) {
    if (each.get() != run.leader_of(kTopic))
      followers.push_back(OperatedCluster::replica_on(*each, kTopic));
  }
  followers.front()->traffic.note_fetched(1);
  run.write(kTopic);
  world.run_for(std::chrono::milliseconds(50));
  EXPECT_EQ(followers.front()->bounds().visible, followers.front()->bounds().end);
  EXPECT_LT(followers.back()->bounds().visible, followers.back()->bounds().end);
}

// Goal: a restarted follower that is throttled holds up no writes, and sends back the consumers
// that came for its rack.
TEST(Fetchers, LeaveClientsAloneWhileARestartedFollowerIsThrottled) {
  World world(1);
  OperatedCluster run(world, {.controllers = 1});
  for (const auto& each : run.cluster.brokers) {
    each->given["replica.lag.time.max.ms"].value = "30000";
    each->given["follower.replication.throttled.rate"].value = "1";
  }
  run.cluster.start();
  ASSERT_TRUE(run.admin.create(
      {.name = kTopic, .configs = {{"follower.replication.throttled.replicas", "*"}}}));
  run.settle(kTopic);
  BrokerMachine& follower = *run.cluster.brokers[run.leader_of(kTopic)->id() == 1 ? 1 : 0];
  run.stop(follower, true);
  Writer writer(run.cluster.facts, "steady", run.cluster.broker_hosts(), {.topic = kTopic});
  writer.start();
  world.run_for(seconds(3));
  follower.start();
  world.run_for(seconds(3));
  const std::uint64_t count = writer.acknowledged();
  world.run_for(seconds(3));
  ASSERT_FALSE(run.cluster.fully_replicated(kTopic));
  EXPECT_GT(writer.acknowledged(), count);

  const auto replica = OperatedCluster::replica_on(follower, kTopic);
  const std::vector nearby{base::BrokerId(follower.id())};
  EXPECT_EQ(replica->read({.from = base::Offset(0), .any_replica = true}).error,
            wire::ErrorCode::kNone);
  EXPECT_EQ(replica->read({.from = base::Offset(0), .any_replica = true, .nearby = nearby}).error,
            wire::ErrorCode::kNotLeaderOrFollower);
}

}  // namespace
}  // namespace sim
