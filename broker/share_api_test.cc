// Share partitions (broker/share) through their APIs, in a whole simulated node.
#include <gtest/gtest.h>

#include <optional>
#include <utility>

#include "broker/dead_letter/unchecked_groups.h"
#include "broker/share/share_partitions.h"
#include "broker/test_share_api.h"
#include "common/wire/msg/delete_groups_request.h"
#include "common/wire/msg/delete_groups_response.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/moldau_share_subscribe_request.h"
#include "common/wire/msg/moldau_share_subscribe_response.h"

namespace broker::test {
namespace {

// Goal: members share a partition, and a waiting one gets the records of one that disconnects.
TEST_F(ShareApi, HandsOverRecordsWhenAConnectionEnds) {
  for (int i = 0; i < 40; ++i) produce(1);
  EXPECT_EQ(fetch(ann), "0-39x1");
  EXPECT_EQ(fetch(ann, {{0, 9, {kAccept}}}), "");
  EXPECT_EQ(describe().ranges.at(0).member_id, "ann");
  begin_fetch(bob, {.max_wait_ms = 20'000, .max_records = 500});
  ann.client->close(false);
  EXPECT_EQ(end_fetch(bob), "10-39x2");
  bob.epoch = -1;
  EXPECT_EQ(fetch(bob, {{10, 19, {kAccept}}}), "");
  EXPECT_EQ(receive(1), "20-39x3");
}

// Goal: waiting members get new records in turn, and MinBytes holds a response back.
TEST_F(ShareApi, WakesWaitingFetchesInOrder) {
  begin_fetch(ann, {.max_wait_ms = 50'000, .max_records = 500});
  begin_fetch(bob, {.max_wait_ms = 50'000, .min_bytes = 1000, .max_records = 500});
  produce(3);
  EXPECT_EQ(end_fetch(ann), "0-2x1");
  produce(3);
  EXPECT_FALSE(is_answered(bob.client, 1s));
  produce(7);
  EXPECT_TRUE(is_answered(bob.client, 1s));
  EXPECT_EQ(end_fetch(bob), "3-12x1");
}

// Goal: a client that fetches ahead gets its turn to acknowledge, while others keep waiting.
TEST_F(ShareApi, EndsTheWaitOfAHolderAtAFullWindow) {
  configure("share.partition.max.record.locks", "100");
  produce(100);
  produce(5);
  begin_fetch(ann, {.max_records = 100});
  EXPECT_EQ(end_fetch(ann), "0-99x1");
  begin_fetch(bob, {.max_wait_ms = 50'000, .max_records = 500});
  begin_fetch(ann, {.max_wait_ms = 50'000, .max_records = 500});
  EXPECT_TRUE(is_answered(ann.client, 1s));
  EXPECT_EQ(end_fetch(ann), "");
  EXPECT_FALSE(is_answered(bob.client, 10s));
  begin_fetch(ann, {.max_wait_ms = 50'000, .max_records = 500});
  EXPECT_FALSE(is_answered(ann.client, 4s));
  EXPECT_TRUE(is_answered(ann.client, 4s));
}

// Goal: counts, acknowledgements and delays outlive the process, and a session's locks do not.
TEST_F(ShareApi, ContinuesAfterACrash) {
  configure("moldau.share.redelivery.delay.ms", "50000");
  produce(4);
  EXPECT_EQ(fetch(ann), "0-3x1");
  EXPECT_EQ(fetch(ann, {{1, 2, {kAccept, kRelease}}}), "");
  restart();
  EXPECT_EQ(acknowledge(1, 0, 0, kAccept), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(receive(2), "0-0x2 3-3x2");
  EXPECT_EQ(describe().delayed_count, 1);
  EXPECT_EQ(receive(3, 500, 60'000), "2-2x2");
}

// Goal: a lock without a session outlasts its connection, and ends by time.
TEST_F(ShareApi, KeepsLocksWithoutASession) {
  const Client waiting = begin_receive(1, 0, 50'000);
  EXPECT_FALSE(is_answered(waiting, 5s));
  produce(3);
  EXPECT_TRUE(is_answered(waiting, 1s));
  EXPECT_EQ(receive(1, 2), "0-1x1");
  EXPECT_EQ(acknowledge(2, 0, 0, kAccept), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(1, 0, 0, kAccept), ErrorCode::kNone);
  EXPECT_EQ(describe().ranges.at(0).member_id, std::nullopt);
  world.run_for(30s);
  EXPECT_EQ(receive(2), "1-1x2 2-2x1");
}

// Goal: a reset reaches a leader that has nothing to write, also while a caller waits, and a
// deletion ends the deliveries.
TEST_F(ShareApi, NoticesResetOffsets) {
  produce(3);
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(receive(1, 2 + i), i == 0 ? "0-1x1" : "0-2x1");
    reset_to(base::Offset(0));
  }
  EXPECT_EQ(fetch(ann), "0-2x1");
  const Client waiting = begin_receive(2, 500, 20'000);
  world.run_for(1s);
  reset_to(base::Offset(1));
  EXPECT_EQ(records_at<wire::MoldauShareReceiveResponse>(waiting, 0), "1-2x1");
  ask_coordinator({.operation = share_state::Operation::kDelete});
  EXPECT_EQ(receive(3), "UNKNOWN_TOPIC_OR_PARTITION");
  EXPECT_EQ(fetch(bob), "UNKNOWN_SERVER_ERROR");
}

// Goal: the first fetch, and not a description, chooses the start offset and stores it.
TEST_F(ShareApi, StartsByTheResetPolicy) {
  produce(2, 7'200'000);
  produce(2);
  for (const auto& [policy, start] :
       {std::pair("latest", 4), std::pair("earliest", 0), std::pair("by_duration:PT1H", 2)}) {
    reset_to(std::nullopt);
    configure("share.auto.offset.reset", policy);
    EXPECT_EQ(describe().start_offset, -1);
    receive(1);
    EXPECT_EQ(ask_coordinator({}).state.start, base::Offset(start)) << policy;
  }
}

// Goal: deleted records are counted and passed, and an idle share partition leaves memory.
TEST_F(ShareApi, FollowsTheLogStartOffset) {
  produce(10);
  EXPECT_EQ(receive(1, 2), "0-1x1");
  wire::DeleteRecordsRequest request;
  request.topics.push_back({.name = "t", .partitions = {{.offset = 7}}});
  call<wire::DeleteRecordsResponse>(request, 2);
  EXPECT_EQ(receive(2), "7-9x1");
  world.run_for(40s);
  EXPECT_EQ(ask_coordinator({}).state.start, base::Offset(7));
  EXPECT_EQ(describe().removed_count, 7);
  world.run_for(6min);
  EXPECT_EQ(describe().removed_count, 7);
  reset_to(base::Offset(10));
  world.run_for(2min);
  EXPECT_EQ(node.broker()->node().shares->gauges().at(0).partitions, 0);
  EXPECT_EQ(node.broker()->node().shares->gauges().at(0).removed, 7);
  world.run_for(15min);
  EXPECT_TRUE(node.broker()->node().shares->gauges().empty());
}

// Goal: records that took the offsets of lost ones are delivered. Method: the stored state says
// that an earlier leader got further than its epoch reaches in the log.
TEST_F(ShareApi, DeliversWhatReplacedLostRecords) {
  produce(3);
  EXPECT_EQ(receive(1), "0-2x1");
  ask_coordinator(
      {.operation = share_state::Operation::kWrite, .state = {.start = base::Offset(6)}});
  restart();
  produce(5);
  EXPECT_EQ(receive(2), "3-7x1");
  EXPECT_EQ(ask_coordinator({}).state.start, base::Offset(3));
}

// Goal: the window is also cut after an earlier attempt has stored the new leader's epoch, or if
// the log's epochs are not those of its leaders, as in a mirror.
TEST_F(ShareApi, CutsByTheEpochOfTheLastRecord) {
  const auto leader_epoch = [&] {
    return node.broker()->node().partitions->find("t", 0)->bounds().leader_epoch;
  };
  produce(3);
  EXPECT_EQ(receive(1), "0-2x1");
  EXPECT_EQ(ask_coordinator({}).state.last_record_epoch, leader_epoch());
  ask_coordinator({.operation = share_state::Operation::kWrite,
                   .state = {.start = base::Offset(6), .last_record_epoch = leader_epoch()}});
  restart();
  produce(5);
  ask_coordinator(
      {.operation = share_state::Operation::kRead, .state = {.leader_epoch = leader_epoch()}});
  restart();
  EXPECT_EQ(receive(2), "3-7x1");
}

// Goal: a new leader does not take offsets beyond the end of the log for a cut.
TEST_F(ShareApi, WaitsForOffsetsBeyondTheEnd) {
  produce(3);
  reset_to(base::Offset(6));
  EXPECT_EQ(receive(1, 500, 1000), "");
  restart();
  EXPECT_EQ(receive(1), "");
  produce(5);
  EXPECT_EQ(receive(1), "6-7x1");
}

// Goal: a rejected record waits, with the cause visible, until its dead letter is written.
TEST_F(ShareApi, ArchivesOnlyWithADeadLetter) {
  configure("errors.deadletterqueue.topic.name", "dlq.t");
  produce(2);
  receive(1);
  EXPECT_EQ(acknowledge(1, 0, 1, kReject), ErrorCode::kNone);
  world.run_for(100s);
  EXPECT_EQ(describe().archiving_count, 2);
  EXPECT_TRUE(describe().dead_letter_error.value_or("").contains("dlq.t"));
  EXPECT_EQ(node.broker()->node().shares->gauges().at(0).blocked, 2);
  set_share_version(1);
  create_topic("dlq.t", 1);
  configure("errors.deadletterqueue.group.enable", "true", "dlq.t");
  configure("errors.deadletterqueue.topic.name", "dlq.other", "g", ErrorCode::kInvalidConfig);
  configure("errors.deadletterqueue.copy.record.enable", "true");
  world.run_for(10s);
  EXPECT_EQ(describe().archiving_count, 2);
  EXPECT_TRUE(describe().dead_letter_error.value_or("").contains("share.version 2"));
  set_share_version(2);
  world.run_for(10s);
  EXPECT_EQ(describe().start_offset, 2);
  EXPECT_EQ(node.broker()->node().partitions->find("dlq.t", 0)->bounds().visible.value(), 2);
}

// Goal: dead letters that name no user are reported until somebody configures them again.
TEST_F(ShareApi, ReportsUncheckedDeadLetters) {
  const auto unchecked = [&] {
    return find_unchecked_groups(node.broker()->node(), *node.broker()->node().image()).count;
  };
  configure("errors.deadletterqueue.topic.name", "dlq.t");
  EXPECT_EQ(unchecked(), 0u);
  start({{"authorizer.class.name", {"moldau"}}, {"super.users", {"User:ANONYMOUS"}}});
  EXPECT_EQ(unchecked(), 1u);
  configure("errors.deadletterqueue.topic.name", "dlq.t");
  EXPECT_EQ(unchecked(), 0u);
}

// Goal: a topic's permission is checked in every request, also if only the session names the topic,
// and so is the group's. Method: everybody may do everything until a resource gets an ACL.
TEST_F(ShareApi, ChecksPermissions) {
  start({{"authorizer.class.name", {"moldau"}}, {"allow.everyone.if.no.acl.found", {"true"}}});
  const auto allow_only_describe = [&](std::int8_t resource_type, const std::string& name) {
    const wire::CreateAclsRequest request{{{resource_type, name, 3, "User:*", "*", 8, 3}}};
    EXPECT_EQ(call<wire::CreateAclsResponse>(request, 3).results.at(0).error_code,
              ErrorCode::kNone);
  };
  produce(2);
  EXPECT_EQ(receive(1, 1), "0-0x1");
  EXPECT_EQ(fetch(ann), "1-1x1");
  allow_only_describe(2, "t");
  const wire::ShareFetchRequest without_topics{
      .group_id = "g", .member_id = "ann", .share_session_epoch = ann.epoch++, .max_records = 1};
  ann.client->write(sim::framed(without_topics, 2, 1));
  EXPECT_EQ(end_fetch(ann), "TOPIC_AUTHORIZATION_FAILED");
  EXPECT_EQ(receive(2), "TOPIC_AUTHORIZATION_FAILED");
  EXPECT_EQ(acknowledge(1, 0, 0, kAccept), ErrorCode::kTopicAuthorizationFailed);
  allow_only_describe(3, "g");
  EXPECT_EQ(fetch(ann), "GROUP_AUTHORIZATION_FAILED");
  EXPECT_EQ(receive(2), "GROUP_AUTHORIZATION_FAILED");
  EXPECT_EQ(describe().acquired_count, 2);
}

// Goal: an outage of the share coordinator delivers nothing and uses up no delivery. Method: its
// disk is full for a while.
TEST_F(ShareApi, KeepsCountsWhileWritesFail) {
  produce(2);
  EXPECT_EQ(receive(1, 1), "0-0x1");
  node.disk.faults.capacity_bytes = 0;
  for (int i = 0; i < 6; ++i) EXPECT_EQ(receive(2), "COORDINATOR_NOT_AVAILABLE");
  EXPECT_EQ(fetch(ann), "");
  node.disk.faults.capacity_bytes.reset();
  world.run_for(40s);
  EXPECT_EQ(receive(3, 500, 60'000), "0-0x2 1-1x1");
}

// Goal: a group that is deleted while the feature is off leaves no state to a later one.
TEST_F(ShareApi, DeletesStateWhileTheFeatureIsOff) {
  const wire::MoldauShareSubscribeRequest subscribe{.group_id = "g", .topic_name = "t"};
  call<wire::FindCoordinatorResponse>(wire::FindCoordinatorRequest{.key = "g"}, 1);
  world.run_for(5s);
  EXPECT_EQ(call<wire::MoldauShareSubscribeResponse>(subscribe, 0).error_code, ErrorCode::kNone);
  set_share_version(0);
  const wire::DeleteGroupsRequest request{.groups_names = {"g"}};
  EXPECT_EQ(call<wire::DeleteGroupsResponse>(request, 2).results.at(0).error_code,
            ErrorCode::kNone);
  set_share_version(2);
  EXPECT_EQ(ask_coordinator({}).state.start, std::nullopt);
}

// Goal: a partition whose state is lost keeps its backlog, although share.auto.offset.reset is
// latest. Method: the state is deleted without the group's knowledge.
TEST_F(ShareApi, RestartsLostStateAtTheStartOfTheLog) {
  const wire::MoldauShareSubscribeRequest subscribe{.group_id = "g", .topic_name = "t"};
  call<wire::FindCoordinatorResponse>(wire::FindCoordinatorRequest{.key = "g"}, 1);
  world.run_for(5s);
  EXPECT_EQ(call<wire::MoldauShareSubscribeResponse>(subscribe, 0).error_code, ErrorCode::kNone);
  produce(3);
  ask_coordinator({.operation = share_state::Operation::kDelete});
  ASSERT_EQ(ask_coordinator({}).state.start, std::nullopt);
  EXPECT_EQ(call<wire::MoldauShareSubscribeResponse>(subscribe, 0).error_code, ErrorCode::kNone);
  EXPECT_EQ(receive(1), "0-2x1");
}

// Goal: a delivery that never left is not counted after the share partition has left memory.
TEST_F(ShareApi, ForgetsUnsentDeliveriesWhenIdle) {
  produce(2);
  EXPECT_EQ(receive(1), "0-1x1");
  EXPECT_EQ(acknowledge(1, 0, 0, kUnsent), ErrorCode::kNone);
  world.run_for(310s);
  EXPECT_TRUE(node.broker()->node().shares->gauges().empty());
  EXPECT_EQ(receive(2), "0-0x1 1-1x2");
}

// Goal: a long lock and a delay outlive the process, without any config.
TEST_F(ShareApi, KeepsLongLocksAndDelaysAfterACrash) {
  produce(2);
  EXPECT_EQ(receive(1), "0-1x1");
  EXPECT_EQ(acknowledge(1, 0, 0, kRenew, {.lock_duration_ms = INT32_MAX}), ErrorCode::kNone);
  EXPECT_EQ(acknowledge(1, 1, 1, kReleaseWithDelay, {.delay_ms = -1}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(acknowledge(1, 1, 1, kReject, {.reason = std::string(1025, 'r')}),
            ErrorCode::kInvalidRequest);
  EXPECT_EQ(acknowledge(1, 1, 1, kReleaseWithDelay, {.delay_ms = 90'000}), ErrorCode::kNone);
  restart();
  EXPECT_EQ(receive(2, 500, 50'000), "");
  EXPECT_EQ(receive(2, 500, 50'000), "1-1x2");
  EXPECT_EQ(describe().ranges.at(0).remaining_ms / 3'600'000, 11);
  EXPECT_EQ(acknowledge(1, 0, 0, kAccept), ErrorCode::kNone);
}

// Goal: the delay header applies to every client, but only if the group allows it.
TEST_F(ShareApi, DelaysRecordsByTheirHeader) {
  record::BatchBuilder builder({.codec = record::Codec::kLz4});
  const std::string delay = "20000";
  const record::HeaderView header{"moldau-delay-ms", std::as_bytes(std::span(delay))};
  builder.add(node.broker()->node().clock.wall_ms(), std::nullopt, std::nullopt, {&header, 1});
  const base::Bytes delayed = builder.build();
  produce(delayed);
  EXPECT_EQ(fetch(ann), "0-0x1");
  configure("moldau.share.delivery.delay.max.ms", "60000");
  produce(delayed);
  produce(1);
  EXPECT_EQ(fetch(ann), "2-2x1");
  EXPECT_EQ(receive(1, 500, 10'000), "");
  EXPECT_EQ(receive(1, 500, 10'000), "1-1x1");
}

// Goal: a caller without a session is not sent the rest of a large batch.
TEST_F(ShareApi, SendsOnlyTheAcquiredRecords) {
  for (int i = 0; i < 2; ++i) produce(100);
  EXPECT_EQ(receive(1, 99), "0-98x1");
  EXPECT_EQ(receive(1, 2), "99-100x1");
  EXPECT_LT(received_size, 400u);
}

// Goal: the age is that of the first unfinished record, whether or not a consumer has asked.
TEST_F(ShareApi, ReportsTheAgeOfTheBacklog) {
  const auto age_in_hours = [&] {
    world.run_for(6s);
    return node.broker()->node().shares->gauges().at(0).oldest_age_ms / 3'600'000;
  };
  produce(1, 7'200'000);
  produce(1, 3'600'000);
  describe();
  EXPECT_EQ(age_in_hours(), 2);
  receive(1);
  acknowledge(1, 0, 0, kAccept);
  EXPECT_EQ(age_in_hours(), 1);
  acknowledge(1, 1, 1, kAccept);
  EXPECT_EQ(describe().oldest_age_ms, -1);
}

}  // namespace
}  // namespace broker::test
