#include "broker/group/epochs/epoch_group.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>

#include "broker/group/consumer/test_consumers.h"
#include "broker/group/epochs/topics_hash.h"

namespace broker::group::testing {
namespace {

// Goal: only a change of the group's own topics raises its epoch, and an idle group computes no
// hash. Method: change another topic and then a subscribed one, and count the computations.
TEST(EpochGroup, RaisesTheEpochOnlyWhenItsTopicsOrMembersChange) {
  TestTopics topics;
  topics.set("t", 2);
  ConsumerGroup group("g");
  int computed = 0;
  const auto raises_epoch = [&](bool members_changed) {
    const auto hash = group.plan_next_epoch(members_changed, topics, {}, [&] {
      ++computed;
      return topics_hash({"t"}, false, topics);
    });
    group.metadata_hash = hash.value_or(group.metadata_hash);
    return hash.has_value();
  };
  EXPECT_TRUE(raises_epoch(false));
  EXPECT_FALSE(raises_epoch(false));
  EXPECT_EQ(computed, 1);
  topics.set("other", 1);
  EXPECT_FALSE(raises_epoch(false));
  topics.set("t", 3);
  EXPECT_TRUE(raises_epoch(false));
  EXPECT_TRUE(raises_epoch(true));
}

// Goal: the stored hash stays the same between releases, or every group would rebalance after an
// upgrade. Method: compare with FNV-1a over the name, the ID and the partition count.
TEST(TopicsHash, IsStable) {
  TestTopics topics;
  topics.set("t", 2);
  EXPECT_EQ(topics_hash({"missing", "t"}, false, topics), 2967112053795480382);
}

// Goal: a member may be one response behind, and no more. Method: epochs around its own two.
TEST(EpochGroup, AcceptsTheCurrentAndThePreviousMemberEpoch) {
  const ConsumerMember member{.id = "a", .epoch = 7, .previous_epoch = 4};
  EXPECT_EQ(match_epoch(member, 7), EpochMatch::kCurrent);
  EXPECT_EQ(match_epoch(member, 4), EpochMatch::kPrevious);
  for (const std::int32_t epoch : {3, 5, 8})
    EXPECT_EQ(match_epoch(member, epoch), EpochMatch::kFenced) << epoch;
}

// Goal: an instance ID belongs to its newest member, also when the old member's tombstone comes
// later in a compacted log. Method: apply the records in that order.
TEST(GroupWithMembers, KeepsTheInstanceIdOfASuccessor) {
  ConsumerGroup group("g");
  for (const char* id : {"old", "new"}) {
    group.apply(
        {.group_id = "g", .name = id, .value = member_metadata_of({.id = id, .instance_id = "i"})});
  }
  EXPECT_EQ(group.check_member("old", "i"), ErrorCode::kFencedInstanceId);
  group.apply({.group_id = "g", .name = "old", .value = ConsumerRecord::MemberMetadata{}});
  group.check_invariants();
  EXPECT_EQ(group.check_member("new", "i"), ErrorCode::kNone);
  EXPECT_EQ(group.check_member("new", "other"), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(group.check_member("old", std::nullopt), ErrorCode::kUnknownMemberId);
}

// Goal: the wait for a target follows the default, the group's own interval and its size. Method:
// ask just before and at each expected time.
TEST(AssignmentPacer, WaitsForTheIntervalOrTheSizeOfTheGroup) {
  const base::Instant start{};
  AssignmentPacer pacer;
  EXPECT_FALSE(pacer.must_wait(1, 1s, start));
  pacer.on_target_computed(start);
  EXPECT_TRUE(pacer.must_wait(1, 1s, start + 999ms));
  EXPECT_FALSE(pacer.must_wait(1, 1s, start + 1s));
  pacer.set_interval(0s);
  EXPECT_FALSE(pacer.must_wait(200, 1s, start));
  EXPECT_TRUE(pacer.must_wait(1'200, 1s, start + 99ms));
  EXPECT_FALSE(pacer.must_wait(1'200, 1s, start + 100ms));
}

TEST(AssignmentPacer, WaitsLongerAfterACostlyTarget) {
  const base::Instant start{};
  AssignmentPacer pacer;
  pacer.on_target_computed(start, 21'000);
  EXPECT_TRUE(pacer.must_wait(2, 0s, start + 999ms));
  EXPECT_FALSE(pacer.must_wait(2, 0s, start + 1s));
  pacer.on_target_computed(start, 1'000'000);
  EXPECT_FALSE(pacer.must_wait(2, 0s, start + 5s));
  pacer.on_target_computed(start, 1'000);
  EXPECT_FALSE(pacer.must_wait(2, 0s, start));
}

// Goal: heartbeats are fast only while that helps. Method: each kind of member at several times
// after a target.
TEST(AssignmentPacer, ShortensHeartbeatsDuringARebalance) {
  const HeartbeatTiming timing{.normal_interval = 5s,
                               .fast_interval = 500ms,
                               .fast_members_max = 1'000,
                               .fast_for_all = 2s,
                               .fast_for_lagging = 30s,
                               .default_assignment_interval = 4s};
  const base::Instant start{};
  AssignmentPacer pacer;
  const auto interval = [&](MemberProgress progress, base::Duration since,
                            std::size_t members = 1) {
    return pacer.heartbeat_interval(timing, members, progress, start + since);
  };
  EXPECT_EQ(interval(MemberProgress::kLagging, 0s), 5s);
  pacer.on_target_computed(start);
  EXPECT_EQ(interval(MemberProgress::kDone, 1s), 500ms);
  EXPECT_EQ(interval(MemberProgress::kDone, 1s, 4'000), 2s);
  EXPECT_EQ(interval(MemberProgress::kDone, 2s), 5s);
  EXPECT_EQ(interval(MemberProgress::kLagging, 29s), 500ms);
  EXPECT_EQ(interval(MemberProgress::kLagging, 30s), 5s);
  EXPECT_EQ(interval(MemberProgress::kAwaitsTarget, 1s), 3s);
}

}  // namespace
}  // namespace broker::group::testing
