#include "operator/node/loop.h"

#include <gtest/gtest.h>

#include "operator/node/test_operator.h"

namespace kube {
namespace {

class LoopTest : public testing::Test, protected Scene {};

// Goal: from a Cluster and a Topic to both Ready, and then nothing is written any more.
TEST_F(LoopTest, BringsUpAndIsQuiet) {
  apply_cluster();
  apply_topic("orders", {{"partitions", 4}});
  start();
  ASSERT_TRUE(until([&] { return ready() && is(kTopics, "orders", "Ready"); })) << why();
  EXPECT_EQ(pods(), 6u);
  EXPECT_EQ(server.all(kVolumeClaims).size(), 6u);
  EXPECT_EQ(nodes.cluster("n", "demo").topics.at("orders").partitions.size(), 4u);
  expect_quiet();
  EXPECT_GT(instances[0]->loop->stats(Key::Sort::kCluster).steady.value(), 0u);
}

// Goal: a roll takes away one broker at a time, whatever it is for.
TEST_F(LoopTest, RollsOneBrokerAtATime) {
  apply_cluster();
  start();
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  nodes.worst_away = 0;
  apply_cluster("demo", {{"image", "localhost/moldau:next"}});
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  for (const Json& each : server.all(kPods)) {
    EXPECT_EQ(text_at(list_at(each, {"spec", "containers"})[0], {"image"}),
              "localhost/moldau:next");
  }
  EXPECT_EQ(nodes.worst_away, 1u);
  expect_quiet();
}

// Goal: scaling down drains before it removes, and leaves the volume.
TEST_F(LoopTest, ScalesDownByDraining) {
  apply_cluster("demo", {{"brokers", {{"replicas", 4}}}});
  for (int i = 0; i < 4; ++i) apply_topic("t" + std::to_string(i), {{"partitions", 3}});
  start();
  ASSERT_TRUE(until([&] { return ready() && is(kTopics, "t3", "Ready"); })) << why();
  auto& cluster = nodes.cluster("n", "demo");
  for (auto& [name, topic] : cluster.topics) {
    for (auto& replicas : topic.partitions) replicas = {4, 1, 2};
  }
  apply_cluster("demo", {{"brokers", {{"replicas", 3}}}});
  ASSERT_TRUE(until([&] { return ready() && pods() == 6; })) << why();
  EXPECT_FALSE(cluster.brokers.contains(4));
  for (const auto& [name, topic] : cluster.topics) {
    for (const auto& replicas : topic.partitions) {
      EXPECT_FALSE(std::ranges::count(replicas, 4) > 0);
    }
  }
  EXPECT_EQ(server.all(kVolumeClaims).size(), 7u);
  expect_quiet();
}

// Goal: many Topics are made with few calls of the controllers.
TEST_F(LoopTest, MakesManyTopicsTogether) {
  apply_cluster();
  start();
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  const std::uint64_t calls = nodes.cluster("n", "demo").calls;
  for (int i = 0; i < 500; ++i) apply_topic("t" + std::to_string(i));
  const auto all_ready = [&] {
    for (int i = 0; i < 500; ++i) {
      if (!is(kTopics, "t" + std::to_string(i), "Ready")) return false;
    }
    return true;
  };
  ASSERT_TRUE(until(all_ready, seconds(20)));
  EXPECT_EQ(nodes.cluster("n", "demo").topics.size(), 500u);
  EXPECT_LT(nodes.cluster("n", "demo").calls - calls, 300u);
  expect_quiet();
}

// Goal: the API server away for minutes: nothing breaks, and what changed meanwhile is done after.
TEST_F(LoopTest, OutlivesApiServer) {
  apply_cluster();
  Instance& mine = start();
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  mine.api.cut(true);
  apply_topic("late");
  server.compact();
  world.run_for(minutes(5));
  EXPECT_FALSE(is(kTopics, "late", "Ready"));
  EXPECT_EQ(pods(), 6u);
  EXPECT_NE(mine.loop->trouble(), "");
  mine.api.cut(false);
  ASSERT_TRUE(until([&] { return is(kTopics, "late", "Ready"); }, minutes(2))) << why();
  EXPECT_TRUE(until([&] { return mine.loop->trouble().empty(); }, seconds(30)));
  expect_quiet();
}

// Goal: what was deleted behind a compacted history is noticed by the new list.
TEST_F(LoopTest, NoticesDeletionsBehindCompaction) {
  apply_cluster();
  Instance& mine = start();
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  mine.api.cut(true);
  world.run_for(seconds(1));
  server.remove(kPods, "n", "demo-broker-1");
  server.remove(kConfigMaps, "n", "demo-broker-1-config");
  server.compact();
  mine.api.cut(false);
  ASSERT_TRUE(until([&] { return server.find(kPods, "n", "demo-broker-1") != nullptr; })) << why();
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  EXPECT_NE(server.find(kConfigMaps, "n", "demo-broker-1-config"), nullptr);
}

// Goal: the late response to a write does not bring a deleted object back into the cache. Method:
// responses are slower than the watch, and the ConfigMap is deleted right after its creation.
TEST_F(LoopTest, RecreatesAnObjectThatIsDeletedBeforeItsWriteIsAnswered) {
  const std::string name = "demo-broker-1-config";
  int creations = 0;
  server.refuse = [&](const ApiCall& call) {
    if (call.name == name && !server.find(kConfigMaps, "n", name) && ++creations == 1)
      world.after(milliseconds(1), [&] { server.remove(kConfigMaps, "n", name); });
    return std::optional<ApiError>();
  };
  apply_cluster("demo", {{"brokers", {{"replicas", 1}}}, {"controllers", {{"replicas", 1}}}});
  start().api.latency = milliseconds(50);
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  EXPECT_NE(server.find(kConfigMaps, "n", name), nullptr);
  EXPECT_EQ(creations, 2);
  server.refuse = nullptr;
}

// Goal: the late response to a deletion does not remove the object's successor from the cache.
// Method: a Topic is created again as soon as the operator has removed its finalizer.
TEST_F(LoopTest, KeepsAnObjectThatIsRecreatedBeforeItsDeletionIsAnswered) {
  apply_cluster("demo", {{"brokers", {{"replicas", 1}}}, {"controllers", {{"replicas", 1}}}});
  apply_topic("orders", {{"deletionPolicy", "Delete"}});
  start().api.latency = milliseconds(50);
  ASSERT_TRUE(until([&] { return is(kTopics, "orders", "Ready"); })) << why();
  ASSERT_TRUE(server.serve({Verb::kDelete, &kTopics, "n", "orders"}));
  ASSERT_TRUE(world.run_until([&] { return !server.find(kTopics, "n", "orders"); }, seconds(10)));
  apply_topic("orders");
  EXPECT_TRUE(until([&] { return is(kTopics, "orders", "Ready"); }, seconds(10)));
}

// The first reconcile of a Cluster asks a slow API server whether its names are free, and the watch
// reports a change of the Cluster meanwhile.
class OvertakenReconcileTest : public LoopTest {
 protected:
  // Returns when that reconcile has ended.
  void overtake_with(const std::function<void()>& change) {
    apply_cluster();
    Instance& mine = start();
    mine.api.latency = milliseconds(50);
    const Queue& queue = mine.loop->queue();
    ASSERT_TRUE(world.run_until([&] { return queue.working() > 0; }, minutes(1)));
    ASSERT_EQ(server.writes, 0u);
    change();
    ASSERT_TRUE(world.run_until(
        [&] { return queue.working() == 0 || stats().reconciles.value() > 1; }, minutes(1)));
  }
  const SortStats& stats() const { return instances[0]->loop->stats(Key::Sort::kCluster); }
};

// Goal: nothing is created for a Cluster that is gone. Method: remove it while it is observed.
TEST_F(OvertakenReconcileTest, CreatesNothingForADeletedCluster) {
  overtake_with([&] { server.remove(kClusters, "n", "demo"); });
  world.run_for(minutes(1));
  EXPECT_EQ(server.writes, 0u) << why();
  EXPECT_TRUE(server.all(kVolumeClaims).empty());
}

// Goal: nothing is created for a Cluster that is being deleted, and it is reconciled again. Method:
// delete it while it is observed. A finalizer holds it.
TEST_F(OvertakenReconcileTest, CreatesNothingForAClusterThatIsBeingDeleted) {
  overtake_with([&] {
    server.change(kClusters, "n", "demo", [](Json& object) {
      object["metadata"]["finalizers"] = Json::array({"foregroundDeletion"});
      object["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    });
  });
  world.run_for(minutes(1));
  EXPECT_EQ(server.writes, 0u) << why();
  EXPECT_GT(stats().steady.value(), 0u);
}

// Goal: nothing is written for a Cluster's predecessor, and the new Cluster comes up. Method:
// replace it while it is observed.
TEST_F(OvertakenReconcileTest, StartsAgainForARecreatedCluster) {
  overtake_with([&] {
    server.remove(kClusters, "n", "demo");
    apply_cluster("demo", {{"brokers", {{"replicas", 1}}}, {"controllers", {{"replicas", 1}}}});
  });
  EXPECT_EQ(server.writes, 0u) << why();
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  EXPECT_EQ(server.all(kVolumeClaims).size(), 2u);
}

// Goal: refusals and conflicts of the API server are outlived. Method: every third write is
// refused.
TEST_F(LoopTest, OutlivesRefusals) {
  int round = 0;
  server.refuse = [&](const ApiCall&) -> std::optional<ApiError> {
    ++round;
    if (round % 3 == 0) return ApiError{409, "Conflict", "the object has been modified"};
    if (round % 7 == 0) return ApiError{500, "InternalError", "etcdserver: request timed out"};
    return std::nullopt;
  };
  apply_cluster();
  apply_topic("orders");
  start();
  ASSERT_TRUE(until([&] { return ready() && is(kTopics, "orders", "Ready"); }, minutes(10)))
      << why();
  EXPECT_EQ(pods(), 6u);
}

// Goal: a write that is refused for good does not make a busy loop.
TEST_F(LoopTest, WhatIsRefusedForGoodIsTriedRarely) {
  server.refuse = [](const ApiCall& call) -> std::optional<ApiError> {
    if (call.kind != &kPods) return std::nullopt;
    return ApiError{403, "Forbidden", "violates PodSecurity"};
  };
  apply_cluster();
  Instance& mine = start();
  world.run_for(minutes(2));
  EXPECT_GT(mine.loop->stats(Key::Sort::kCluster).failures.value(), 0u);
  const std::uint64_t writes = server.writes;
  world.run_for(minutes(5));
  EXPECT_LT(server.writes - writes, 100u);
  EXPECT_EQ(pods(), 0u);
}

// Goal: volumes that cannot grow stop neither a roll nor the way back.
TEST_F(LoopTest, ARefusedWriteStopsNothingElse) {
  apply_cluster();
  start();
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  server.refuse = [](const ApiCall& call) {
    return call.kind == &kVolumeClaims && call.body.contains("spec")
               ? std::optional(ApiError{403, "Forbidden", "cannot grow"})
               : std::nullopt;
  };
  apply_cluster("demo", {{"image", "moldau:next"}, {"brokers", {{"storage", {{"size", "20Gi"}}}}}});
  ASSERT_TRUE(until([&] {
    return text_at(*server.find(kClusters, "n", "demo"), {"status", "version"}) == "next";
  })) << why();
  EXPECT_TRUE(why().contains("cannot grow"));
  apply_cluster("demo", {{"image", "moldau:next"}});
  EXPECT_TRUE(until([&] { return ready(); })) << why();
}

// Goal: who does not lead writes nothing, whatever it sees.
TEST_F(LoopTest, WritesNothingWithoutLeading) {
  apply_cluster();
  start().leads = false;
  world.run_for(minutes(2));
  EXPECT_EQ(server.writes, 0u);
}

// Goal: two that both believe to lead do no harm: it is done once, one broker at a time.
TEST_F(LoopTest, TwoAtOnceDoNoHarm) {
  apply_cluster();
  apply_topic("orders");
  start();
  start();
  ASSERT_TRUE(until([&] { return ready() && is(kTopics, "orders", "Ready"); })) << why();
  EXPECT_EQ(pods(), 6u);
  nodes.worst_away = 0;
  apply_cluster("demo", {{"image", "localhost/moldau:next"}});
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  EXPECT_EQ(nodes.worst_away, 1u);
}

// Goal: an image that cannot be had stops the roll at its first Pod; the old one again mends it.
TEST_F(LoopTest, StopsAtMissingImage) {
  apply_cluster();
  start();
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  nodes.worst_away = 0;
  nodes.missing_image = "localhost/moldau:none";
  apply_cluster("demo", {{"image", nodes.missing_image}});
  ASSERT_TRUE(until([&] { return is(kClusters, "demo", "Degraded"); })) << why();
  world.run_for(minutes(5));
  std::size_t fine = 0;
  for (const Json& each : server.all(kPods)) fine += is_pod_ready(each) ? 1u : 0u;
  EXPECT_EQ(fine, 5u);
  apply_cluster("demo", {{"image", "localhost/moldau:dev"}});
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  EXPECT_LE(nodes.worst_away, 1u);
}

// Goal: watches that end all the time lose nothing.
TEST_F(LoopTest, OutlivesCutWatches) {
  apply_cluster();
  Instance& mine = start();
  for (int i = 0; i < 200 && !ready(); ++i) {
    world.run_for(milliseconds(170));
    std::optional<ApiError> error;
    if (i % 3 == 1) error = ApiError{410, "Expired", "too old"};
    if (i % 3 == 2) error = ApiError{0, "", "reset"};
    mine.api.end_watches(error);
  }
  ASSERT_TRUE(until([&] { return ready(); })) << why();
}

// Goal: deleting a Topic with the policy Delete deletes the topic, and the Topic goes; with the
// default it stays.
TEST_F(LoopTest, DeletesTopics) {
  apply_cluster();
  apply_topic("gone", {{"deletionPolicy", "Delete"}});
  apply_topic("kept");
  start();
  ASSERT_TRUE(until([&] { return is(kTopics, "gone", "Ready") && is(kTopics, "kept", "Ready"); }))
      << why();
  for (const char* name : {"gone", "kept"}) {
    ApiCall call;
    call.verb = Verb::kDelete;
    call.kind = &kTopics;
    call.ns = "n";
    call.name = name;
    EXPECT_TRUE(server.serve(call).has_value());
  }
  ASSERT_TRUE(until([&] { return server.all(kTopics).empty(); })) << why(kTopics, "gone");
  EXPECT_FALSE(nodes.cluster("n", "demo").topics.contains("gone"));
  EXPECT_TRUE(nodes.cluster("n", "demo").topics.contains("kept"));
}

}  // namespace
}  // namespace kube
