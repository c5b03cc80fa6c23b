// Feeds the waits of `moldau link` with replies at chosen times, and checks when they end.
#include "cli/command/links/link_waits.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "common/admin/test_links.h"

namespace cli {
namespace {

using WaitVerdict = WaitStep::Verdict;
using MirrorsReply = proto::AlterMirrorsReply;

admin::LinkDescription link_with(const admin::TestMirrorPartition& partition) {
  admin::LinkDescription link = admin::test_link();
  admin::add_test_mirror(link, "t", {partition});
  return link;
}

// The first topic is "a", the second "b".
MirrorsReply reply_with(const std::vector<MirrorsReply::Outcome>& outcomes) {
  MirrorsReply reply;
  for (const MirrorsReply::Outcome outcome : outcomes) {
    auto& topic = *reply.add_topics();
    topic.set_name(reply.topics_size() == 1 ? "a" : "b");
    topic.set_outcome(outcome);
    topic.set_reason(outcome == MirrorsReply::REFUSED ? "It is written to." : "It lags.");
  }
  return reply;
}

TEST(CatchUpWait, ReportsFromBeforeTheWaitProveNothing) {
  CatchUpWait wait;
  EXPECT_EQ(wait.next(link_with({.report_age_ms = 900}), 800).verdict, WaitVerdict::kWait);
  EXPECT_EQ(wait.next(link_with({.report_age_ms = 100}), 1000).verdict, WaitVerdict::kDone);
}

TEST(CatchUpWait, BusyTopicHasCaughtUpOnceItPassesTheEndThatWasSeenFirst) {
  CatchUpWait wait;
  EXPECT_EQ(wait.next(link_with({.end = 0, .source_end = 50}), 1000).verdict, WaitVerdict::kWait);
  EXPECT_EQ(wait.next(link_with({.end = 60, .source_end = 900, .lag_ms = 5000}), 2000).verdict,
            WaitVerdict::kWait);
  EXPECT_EQ(wait.next(link_with({.end = 990, .source_end = 999}), 3000).verdict,
            WaitVerdict::kDone);
}

TEST(CatchUpWait, OffsetsThatAreHeldBackMustBeFromAfterItsStart) {
  CatchUpWait wait;
  admin::LinkDescription link = link_with({});
  link.mutable_sync()->set_offsets_delay_ms(60'000);
  EXPECT_EQ(wait.next(link, 1000).verdict, WaitVerdict::kWait);
  EXPECT_EQ(wait.next(link, 50'000).verdict, WaitVerdict::kWait);
  EXPECT_EQ(wait.next(link, 70'000).verdict, WaitVerdict::kDone);
  link.mutable_sync()->set_are_offsets_held_for_good(true);
  EXPECT_EQ(wait.next(link, 70'000).verdict, WaitVerdict::kGiveUp);
}

TEST(CatchUpWait, APromotedLinkIsNotDoneWhileAddedGroupsLackTheirOffsets) {
  admin::LinkDescription link = admin::test_link();
  admin::add_test_mirror(link, "t", {{}}, meta::MirrorState::kPromoted);
  link.mutable_link()->set_paused(true);
  EXPECT_EQ(CatchUpWait().next(link, 1000).verdict, WaitVerdict::kDone);
  link.mutable_link()->set_first_offsets_since(7);
  EXPECT_EQ(CatchUpWait().next(link, 1000).verdict, WaitVerdict::kGiveUp);
  link.mutable_link()->set_paused(false);
  CatchUpWait wait;
  for (const std::int64_t waited_ms : {1000, 60'000})
    EXPECT_EQ(wait.next(link, waited_ms).verdict, WaitVerdict::kWait);
}

TEST(CatchUpWait, TopicsAndGroupsMustHaveBeenReadAgain) {
  CatchUpWait wait;
  admin::LinkDescription link = link_with({});
  link.mutable_sync()->set_topics_age_ms(1500);
  link.mutable_sync()->set_groups_age_ms(700);
  EXPECT_THAT(wait.next(link, 1000).reason, testing::HasSubstr("topics are being listed"));
  EXPECT_THAT(wait.next(link, 1600).reason, testing::HasSubstr("offsets are being copied"));
  EXPECT_EQ(wait.next(link, 1700).verdict, WaitVerdict::kDone);
  link.clear_topics();
  link.clear_sync();
  EXPECT_EQ(CatchUpWait().next(link, 60'000).verdict, WaitVerdict::kWait);
}

TEST(CatchUpWait, GroupsThatKeepConsumingDoNotHoldItUp) {
  CatchUpWait wait;
  admin::LinkDescription link = link_with({});
  admin::add_test_group(link, "busy", proto::LinkSyncStatus::Group::BEHIND, 2);
  EXPECT_EQ(wait.next(link, 1000).verdict, WaitVerdict::kDone);
  admin::add_test_group(link, "assigned", proto::LinkSyncStatus::Group::BEHIND, 0);
  EXPECT_EQ(wait.next(link, 1000).reason, "group assigned is behind");
  EXPECT_EQ(wait.next(link, 1000 + kIdleGroupTimeoutMs).verdict, WaitVerdict::kDone);
}

TEST(CatchUpWait, GivesUpSoonForWhatNeedsAPerson) {
  CatchUpWait wait;
  admin::LinkDescription link = link_with({.problem = admin::MirrorPartition::UNAVAILABLE});
  for (const int now_ms : {1000, 60'000})
    EXPECT_EQ(wait.next(link, now_ms).verdict, WaitVerdict::kWait);
  link = link_with({.problem = admin::MirrorPartition::GAP});
  EXPECT_EQ(wait.next(link, 61'000).verdict, WaitVerdict::kWait);
  EXPECT_EQ(wait.next(link, 61'000 + kRefusalGracePeriodMs).verdict, WaitVerdict::kGiveUp);
  link = link_with({});
  link.mutable_link()->set_paused(true);
  EXPECT_EQ(CatchUpWait().next(link, 0).verdict, WaitVerdict::kGiveUp);
}

TEST(CatchUpWait, GivesUpWithTheCauseOfAnErrorThatLasts) {
  std::vector<admin::LinkDescription> links(2, link_with({}));
  links[0].mutable_sync()->set_error("The source is unavailable.");
  links[1].add_errors()->set_error("The credentials are unavailable.");
  links.push_back(link_with({.problem = admin::MirrorPartition::UNAVAILABLE}));
  for (const admin::LinkDescription& link : links) {
    CatchUpWait wait;
    wait.next(link, 0);
    wait.next(link_with({.end = 0, .lag_ms = 5000}), 1000);
    for (const std::int64_t now_ms : {std::int64_t{2000}, 1999 + kLinkErrorTimeoutMs})
      EXPECT_EQ(wait.next(link, now_ms).verdict, WaitVerdict::kWait);
    const WaitStep step = wait.next(link, 2000 + kLinkErrorTimeoutMs);
    EXPECT_EQ(step.verdict, WaitVerdict::kGiveUp);
    EXPECT_THAT(step.reason, testing::HasSubstr("unavailable"));
  }
}

TEST(CatchUpWait, FailsForASkippedTopicOnceTheOthersHaveCaughtUp) {
  admin::LinkDescription link = link_with({});
  const auto skip = [&](const char* kind, const char* name) {
    auto& item = *link.mutable_sync()->add_skipped();
    item.set_kind(kind);
    item.set_name(name);
  };
  skip("config", "t/x");
  EXPECT_EQ(CatchUpWait().next(link, 1000).verdict, WaitVerdict::kDone);
  skip("topic", "taken");
  CatchUpWait wait;
  EXPECT_EQ(wait.next(link, 0).verdict, WaitVerdict::kWait);
  const WaitStep step = wait.next(link, 1000);
  EXPECT_EQ(step.verdict, WaitVerdict::kGiveUp);
  EXPECT_THAT(step.reason, testing::HasSubstr("skips the topics taken,"));
  skip("topic", "orders");
  skip("topic", "...");
  EXPECT_THAT(skipped_topics(link, {"ord*"}), testing::ElementsAre("orders", "..."));
  skip("group", "idle");
  EXPECT_THAT(skipped_names(link, "group"), testing::Contains("idle"));
}

TEST(MirrorStepWait, RefusalCountsOnlyOnceItHasLasted) {
  MirrorStepWait wait;
  const MirrorsReply refused = reply_with({MirrorsReply::WAITING, MirrorsReply::REFUSED});
  EXPECT_EQ(wait.next(refused, 0).reason, "topic b and 1 more: It is written to");
  EXPECT_EQ(wait.next(refused, kRefusalGracePeriodMs - 1).verdict, WaitVerdict::kWait);
  wait.next(reply_with({MirrorsReply::WAITING, MirrorsReply::WAITING}), kRefusalGracePeriodMs);
  EXPECT_EQ(wait.next(refused, 2 * kRefusalGracePeriodMs).verdict, WaitVerdict::kWait);
  EXPECT_EQ(wait.next(refused, 3 * kRefusalGracePeriodMs).verdict, WaitVerdict::kGiveUp);
}

TEST(MirrorStepWait, TopicsNeedNotBeReadyAtOnceButNoneMayBeRefused) {
  MirrorStepWait wait;
  wait.next(reply_with({MirrorsReply::DONE, MirrorsReply::WAITING}), 0);
  EXPECT_EQ(wait.next(reply_with({MirrorsReply::REFUSED, MirrorsReply::DONE}), 1).verdict,
            WaitVerdict::kWait);
  EXPECT_EQ(wait.next(reply_with({MirrorsReply::DONE, MirrorsReply::WAITING}), 2).verdict,
            WaitVerdict::kDone);
}

TEST(OmittedResync, IsRefusedIfTheAttemptIsUnchanged) {
  admin::LinkDescription before = link_with({});
  admin::LinkDescription after = before;
  const std::vector topics{&before.topics(0)};
  MirrorsReply reply = reply_with({MirrorsReply::DONE});
  reply.mutable_topics(0)->set_name("t");
  after.mutable_topics(0)->mutable_mirror()->set_attempt(topics[0]->mirror().attempt() + 1);
  EXPECT_EQ(refuse_omitted_resyncs(topics, after, reply), std::nullopt);
  EXPECT_EQ(reply.topics(0).outcome(), MirrorsReply::DONE);
  EXPECT_THAT(refuse_omitted_resyncs(topics, before, reply),
              testing::Optional(testing::HasSubstr("topic t")));
  EXPECT_EQ(reply.topics(0).outcome(), MirrorsReply::REFUSED);
  before.mutable_topics(0)->mutable_mirror()->set_state(
      static_cast<std::int32_t>(meta::MirrorState::kResyncing));
  EXPECT_EQ(refuse_omitted_resyncs(topics, before, reply), std::nullopt);
}

}  // namespace
}  // namespace cli
