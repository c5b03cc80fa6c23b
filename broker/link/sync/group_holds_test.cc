// Follows the group "g", which reads the topic "in" and writes to "out".
#include <gmock/gmock.h>

#include "broker/link/sync/group_sync.h"
#include "broker/link/sync/test_link_clusters.h"
#include "common/wire/msg/describe_producers_request.h"
#include "common/wire/msg/describe_producers_response.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/list_transactions_request.h"
#include "common/wire/msg/list_transactions_response.h"

namespace broker {
namespace {

class LinkGroupHolds : public TestLinkClusters {
 protected:
  LinkGroupHolds() {
    add_mirror("in");
    add_mirror("out");
    ours.groups["g"].marked = -1;
    one.serve<wire::FetchRequest>([](const auto&) { return wire::FetchResponse(); });
  }

  // Returns the group's offset here, or -1.
  std::int64_t pass() {
    EXPECT_TRUE(run(groups->pass(here.link, skipped)).is_complete);
    const auto& offsets = ours.groups["g"].offsets;
    return offsets.contains("in") ? offsets.at("in") : -1;
  }
  std::int64_t pass_at(std::int64_t source_offset) {
    there.groups["g"].offsets["in"] = source_offset;
    return pass();
  }
  std::int64_t pass_for_a_while() {
    pass();
    EXPECT_TRUE(run(source().pause(std::chrono::seconds(61))));
    return pass();
  }

  std::set<std::string> skipped;
  std::optional<GroupSync> groups{*this};
};

// Goal: offsets advance with a lagging output, begin at the log's start, and do not expire.
TEST_F(LinkGroupHolds, FollowsAsFarAsTheResultsAreHere) {
  there.topic_ends["out"] = 200;
  EXPECT_EQ(pass_at(20), ours.start);
  there.topic_ends["out"] = 300;
  EXPECT_EQ(pass_at(30), ours.start);
  ours.topic_ends["out"] = 200;
  EXPECT_EQ(pass(), 20);
  groups.emplace(*this);
  EXPECT_EQ(pass_for_a_while(), 20);
  EXPECT_EQ(ours.commit_count, 3);
  EXPECT_EQ(groups->report().behind_count, 1);
  EXPECT_GT(groups->report().held.delay, std::chrono::minutes(1));
  ours.start = 25;
  EXPECT_EQ(pass(), 25);
  EXPECT_EQ(pass_at(10), 10);
}

// Goal: an offset passes deleted records only once the controller knows, unless their results are
// here.
TEST_F(LinkGroupHolds, ReportsInputsThatAreDeletedBeforeTheirResultsArrive) {
  EXPECT_EQ(pass_at(20), 20);
  there.topic_ends["out"] = 200;
  EXPECT_EQ(pass_at(30), 20);
  EXPECT_TRUE(submitted.empty());
  ours.start = 30;
  is_cut_off = true;
  EXPECT_EQ(pass(), 20);
  is_cut_off = false;
  EXPECT_EQ(pass(), 30);
  EXPECT_TRUE(submitted.at(0).are_groups_ahead());
}

// Goal: only a look after the mark confirms it, also if no offset changes.
TEST_F(LinkGroupHolds, ConfirmsThatTheResultsHaveArrived) {
  EXPECT_EQ(pass_at(20), 20);
  here.link.groups_ahead_since = 77;
  ours.topic_ends["out"] = 50;
  pass();
  EXPECT_TRUE(submitted.empty());
  ours.topic_ends.clear();
  pass();
  EXPECT_EQ(submitted.at(0).caught_up_with(), 77);
}

// Goal: results in a topic or a partition that has no mirror yet count too.
TEST_F(LinkGroupHolds, WaitsForNewTopicsAndPartitions) {
  EXPECT_EQ(pass_at(20), 20);
  there.topics["new"] = 1;
  EXPECT_EQ(pass_at(30), 20);
  skipped = {"new"};
  EXPECT_EQ(pass(), 30);
  there.topics["out"] = 2;
  EXPECT_EQ(pass_at(40), 30);
  there.topics.erase("out");
  EXPECT_EQ(pass(), 40);
}

// Goal: an open transaction holds offsets back unless its coordinator says that it is undecided.
TEST_F(LinkGroupHolds, WaitsForATransactionThatMayBeCommitted) {
  wire::ListTransactionsResponse listed;
  one.serve<wire::ListTransactionsRequest>([&](const auto&) { return listed; });
  one.serve<wire::DescribeProducersRequest>([](const auto&) {
    return wire::DescribeProducersResponse{
        .topics = {{"out",
                    {{.active_producers = {{.producer_id = 9, .current_txn_start_offset = 90},
                                           {.producer_id = 1LL << 50}}}}}}};
  });
  EXPECT_EQ(pass_at(20), 20);
  there.open_from["out"] = ours.open_from["out"] = 90;
  EXPECT_EQ(pass_at(30), 20);
  EXPECT_EQ(pass(), 20);
  EXPECT_THAT(groups->report().topics_awaiting_transactions, testing::ElementsAre("in"));
  listed.transaction_states = {{"job", 9, "PrepareCommit"}};
  EXPECT_EQ(pass(), 20);
  listed.transaction_states = {{"job", 9, "Ongoing"}};
  EXPECT_EQ(pass(), 30);
}

// Goal: failing over only the output stops the input's offsets, until the output is excluded.
TEST_F(LinkGroupHolds, StopsAtResultsThatAreNoLongerCopied) {
  EXPECT_EQ(pass_at(20), 20);
  here.set_mirror("out", here.mirror("out", meta::MirrorState::kFailedOver));
  EXPECT_EQ(pass_at(30), 20);
  EXPECT_THAT(groups->report().skipped.at(0).reason, testing::HasSubstr("out-0"));
  EXPECT_EQ(groups->report().behind_count, 1);
  here.link.excluded_topics = {"in", "out"};
  EXPECT_EQ(pass(), 30);
  here.set_mirror("in", here.mirror("in", meta::MirrorState::kFailedOver));
  EXPECT_EQ(pass_at(40), 30);
  EXPECT_EQ(pass_at(10), 30);
}

// Goal: a new coordinator removes the offset of a deleted group, and no other one.
TEST_F(LinkGroupHolds, FollowsADeletion) {
  EXPECT_EQ(pass_at(20), 20);
  there.groups.clear();
  there.recreated = {"in"};
  EXPECT_EQ(pass_for_a_while(), 20);
  there.recreated.clear();
  here.set_mirror("in", here.mirror("in", meta::MirrorState::kPromoted));
  EXPECT_EQ(pass_for_a_while(), 20);
  here.set_mirror("in", here.mirror("in"));
  ours.groups["g"].protocol = "consumer";
  EXPECT_EQ(pass_for_a_while(), 20);
  EXPECT_THAT(groups->report().skipped.at(0).reason, testing::HasSubstr("offsets that stay here"));
  ours.groups["g"].protocol.clear();
  ours.groups["g"].marked = -1;
  EXPECT_EQ(pass_for_a_while(), 20);
  ours.groups["g"].marked = 20;
  groups.emplace(*this);
  EXPECT_EQ(pass(), 20);
  EXPECT_EQ(groups->report().behind_count, 1);
  EXPECT_EQ(pass_for_a_while(), -1);
}

// Goal: a broker with old metadata hides no leader, partition or topic that has results.
TEST_F(LinkGroupHolds, AsksEveryBrokerOfTheSource) {
  EXPECT_EQ(pass_at(20), 20);
  there.other_host = "three";
  ScriptedCluster newer = there;
  newer.groups.clear();
  client::TestBroker three(world, network, "three");
  newer.serve(three, "one");
  newer.leader = 2;
  newer.leader_epoch = 1;
  newer.topic_ends["out"] = 200;
  EXPECT_EQ(pass_at(30), 20);
  ours.topic_ends["out"] = 200;
  EXPECT_EQ(pass(), 30);
  newer.topics["out"] = 2;
  EXPECT_EQ(pass_at(40), 30);
  newer.topics = {{"new", 1}};
  here.link.topics = {"in", "out", "new"};
  skipped = {"new"};  // The source lacked it at the last pass over the topics.
  groups.emplace(*this);
  EXPECT_EQ(pass(), 30);
  newer.topics.clear();
  EXPECT_EQ(pass(), 40);
}

// Goal: a reversal lasts until the results behind the source's stable offsets are here.
TEST_F(LinkGroupHolds, AwaitsTheResultsOfLoweredOffsets) {
  here.link.reverse = true;
  ours.groups["g"].offsets["in"] = 50;
  groups->on_take_over("in", {60}, 500);
  there.groups["g"].unstable = {"in"};
  EXPECT_EQ(pass_at(40), 50);
  EXPECT_FALSE(groups->has_results_of_lowered());
  there.groups["g"].unstable.clear();
  there.topic_ends["out"] = 200;
  EXPECT_EQ(pass_for_a_while(), ours.start);
  EXPECT_FALSE(groups->has_results_of_lowered());
  there.topic_ends["out"] = 300;
  ours.topic_ends["out"] = 200;
  EXPECT_EQ(pass(), 40);
  there.topic_ends["out"] = 400;
  ours.topic_ends["out"] = 300;
  pass();
  EXPECT_TRUE(groups->has_results_of_lowered());
}

// Goal: a group that the new source lacks reads everything again, also after a failed attempt.
TEST_F(LinkGroupHolds, RewindsAGroupThatTheNewSourceLacks) {
  for (const char* protocol : {"", "consumer"}) {
    ours.groups["g"] = {
        .offsets = {{"in", 90}}, .protocol = protocol, .leader_epoch = 1, .marked = -1};
    groups.emplace(*this).on_take_over("in", {60}, 500);
    there.groups["g"].error = Code::kNotCoordinator;
    EXPECT_FALSE(run(groups->pass(here.link)).is_complete);
    there.groups.clear();
    EXPECT_EQ(pass_for_a_while(), ours.start);
  }
}

// Goal: an offset that is held for good loses its leader epoch, so that OffsetFetch can tell.
TEST_F(LinkGroupHolds, MarksALastingHold) {
  there.groups["g"].leader_epoch = ours.groups["g"].leader_epoch = 0;
  EXPECT_EQ(pass_at(20), 20);
  here.set_mirror("out", here.mirror("out", meta::MirrorState::kFailedOver));
  std::optional<std::int32_t> epoch;
  two.serve<wire::OffsetCommitRequest>([&](const wire::OffsetCommitRequest& request) {
    epoch = request.topics.at(0).partitions.at(0).committed_leader_epoch;
    return wire::OffsetCommitResponse();
  });
  EXPECT_EQ(pass_at(30), 20);
  EXPECT_EQ(epoch, -1);
}

// Goal: a group that was reset waits for its new results, also if it is ahead of its offset here.
TEST_F(LinkGroupHolds, WaitsForTheResultsOfAReplay) {
  EXPECT_EQ(pass_at(90), 90);
  pass();
  there.topic_ends["out"] = 200;
  EXPECT_EQ(pass_at(60), ours.start);
  ours.topic_ends["out"] = 200;
  EXPECT_EQ(pass(), 60);
  there.topic_ends["out"] = 300;
  EXPECT_EQ(pass_at(90), 60);
  EXPECT_EQ(pass_at(70), ours.start);
}

// Goal: retention on a promoted output lifts no hold while the source has the results.
TEST_F(LinkGroupHolds, DoubtsAPromotionAtTheLogsStart) {
  EXPECT_EQ(pass_at(70), 70);
  here.set_mirror("out", here.mirror("out", meta::MirrorState::kPromoted));
  there.topic_ends["out"] = 50;
  ours.start = ours.epoch_end;
  EXPECT_EQ(pass_at(80), 70);
  there.start = 50;
  EXPECT_EQ(pass(), 80);
  there.start = 0;
  meta::Mirror known = here.mirror("out", meta::MirrorState::kPromoted);
  known.promotion_offsets = {50};
  here.set_mirror("out", known);
  EXPECT_EQ(pass_at(85), 85);
  there.topic_ends["out"] = 51;
  EXPECT_EQ(pass_at(90), 85);
}

// Goal: a member that has committed nothing here does not end the following of resets.
TEST_F(LinkGroupHolds, FollowsAResetAfterAVisit) {
  EXPECT_EQ(pass_at(90), 90);
  pass();
  ours.groups["g"].protocol = "consumer";
  EXPECT_EQ(pass_at(20), 20);
}

// Goal: a failover can name a group whose first offset could not be copied.
TEST_F(LinkGroupHolds, NamesAGroupWithoutAFirstOffset) {
  ours.groups["g"].error = Code::kCoordinatorLoadInProgress;
  EXPECT_EQ(pass_at(20), -1);
  EXPECT_EQ(groups->report().skipped.at(0).name, "g");
  EXPECT_TRUE(submitted.at(0).are_groups_ahead());
  ours.groups["g"].error = Code::kNone;
  EXPECT_EQ(pass(), 20);
  EXPECT_TRUE(groups->report().skipped.empty());
}

// Goal: a first offset is provisional until it is one that the source has had.
TEST_F(LinkGroupHolds, MarksAnEarlierFirstOffset) {
  here.finalize();
  here.link.groups_ahead_since = 7;
  here.store_link();
  ours.topic_ends["in"] = 10;
  EXPECT_EQ(pass_at(20), ours.start);
  EXPECT_EQ(ours.groups["g"].metadata, "moldau-provisional");
  ours.topic_ends["in"] = 100;
  there.topic_ends["in"] = 200;
  EXPECT_EQ(pass(), 10);
  EXPECT_EQ(ours.groups["g"].metadata, "moldau-provisional");
  ours.topic_ends["in"] = 200;
  EXPECT_EQ(pass(), 20);
  EXPECT_EQ(ours.groups["g"].metadata, "");
  EXPECT_TRUE(groups->report().skipped.empty());
}

// Goal: an offset that was copied becomes provisional in a long hold, and keeps its metadata.
TEST_F(LinkGroupHolds, MarksAnOffsetThatIsHeldForLong) {
  here.finalize();
  there.groups["g"].metadata = "own";
  EXPECT_EQ(pass_at(20), 20);
  there.topic_ends["out"] = 200;
  EXPECT_EQ(pass_at(30), 20);
  EXPECT_EQ(ours.groups["g"].metadata, "own");
  EXPECT_EQ(pass_for_a_while(), 20);
  EXPECT_EQ(pass(), 20);
  EXPECT_EQ(ours.groups["g"].metadata, std::string("moldau-provisional") + "own");
  ours.topic_ends["out"] = 200;
  EXPECT_EQ(pass(), 30);
  EXPECT_EQ(ours.groups["g"].metadata, "own");
}

// Goal: a transaction at the source leaves no group without an offset, and is named as the cause.
TEST_F(LinkGroupHolds, GivesAProvisionalOffsetBesideATransaction) {
  ours.groups["g"].state = "Stable";
  there.groups["g"].unstable = {"in"};
  EXPECT_EQ(pass_at(20), 0);
  EXPECT_EQ(pass(), 0);
  EXPECT_EQ(ours.groups["g"].metadata, "moldau-provisional");
  EXPECT_THAT(groups->report().topics_awaiting_transactions, testing::ElementsAre("in"));
  there.groups["g"].unstable = {};
  EXPECT_EQ(pass(), 20);
}

// Goal: a group with members follows until they commit, and only its first offset is waited for.
TEST_F(LinkGroupHolds, FollowsAMovedGroupWhereItHasNotCommitted) {
  ours.groups["g"].state = "Stable";
  EXPECT_EQ(pass_at(20), 20);
  EXPECT_EQ(groups->report().behind_count, 1);
  EXPECT_EQ(pass_at(30), 30);
  EXPECT_EQ(groups->report().behind_count, 0);
  ours.groups["g"].marked = -1;
  EXPECT_EQ(pass_at(40), 30);
  EXPECT_TRUE(groups->report().groups.at(0).has_moved);
  EXPECT_TRUE(groups->report().skipped.empty());
}

}  // namespace
}  // namespace broker
