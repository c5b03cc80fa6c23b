// Checks the state, the figures and the JSON that follow from descriptions of a link.
#include "common/admin/links.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "common/admin/link_json.h"
#include "common/admin/test_links.h"

namespace admin {
namespace {

using meta::MirrorState;

TEST(LinkSummary, StateFollowsFromTopicsPassesAndErrors) {
  using Change = std::function<void(LinkDescription&)>;
  const Change nothing = [](auto&) {};
  const Change unreported = [](auto& link) { link.clear_sync(); };
  const Change unlisted = [](auto& link) { link.mutable_sync()->set_topics_age_ms(-1); };
  const Change no_groups_yet = [](auto& link) { link.mutable_sync()->set_groups_age_ms(-1); };
  const Change paused = [](auto& link) { link.mutable_link()->set_paused(true); };
  const Change cut_off = [&](auto& link) {
    unlisted(link);
    link.mutable_sync()->set_error("The source cannot be reached.");
  };
  const struct {
    TestMirrorPartition partition;
    MirrorState state;
    Change change;
    const char* expected;
  } cases[] = {
      {{}, MirrorState::kMirroring, nothing, "caught-up"},
      {{.end = 5, .lag_ms = 1000}, MirrorState::kMirroring, nothing, "caught-up"},
      {{.end = 5, .lag_ms = 1001}, MirrorState::kMirroring, nothing, "catching-up"},
      {{.report_age_ms = -1}, MirrorState::kMirroring, nothing, "catching-up"},
      {{}, MirrorState::kResyncing, nothing, "catching-up"},
      {{}, MirrorState::kMirroring, no_groups_yet, "catching-up"},
      {{}, MirrorState::kMirroring, unreported, "starting"},
      {{}, MirrorState::kMirroring, paused, "paused"},
      {{}, MirrorState::kMirroring, cut_off, "problem"},
      {{.problem = MirrorPartition::GAP}, MirrorState::kMirroring, nothing, "problem"},
      {{.problem = MirrorPartition::GAP}, MirrorState::kFailedOver, cut_off, "promoted"},
      {{}, MirrorState::kPromoted, nothing, "promoted"},
      {{}, MirrorState::kPromoted, unlisted, "starting"},
  };
  for (const auto& each : cases) {
    LinkDescription link = test_link();
    add_test_mirror(link, "t", {each.partition}, each.state);
    each.change(link);
    EXPECT_EQ(name_of(summarize(link).state), each.expected) << &each - cases;
  }
}

TEST(LinkSummary, LinkWithoutTopicsIsNotPromoted) {
  LinkDescription link = test_link();
  EXPECT_EQ(summarize(link).state, LinkState::kCaughtUp);
  link.clear_sync();
  EXPECT_FALSE(summarize(link).is_caught_up());
}

TEST(LinkSummary, LagLeavesOutPromotedAndUnknownTopics) {
  LinkDescription link = test_link();
  add_test_mirror(link, "silent", {{.report_age_ms = -1}});
  add_test_mirror(link, "gone", {{.end = 0, .lag_ms = 9000}}, MirrorState::kFailedOver);
  EXPECT_TRUE(summary_json(link).at("lag_records").is_null());
  add_test_mirror(link, "a", {{.end = 7, .lag_ms = 20}, {.end = 9, .lag_ms = 50}});
  add_test_mirror(link, "b", {{.end = 8, .lag_ms = 30}});
  const auto json = summary_json(link);
  EXPECT_EQ(json.at("lag_records"), 6);
  EXPECT_EQ(json.at("lag_ms"), 50);
  EXPECT_EQ(json.at("promoted_count"), 1);
}

TEST(LinkSummary, EqualErrorsAreReportedOnce) {
  LinkDescription link = test_link();
  link.mutable_sync()->set_error("No file.");
  for (const int broker : {1, 2, 3}) {
    auto& error = *link.add_errors();
    error.set_broker_id(broker);
    error.set_error(broker == 2 ? "Bad key." : "No file.");
  }
  EXPECT_THAT(summarize(link).errors,
              testing::ElementsAre("Broker 2: Bad key.", "Brokers 1, 3: No file."));
}

TEST(LinkJson, PartitionHasItsRemedyAndNullsForWhatIsUnknown) {
  LinkDescription link = test_link();
  const MirrorTopic& topic = add_test_mirror(
      link, "t", {{.source_end = 4, .problem = MirrorPartition::TRUNCATED}, {.report_age_ms = -1}});
  const auto partitions = mirror_topic_json("old", topic).at("partitions");
  EXPECT_EQ(partitions.at(0).at("command"), "moldau link resync old --topics t");
  EXPECT_EQ(partitions.at(0).at("lag_records"), 0);
  for (const char* name : {"end_offset", "lag_records", "lag_ms", "contact_age_ms", "problem"})
    EXPECT_TRUE(partitions.at(1).at(name).is_null()) << name;
}

TEST(LinkJson, EveryProblemHasAName) {
  EXPECT_EQ(name_of(MirrorPartition::Problem_MAX), "storage");
  EXPECT_EQ(name_of(static_cast<MirrorPartition::Problem>(99)), "unknown");
}

}  // namespace
}  // namespace admin
