// Follows the group "g", which reads the topic "in" and writes to "out".
#include <gmock/gmock.h>

#include "broker/link/sync/group_sync.h"
#include "broker/link/sync/test_link_clusters.h"
#include "common/wire/msg/describe_producers_request.h"
#include "common/wire/msg/describe_producers_response.h"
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
  EXPECT_EQ(groups->report().behind_count, 0);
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
  ours.groups["g"].protocol.clear();
  ours.groups["g"].marked = -1;
  EXPECT_EQ(pass_for_a_while(), 20);
  ours.groups["g"].marked = 20;
  groups.emplace(*this);
  EXPECT_EQ(pass(), 20);
  EXPECT_EQ(groups->report().behind_count, 1);
  EXPECT_EQ(pass_for_a_while(), -1);
}

}  // namespace
}  // namespace broker
