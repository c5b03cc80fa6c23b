// Tests how members of a Streams group join, get and give up tasks, and leave. They send heartbeats
// to one shard, which checks its invariants after each.
#include <gtest/gtest.h>

#include <string>

#include "broker/group/streams/streams_limits.h"
#include "broker/group/streams/test_streams.h"

namespace broker::group::testing {
namespace {

TEST(StreamsHeartbeat, RefusesBadRequestsWithoutStoringAnything) {
  using enum ErrorCode;
  struct Case {
    void (*change)(StreamsAsk&);
    ErrorCode error = kInvalidRequest;
  };
  const Case cases[] = {
      {[](StreamsAsk& r) { r.member_id = " "; }},
      {[](StreamsAsk& r) { r.group_id = ""; }},
      {[](StreamsAsk& r) { r.instance_id = ""; }},
      {[](StreamsAsk& r) { r.rack_id = ""; }},
      {[](StreamsAsk& r) { r.member_id.assign(kStreamsIdBytesMax + 1, 'm'); }},
      {[](StreamsAsk& r) { r.process_id = std::string(kStreamsIdBytesMax + 1, 'p'); }},
      {[](StreamsAsk& r) { r.client_tags.emplace(kClientTagsMax + 1); }},
      {[](StreamsAsk& r) { r.rebalance_timeout_ms = -1; }},
      {[](StreamsAsk& r) { r.standby_tasks.reset(); }},
      {[](StreamsAsk& r) { r.active_tasks->push_back({"0", {0}}); }},
      {[](StreamsAsk& r) { r.topology.reset(); }},
      {[](StreamsAsk& r) { r.topology->epoch = -1; }},
      {[](StreamsAsk& r) { r.topology->subtopologies[0].source_topic_regex = {"t.*"}; }},
      {[](StreamsAsk& r) { r.member_epoch = 1; }},
      {[](StreamsAsk& r) { r.member_epoch = -2, r.topology.reset(); }},
      {[](StreamsAsk& r) { r.member_epoch = -3, r.topology.reset(); }},
      {[](StreamsAsk& r) { r.member_epoch = 1, r.topology.reset(), r.warmup_tasks.reset(); }},
      {[](StreamsAsk& r) { r.rack_id = std::string(3'000, 'r'); }},
      {[](StreamsAsk& r) { r.member_epoch = 1, r.topology.reset(); }, kGroupIdNotFound},
      {[](StreamsAsk& r) { r.member_epoch = -1, r.topology.reset(); }, kGroupIdNotFound},
      {[](StreamsAsk& r) { r.topology->subtopologies[0].state_changelog_topics = {{"log", 3}}; },
       kStreamsInvalidTopology},
      {[](StreamsAsk& r) { r.topology = simple_topology(std::string(3'000, 'c')); },
       kStreamsInvalidTopology},
  };
  StreamsBench bench(Config{.batch_bytes_max = 2'000});
  for (const Case& each : cases) {
    SCOPED_TRACE(&each - cases);
    StreamsAsk request = StreamThread{"a"}.heartbeat();
    each.change(request);
    const StreamsSaid said = bench.beat(request);
    EXPECT_EQ(said.error_code, each.error);
    EXPECT_TRUE(said.error_message);
  }
  EXPECT_TRUE(bench.log.empty());
  EXPECT_TRUE(bench.shard->groups().empty());
}

TEST(StreamsHeartbeat, CutsAMessageThatQuotesALongId) {
  StreamsBench bench;
  StreamsAsk request{.member_id = "a", .member_epoch = 1};
  for (int i = 0; i < 10'000; ++i) request.group_id += "€";
  const std::string message = *bench.beat(request).error_message;
  EXPECT_LE(message.size(), kStreamsMessageBytesMax + 3);
  EXPECT_TRUE(message.ends_with("€..."));
}

TEST(StreamsHeartbeat, MovesATaskOnlyAfterItsOwnerHasGivenItUp) {
  StreamsBench bench;
  StreamThread a{"a"}, b{"b"};
  bench.beat(a);
  EXPECT_EQ(a.epoch, 2);
  EXPECT_EQ(a.tasks.active.size(), 4U);
  EXPECT_FALSE(bench.beat(a).active_tasks);

  EXPECT_EQ(bench.beat(b).heartbeat_interval_ms, 500);
  const StreamThread before = a;
  bench.beat(a);
  EXPECT_EQ(a.tasks.active.size(), 2U);
  EXPECT_EQ(a.epoch, 2);
  // Neither silence nor the old list confirms the revocation.
  bench.beat(StreamsAsk{.group_id = "g", .member_id = "a", .member_epoch = 2});
  EXPECT_TRUE(bench.beat(before.heartbeat()).active_tasks);
  bench.beat(b);
  EXPECT_TRUE(b.tasks.active.empty());
  EXPECT_EQ(bench.streams().state_name(), "Reconciling");

  bench.beat(a);
  bench.beat(b);
  EXPECT_EQ(a.epoch, 3);
  EXPECT_EQ(b.tasks.active.size(), 2U);
  EXPECT_EQ(bench.streams().state_name(), "Stable");
  bench.pass(3s);
  EXPECT_EQ(bench.beat(b).heartbeat_interval_ms, 5'000);
}

TEST(StreamsHeartbeat, RespondsOnlyAfterTheCommit) {
  StreamsBench bench;
  bench.auto_commit = false;
  const Token token = bench.send(StreamsHeartbeat{StreamThread{"a"}.heartbeat(), bench.topics}, 0);
  EXPECT_FALSE(bench.answered(token));
  Output out;
  bench.shard->fail(ErrorCode::kNotLeaderOrFollower, out);
  bench.take(std::move(out));
  EXPECT_EQ(bench.answer<StreamsHeartbeatAnswer>(token).response.error_code,
            ErrorCode::kNotCoordinator);
}

TEST(StreamsHeartbeat, ChecksEpochsAndReportedTasks) {
  StreamsBench bench(Config{.streams_group_size_max = 2});
  StreamThread a{"a"}, b{"b"}, c{"c"};
  bench.settle({&a, &b});
  const auto error_with = [&](StreamThread thread, std::int32_t epoch, Tasks active) {
    thread.epoch = epoch;
    thread.tasks.active = std::move(active);
    return bench.beat(thread).error_code;
  };
  EXPECT_EQ(error_with(a, 2, a.tasks.active), ErrorCode::kNone);
  EXPECT_EQ(error_with(a, 2, b.tasks.active), ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(error_with(a, 1, {}), ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(error_with(a, 4, {}), ErrorCode::kFencedMemberEpoch);
  EXPECT_EQ(error_with(a, 3, {{"0", 4}}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_with(a, 3, {{"9", 0}}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(error_with(c, 3, {}), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(error_with(c, 0, {}), ErrorCode::kGroupMaxSizeReached);
  // A member of a full group may join again, and it keeps its tasks.
  StreamThread again{"a"};
  bench.beat(again);
  EXPECT_EQ(again.tasks, a.tasks);
  EXPECT_EQ(bench.streams().epoch, 3);
}

TEST(StreamsHeartbeat, RemovesMembersThatMissADeadline) {
  StreamsBench bench;
  StreamThread a{"a"}, b{"b"};
  bench.beat(a);
  bench.beat(b);
  bench.beat(a.heartbeat());  // It is told to revoke tasks, and never confirms that.
  bench.pass(29s);
  EXPECT_EQ(bench.beat(a.heartbeat()).error_code, ErrorCode::kNone);
  bench.pass(1s);
  EXPECT_EQ(bench.beat(a).error_code, ErrorCode::kUnknownMemberId);
  bench.beat(b);
  EXPECT_EQ(b.tasks.active.size(), 4U);
  bench.pass(45s);
  EXPECT_EQ(bench.streams().state_name(), "Empty");
  EXPECT_EQ(bench.shard->stats().members_expired, 2U);
}

TEST(StreamsHeartbeat, DelaysTheFirstTargetAndPacesLaterOnes) {
  StreamsBench bench;
  bench.settings = {.assignment_interval = 1s, .initial_rebalance_delay = 3s};
  StreamThread a{"a"}, b{"b"}, c{"c"};
  EXPECT_EQ(status_codes(bench.beat(a)), StatusCodes{StreamsStatusCode::kAssignmentDelayed});
  EXPECT_EQ(a.epoch, 1);
  bench.pass(1s);
  EXPECT_EQ(bench.beat(b).heartbeat_interval_ms, 2'000);
  EXPECT_EQ(bench.streams().state_name(), "Assigning");
  bench.pass(2s);
  EXPECT_TRUE(bench.beat(a).status->empty());
  EXPECT_EQ(a.tasks.active.size(), 2U);
  EXPECT_EQ(status_codes(bench.beat(c)), StatusCodes{StreamsStatusCode::kAssignmentDelayed});
  bench.pass(1s);
  EXPECT_TRUE(bench.beat(c).status->empty());
  EXPECT_EQ(bench.shard->stats().streams_rebalances, 2U);
}

TEST(StreamsHeartbeat, AStaticMemberKeepsItsTasksAcrossARestart) {
  StreamsBench bench;
  StreamThread a{"a", "p", "one"}, b{"b"}, successor{"c", "p", "one"};
  bench.settle({&a, &b});
  const StreamThread old = a;
  EXPECT_EQ(bench.beat(successor).error_code, ErrorCode::kUnreleasedInstanceId);
  EXPECT_EQ(bench.leave(a, kStaticLeaveEpoch).member_epoch, kStaticLeaveEpoch);
  EXPECT_EQ(bench.beat(old.heartbeat()).error_code, ErrorCode::kFencedMemberEpoch);
  EXPECT_FALSE(bench.beat(b).active_tasks);
  bench.beat(successor);
  EXPECT_EQ(successor.tasks, old.tasks);
  EXPECT_EQ(bench.streams().epoch, old.epoch);
  EXPECT_EQ(bench.beat(old.heartbeat()).error_code, ErrorCode::kFencedInstanceId);

  bench.leave(successor, kStaticLeaveEpoch);
  bench.pass(44s);
  bench.beat(b);
  bench.pass(1s);
  bench.beat(b);
  EXPECT_EQ(b.tasks.active.size(), 4U);
}

TEST(StreamsHeartbeat, NeverGivesAProcessATaskTwice) {
  StreamsBench bench;
  bench.topics->set("log", 4);
  bench.settings.assignor.standby_replicas = 1;
  const auto topology = simple_topology("log");
  StreamThread a{"a", "p", "one", topology}, b{"b", "q", std::nullopt, topology};
  bench.settle({&a, &b});
  EXPECT_EQ(a.tasks.standby, b.tasks.active);
  // The static member returns in the other member's process, which has all its tasks as standbys.
  bench.leave(a, kStaticLeaveEpoch);
  StreamThread moved{"c", "q", "one", topology};
  bench.beat(moved);
  EXPECT_EQ(moved.tasks, TaskAssignment());
  bench.settle({&moved, &b});
  EXPECT_EQ(moved.tasks.active.size(), 2U);
  EXPECT_TRUE(moved.tasks.standby.empty() && b.tasks.standby.empty());
}

TEST(StreamsHeartbeat, MovesATaskWhenItsWarmupHasCaughtUp) {
  StreamsBench bench;
  bench.topics->set("t", 2);
  bench.topics->set("log", 2);
  StreamThread a{.id = "a", .topology = simple_topology("log")};
  StreamThread b{.id = "b", .topology = a.topology};
  const auto report = [&](StreamThread& thread, std::int64_t offset) {
    StreamsAsk request = thread.heartbeat();
    request.task_offsets = {{{"0", 0, offset}, {"0", 1, offset}, {"7", 0, offset}}};
    request.task_end_offsets = {{{"0", 0, 90'000}, {"0", 1, 90'000}}};
    bench.beat(thread, request);
  };
  report(a, 90'000);
  report(b, 0);
  bench.settle({&a, &b});
  EXPECT_EQ(a.tasks.active.size(), 2U);
  ASSERT_EQ(b.tasks.warmup.size(), 1U);
  EXPECT_EQ(bench.describe().members[1].task_offsets.size(), 2U);
  const Tasks warmed = b.tasks.warmup;
  report(b, 85'000);
  bench.settle({&a, &b});
  EXPECT_EQ(b.tasks, TaskAssignment{.active = warmed});
}

TEST(StreamsHeartbeat, TellsEveryoneToShutDownUntilNobodyRuns) {
  StreamsBench bench;
  StreamThread a{"a"}, b{"b", "q", "two"}, restarted{"c", "q", "two"};
  bench.settle({&a, &b});
  a.epoch = kLeaveEpoch;
  StreamsAsk last = a.heartbeat();
  last.shutdown_application = true;
  bench.beat(last);
  EXPECT_EQ(status_codes(bench.beat(b)), StatusCodes{StreamsStatusCode::kShutdownApplication});
  bench.leave(b, kStaticLeaveEpoch);
  EXPECT_TRUE(bench.beat(restarted).status->empty());
}

TEST(StreamsHeartbeat, SendsTheEndpointsWheneverTheyChange) {
  StreamsBench bench;
  bench.topics->set("small", 1);
  StreamThread a{"a", "p"}, b{"b", "p"}, c{"c"};
  for (StreamThread* thread : {&a, &b, &c}) {
    thread->topology.subtopologies[0].source_topics.push_back("small");
    StreamsAsk request = thread->heartbeat();
    request.user_endpoint = {.host = thread->process, .port = 80};
    bench.beat(*thread, request);
  }
  bench.settle({&a, &b, &c});
  EXPECT_FALSE(bench.beat(a).partitions_by_user_endpoint);
  bench.restart();
  EXPECT_EQ(bench.beat(a).partitions_by_user_endpoint.value().size(), 2U);
  bench.leave(c);
  bench.settle({&b, &a});
  a.endpoints_epoch = -1;
  const StreamsSaid::EndpointToPartitions expected{
      .user_endpoint = {"p", 80}, .active_partitions = {{"small", {0}}, {"t", {0, 1, 2, 3}}}};
  EXPECT_EQ(bench.beat(a).partitions_by_user_endpoint, std::vector{expected});
}

TEST(StreamsHeartbeat, PacesTheEndpointsUntilTheGroupIsStable) {
  StreamsBench bench;
  StreamThread a{"a"}, b{"b"};
  for (StreamThread* thread : {&a, &b}) {
    StreamsAsk request = thread->heartbeat();
    request.user_endpoint = {.host = thread->id, .port = 80};
    EXPECT_TRUE(bench.beat(*thread, request).partitions_by_user_endpoint);
  }
  const std::int32_t first_epoch = a.endpoints_epoch;
  EXPECT_FALSE(bench.beat(a).partitions_by_user_endpoint);
  EXPECT_EQ(a.endpoints_epoch, first_epoch);
  EXPECT_FALSE(bench.streams().endpoint_table);
  bench.pass(5s);
  EXPECT_EQ(bench.beat(a).partitions_by_user_endpoint.value().size(), 2U);
  EXPECT_TRUE(bench.streams().endpoint_table);
  EXPECT_EQ(bench.streams().state_name(), "Reconciling");

  bench.beat(b);
  const auto table = bench.beat(a).partitions_by_user_endpoint.value();
  EXPECT_EQ(table.at(1).active_partitions.at(0).partitions.size(), 2U);
  // The cached table does not outlive the partition counts of its topics.
  bench.topics->set("t", 6);
  bench.settle({&a, &b});
  EXPECT_EQ(bench.streams().endpoint_table->at(1).active_partitions.at(0).partitions.size(), 3U);
  bench.leave(b);
  EXPECT_EQ(bench.streams().endpoints_sent_at.size(), 1U);
}

}  // namespace
}  // namespace broker::group::testing
