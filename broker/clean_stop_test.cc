// Counts the syncs of a whole node's clean stop.
#include "broker/test_node.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/node/cluster_facts.h"

namespace broker::test {
namespace {

class CleanStop : public NodeTest {
 protected:
  static constexpr std::int32_t kPartitions = 500;
  static constexpr std::uint64_t kSyncsMax = 30;

  CleanStop() {
    start({});
    create_topic("t", kPartitions);
  }

  void write_each_partition(std::int64_t expected_offset) {
    const base::Bytes batch = sim::make_value_batch({1}, 1'700'000'000'000, 10);
    wire::ProduceRequest request{.acks = 1};
    request.topic_data.push_back({.name = "t"});
    for (std::int32_t i = 0; i < kPartitions; ++i)
      request.topic_data[0].partition_data.push_back(
          {.index = i, .records = wire::Records::of(batch)});
    const auto response = call<wire::ProduceResponse>(request, 9);
    for (const auto& each : response.responses.at(0).partition_responses)
      ASSERT_EQ(each.base_offset, expected_offset) << "partition " << each.index;
  }

  // Returns the syncs of the stop. The power fails directly afterwards.
  std::uint64_t stop() {
    disconnect_all();
    const std::uint64_t before = node.disk.syncs();
    bool has_stopped = false;
    node.stop([&] { has_stopped = true; });
    EXPECT_TRUE(world.run_until([&] { return has_stopped; }, std::chrono::seconds(60)));
    const std::uint64_t syncs = node.disk.syncs() - before;
    node.disk.crash();
    return syncs;
  }
  bool is_marked_clean() {
    return node.disk.read_file("/data/logs/.kafka_cleanshutdown").has_value();
  }
};

// Goal: written partitions share the syncs of a stop, which makes all their records durable.
TEST_F(CleanStop, SharesSyncs) {
  for (std::int64_t offset = 0; offset < 3; ++offset) {
    write_each_partition(offset);
    EXPECT_LE(stop(), kSyncsMax);
    EXPECT_TRUE(is_marked_clean());
    start({});
  }
}

// Goal: a start gives each partition a new leader epoch, and saving those delays no stop. Method:
// count from before the start, with empty and then with written partitions.
TEST_F(CleanStop, SharesSyncsSoonAfterAStart) {
  for (const bool is_written : {false, true}) {
    if (is_written) write_each_partition(0);
    EXPECT_LE(stop(), kSyncsMax);
    const std::uint64_t before = node.disk.syncs();
    start({});
    EXPECT_LE(stop(), kSyncsMax);
    EXPECT_LE(node.disk.syncs() - before, 2 * kSyncsMax);
    EXPECT_TRUE(is_marked_clean());
    start({});
  }
}

// Goal: where syncfs does nothing, the logs are synced one by one and lose nothing.
TEST_F(CleanStop, SyncsEachLogWithoutSyncfs) {
  stop();
  node.disk.traits.honours_syncfs = false;
  start({});
  write_each_partition(0);
  EXPECT_GT(stop(), std::uint64_t{kPartitions});
  start({});
  write_each_partition(1);
}

// Goal: after a shared sync has failed, the next start does not trust the logs.
TEST_F(CleanStop, IsNotCleanAfterAFailedSync) {
  write_each_partition(0);
  world.run_for(std::chrono::seconds(1));
  node.disk.on_operation = [&](std::string_view operation, const std::string&) {
    if (operation == "sync_filesystem") node.disk.faults.fail_sync = node.disk.syncs();
  };
  stop();
  EXPECT_FALSE(is_marked_clean());
}

}  // namespace
}  // namespace broker::test
