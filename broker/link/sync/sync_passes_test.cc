// Runs the passes over topics and groups between two scripted clusters.
#include <gmock/gmock.h>

#include "broker/link/core/limits.h"
#include "broker/link/sync/group_sync.h"
#include "broker/link/sync/link_sync.h"
#include "broker/link/sync/test_link_clusters.h"
#include "broker/link/sync/topic_sync.h"
#include "common/base/level.h"
#include "common/wire/msg/moldau_admin_request.h"
#include "common/wire/msg/moldau_admin_response.h"

namespace broker {
namespace {

class LinkTopicPass : public TestLinkClusters {
 protected:
  client::Try<void> pass() {
    submitted.clear();
    return run(topics.pass(here.link));
  }
  TopicSync topics{*this, [](const auto&, const auto&, auto) {}};
};

// Goal: only differences reach the controller, and a denied topic stops no other.
TEST_F(LinkTopicPass, SubmitsOnlyWhatDiffers) {
  add_mirror("old");
  ASSERT_TRUE(pass());
  EXPECT_TRUE(submitted.empty());

  there.topics = {{"denied", 1}, {"new", 3}, {"old", 2}};
  there.without_config_permission = {"denied"};
  there.cleanup_policy = "compact";
  ASSERT_TRUE(pass());
  ASSERT_EQ(submitted.size(), 1U);
  ASSERT_EQ(submitted[0].topics_size(), 2);
  const auto& created = submitted[0].topics(0);
  EXPECT_THAT(created.first_offsets(), testing::ElementsAre(7, 7, 7));
  EXPECT_EQ(created.source_leader_epoch(), 2);
  EXPECT_EQ(created.configs(0).value(), "compact");
  EXPECT_THAT(submitted[0].topics(1).first_offsets(), testing::ElementsAre(0, 7));
  EXPECT_THAT(topics.skipped().at(0).reason, testing::HasSubstr("DescribeConfigs"));
}

// Goal: the status names a source's topic that is not copied because a promoted topic had its name.
// It comes after the skipped topics, and disappears when it is excluded.
TEST_F(LinkTopicPass, ListsTheNameOfADeletedPromotedTopic) {
  here.retire("gone");
  there.topics = {{"gone", 1}, {"not valid", 1}};
  ASSERT_TRUE(pass());
  EXPECT_TRUE(submitted.empty());
  ASSERT_EQ(topics.skipped().size(), 2U);
  EXPECT_EQ(topics.skipped()[1].kind, "promoted-topic");
  EXPECT_EQ(topics.skipped()[1].name, "gone");
  here.link.excluded_topics = {"gone"};
  ASSERT_TRUE(pass());
  EXPECT_EQ(topics.skipped().size(), 1U);
}

// Goal: a pass that has read a stale broker's topics does not count for a promotion.
TEST_F(LinkTopicPass, FailsIfAnotherBrokerKnowsANewTopic) {
  there.other_host = "two";
  ours.id = there.id;
  ASSERT_TRUE(pass());
  ours.topics["new"] = 1;
  EXPECT_FALSE(pass());
  there.topics["new"] = 1;
  EXPECT_TRUE(pass());
}

// Goal: the first pass pins the source, and nothing is taken from another cluster.
TEST_F(LinkTopicPass, PinsTheSource) {
  here.link.source_cluster_id.clear();
  ASSERT_TRUE(pass());
  EXPECT_EQ(submitted.at(0).source_cluster_id(), "source");
  here.link.source_cluster_id = "another";
  there.topics["t"] = 1;
  EXPECT_FALSE(pass());
  EXPECT_TRUE(submitted.empty());
}

// Goal: a large source takes several bounded requests, which name every topic.
TEST_F(LinkTopicPass, BoundsEachRequest) {
  for (std::size_t i = 0; i <= kSyncTopicsPerRequestMax; ++i) there.topics[std::to_string(i)] = 1;
  there.topics["wide"] = kSyncPartitionsPerRequestMax;
  ASSERT_TRUE(pass());
  std::vector<std::size_t> sizes;
  sizes.reserve(submitted.size());
  for (const auto& request : submitted) sizes.push_back(std::size_t(request.topics_size()));
  EXPECT_THAT(sizes, testing::ElementsAre(kSyncTopicsPerRequestMax, 1, 1));
}

// Goal: only a successful read of the source's ACLs removes one here.
TEST_F(LinkTopicPass, RemovesNoAclAfterAFailedRead) {
  here.link.acls = true;
  here.add_acl(
      {"User:a", "*", auth::Resource::kTopic, "t", auth::Pattern::kLiteral, auth::Operation::kRead},
      true);
  const std::tuple<Code, bool, std::size_t, std::size_t> cases[] = {
      {Code::kSecurityDisabled, true, 0, 0},
      {Code::kClusterAuthorizationFailed, true, 1, 0},
      {Code::kUnknownServerError, false, 0, 0},
      {Code::kNone, true, 0, 1}};
  for (const auto& [code, succeeds, skipped, requests] : cases) {
    there.acls.error_code = code;
    EXPECT_EQ(pass().has_value(), succeeds) << wire::name(code);
    EXPECT_EQ(topics.skipped().size(), skipped) << wire::name(code);
    ASSERT_EQ(submitted.size(), requests) << wire::name(code);
  }
  EXPECT_TRUE(submitted[0].acls(0).removed());
}

// Goal: no record becomes readable here before the ACLs that may deny it.
TEST_F(LinkTopicPass, BeginsNoMirrorWithoutItsAcls) {
  here.link.acls = true;
  there.topics["new"] = 1;
  const std::tuple<Code, bool, bool> cases[] = {{Code::kClusterAuthorizationFailed, true, true},
                                                {Code::kUnknownServerError, true, true},
                                                {Code::kSecurityDisabled, true, false},
                                                {Code::kNone, true, false},
                                                {Code::kClusterAuthorizationFailed, false, false}};
  for (const auto& [code, has_authorizer, is_held] : cases) {
    there.acls.error_code = code;
    security->has_authorizer = has_authorizer;
    const auto result = pass();
    ASSERT_EQ(!result, is_held) << wire::name(code);
    EXPECT_EQ(submitted.empty(), is_held) << wire::name(code);
    if (is_held) EXPECT_THAT(result.error().what, testing::HasSubstr("--no-acls"));
  }
}

// Goal: a reversal is incomplete until the image has the takeover, and each coordinator learns once
// where the records were dropped.
TEST_F(LinkTopicPass, AnnouncesTakeOversToEachCoordinator) {
  meta::Mirror promoted = here.mirror("t", meta::MirrorState::kFailedOver);
  promoted.source_topic_id = test_topic_id("t");
  proto::DescribeLinksReply links;
  auto& topic = *links.add_links()->add_topics();
  topic.set_name("t");
  *topic.mutable_mirror() = meta::record_of(test_topic_id("source t"), promoted);
  options.connection.software_name = "test";  // Only then does the client ask for features.
  one.capabilities.finalized_features.push_back({.name = std::string(base::kLevelFeature)});
  one.serve<wire::MoldauAdminRequest>([payload = links.SerializeAsString()](const auto&) {
    const auto bytes = base::as_bytes(payload);
    return wire::MoldauAdminResponse{.payload = {bytes.begin(), bytes.end()}};
  });
  here.link.reverse = true;
  here.add_topic("t");
  there.topics["t"] = 1;
  ASSERT_TRUE(pass());
  EXPECT_TRUE(submitted.at(0).topics(0).has_reversed_topic_id());
  EXPECT_FALSE(topics.has_taken_over_all());

  here.set_mirror("t", here.mirror("t"));
  std::vector<std::int64_t> announced;
  TopicSync successor(
      *this, [&](const auto&, const auto& ends, auto) { announced.push_back(ends.at(0)); });
  ASSERT_TRUE(run(successor.pass(here.link)));
  ASSERT_TRUE(run(successor.pass(here.link)));
  EXPECT_THAT(announced, testing::ElementsAre(there.epoch_end));
  EXPECT_TRUE(successor.has_taken_over_all());
}

class LinkGroupPass : public TestLinkClusters {
 protected:
  LinkGroupPass() { add_mirror("t"); }

  // Returns the offset of the group "g" in the topic "t" here, and the group's state.
  std::string pass() {
    const GroupSync::Outcome outcome = run(groups->pass(here.link));
    if (!outcome.is_complete) return "incomplete";
    EXPECT_TRUE(outcome.result) << outcome.result.error().what;
    const FollowedGroup& group = groups->report().groups.at(0);
    const char* settled = group.has_moved ? " moved" : "";
    const auto& offsets = ours.groups["g"].offsets;
    return (offsets.contains("t") ? std::to_string(offsets.at("t")) : "none") +
           (group.behind_on.contains("t") ? " behind" : settled);
  }
  std::string pass_at(std::int64_t source_offset) {
    there.groups["g"].offsets["t"] = source_offset;
    return pass();
  }

  std::optional<GroupSync> groups{*this};
};

// Goal: offsets follow in both directions, also with the request versions of Kafka 2.8.
TEST_F(LinkGroupPass, FollowsAnOldSourceAndWritesOnlyChanges) {
  for (auto& api : one.capabilities.api_keys) {
    if (api.api_key == wire::OffsetFetchRequest::kApiKey) api.max_version = 7;
    if (api.api_key == wire::FindCoordinatorRequest::kApiKey) api.max_version = 3;
  }
  there.groups["g"].offsets["not-mirrored"] = 5;
  EXPECT_EQ(pass_at(50), "50 behind");
  EXPECT_EQ(pass(), "50");
  EXPECT_EQ(ours.commit_count, 1);
  EXPECT_EQ(ours.groups["g"].offsets.size(), 1U);
  EXPECT_EQ(pass_at(10), "10 behind");
  EXPECT_EQ(run(read_group_offsets(source(), {{.name = "g"}})).at(0)->committed.size(), 2U);
}

// Goal: a clamped offset is behind only while the mirror can still reach the source's.
TEST_F(LinkGroupPass, ClampsToTheMirrorAndToThePromotion) {
  ours.end = 40;
  EXPECT_EQ(pass_at(90), "40 behind");
  EXPECT_EQ(pass(), "40 behind");
  EXPECT_EQ(pass_at(there.end + 1), "40");
  here.set_mirror("t", here.mirror("t", meta::MirrorState::kFailedOver));
  ours.end = 500;
  EXPECT_EQ(pass_at(90), "60 behind");
  EXPECT_EQ(pass(), "60");
}

// Goal: an offset goes back with the mirror's end, but not from the source's log start offset.
TEST_F(LinkGroupPass, StaysAtTheSourcesStartInsideABatch) {
  there.start = 15;
  for (const auto& [end, expected] :
       {std::pair(20, "20 behind"), {15, "15 behind"}, {14, "15 behind"}}) {
    ours.end = end;
    EXPECT_EQ(pass_at(90), expected);
  }
}

// Goal: the old high watermark of a replaced leader does not rewind a group.
TEST_F(LinkGroupPass, LowersAnOffsetOnlyWhileAControllerAnswers) {
  ours.end = 40;
  EXPECT_EQ(pass_at(90), "40 behind");
  ours.end = 30;
  is_cut_off = true;
  EXPECT_EQ(pass(), "40 behind");
  is_cut_off = false;
  EXPECT_EQ(pass(), "30 behind");
}

// Goal: a commit here wins, also between the link's read and its commit, and with a new
// coordinator.
TEST_F(LinkGroupPass, NeverRewindsAConsumer) {
  ours.before_commit = [&] { ours.groups["g"].offsets["t"] = 80; };
  EXPECT_EQ(pass_at(50), "80 behind");
  EXPECT_EQ(pass(), "80 moved");
  groups.emplace(*this);
  EXPECT_EQ(pass_at(10), "80 moved");
  ours.groups["g"].state = "Stable";
  EXPECT_EQ(pass_at(90), "80 moved");
  EXPECT_EQ(ours.commit_count, 1);
}

// Goal: a new coordinator follows a reset at the source, because the link has marked its offset.
// It does not take over a consumer's offset by renewing it.
TEST_F(LinkGroupPass, FollowsAResetAcrossCoordinators) {
  ours.groups["g"].marked = -1;
  EXPECT_EQ(pass_at(50), "50 behind");
  groups.emplace(*this);
  EXPECT_EQ(pass_at(10), "10 behind");
  ours.groups["g"].offsets["t"] = 80;
  EXPECT_EQ(pass(), "80 moved");
  world.run_for(std::chrono::minutes(2));
  EXPECT_EQ(pass(), "80 moved");
  EXPECT_EQ(ours.commit_count, 3);
  groups.emplace(*this);
  EXPECT_EQ(pass(), "80 moved");
}

// Goal: an offset in records that replace lost ones at the source skips none of the lost ones here.
TEST_F(LinkGroupPass, StopsWhereTheSourceHasDiverged) {
  ours.epochs = {{1, 30}, {2, 100}};
  there.leader_epoch = 3;
  there.epochs = {{1, 30}, {2, 70}, {3, 100}};
  EXPECT_EQ(pass_at(90), "70 behind");
  there.epochs = {{1, 50}, {3, 100}};
  EXPECT_EQ(pass(), "30 behind");
  there.epochs = ours.epochs;
  EXPECT_EQ(pass(), "90 behind");
}

// Goal: after a resync has lowered an offset, it rises again, but not to one in the lost records.
TEST_F(LinkGroupPass, FollowsAgainAfterAResync) {
  EXPECT_EQ(pass_at(90), "90 behind");
  EXPECT_EQ(pass(), "90");
  here.elect_uncleanly("t");
  ours.groups["g"].offsets["t"] = 30;
  ours.end = there.end = 50;
  EXPECT_EQ(pass(), "30");
  EXPECT_EQ(pass_at(40), "40 behind");
}

// Goal: members that came and went between two passes may have committed the link's own offset.
TEST_F(LinkGroupPass, GivesUpAnOffsetThatMembersHaveHad) {
  EXPECT_EQ(pass_at(50), "50 behind");
  EXPECT_EQ(pass(), "50");
  ours.groups["g"].protocol = "consumer";
  EXPECT_EQ(pass_at(10), "50 moved");
}

// Goal: a new coordinator does not end a replay of a promoted topic.
TEST_F(LinkGroupPass, LeavesAResetOnAPromotedTopic) {
  here.set_mirror("t", here.mirror("t", meta::MirrorState::kPromoted));
  ours.groups["g"] = {.offsets = {{"t", 9}}, .protocol = "consumer"};
  EXPECT_EQ(pass_at(50), "9 moved");
  EXPECT_EQ(pass(), "9 moved");
  groups.emplace(*this);
  ours.groups["g"].protocol.clear();
  EXPECT_EQ(pass(), "50 behind") << "no consumer has been in the group here";
}

// Goal: a takeover lowers only offsets that point into the records that it drops.
TEST_F(LinkGroupPass, RewindsPastDroppedRecordsOnce) {
  ours.groups["g"] = {.offsets = {{"t", 60}}, .protocol = "consumer"};
  groups->on_take_over("t", {60}, 500);
  EXPECT_EQ(pass_at(55), "60 moved");
  ours.groups["g"].offsets["t"] = 90;
  groups->on_take_over("t", {60}, 500);
  EXPECT_EQ(pass_at(70), "70");
  ours.groups["g"].offsets["t"] = 90;
  EXPECT_EQ(pass(), "90 moved");
}

// Goal: a new coordinator does not rewind what the link has written since the takeover.
TEST_F(LinkGroupPass, KeepsAFollowedOffsetWhenItRecallsATakeOver) {
  ours.end = 80;
  EXPECT_EQ(pass_at(90), "80 behind");
  groups.emplace(*this).on_take_over("t", {60}, 500);
  there.groups["g"].error = Code::kNotCoordinator;
  EXPECT_EQ(pass(), "incomplete");
  there.groups["g"].error = Code::kNone;
  EXPECT_EQ(pass(), "80 behind");
  EXPECT_EQ(ours.commit_count, 1);
  EXPECT_TRUE(groups->has_lowered_all(here.link, *here.image));
}

TEST_F(LinkGroupPass, LowersOffsetsAlsoAfterAFailover) {
  here.link.groups.clear();
  ours.groups["own"].offsets = {{"t", 90}};
  groups->on_take_over("t", {60}, 500);
  here.set_mirror("t", here.mirror("t", meta::MirrorState::kFailedOver));
  EXPECT_FALSE(groups->has_lowered_all(here.link, *here.image));
  EXPECT_TRUE(run(groups->pass(here.link)).is_complete);
  EXPECT_EQ(ours.groups["own"].offsets["t"], 60);
}

// Goal: a takeover lowers a group that the source lacks and the link does not follow, and is not
// complete before that has succeeded.
TEST_F(LinkGroupPass, LowersGroupsThatOnlyThisClusterHas) {
  here.link.groups.clear();
  ours.groups["own"].offsets = {{"t", 90}, {"other", 90}};
  ours.groups["later"] = {.offsets = {{"t", 90}}, .leader_epoch = 500};
  here.set_mirror("t", here.mirror("t", meta::MirrorState::kResyncing));
  groups->on_take_over("t", {60}, 500);
  EXPECT_TRUE(run(groups->pass(here.link)).is_complete);
  EXPECT_FALSE(groups->has_lowered_all(here.link, *here.image));
  here.set_mirror("t", here.mirror("t"));
  ours.before_commit = [&] { ours.groups["own"].offsets["t"] = 95; };
  EXPECT_EQ(pass(), "incomplete");
  EXPECT_FALSE(groups->has_lowered_all(here.link, *here.image));
  EXPECT_TRUE(run(groups->pass(here.link)).is_complete);
  EXPECT_TRUE(groups->has_lowered_all(here.link, *here.image));
  EXPECT_EQ(ours.groups["own"].offsets["t"], 60);
  EXPECT_EQ(ours.groups["own"].offsets["other"], 90);
  EXPECT_EQ(ours.groups["later"].offsets["t"], 90) << "it has read the new records";
}

// Goal: what cannot be read or trusted at the source changes nothing here.
TEST_F(LinkGroupPass, WaitsForOffsetsThatItCanTrust) {
  there.groups["g"].unstable = {"t"};
  EXPECT_EQ(pass_at(50), "none behind");
  there.groups["g"].unstable.clear();
  there.recreated = {"t"};
  EXPECT_EQ(pass(), "none");
  there.recreated.clear();
  there.groups["denied"].error = Code::kGroupAuthorizationFailed;
  EXPECT_EQ(pass(), "50 behind");
  EXPECT_EQ(groups->report().skipped.at(0).name, "denied");
  there.list_groups_error = Code::kCoordinatorLoadInProgress;
  EXPECT_EQ(pass(), "incomplete");
}

// Goal: an unchanged offset is committed again well before it would expire.
TEST_F(LinkGroupPass, RenewsOffsets) {
  EXPECT_EQ(pass_at(50), "50 behind");
  EXPECT_EQ(pass(), "50");
  ASSERT_TRUE(run(source().pause(std::chrono::seconds(61))));
  EXPECT_EQ(pass(), "50");
  EXPECT_EQ(pass(), "50");
  EXPECT_EQ(ours.commit_count, 2);
}

// Goal: a report that cannot list all groups still names each topic on which one is behind.
TEST_F(LinkGroupPass, NamesEveryTopicThatMustWait) {
  add_mirror("busy");
  for (std::size_t i = 0; i <= kReportedGroupsMax; ++i)
    there.groups[std::to_string(i)].offsets["busy"] = 1;
  there.groups["z"].offsets["t"] = 1;
  ASSERT_TRUE(run(groups->pass(here.link)).is_complete);
  const GroupReport& report = groups->report();
  EXPECT_EQ(std::size_t(report.behind_count), kReportedGroupsMax + 2);
  EXPECT_EQ(report.groups.size(), kReportedGroupsMax);
  EXPECT_EQ(report.groups.at(1).name, "z");
}

// Goal: a link keeps its coordinator while other brokers come and go.
TEST(LinkCoordinator, MovesOnlyWithItsBroker) {
  TestLinkImage here;
  const auto set_broker = [&](std::int32_t id, bool is_fenced) {
    proto::Record record;
    record.mutable_broker()->set_broker_id(id);
    record.mutable_broker()->set_fenced(is_fenced);
    here.apply(record);
    return link_coordinator(*here.image, "old").value();
  };
  EXPECT_EQ(set_broker(0, true), -1);
  set_broker(0, false);
  set_broker(1, false);
  const std::int32_t chosen = set_broker(2, false);
  EXPECT_EQ(set_broker((chosen + 1) % 3, true), chosen);
  EXPECT_EQ(set_broker(chosen, true), (chosen + 2) % 3);
}

}  // namespace
}  // namespace broker
