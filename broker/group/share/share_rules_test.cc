#include <gtest/gtest.h>

#include <algorithm>

#include "broker/group/record_codec.h"
#include "broker/group/share/test_shares.h"

namespace broker::group::testing {
namespace {

using ShareNames = ShareBench::Names;

// Goal: partitions are assigned only once they are initialized, and the member is asked back soon.
TEST(ShareGroup, AssignsPartitionsOnceTheyAreInitialized) {
  ShareBench bench;
  const auto joined = bench.share_beat("a", ShareNames{"t"});
  EXPECT_EQ(joined.member_epoch, 2);
  EXPECT_TRUE(joined.assignment->topic_partitions.empty());
  EXPECT_EQ(joined.heartbeat_interval_ms, 100);
  EXPECT_FALSE(bench.share_beat("a").assignment);
  EXPECT_EQ(bench.orders.size(), 1U);
  bench.finish_order();
  EXPECT_EQ(bench.share_beat("a").member_epoch, 3);
  EXPECT_EQ(bench.told["a"].size(), 4U);
  bench.pass(3s);
  EXPECT_EQ(bench.share_beat("a").heartbeat_interval_ms, 5'000);
}

// Goal: each wrong heartbeat gets Kafka's error and changes nothing. Method: a table, against a
// full group whose member is in epoch 3 after epoch 2.
TEST(ShareGroup, RefusesWrongHeartbeats) {
  ShareBench bench({.share_group_size_max = 1, .batch_bytes_max = 2'000});
  bench.topics->set("wide", 1'000);
  bench.join_and_settle("a");
  bench.ask<OffsetsCommitted>(commit_one("classic", 1), 8);
  const ShareNames t{"t"};
  const std::pair<wire::ShareGroupHeartbeatRequest, ErrorCode> cases[] = {
      {{"", "a", 0, {}, t}, ErrorCode::kInvalidRequest},
      {{"g", "", 0, {}, t}, ErrorCode::kInvalidRequest},
      {{"g", std::string(37, 'x'), 0, {}, t}, ErrorCode::kInvalidRequest},
      {{"g", "a", 0, "", t}, ErrorCode::kInvalidRequest},
      {{"g", "a", -2}, ErrorCode::kInvalidRequest},
      {{"g", "a", 0}, ErrorCode::kInvalidRequest},
      {{"g", "a", 3, {}, ShareNames{std::string(3'000, 'x')}}, ErrorCode::kInvalidRequest},
      {{"g", "a", 3, {}, ShareNames{"wide"}}, ErrorCode::kInvalidRequest},
      {{"missing", "a", 3}, ErrorCode::kGroupIdNotFound},
      {{"missing", "a", -1}, ErrorCode::kGroupIdNotFound},
      {{"classic", "a", 0, {}, t}, ErrorCode::kGroupIdNotFound},
      {{"g", "b", -1}, ErrorCode::kUnknownMemberId},
      {{"g", "b", 0, {}, t}, ErrorCode::kGroupMaxSizeReached},
      {{"g", "a", 4}, ErrorCode::kFencedMemberEpoch},
      {{"g", "a", 1}, ErrorCode::kFencedMemberEpoch},
      {{"g", "a", 2}, ErrorCode::kNone},
      {{"g", "a", 0, {}, t}, ErrorCode::kNone},
  };
  const std::size_t records = bench.log.size();
  for (const auto& [request, error] : cases) {
    const auto response = bench.share_beat(request);
    EXPECT_EQ(response.error_code, error) << request.group_id << " " << request.member_epoch;
    EXPECT_EQ(response.assignment.has_value(), error == ErrorCode::kNone);
  }
  EXPECT_EQ(bench.log.size(), records);
}

// Goal: the partitions of a silent member go to the others, also after a move of the coordinator.
TEST(ShareGroup, ExpiresSilentMembers) {
  ShareBench bench;
  bench.join_and_settle("a");
  bench.join_and_settle("b");
  bench.restart();
  bench.pass(44s);
  bench.share_beat("a");
  EXPECT_EQ(bench.told["a"].size(), 2U);
  bench.pass(1s);
  bench.share_beat("a");
  EXPECT_EQ(bench.told["a"].size(), 4U);
  EXPECT_EQ(bench.share_beat("b").error_code, ErrorCode::kUnknownMemberId);
}

// Goal: a new member waits for the assignment interval, but a dropped topic is taken away at once.
TEST(ShareGroup, KeepsTheAssignmentInterval) {
  ShareBench bench;
  bench.topics->set("u", 1);
  bench.join_and_settle("a");
  bench.timing.assignment_interval = 1s;
  bench.join_and_settle("b");
  EXPECT_TRUE(bench.told["b"].empty());
  bench.pass(1s);
  bench.share_beat("b");
  EXPECT_EQ(bench.told["b"].size(), 2U);
  bench.share_beat("b", ShareNames{"u"});
  EXPECT_TRUE(bench.told["b"].empty());
}

// Goal: the assignment follows a topic that grows, is deleted, and is created again.
TEST(ShareGroup, FollowsItsTopics) {
  ShareBench bench;
  bench.join_and_settle("a");
  for (const std::int32_t count : {6, 0, 2}) {
    bench.topics->set("t", count);
    bench.share_beat("a");
    bench.finish_orders();
    bench.share_beat("a");
    EXPECT_EQ(std::ssize(bench.told["a"]), count);
    EXPECT_EQ(bench.ask<SharePartitionsListed>(ListSharePartitions{"g"}, 0).partitions,
              bench.told["a"]);
  }
}

// Goal: the group is described and listed, and the requests of other types leave it alone.
TEST(ShareGroup, IsSeparateFromOtherTypes) {
  ShareBench bench;
  bench.join_and_settle("a");
  const auto described = bench.ask<DescribedShareGroup>(DescribeShareGroup{"g"}, 1).group;
  EXPECT_EQ(described.group_state, "Stable");
  EXPECT_EQ(described.members.at(0).assignment.topic_partitions.at(0).topic_name, "t");
  bench.leave("a");
  bench.pass(24h);  // A share group does not expire.
  EXPECT_EQ(bench.ask<ListedGroups>(ListGroups{{"Empty"}, {"share"}}, 5).groups.size(), 1U);
  EXPECT_EQ(bench.ask<wire::JoinGroupResponse>(join("g"), 9).error_code,
            ErrorCode::kInconsistentGroupProtocol);
  EXPECT_EQ(bench.beat(TestMember{"c"}.joining()).error_code, ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(bench.ask<OffsetsCommitted>(commit_one("g", 1), 8).partitions.at(0).error,
            ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(bench.ask<FetchedOffsets>(FetchOffsets{"g", true}, 8).error,
            ErrorCode::kGroupIdNotFound);
}

// Goal: a replay gives the live state, also after compaction has kept only each key's last record.
TEST(ShareGroup, IsReplayedFromACompactedLog) {
  ShareBench bench;
  for (const char* member : {"a", "b", "c"}) bench.join_and_settle(member);
  bench.leave("b");
  bench.share_beat({"g", "a", bench.epochs["a"], "rack"});
  const ShareGroup live = *bench.shares();
  bench.restart();
  EXPECT_TRUE(*bench.shares() == live);
  const std::vector<Record> whole = std::exchange(bench.log, {});
  for (auto it = whole.begin(); it != whole.end(); ++it) {
    const bool is_last =
        std::ranges::find(it + 1, whole.end(), it->key, &Record::key) == whole.end();
    if (is_last && it->value) bench.log.push_back(*it);
  }
  bench.restart();
  EXPECT_TRUE(*bench.shares() == live);
}

// Goal: a group that an earlier release created under the ID of Kafka's share group survives, and
// the share group's records are deleted once. Method: the logs of two shards are concatenated.
TEST(ShareGroup, YieldsItsIdToALaterGroup) {
  for (const bool has_member : {false, true}) {
    ShareBench earlier_release;
    earlier_release.ask<OffsetsCommitted>(commit_one("g", 7), 8);
    if (has_member) earlier_release.beat(TestMember{"c"}.joining());
    ShareBench bench;
    bench.join_and_settle("a");
    bench.log.insert(bench.log.end(), earlier_release.log.begin(), earlier_release.log.end());
    bench.restart();
    EXPECT_EQ(bench.group("g")->type(), has_member ? GroupType::kConsumer : GroupType::kClassic);
    const Record last = bench.log.back();
    EXPECT_TRUE(std::get<ShareRecord>(decode_record(last.key, std::nullopt)).ends_group());
    const std::size_t records = bench.log.size();
    bench.restart();
    EXPECT_EQ(bench.log.size(), records);
    EXPECT_EQ(bench.ask<FetchedOffsets>(FetchOffsets{"g", true}, 8).partitions.at(0).offset, 7);
  }
}

// Goal: members that join soon after a costly assignment share the next one.
TEST(ShareGroup, PausesAfterALargeAssignment) {
  ShareBench bench;
  bench.timing.assignment_interval = 0s;
  bench.topics->set("t", 3'000);
  bench.join_and_settle("a");
  bench.join_and_settle("b");
  EXPECT_TRUE(bench.told["b"].empty());
  bench.pass(100ms);
  bench.share_beat("b");
  EXPECT_EQ(bench.told["b"].size(), 1'500u);
}

// Goal: after a failover, a member has the session timeout of its group to send a heartbeat.
TEST(ShareGroup, ResumesSessionsWithTheTimeoutOfTheGroup) {
  ShareBench bench({.share_sessions = {.timeout_by_group = {{"g", 60s}}}});
  bench.join_and_settle("a");
  bench.restart();
  bench.pass(59s);
  EXPECT_FALSE(bench.group("g")->is_empty());
  bench.pass(1s);
  EXPECT_TRUE(bench.group("g")->is_empty());
}

}  // namespace
}  // namespace broker::group::testing
