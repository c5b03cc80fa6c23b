// Tests a Streams group's topology, topics, offsets, conversions and replay on one shard.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "broker/group/record_codec.h"
#include "broker/group/streams/streams_limits.h"
#include "broker/group/streams/test_streams.h"
#include "broker/group/test_captured.h"

namespace broker::group::testing {
namespace {

TEST(StreamsTopics, OrdersMissingTopicsOneOrderAtATime) {
  StreamsBench bench;
  StreamThread a{.id = "a", .topology = simple_topology("log")};
  const auto report = [&](OrderNumber number, bool is_denied, std::string failure) {
    bench.ask<StreamsTopicsNoted>(StreamsTopicsCreated{"g", number, is_denied, failure}, 0);
  };
  EXPECT_EQ(status_codes(bench.beat(a)), StatusCodes{StreamsStatusCode::kMissingInternalTopics});
  EXPECT_EQ(bench.streams().state_name(), "NotReady");
  const CreateStreamsTopics first = bench.order.value();
  EXPECT_EQ(first.topics, (std::vector<Topology::TopicInfo>{{"log", 4}}));
  EXPECT_EQ(bench.beat(a).heartbeat_interval_ms, 500);
  EXPECT_FALSE(bench.order);

  report(first.number, /*is_denied=*/true, "");
  bench.beat(a);
  const OrderNumber second = bench.order.value().number;
  report(second, false, "too few brokers");
  report(first.number, false, "late");
  EXPECT_TRUE(bench.beat(a).status->at(0).status_detail.contains("too few brokers"));
  EXPECT_FALSE(bench.order);
  for (const base::Duration wait : {kTopicOrderPause, kTopicOrderTimeout}) {
    bench.pass(wait);
    bench.beat(a);
    EXPECT_TRUE(bench.order);
  }
  bench.restart();
  bench.beat(a);
  EXPECT_TRUE(bench.order);

  bench.topics->set("log", 4);
  EXPECT_TRUE(bench.beat(a).status->empty());
  EXPECT_EQ(a.tasks.active.size(), 4U);
  const auto described = bench.describe();
  EXPECT_EQ(described.group_state, "Stable");
  EXPECT_EQ(described.topology->subtopologies->at(0).state_changelog_topics[0].partitions, 4);
}

TEST(StreamsTopics, SplitsAnOrderThatTheControllerWouldReject) {
  StreamsBench bench;
  bench.topics->set("t", 6'000);
  StreamThread a{.id = "a", .topology = simple_topology("one")};
  a.topology.subtopologies[0].state_changelog_topics.push_back({.name = "two"});
  bench.beat(a);
  EXPECT_EQ(bench.order.value().topics.size(), 1U);
}

TEST(StreamsTopics, FollowsASourceTopicThatGrowsShrinksAndDisappears) {
  StreamsBench bench(Config{.batch_bytes_max = 2'000});
  StreamThread a{"a"};
  for (const std::int32_t partitions : {4, 6, 2}) {
    bench.topics->set("t", partitions);
    bench.settle({&a});
    EXPECT_EQ(std::ssize(a.tasks.active), partitions);
  }
  const std::int32_t epoch = a.epoch;
  bench.topics->set("unrelated", 1);
  EXPECT_EQ(bench.beat(a).member_epoch, epoch);

  bench.topics->set("t", 0);
  const StreamsSaid said = bench.beat(a);
  EXPECT_EQ(status_codes(said), StatusCodes{StreamsStatusCode::kMissingSourceTopics});
  EXPECT_EQ(said.heartbeat_interval_ms, 5'000);
  EXPECT_TRUE(a.tasks.active.empty());
  // The record of a member with all these tasks would not fit a batch.
  bench.topics->set("t", 300);
  EXPECT_EQ(status_codes(bench.beat(a)),
            StatusCodes{StreamsStatusCode::kIncorrectlyPartitionedTopics});
}

TEST(StreamsTopics, FollowsARaisedBatchLimitWithoutAReload) {
  StreamsBench bench(Config{.batch_bytes_max = 2'000});
  bench.topics->set("t", 300);
  StreamThread a{"a"};
  StreamsAsk large = StreamThread{"b"}.heartbeat();
  large.rack_id = std::string(3'000, 'r');
  EXPECT_EQ(status_codes(bench.beat(a)),
            StatusCodes{StreamsStatusCode::kIncorrectlyPartitionedTopics});
  EXPECT_EQ(bench.beat(large).error_code, ErrorCode::kInvalidRequest);
  bench.shard->see_batch_limit(10'000);
  bench.beat(a);
  EXPECT_EQ(a.tasks.active.size(), 300U);
  bench.shard->see_batch_limit(2'000);
  EXPECT_EQ(bench.beat(large).error_code, ErrorCode::kNone);
}

TEST(StreamsTopology, ChangesOnlyWhileNoOtherMemberRuns) {
  StreamsBench bench;
  bench.topics->set("u", 1);
  StreamThread a{"a", "p", "one"}, changed{"b"}, stale{"c"};
  a.topology.epoch = changed.topology.epoch = 1;
  changed.topology.subtopologies[0].source_topics = {"u"};
  bench.beat(a);
  EXPECT_EQ(bench.beat(changed).error_code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(status_codes(bench.beat(stale)), StatusCodes{StreamsStatusCode::kStaleTopology});
  bench.leave(stale);
  bench.leave(a, kStaticLeaveEpoch);
  bench.beat(changed);
  EXPECT_EQ(changed.tasks.active, (Tasks{{"0", 0}}));
  EXPECT_EQ(bench.streams().members.size(), 1U);
}

TEST(StreamsTopology, AStaleMemberCreatesNoTopicsAndReplacesTheTopologyWhenAlone) {
  StreamsBench bench;
  StreamThread newer{.id = "a", .topology = simple_topology("theirs")};
  StreamThread stale{.id = "b", .topology = simple_topology("own")};
  newer.topology.epoch = 7;
  bench.beat(newer);
  bench.pass(kTopicOrderTimeout);
  EXPECT_EQ(bench.beat(stale).error_code, ErrorCode::kNone);
  EXPECT_FALSE(bench.order);
  bench.beat(newer);
  EXPECT_TRUE(bench.order);

  bench.leave(newer);
  stale.epoch = kJoinEpoch;
  EXPECT_EQ(status_codes(bench.beat(stale)),
            StatusCodes{StreamsStatusCode::kMissingInternalTopics});
  EXPECT_EQ(bench.order.value().topics.at(0).name, "own");
  bench.restart();
  EXPECT_EQ(bench.streams().topology->stored().epoch, 0);
}

TEST(StreamsOffsets, AcceptsAnOlderEpochOnlyForTasksOwnedSinceThen) {
  using enum ErrorCode;
  StreamsBench bench;
  StreamThread a{"a"}, b{"b"};
  bench.settle({&a, &b});
  const std::int32_t kept = a.tasks.active.begin()->partition;
  const std::int32_t moved = b.tasks.active.begin()->partition;
  struct Case {
    std::string member;
    std::int32_t epoch, partition;
    ErrorCode error, in_transaction;
  };
  const Case cases[] = {{"a", 3, moved, kNone, kNone},
                        {"a", 2, kept, kNone, kNone},
                        {"a", 1, kept, kStaleMemberEpoch, kIllegalGeneration},
                        {"a", 2, moved, kStaleMemberEpoch, kIllegalGeneration},
                        {"b", 2, moved, kStaleMemberEpoch, kIllegalGeneration},
                        {"a", 4, kept, kStaleMemberEpoch, kIllegalGeneration},
                        {"x", 3, kept, kUnknownMemberId, kUnknownMemberId},
                        {"", -1, kept, kUnknownMemberId, kNone}};
  for (const Case& each : cases) {
    SCOPED_TRACE(&each - cases);
    CommitOffsets request = commit_one("g", 5, each.epoch, each.member);
    request.partitions[0].at.partition = each.partition;
    EXPECT_EQ(bench.streams().check_commit({.version = 9}, request), each.error);
    request.producer.emplace();
    EXPECT_EQ(bench.streams().check_commit({.version = 4}, request), each.in_transaction);
  }
  const StreamsGroup& group = bench.streams();
  EXPECT_EQ(group.check_commit({.version = 8}, commit_one("g", 5, 3, "a")), kUnsupportedVersion);
  EXPECT_EQ(group.check_fetch({}), kNone);
  EXPECT_EQ(group.check_fetch({.member_id = "a", .member_epoch = 3}), kNone);
  EXPECT_EQ(group.check_fetch({.member_id = "a", .member_epoch = 2}), kStaleMemberEpoch);
  EXPECT_EQ(group.check_fetch({.member_id = "x", .member_epoch = 3}), kUnknownMemberId);
  EXPECT_TRUE(group.is_subscribed_to("t"));
  bench.leave(a);
  bench.leave(b);
  EXPECT_FALSE(group.is_subscribed_to("t"));
}

TEST(StreamsMigration, ConvertsEmptyGroupsBothWaysAndKeepsTheirOffsets) {
  StreamsBench bench(Config{.initial_rebalance_delay = {}});
  const auto expect_after_restart = [&](GroupType type) {
    bench.restart();
    EXPECT_EQ(bench.group("g")->type(), type);
    EXPECT_EQ(bench.shard->offsets().of("g").find({"t", 0})->offset, 7);
  };
  const auto join_classic = [&] {
    const Token token = bench.send(join("g"), 3);
    bench.pass(1ms);
    return bench.answer<wire::JoinGroupResponse>(token);
  };
  bench.ask<OffsetsCommitted>(commit_one("g", 7), 9);
  const auto joined = join_classic();
  bench.send(sync(joined, "g"), 3);
  StreamThread a{"a"};
  EXPECT_EQ(bench.beat(a).error_code, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(bench.describe().error_code, ErrorCode::kGroupIdNotFound);
  bench.pass(11s);
  EXPECT_EQ(bench.beat(a).error_code, ErrorCode::kNone);
  expect_after_restart(GroupType::kStreams);
  EXPECT_EQ(join_classic().error_code, ErrorCode::kInconsistentGroupProtocol);
  bench.leave(a);
  EXPECT_EQ(join_classic().error_code, ErrorCode::kNone);
  expect_after_restart(GroupType::kClassic);
}

// The members go through joins, revocations, a static restart and a leave.
void play_streams_history(StreamsBench& bench) {
  bench.topics->set("log", 4);
  bench.settings.assignor.standby_replicas = 1;
  const auto topology = simple_topology("log");
  StreamThread a{"a", "p", "one", topology}, b{"b", "q", std::nullopt, topology};
  StreamThread c{"c", "p", "one", topology}, d{"d", "r", std::nullopt, topology};
  bench.settle({&a, &b});
  bench.leave(a, kStaticLeaveEpoch);
  bench.settle({&c, &b, &d});
  bench.leave(d);
  bench.beat(b);
}

TEST(StreamsReplay, RestoresTheGroupFromAWholeOrCompactedLog) {
  StreamsBench bench;
  play_streams_history(bench);
  const StreamsGroup live = bench.streams();
  bench.restart();
  EXPECT_TRUE(bench.streams() == live);
  std::vector<Record> compacted;
  for (const Record& record : bench.log) {
    std::erase_if(compacted, [&](const Record& each) { return each.key == record.key; });
    if (record.value) compacted.push_back(record);
  }
  bench.log = compacted;
  bench.restart();
  EXPECT_TRUE(bench.streams() == live);

  // Deleting the group leaves no record that compaction would keep.
  bench.pass(45s);
  EXPECT_EQ(bench.ask<GroupDeleted>(DeleteGroup{"g"}, 2).error, ErrorCode::kNone);
  std::map<base::Bytes, bool> has_value;
  for (const Record& record : bench.log) has_value[record.key] = record.value.has_value();
  for (const auto& [key_, is_kept] : has_value) EXPECT_FALSE(is_kept);
  bench.restart();
  EXPECT_EQ(bench.group("g"), nullptr);
}

TEST(StreamsReplay, AssignsEveryTaskAfterAnyPrefixOfTheLog) {
  StreamsBench bench;
  play_streams_history(bench);
  const std::vector<Record> whole = bench.log;
  for (auto end = whole.begin(); end != whole.end(); ++end) {
    SCOPED_TRACE(end - whole.begin());
    bench.log.assign(whole.begin(), end);
    bench.restart();
    StreamThread survivor{.id = "z", .topology = simple_topology("log")};
    for (int step = 0; step < 3; ++step) {
      bench.settle({&survivor});
      bench.pass(25s);
    }
    EXPECT_EQ(survivor.tasks.active.size(), 4U);
  }
}

// tests/client/capture_streams.py wrote the file, while "a" had to give up two tasks for "b".
TEST(StreamsReplay, ContinuesARebalanceThatKafkaBegan) {
  StreamsBench bench;
  bench.topics->set("log", 4);
  bench.log = captured_records("streams.txt");
  bench.restart();
  EXPECT_EQ(bench.shard->malformed_records() + bench.shard->later_records(), 0U);
  EXPECT_EQ(bench.shard->offsets().of("g").find({"t", 0})->offset, 7);
  EXPECT_EQ(bench.streams().state_name(), "Reconciling");
  const StreamsMember revoking = *bench.streams().find("a");
  EXPECT_EQ(revoking.state, StreamsMemberState::kUnrevoked);
  // Kafka stores the same bytes for this member as we do.
  const Record ours = encode_streams({"g", "a", revoking.current_record()});
  EXPECT_TRUE(std::ranges::any_of(bench.log, [&](const Record& kafkas) {
    return kafkas.key == ours.key && kafkas.value == ours.value;
  }));

  StreamThread a{.id = "a", .epoch = revoking.epoch, .tasks = without_epochs(revoking.owned)};
  StreamThread b{.id = "b", .epoch = bench.streams().find("b")->epoch};
  bench.settle({&a, &b});
  EXPECT_EQ(a.tasks, without_epochs(revoking.owned));
  EXPECT_EQ(b.tasks, without_epochs(revoking.revoking));
  EXPECT_EQ(b.tasks.active.size(), 2U);
}

TEST(StreamsReplay, KeepsAStaticMemberForTheSessionTimeoutOfItsGroup) {
  StreamsBench bench(Config{.streams_sessions = {.timeout_by_group = {{"g", 300s}}}});
  StreamThread a{"a", "p", "one"};
  bench.beat(a);
  bench.leave(a, kStaticLeaveEpoch);
  bench.restart();
  bench.pass(299s);
  EXPECT_FALSE(bench.streams().is_empty());
  bench.pass(1s);
  EXPECT_TRUE(bench.streams().is_empty());
}

TEST(StreamsReplay, FreesTheIdOfAGroupFromKafkaWhileTheFeatureIsOff) {
  StreamsBench off(Config{.initial_rebalance_delay = {}, .has_streams_groups = false});
  off.log = captured_records("streams.txt");
  off.restart();
  EXPECT_EQ(off.shard->offsets().of("g").find({"t", 0})->offset, 7);
  EXPECT_EQ(off.ask<OffsetsCommitted>(commit_one("g", 8), 9).partitions.at(0).error,
            ErrorCode::kNone);
  const Token token = off.send(join("g"), 3);
  off.pass(1ms);
  EXPECT_EQ(off.answer<wire::JoinGroupResponse>(token).error_code, ErrorCode::kNone);

  // The Streams group does not come back with the feature.
  StreamsBench on;
  on.log = off.log;
  on.restart();
  EXPECT_EQ(on.group("g")->type(), GroupType::kClassic);
  EXPECT_EQ(on.shard->offsets().of("g").find({"t", 0})->offset, 8);
}

TEST(StreamsReplay, GivesWayToAClassicGroupThatWasStoredLater) {
  StreamsBench bench;
  bench.log = captured_records("streams.txt");
  ClassicGroup later("g");
  later.protocol_type = "consumer";
  bench.log.push_back(encode_group(later));
  bench.restart();
  EXPECT_EQ(bench.group("g")->type(), GroupType::kClassic);
  EXPECT_EQ(bench.shard->offsets().of("g").find({"t", 0})->offset, 7);
}

TEST(StreamsReplay, TellsDamageFromRecordsOfALaterRelease) {
  Record record = encode_streams({"g", "", wire::StreamsGroupMetadataValue{.epoch = 5}});
  EXPECT_EQ(record.key,
            (base::Bytes{std::byte{0}, std::byte{17}, std::byte{0}, std::byte{1}, std::byte{'g'}}));
  base::Bytes& value = *record.value;
  EXPECT_TRUE(std::holds_alternative<StreamsRecord>(decode_record(record.key, value)));
  value.pop_back();
  EXPECT_TRUE(std::holds_alternative<MalformedRecord>(decode_record(record.key, value)));
  value[1] = std::byte{1};
  EXPECT_TRUE(std::get<UnknownRecord>(decode_record(record.key, value)).is_later);
}

}  // namespace
}  // namespace broker::group::testing
