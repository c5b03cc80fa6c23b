#include "broker/group/shard_budget.h"

#include <gtest/gtest.h>

#include "broker/group/consumer/test_consumers.h"

namespace broker::group::testing {
namespace {

class Budget : public ::testing::Test {
 protected:
  static constexpr std::size_t kLimit = 100'000;

  Budget() {
    topics->set("t", 4);
    bench.shard->see_topics(topics);
  }
  // Sends the request if the budget admits it.
  bool offer(const auto& request, std::int16_t version = 1) {
    refusal = budget->admit(GrowthOf{*bench.shard, bench.client_id, topics.get()}(request), now);
    if (!refusal) bench.send(request, version);
    return !refusal;
  }
  // Returns how many requests were admitted before the first refusal.
  int fill(const auto& request_of, std::int16_t version = 1) {
    int count = 0;
    while (count < 1000 && offer(request_of(std::to_string(count)), version)) ++count;
    return count;
  }
  static CommitOffsets large_offset(const std::string& topic) {
    CommitOffsets request = commit_one("g", 1);
    request.partitions[0] = {.at = {topic, 0}, .metadata = std::string(4000, 'm')};
    return request;
  }

  Bench bench;
  std::shared_ptr<TestTopics> topics = std::make_shared<TestTopics>();
  std::optional<ShardBudget> budget{std::in_place, *bench.shard, kLimit};
  std::optional<std::string> refusal;
  base::Instant now{};
};

// Goal: long IDs leave room for new groups, and those leave room for existing ones.
TEST_F(Budget, RefusesInSteps) {
  budget.emplace(*bench.shard, 4 * kLimit);
  ASSERT_TRUE(offer(commit_one("g", 1)));
  EXPECT_EQ(fill([](const auto& n) { return commit_one(n + std::string(1000, 'g'), 1); }), 2);
  budget.emplace(*bench.shard, kLimit);
  EXPECT_NEAR(fill([](const auto& n) { return commit_one(n, 1); }), 83, 3);
  EXPECT_TRUE(refusal.value_or("").contains("moldau.coordinator.partition.max.bytes"));
  EXPECT_NEAR(fill(large_offset), 23, 2);
}

// Goal: a shard far above its limit loads and takes commits, and a deletion makes room.
TEST_F(Budget, KeepsExistingGroupsGoing) {
  fill(large_offset);
  bench.restart();
  budget.emplace(*bench.shard, 2000);
  CommitOffsets again = large_offset("0");
  EXPECT_TRUE(offer(again));
  EXPECT_FALSE(offer(commit_one("new", 1)));
  EXPECT_TRUE(offer(DeleteGroup{"g"}));
  now += 1s;
  EXPECT_TRUE(offer(commit_one("new", 1)));
}

// Goal: open transactions on one partition each count.
TEST_F(Budget, CountsPendingOffsets) {
  const auto pending = [](const std::string& n) {
    CommitOffsets request = large_offset("t");
    request.producer = Producer{base::ProducerId(std::stoi(n)), base::ProducerEpoch(0)};
    return request;
  };
  EXPECT_NEAR(fill(pending), 47, 2);
}

// Goal: classic members count before they are in the log, and a known one can join again.
TEST_F(Budget, CountsClassicMembers) {
  auto request = join("g");
  request.protocols[0].metadata.resize(20'000);
  EXPECT_EQ(fill([&](const auto&) { return request; }), 9);
  request.member_id = bench.classic_group("g")->members.begin()->first;
  EXPECT_TRUE(offer(request));
  request.protocols[0].metadata.resize(50'000);
  EXPECT_FALSE(offer(request));
}

// Goal: members of a consumer group count, and can leave a full shard.
TEST_F(Budget, CountsConsumers) {
  bench.client_id.assign(20'000, 'c');
  const auto joining = [&](const std::string& id) {
    return ConsumerHeartbeat{.request = TestMember{id}.joining(), .topics = topics};
  };
  EXPECT_EQ(fill(joining), 9);
  ConsumerHeartbeat leaving = joining("0");
  leaving.request.member_epoch = kLeaveEpoch;
  EXPECT_TRUE(offer(leaving));
  now += 1s;
  EXPECT_TRUE(offer(joining("next")));
}

// Goal: the partitions of share groups and the topologies of Streams groups count.
TEST_F(Budget, CountsSharePartitionsAndTopologies) {
  topics->set("t", 100);
  EXPECT_EQ(fill([&](const auto& n) { return SubscribeShareGroup{n, topics->find("t")->id}; }), 3);
  StreamsHeartbeat heartbeat{.request = {.group_id = "s", .member_id = "m"}, .topics = topics};
  heartbeat.request.topology.emplace().subtopologies.resize(2000);
  EXPECT_FALSE(offer(heartbeat, 0));
}

}  // namespace
}  // namespace broker::group::testing
