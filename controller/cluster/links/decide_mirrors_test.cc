// Tests reports, promotions, failovers and resyncs.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "controller/cluster/links/link_rules.h"
#include "controller/cluster/links/test_links.h"

namespace controller::cluster {
namespace {

using std::chrono::seconds;

class DecideMirrors : public DecideLinks {
 protected:
  DecideMirrors() { sync(source_topic("t")); }

  void begin_promotion() {
    report();
    ASSERT_EQ(ask(Action::PROMOTE), Outcome::WAITING);
    ASSERT_EQ(mirror().state, State::kPromoting);
  }
  void begin_resync() {
    report_second([](Status& status) { status.set_problem(Status::GAP); });
    ASSERT_EQ(ask(Action::RESYNC), Outcome::WAITING);
    ASSERT_EQ(mirror().state, State::kResyncing);
  }
  static void write_directly(Status& status) {
    status.set_saw_direct_write(true);
    status.set_quiet_ms(kPromotionQuietMs - 1);
  }
};

// Goal: the epoch is raised once for a source epoch that reaches it, and never beyond the limit.
TEST_F(DecideMirrors, StaysAboveTheSourcesEpoch) {
  const std::int32_t before = leader_epoch();
  report_second([&](Status& status) { status.set_source_leader_epoch(before); });
  EXPECT_EQ(leader_epoch(0), before);
  EXPECT_EQ(leader_epoch(1), before + meta::kMirrorEpochMargin);
  EXPECT_EQ(partition("t", 1).unclean_leader_epoch.value(), 0);
  report_second([&](Status& status) { status.set_source_leader_epoch(before); });
  report_second([](Status& status) { status.set_source_leader_epoch(kSourceEpochMax + 1); });
  EXPECT_EQ(leader_epoch(1), before + meta::kMirrorEpochMargin);
  EXPECT_EQ(describe().links(0).topics(0).partitions().at(0).problem(), Status::INVALID_BATCH);
  report([](Status& status) { status.set_source_leader_epoch(kSourceEpochMax); });
  EXPECT_EQ(ask(Action::FAILOVER), Outcome::DONE) << "the limit leaves room for a promotion";
}

// Goal: only the present leader, in its present epoch and process, is believed.
TEST_F(DecideMirrors, IgnoresStaleReports) {
  const auto raise = [](Status& status) { status.set_source_leader_epoch(5000); };
  const std::int32_t leader = partition().leader.value();
  auto request = report_of(leader, raise);
  request.set_broker_epoch(0);
  EXPECT_EQ(send(request), ErrorCode::kStaleBrokerEpoch);
  request.set_broker_id(leader % 3 + 1);
  request.set_broker_epoch(epoch_of(request.broker_id()));
  send(request);
  for (const EditStatus& spoil : std::vector<EditStatus>{
           [](Status& status) { status.set_leader_epoch(status.leader_epoch() - 1); },
           [](Status& status) { status.set_partition(-1); },
           [](Status& status) { status.set_partition(2); }}) {
    report([&](Status& status) {
      raise(status);
      spoil(status);
    });
  }
  EXPECT_LT(largest_leader_epoch(*image->topic("t")), 5000);
  EXPECT_EQ(describe().links(0).topics(0).partitions_unknown(), 2);
}

// Goal: a promotion begins only when every partition allows it. Method: spoil one partition.
TEST_F(DecideMirrors, PromotesOnlyWhatHasCaughtUp) {
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::WAITING);
  mirrors.set_validate_only(true);
  const std::pair<EditStatus, Outcome::Outcome> cases[] = {
      {[](Status& status) { status.set_lag_ms(kPromotionLagMsMax + 1); }, Outcome::WAITING},
      {[](Status& status) { status.set_quiet_ms(kPromotionQuietMs - 1); }, Outcome::WAITING},
      {[](Status& status) { status.set_source_end_offset(-1); }, Outcome::WAITING},
      {[](Status& status) { status.set_problem(Status::UNAVAILABLE); }, Outcome::WAITING},
      {[](Status& status) { status.set_problem(Status::TRUNCATED); }, Outcome::REFUSED},
      {[](Status& status) { status.set_problem(Status::DENIED); }, Outcome::REFUSED},
      {write_directly, Outcome::REFUSED},
      {[](Status& status) { status.set_saw_direct_write(true); }, Outcome::DONE}};
  for (const auto& [edit, expected] : cases) {
    report_second(edit);
    EXPECT_EQ(ask(Action::PROMOTE), expected) << last_message;
    EXPECT_EQ(last_message.contains("artition 1"), expected != Outcome::DONE) << last_message;
  }
  wait(kReportIsRecentFor + seconds(1));
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::WAITING);
  EXPECT_EQ(mirror().state, State::kMirroring);
}

// Goal: idle partitions are compared before writes pause, and only while a promotion is asked for.
TEST_F(DecideMirrors, AsksForComparisonsBeforeAPromotion) {
  const auto asked_count = [&] {
    const auto request = report_of(partition().leader.value());
    return take(report_links(request, *image, reports, now)).topics_to_promote_size();
  };
  EXPECT_EQ(asked_count(), 0);
  report_second([](Status& status) { status.set_awaits_comparison(true); });
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::WAITING);
  EXPECT_EQ(mirror().state, State::kMirroring);
  EXPECT_EQ(asked_count(), 1);
  wait(kReportIsRecentFor + seconds(1));
  EXPECT_EQ(asked_count(), 0);
}

// Goal: only a caller who asks for it passes open transactions and the offsets that they hold back.
TEST_F(DecideMirrors, WaitsForOpenTransactions) {
  mirrors.set_validate_only(true);
  report_second([](Status& status) { status.set_open_transactions(1); });
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::WAITING);
  EXPECT_TRUE(last_message.contains("open in partition 1")) << last_message;
  mirrors.set_abort_transactions(true);
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::DONE);
  report();
  proto::LinkSyncStatus status;
  status.add_groups()->set_state(proto::LinkSyncStatus::Group::BEHIND);
  status.mutable_groups(0)->add_topics("t");
  report_sync(status);
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::WAITING);
  status.add_topics_awaiting_transactions("t");
  report_sync(status);
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::DONE);
  mirrors.set_abort_transactions(false);
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::WAITING);
}

// Goal: a promotion needs offsets that were read after the caller first asked, and no group that
// is behind on the topic.
TEST_F(DecideMirrors, WaitsForGroups) {
  link.groups = {"*"};
  update();
  mirrors.set_validate_only(true);
  report();
  reports.forget_link("old");
  EXPECT_EQ(ask(Action::PROMOTE, 9000), Outcome::WAITING);
  proto::LinkSyncStatus status;
  status.set_groups_age_ms(-1);
  report_sync(status);
  EXPECT_EQ(ask(Action::PROMOTE, 9000), Outcome::WAITING);
  status.set_groups_age_ms(500);
  status.add_groups()->set_state(proto::LinkSyncStatus::Group::BEHIND);
  status.mutable_groups(0)->add_topics("other");
  report_sync(status);
  wait(seconds(1));
  EXPECT_EQ(ask(Action::PROMOTE, 1499), Outcome::WAITING);
  EXPECT_EQ(ask(Action::PROMOTE, 1500), Outcome::DONE);
  status.mutable_groups(0)->add_topics("t");
  report_sync(status);
  EXPECT_EQ(ask(Action::PROMOTE, 9000), Outcome::WAITING);
}

// Goal: a topic is not promoted while the source may have partitions that the mirror lacks.
TEST_F(DecideMirrors, WaitsForTheSourcesPartitions) {
  mirrors.set_validate_only(true);
  report();
  proto::LinkSyncStatus status;
  status.set_topics_age_ms(1);
  report_sync(status);
  EXPECT_EQ(ask(Action::PROMOTE, 0), Outcome::WAITING);
  EXPECT_EQ(ask(Action::PROMOTE, 1), Outcome::DONE);
  status.add_skipped()->set_kind("topic");
  status.mutable_skipped(0)->set_name("t");
  report_sync(status);
  EXPECT_EQ(ask(Action::PROMOTE, 1), Outcome::WAITING);
}

// Goal: a partition that is added during a promotion is checked for producers like the others.
TEST_F(DecideMirrors, BeginsAPromotionAgainForANewPartition) {
  begin_promotion();
  sync(source_topic("t", 3));
  report_finished();
  EXPECT_EQ(mirror().state, State::kMirroring);
  begin_promotion();
}

// Goal: a resync begins for the problems that it resolves, and is refused for the permanent ones.
TEST_F(DecideMirrors, ResyncsOnlyWhereThatHelps) {
  for (const auto problem : {Status::DELETED, Status::RECREATED}) {
    report_second([&](Status& status) { status.set_problem(problem); });
    EXPECT_EQ(ask(Action::RESYNC), Outcome::REFUSED);
  }
  for (const auto problem : {Status::TRUNCATED, Status::GAP, Status::MISSED_TOMBSTONES}) {
    report_second([&](Status& status) { status.set_problem(problem); });
    ask(Action::RESYNC);
    EXPECT_EQ(mirror().state, State::kResyncing) << problem;
    report_finished();
  }
}

// Goal: the last leader's report promotes the topic, with one epoch and a lifted allocator.
// Method: an earlier attempt and a deposed leader have also finished, and must not count.
TEST_F(DecideMirrors, PromotesWhenAllLeadersHaveFinished) {
  begin_promotion();
  report([&](Status& status) { status.set_finished_attempt(mirror().attempt - 1); });
  const auto finish = [&](Status& status) { status.set_finished_attempt(mirror().attempt); };
  const std::int32_t deposed = partition("t", 1).leader.value();
  send(report_of(deposed, finish));
  fence(deposed);
  send(report_of(partition().leader.value(), [&](Status& status) {
    if (status.partition() == 0) finish(status);
  }));
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::WAITING);
  const std::int64_t found = image->next_producer_id() + 5;
  send(report_of(partition("t", 1).leader.value(), [&](Status& status) {
    finish(status);
    status.set_source_leader_epoch(9000);
    status.set_producer_id(found);
  }));
  EXPECT_EQ(mirror().state, State::kPromoted);
  EXPECT_EQ(mirror().promotion_offset(1), 100);
  EXPECT_EQ(mirror().promoted_epoch.value(), 9000 + meta::kPromotionEpochMargin);
  for (const int index : {0, 1}) EXPECT_EQ(leader_epoch(index), mirror().promoted_epoch.value());
  EXPECT_GT(image->next_producer_id(), found);
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::DONE);
}

// Goal: a direct write, a problem, a pause or the time limit ends a promotion. Those who waited
// learn why, and a later call tries again.
TEST_F(DecideMirrors, CancelsAPromotion) {
  const std::function<void()> causes[] = {
      [&] { report_second(write_directly); },
      [&] { report_second([](Status& status) { status.set_problem(Status::GAP); }); },
      [&] { wait(kPromotionTimeMax); },
      [&] {
        link.paused = true;
        update();
        wait(seconds(1));
        link.paused = false;
        update();
      }};
  for (const auto& cause : causes) {
    begin_promotion();
    cause();
    EXPECT_EQ(mirror().state, State::kMirroring);
    report_finished();
    wait(seconds(1));
    EXPECT_EQ(ask(Action::PROMOTE, 1000), Outcome::REFUSED);
    EXPECT_TRUE(last_message.starts_with("The promotion was cancelled")) << last_message;
  }
  wait(kFailureIsToldFor);
  report();
  EXPECT_EQ(ask(Action::PROMOTE, 1'000'000), Outcome::WAITING);
  EXPECT_EQ(mirror().attempt, 5);
}

// Goal: a new active controller finishes or ends what its predecessor began.
TEST_F(DecideMirrors, ConvergesAfterAControllerFailover) {
  begin_resync();
  reports = {};
  wait(seconds(1));
  wait(kResyncTimeMax);
  EXPECT_EQ(mirror().state, State::kMirroring);
  begin_promotion();
  reports = {};
  wait(seconds(1));
  wait(kPromotionTimeMax);
  EXPECT_EQ(mirror().state, State::kMirroring);
  wait(seconds(1));
  begin_promotion();
  reports = {};
  report_finished();
  EXPECT_EQ(mirror().state, State::kPromoted);
}

// Goal: a failover needs no report, no leader and no running link, and selects by pattern.
TEST_F(DecideMirrors, FailsOverAtOnce) {
  sync(source_topic("u"));
  link.paused = true;
  update();
  for (const std::int32_t id : {1, 2, 3}) fence(id);
  EXPECT_EQ(ask(Action::PROMOTE), Outcome::REFUSED);
  const std::int32_t largest = largest_leader_epoch(*image->topic("t"));
  for (const char* pattern : {"t*", "typo"}) mirrors.add_topics(pattern);
  mirrors.set_validate_only(true);
  EXPECT_EQ(ask(Action::FAILOVER), Outcome::DONE);
  EXPECT_EQ(written, 0U);
  mirrors.set_validate_only(false);
  EXPECT_EQ(ask(Action::FAILOVER), Outcome::DONE);
  EXPECT_EQ(outcomes.topics().at(1).outcome(), Outcome::REFUSED);
  EXPECT_EQ(mirror().state, State::kFailedOver);
  for (const int index : {0, 1}) {
    EXPECT_EQ(leader_epoch(index), largest + meta::kPromotionEpochMargin);
  }
  EXPECT_EQ(mirror("u").state, State::kMirroring);
}

// Goal: no action lets a leader epoch overflow.
TEST_F(DecideMirrors, RefusesWithoutEpochsLeft) {
  apply({raised_epoch_record(*image->topic("t"), 0, kRaisedEpochMax, false)});
  for (const auto action : {Action::PROMOTE, Action::FAILOVER, Action::RESYNC}) {
    EXPECT_EQ(ask(action), Outcome::REFUSED);
  }
}

// Goal: a resync works on a paused link, and followers may truncate after each of its raises.
TEST_F(DecideMirrors, ResyncsWithUncleanEpochs) {
  link.paused = true;
  update();
  report();
  EXPECT_EQ(ask(Action::RESYNC), Outcome::DONE);
  EXPECT_EQ(written, 0U);
  const std::int32_t before = leader_epoch();
  begin_resync();
  EXPECT_EQ(leader_epoch(), before + 1);
  EXPECT_EQ(partition().unclean_leader_epoch.value(), before + 1);
  report([&](Status& status) {
    status.set_finished_attempt(mirror().attempt);
    status.set_source_leader_epoch(5000);
  });
  EXPECT_EQ(partition().unclean_leader_epoch.value(), 5000 + meta::kMirrorEpochMargin);
  EXPECT_EQ(ask(Action::RESYNC), Outcome::WAITING);
  report_finished();
  EXPECT_EQ(mirror().state, State::kMirroring);
  EXPECT_EQ(ask(Action::RESYNC, 1000), Outcome::DONE);
}

// Goal: the permission to truncate ends when a partition cannot finish, or after the time limit.
TEST_F(DecideMirrors, EndsAResyncThatCannotFinish) {
  for (const auto problem : {Status::UNAVAILABLE, Status::DELETED}) {
    begin_resync();
    report([&](Status& status) {
      if (status.partition() == 0) return status.set_finished_attempt(mirror().attempt);
      status.set_problem(problem);
    });
    EXPECT_EQ(mirror().state == State::kResyncing, problem == Status::UNAVAILABLE);
    if (problem == Status::UNAVAILABLE) wait(kResyncTimeMax);
    EXPECT_EQ(ask(Action::RESYNC, 60'000), Outcome::REFUSED);
    EXPECT_TRUE(last_message.contains(Status::Problem_Name(problem))) << last_message;
    wait(seconds(1));
  }
}

// Goal: the time limit counts only from when no leader can be waiting for the bucket.
TEST_F(DecideMirrors, KeepsAResyncThatAwaitsTheBucket) {
  proto::Record tiering;
  tiering.mutable_config()->set_resource(proto::CONFIG_RESOURCE_TOPIC);
  tiering.mutable_config()->set_name("t");
  tiering.mutable_config()->set_key("remote.storage.enable");
  tiering.mutable_config()->set_value("true");
  apply({tiering});
  begin_resync();
  wait(kResyncTimeMax);
  for (const auto problem : {Status::STORAGE, Status::UNAVAILABLE}) {
    for (base::Duration waited{}; waited < kResyncTimeMax; waited += seconds(1)) {
      ASSERT_EQ(mirror().state, State::kResyncing);
      report_second([&](Status& status) { status.set_problem(problem); });
      wait(seconds(1));
    }
  }
  EXPECT_EQ(mirror().state, State::kMirroring);
}

// Goal: a takeover outlasts an outage of the source, but a resync on the same link does not.
TEST_F(DecideMirrors, GivesATakeOverItsChance) {
  ask(Action::FAILOVER);
  replace_with_reverse_link();
  ASSERT_EQ(take_over(leader_epoch() + 1), ErrorCode::kNone);
  wait(seconds(1));
  wait(std::chrono::hours(1));
  EXPECT_EQ(mirror().state, State::kResyncing);
  report_finished();
  begin_resync();
  wait(kResyncTimeMax);
  EXPECT_EQ(mirror().state, State::kMirroring);
}

// Goal: a thousand topics take one entry to begin, and one entry for each broker to be promoted.
TEST_F(DecideMirrors, PromotesManyTopicsInFewEntries) {
  auto request = sync_request();
  for (int i = 0; i < 1000; ++i) *request.add_topics() = source_topic("u" + std::to_string(i), 1);
  sync(request);
  const std::int64_t before = offset;
  begin_promotion();
  report_finished();
  EXPECT_LE(offset - before, 4);
  for (const auto& [name, topic] : image->topics()) EXPECT_FALSE(topic->is_mirror()) << name;
}

}  // namespace
}  // namespace controller::cluster
