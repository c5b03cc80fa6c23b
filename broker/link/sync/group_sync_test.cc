// Runs the passes over groups between two scripted clusters.
#include "broker/link/sync/group_sync.h"

#include <gmock/gmock.h>

#include "broker/link/core/limits.h"
#include "broker/link/sync/test_link_clusters.h"

namespace broker {
namespace {

class LinkGroupPass : public TestLinkClusters {
 protected:
  // The topic is excluded so that it holds no offsets back, which group_holds_test.cc covers.
  LinkGroupPass() {
    add_mirror("t");
    here.link.excluded_topics = {"t"};
  }

  // Returns the offset of the group "g" in the topic "t" here, and the group's state.
  std::string pass() {
    const GroupSync::Outcome outcome = run(groups->pass(here.link));
    if (!outcome.is_complete) return "incomplete";
    EXPECT_TRUE(outcome.result) << outcome.result.error().what;
    const GroupReport& report = groups->report();
    const bool is_skipped = report.groups.empty() && report.skipped.size() == 1;
    if (is_skipped) return std::to_string(ours.groups["g"].offsets.at("t")) + " skipped";
    const FollowedGroup& group = report.groups.at(0);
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

// Goal: this also holds for a new coordinator, and a group that has members and commits here.
TEST_F(LinkGroupPass, EndsARepeatAtTheSourcesEndAfterAResetOrADeletion) {
  for (const auto& [offset, end] : {std::pair(50, 50), {30, 30}, {10, 100}, {-1, 100}}) {
    ours.groups["g"] = {
        .offsets = {{"t", 33}}, .state = "Stable", .repeat = {30, group::Repeat::kUnknownEnd}};
    there.groups.clear();
    groups.emplace(*this);
    EXPECT_EQ(offset < 0 ? pass() : pass_at(offset), "33 moved");
    EXPECT_EQ(ours.groups["g"].repeat.end, end);
  }
}

// Goal: a consumer that has started early may have passed the offset that the source had deleted.
TEST_F(LinkGroupPass, ReportsALostPlaceBeforeItEndsTheRepeat) {
  meta::Mirror late = TestLinkImage::mirror("t");
  late.created_ms = 1;
  late.first_offsets = {30};
  here.set_mirror("t", late);
  const auto pass_with_repeat_from = [&](std::int64_t start, std::int64_t source_offset) {
    ours.groups["g"] = {
        .offsets = {{"t", 33}}, .state = "Stable", .repeat = {start, group::Repeat::kUnknownEnd}};
    pass_at(source_offset);
    return ours.groups["g"].repeat.end;
  };
  pass_with_repeat_from(30, 30);
  pass_with_repeat_from(10, 10);
  EXPECT_TRUE(losses.empty());
  EXPECT_EQ(pass_with_repeat_from(30, 10), 31);
  EXPECT_EQ(pass_with_repeat_from(0, 10), 31);
  EXPECT_EQ(losses.at(0).application, "g");
  is_cut_off = true;
  EXPECT_EQ(pass_with_repeat_from(30, 10), group::Repeat::kUnknownEnd);
  ours.groups["g"] = {.offsets = {{"t", 30}}, .repeat = {30, group::Repeat::kUnknownEnd}};
  ours.groups["g"].marked = 30;
  groups.emplace(*this);
  EXPECT_EQ(pass(), "30 behind");
}

// Goal: a clamped offset is behind only while the mirror can still reach the source's.
TEST_F(LinkGroupPass, ClampsToTheMirrorAndToThePromotion) {
  ours.end = 40;
  EXPECT_EQ(pass_at(90), "40 behind");
  EXPECT_EQ(pass(), "40 behind");
  EXPECT_EQ(pass_at(there.end + 1), "40");
  here.set_mirror("t", here.mirror("t", meta::MirrorState::kPromoted));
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
  EXPECT_EQ(pass_at(10), "50 behind") << "another coordinator may have seen a later offset";
  EXPECT_EQ(pass(), "10 behind");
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

// Goal: an offset is not raised into the records that replace those of its leader epoch.
TEST_F(LinkGroupPass, StaysAtTheEndOfItsEpochAfterAResync) {
  there.leader_epoch = 2;
  there.epochs = ours.epochs = {{1, 30}, {2, 100}};
  there.groups["g"].leader_epoch = ours.groups["g"].leader_epoch = 1;
  here.elect_uncleanly("t");
  EXPECT_EQ(pass_at(80), "30 behind");
  EXPECT_EQ(pass(), "30 skipped");
  EXPECT_THAT(groups->report().skipped.at(0).reason, testing::HasSubstr("offset 80 in t-0"));
  there.epochs = {{2, 100}};  // The source has deleted those records.
  there.epoch_end = 95;
  EXPECT_EQ(pass_at(90), "30 skipped");
  there.groups["g"].leader_epoch = 2;
  EXPECT_EQ(pass_at(95), "95 behind");
}

// Goal: a client that always commits the same leader epoch is followed, also by a new coordinator.
TEST_F(LinkGroupPass, FollowsAnOffsetWithAnOutdatedEpoch) {
  there.leader_epoch = 2;
  there.epochs = ours.epochs = {{1, 30}, {2, 100}};
  there.groups["g"].leader_epoch = ours.groups["g"].leader_epoch = 1;
  EXPECT_EQ(pass_at(40), "40 behind");
  here.elect_uncleanly("t");
  ours.groups["g"].offsets["t"] = 30;
  EXPECT_EQ(pass_at(50), "30 skipped");
  EXPECT_EQ(pass_at(60), "30 skipped");
  EXPECT_EQ(pass_at(70), "70 behind");
  groups.emplace(*this);
  EXPECT_EQ(pass_at(80), "80 behind");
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

// Goal: a takeover lowers offsets that point into dropped records, or whose results it drops. It
// waits for members to go.
TEST_F(LinkGroupPass, RewindsPastDroppedRecordsOnce) {
  ours.groups["g"] = {.offsets = {{"t", 60}}, .protocol = "consumer"};
  groups->on_take_over("t", {60}, 500);
  ours.groups["g"].state = "Stable";
  EXPECT_EQ(pass_at(55), "incomplete");
  EXPECT_EQ(pass_at(65), "incomplete");
  ours.groups["g"].state = "Empty";
  EXPECT_EQ(pass_at(55), "55");
  ours.groups["g"].offsets["t"] = 90;
  groups->on_take_over("t", {60}, 500);
  EXPECT_EQ(pass_at(70), "70");
  ours.groups["g"].offsets["t"] = 90;
  EXPECT_EQ(pass(), "90 moved");
}

TEST_F(LinkGroupPass, FollowsAResetOfAnOffsetThatWasEqualAtATakeOver) {
  ours.groups["g"] = {.offsets = {{"t", 30}}, .protocol = "consumer", .marked = -1};
  groups->on_take_over("t", {60}, 500);
  EXPECT_EQ(pass_at(30), "30");
  EXPECT_EQ(pass_at(10), "10 behind");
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
  EXPECT_EQ(pass_at(50), "0 behind");  // It is provisional.
  there.groups["g"].unstable.clear();
  there.recreated = {"t"};
  EXPECT_EQ(pass(), "0");
  there.recreated.clear();
  there.groups["denied"].error = Code::kGroupAuthorizationFailed;
  EXPECT_EQ(pass(), "50 behind");
  EXPECT_EQ(groups->report().skipped.at(0).name, "denied");
  there.list_groups_error = Code::kCoordinatorLoadInProgress;
  EXPECT_EQ(pass(), "incomplete");
}

// Goal: an unchanged offset is committed again well before it would expire.
TEST_F(LinkGroupPass, RenewsOffsets) {
  ours.groups["g"].marked = -1;
  EXPECT_EQ(pass_at(50), "50 behind");
  EXPECT_EQ(pass(), "50");
  ASSERT_TRUE(run(source().pause(std::chrono::seconds(61))));
  EXPECT_EQ(pass(), "50");
  EXPECT_EQ(pass(), "50");
  EXPECT_EQ(ours.commit_count, 2);
}

// Goal: an offset that an earlier release has copied gets the mark without waiting for its renewal.
TEST_F(LinkGroupPass, MarksAnAdoptedOffset) {
  ours.groups["g"] = {.offsets = {{"t", 50}}, .marked = -1};
  EXPECT_EQ(pass_at(50), "50");
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(run(source().pause(std::chrono::seconds(6))));
    EXPECT_EQ(pass(), "50");
  }
  EXPECT_EQ(ours.groups["g"].marked, 50);
  EXPECT_EQ(ours.commit_count, 1);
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

}  // namespace
}  // namespace broker
