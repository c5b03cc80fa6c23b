#include "operator/plan/topics/topic.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <tuple>

#include "operator/plan/status.h"
#include "operator/plan/topics/replicas.h"

namespace kube {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

// A Topic, the cluster's topic, and what plans do to both.
class TopicWorld {
 public:
  explicit TopicWorld(Json spec = Json::object()) {
    spec["clusterRef"]["name"] = "demo";
    have.resource = {{"metadata",
                      {{"name", "orders"},
                       {"namespace", "ns"},
                       {"uid", "u-b"},
                       {"generation", 1},
                       {"creationTimestamp", "2026-01-02T00:00:00Z"}}},
                     {"spec", std::move(spec)}};
    have.cluster = ClusterPresence::kReachable;
    for (std::int32_t id = 1; id <= 4; ++id) {
      have.brokers.push_back({id, id % 2 == 0 ? "a" : "b", false, false, id, 0});
    }
  }

  Plan plan() { return plan_topic(have, 1'800'000'000'000); }

  // One plan, or its first actions; reassignments end at once.
  void once(int actions = 100) {
    for (const Action& action : plan().actions) {
      if (actions-- == 0) return;
      done.push_back(describe(action));
      std::visit([this](const auto& each) { carry_out(each); }, action);
    }
  }
  void run() {
    for (int i = 0; i < 20 && !plan().actions.empty(); ++i) once();
    EXPECT_THAT(plan().actions, IsEmpty());
  }

  std::string ready() const {
    for (const Json& each : list_at(have.resource, {"status", "conditions"})) {
      if (text_at(each, {"type"}) == "Ready") {
        return text_at(each, {"status"}) + " " + text_at(each, {"reason"});
      }
    }
    return "";
  }
  Json& spec() { return have.resource["spec"]; }

  TopicHave have;
  std::vector<std::string> done;

 private:
  void carry_out(const PatchStatus& it) { have.resource["status"] = it.status; }
  void carry_out(const PatchFinalizers& it) {
    have.resource["metadata"]["finalizers"] = it.finalizers;
  }
  void carry_out(const CreateTopic& it) {
    TopicSeen topic{.id = "id-" + std::to_string(++ids_), .configs = it.configs};
    const std::size_t factor =
        it.replication_factor < 0 ? 3 : static_cast<std::size_t>(it.replication_factor);
    topic.partitions.resize(it.partitions < 0 ? 1 : static_cast<std::size_t>(it.partitions));
    for (PartitionSeen& each : topic.partitions) {
      for (std::size_t i = 0; i < factor; ++i) {
        each.replicas.push_back(static_cast<std::int32_t>(i) + 1);
      }
      each.isr = each.replicas;
    }
    have.topic = topic;
  }
  void carry_out(const CreatePartitions& it) {
    have.topic->partitions.resize(static_cast<std::size_t>(it.count),
                                  have.topic->partitions.front());
  }
  void carry_out(const AlterTopicConfigs& it) {
    for (const auto& [key, value] : it.changes) {
      if (value) {
        have.topic->configs[key] = *value;
      } else {
        have.topic->configs.erase(key);
      }
    }
  }
  void carry_out(const Reassign& it) {
    for (const auto& [index, replicas] : it.replicas) {
      auto& partition = have.topic->partitions[static_cast<std::size_t>(index)];
      partition.replicas = replicas;
      partition.isr = replicas;
    }
  }
  void carry_out(const DeleteTopic& it) {
    if (have.topic && have.topic->id == it.topic_id) have.topic.reset();
  }
  void carry_out(const EmitEvent&) {}
  void carry_out(const auto&) { FAIL() << "not of a Topic"; }

  int ids_ = 0;
};

TEST(PlanTopic, CreatesAndComesToRest) {
  TopicWorld world(
      {{"partitions", 6}, {"replicationFactor", 3}, {"config", {{"retention.ms", 1000}}}});
  world.run();
  EXPECT_EQ(world.ready(), "True Ready");
  EXPECT_EQ(world.have.topic->partitions.size(), 6U);
  EXPECT_EQ(world.have.topic->configs.at("retention.ms"), "1000");
  EXPECT_EQ(number_at(world.have.resource, {"status", "partitions"}), 6);
  EXPECT_EQ(text_at(world.have.resource, {"status", "topicId"}), "id-1");
  // Two writes for each of a thousand topics: one at the controller, one status.
  EXPECT_EQ(world.done.size(), 2U);
}

TEST(PlanTopic, AdoptsWhatIsThereAndTouchesOnlyWhatTheSpecNames) {
  TopicWorld world({{"config", {{"retention.ms", 1000}}}});
  world.have.topic =
      TopicSeen{"id-old", {{{1, 2, 3}, {1, 2, 3}, {}, {}, 1}}, {{"segment.bytes", "5"}}};
  world.run();
  EXPECT_EQ(world.ready(), "True Ready");
  EXPECT_EQ(world.have.topic->configs.at("segment.bytes"), "5");
  EXPECT_EQ(world.have.topic->configs.at("retention.ms"), "1000");
}

// Every change, with the operator killed after each number of actions.
TEST(PlanTopic, CarriesOutEveryChange) {
  for (int actions = 0; actions < 6; ++actions) {
    TopicWorld world({{"partitions", 2},
                      {"replicationFactor", 2},
                      {"config", {{"retention.ms", 1}, {"segment.ms", 1000}}}});
    world.once(actions);
    world.run();
    world.spec()["partitions"] = 5;
    world.spec()["replicationFactor"] = 3;
    world.spec()["config"] = {{"retention.ms", 2}};
    world.spec()["deletionPolicy"] = "Delete";
    world.once(actions);
    world.run();
    EXPECT_EQ(world.have.topic->partitions.size(), 5U);
    for (const PartitionSeen& each : world.have.topic->partitions) {
      EXPECT_EQ(each.replicas.size(), 3U);
    }
    EXPECT_EQ(world.have.topic->configs,
              (std::map<std::string, std::string>{{"retention.ms", "2"}}));
    EXPECT_EQ(world.ready(), "True Ready");
  }
}

TEST(PlanTopic, RefusesFewerPartitions) {
  TopicWorld world({{"partitions", 4}});
  world.run();
  world.spec()["partitions"] = 2;
  world.run();
  EXPECT_EQ(world.ready(), "False PartitionDecrease");
  EXPECT_EQ(world.have.topic->partitions.size(), 4U);
}

TEST(PlanTopic, SaysThatBrokersAreTooFew) {
  TopicWorld world({{"replicationFactor", 5}});
  world.run();
  EXPECT_EQ(world.ready(), "False TooFewBrokers");
  EXPECT_FALSE(world.have.topic);
}

TEST(PlanTopic, NeverMakesAVanishedTopicAnew) {
  TopicWorld world;
  world.run();
  world.have.topic.reset();
  world.run();
  EXPECT_EQ(world.ready(), "False TopicVanished");
  EXPECT_FALSE(world.have.topic);
}

TEST(PlanTopic, LeavesATopicOfAnotherIdentityAlone) {
  TopicWorld world({{"partitions", 3}});
  world.run();
  world.have.topic = TopicSeen{"id-other", {{{1}, {1}, {}, {}, 1}}, {}};
  world.run();
  EXPECT_EQ(world.ready(), "False TopicIdentityChanged");
  EXPECT_EQ(world.have.topic->partitions.size(), 1U);
}

TEST(PlanTopic, OfTwoForOneNameTheOlderStands) {
  TopicWorld world({{"deletionPolicy", "Delete"}});
  world.have.topic = TopicSeen{"id-1", {{{1}, {1}, {}, {}, 1}}, {}};
  world.have.rivals = {{"older", "u-z", "2026-01-01T00:00:00Z"}};
  world.run();
  EXPECT_EQ(world.ready(), "False Conflict");
  EXPECT_EQ(find(world.have.resource, {"status", "topicId"}), nullptr);
  EXPECT_TRUE(list_at(world.have.resource, {"metadata", "finalizers"}).empty());
  world.have.rivals = {{"younger", "u-a", "2026-01-03T00:00:00Z"}};
  world.run();
  EXPECT_EQ(world.ready(), "True Ready");
}

TEST(PlanTopic, SaysThatItsClusterIsMissing) {
  TopicWorld world;
  world.have.cluster = ClusterPresence::kAbsent;
  world.run();
  EXPECT_EQ(world.ready(), "False ClusterNotFound");
  world.have.cluster = ClusterPresence::kReachable;
  world.run();
  EXPECT_EQ(world.ready(), "True Ready");
  const Json before = world.have.resource["status"];
  world.have.cluster = ClusterPresence::kUnreachable;  // for a moment: nothing is written
  world.run();
  EXPECT_EQ(world.have.resource["status"], before);
}

TEST(PlanTopic, DeletesTheTopicOnlyWhenToldTo) {
  for (const bool wanted : {false, true}) {
    TopicWorld world(wanted ? Json{{"deletionPolicy", "Delete"}} : Json::object());
    world.run();
    EXPECT_EQ(list_at(world.have.resource, {"metadata", "finalizers"}).size(), wanted ? 1U : 0U);
    world.have.resource["metadata"]["deletionTimestamp"] = "2026-01-04T00:00:00Z";
    world.run();
    EXPECT_EQ(world.have.topic.has_value(), !wanted);
    EXPECT_TRUE(list_at(world.have.resource, {"metadata", "finalizers"}).empty());
  }
}

// Goal: waiting for a Cluster or for its brokers is progress, but not for ever and not for brokers
// that will never come.
TEST(PlanTopic, IsDegradedOnlyIfWaitingCannotHelp) {
  TopicWorld world({{"replicationFactor", 5}});
  const auto degraded = [&] {
    world.run();
    return text_at(condition_of(world.have.resource, "Degraded"), {"status"}) == "True";
  };
  world.have.brokers_wanted = 5;
  EXPECT_FALSE(degraded());
  world.have.brokers_wanted = 4;
  EXPECT_TRUE(degraded());
  world.have.cluster = ClusterPresence::kAbsent;
  world.have.resource["metadata"]["creationTimestamp"] = timestamp(1'800'000'000'000 - 119'000);
  EXPECT_FALSE(degraded());
  world.have.resource["metadata"]["creationTimestamp"] = timestamp(1'800'000'000'000 - 120'000);
  EXPECT_TRUE(degraded());
  world.have.resource["status"]["topicId"] = "known";
  world.have.cluster = ClusterPresence::kUnreachable;
  EXPECT_FALSE(degraded());
}

TopicWorld guest_world(const char* spec, const char* grant) {
  Json given = Json::parse(spec);
  given["clusterRef"]["namespace"] = "kafka";
  TopicWorld world(std::move(given));
  world.have.grant = Json::parse(grant);
  return world;
}

// Goal: each limit refuses what is just beyond it and accepts what is just within.
TEST(PlanTopic, KeepsAnotherNamespaceWithinItsLimits) {
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {R"({"prefix": "a."})", R"({"topicName": "a.b"})", R"({"topicName": "ab"})"},
      {R"({"prefix": ""})", R"({"topicName": "_a"})", R"({"topicName": "__consumer_offsets"})"},
      {R"({"maxPartitions": 3})", R"({"partitions": 3})", R"({"partitions": 4})"},
      {R"({"maxPartitions": 3})", R"({"partitions": 1})", "{}"},
      {R"({"minReplicationFactor": 2})", R"({"replicationFactor": 2})",
       R"({"replicationFactor": 1})"},
      {R"({"maxReplicationFactor": 2})", R"({"replicationFactor": 2})",
       R"({"replicationFactor": 3})"},
      {R"({"maxRetention": "1s"})", R"({"config": {"retention.ms": 1000}})",
       R"({"config": {"retention.ms": 1001}})"},
      {R"({"maxRetention": "1d"})", R"({"config": {"retention.ms": "1d"}})",
       R"({"config": {"retention.ms": -1}})"},
      {R"({"maxRetentionBytes": 9})", R"({"config": {"retention.bytes": 9}})", "{}"},
      {R"({"allowedConfigs": ["segment.ms"]})", R"({"config": {"segment.ms": 60000}})",
       R"({"config": {"retention.ms": 1}})"},
      {R"({"allowDeletion": false})", "{}", R"({"deletionPolicy": "Delete"})"}};
  for (const auto& [grant, within, beyond] : cases) {
    TopicWorld good = guest_world(within, grant);
    good.run();
    EXPECT_EQ(good.ready(), "True Ready") << grant;
    TopicWorld bad = guest_world(beyond, grant);
    bad.run();
    EXPECT_EQ(bad.ready(),
              Json::parse(grant).contains("prefix") ? "False NotAllowed" : "False LimitExceeded")
        << grant;
    EXPECT_FALSE(bad.have.topic) << grant;
  }
}

// Goal: a grant that is narrowed changes and deletes nothing, and a refused config does not become
// the Topic's to reset.
TEST(PlanTopic, LeavesTheTopicAloneBeyondItsGrant) {
  for (const char* narrower : {"null", R"({"prefix": "x"})", R"({"allowDeletion": false})"}) {
    TopicWorld world = guest_world(R"({"deletionPolicy": "Delete"})", "{}");
    world.run();
    world.have.topic->configs["retention.ms"] = "5";
    world.have.grant = Json::parse(narrower);
    world.spec()["config"]["retention.ms"] = 1;
    TopicWorld deleted = world;
    deleted.have.resource["metadata"]["deletionTimestamp"] = "2026-01-03T00:00:00Z";
    deleted.run();
    EXPECT_TRUE(deleted.have.topic) << narrower;
    world.run();
    world.spec().erase("config");
    world.have.grant = Json::object();
    world.run();
    EXPECT_EQ(world.have.topic->configs["retention.ms"], "5") << narrower;
  }
}

// Goal: a Topic that is refused from the start neither adopts nor deletes the topic of its name.
TEST(PlanTopic, AdoptsNothingBeyondALimit) {
  for (const char* grant : {R"({"maxRetention": "1d"})", R"({"maxPartitions": 3})"}) {
    TopicWorld world = guest_world(R"({"partitions": 4, "deletionPolicy": "Delete"})", grant);
    world.have.topic = TopicSeen{.id = "theirs", .partitions = {{}}};
    world.run();
    EXPECT_EQ(world.ready(), "False LimitExceeded") << grant;
    EXPECT_EQ(find(world.have.resource, {"status", "topicId"}), nullptr) << grant;
    EXPECT_THAT(list_at(world.have.resource, {"metadata", "finalizers"}), IsEmpty()) << grant;
    world.have.resource["metadata"]["finalizers"] = Json::array({kTopicFinalizer});
    world.have.resource["metadata"]["deletionTimestamp"] = "2026-01-03T00:00:00Z";
    world.run();
    EXPECT_TRUE(world.have.topic) << grant;
  }
}

// Goal: a full namespace blocks only growth.
TEST(PlanTopic, AddsNoPartitionsBeyondTheTotal) {
  TopicWorld world = guest_world(R"({"partitions": 2})", R"({"maxPartitions": 5, "maxTopics": 1})");
  world.run();
  world.have.granted_topics = {{"orders", 2}, {"other", 2}};
  world.spec()["partitions"] = 4;
  world.spec()["config"]["retention.ms"] = 1;
  world.run();
  EXPECT_EQ(world.ready(), "False LimitExceeded");
  EXPECT_EQ(world.have.topic->configs["retention.ms"], "1");
  world.spec()["partitions"] = 3;
  world.run();
  EXPECT_EQ(world.have.topic->partitions.size(), 3U);
}

// A namespace that goes, in any order: the finalizer never waits for a cluster that is gone.
TEST(PlanTopic, DropsItsFinalizerWithoutACluster) {
  for (const ClusterPresence cluster : {ClusterPresence::kAbsent, ClusterPresence::kDeleting}) {
    TopicWorld world({{"deletionPolicy", "Delete"}});
    world.run();
    world.have.cluster = cluster;
    world.have.resource["metadata"]["deletionTimestamp"] = "2026-01-04T00:00:00Z";
    world.run();
    EXPECT_TRUE(list_at(world.have.resource, {"metadata", "finalizers"}).empty());
    EXPECT_TRUE(world.have.topic);
  }
}

TEST(PlanTopic, DoesNotDeleteATopicOfAnotherIdentity) {
  TopicWorld world({{"deletionPolicy", "Delete"}});
  world.run();
  world.have.topic->id = "id-other";
  world.have.resource["metadata"]["deletionTimestamp"] = "2026-01-04T00:00:00Z";
  world.run();
  EXPECT_TRUE(world.have.topic);
}

TEST(PlanTopic, SaysWhatIsWrongWithASpec) {
  TopicWorld world({{"partitions", 0}});
  world.run();
  EXPECT_EQ(world.ready(), "False InvalidSpec");
  EXPECT_THAT(text_at(world.have.resource, {"status", "message"}), HasSubstr("spec.partitions"));
}

TEST(PlanTopic, TellsOfAFailure) {
  TopicWorld world;
  world.have.failures = {{"create topic orders", "POLICY_VIOLATION: no"}};
  world.once(1);
  EXPECT_EQ(world.ready(), "False ActionFailed");
  EXPECT_THAT(text_at(world.have.resource, {"status", "message"}), HasSubstr("POLICY_VIOLATION"));
}

// More replicas: other racks first, then brokers with little; fewer: those that lag go first.
TEST(Replicas, SpreadOverRacksAndBrokers) {
  const std::vector<BrokerSeen> brokers = {{1, "a", false, false, 9, 0},
                                           {2, "b", false, false, 9, 0},
                                           {3, "a", false, false, 1, 0},
                                           {4, "c", true, false, 0, 0},
                                           {5, "c", false, true, 0, 0}};
  const auto grown = with_factor({{{1}, {1}, {}, {}, 1}}, 2, brokers);
  EXPECT_EQ(grown.at(0), (std::vector{1, 2}));
  EXPECT_EQ(with_factor({{{1}, {1}, {}, {}, 1}}, 3, brokers).at(0), (std::vector{1, 2, 3}));
  EXPECT_THAT(with_factor({{{1}, {1}, {}, {}, 1}}, 4, brokers), IsEmpty());
  EXPECT_EQ(with_factor({{{1, 2, 3}, {1, 3}, {}, {}, 1}}, 2, brokers).at(0), (std::vector{1, 3}));
  EXPECT_EQ(with_factor({{{1, 2, 3}, {1, 2, 3}, {}, {}, 1}}, 2, brokers).at(0),
            (std::vector{1, 2}));
}

}  // namespace
}  // namespace kube
