#include "broker/replica/gap_rules.h"

#include <gtest/gtest.h>

#include <memory>

#include "broker/replica/leadership.h"

namespace broker {
namespace {

using base::Offset;

Compacted compacted(int clean_end, int removed_end) {
  return {Offset(clean_end), Offset(removed_end)};
}

// Goal: a log may go on with another one that has removed only what the first has applied.
TEST(GapRules, JoinLogsUnlessARemovalWouldBeMissed) {
  const LogJoint joint{Offset(50)};
  EXPECT_TRUE(may_join_logs(compacted(0, 0), joint, compacted(90, 50)));
  EXPECT_FALSE(may_join_logs(compacted(59, 0), joint, compacted(90, 60)));
  EXPECT_TRUE(may_join_logs(compacted(60, 0), joint, compacted(90, 60)));
  const LogJoint in_transaction{Offset(50), true};
  EXPECT_TRUE(may_join_logs(compacted(0, 0), in_transaction, compacted(90, 50)));
  EXPECT_FALSE(may_join_logs(compacted(90, 0), in_transaction, compacted(90, 60)));
}

// Goal: copied records are compacted again, and their missing tombstones count as removed here.
TEST(GapRules, AFilledLogIsAsCompactedAsItsParts) {
  const auto filled = [](Compacted own, Compacted other) {
    const Compacted result = after_filling(own, other, Offset(20), Offset(30));
    return std::pair(result.clean_end.value(), result.removed_end.value());
  };
  EXPECT_EQ(filled(compacted(90, 5), compacted(0, 0)), std::pair(20L, 5L));
  EXPECT_EQ(filled(compacted(90, 5), compacted(25, 15)), std::pair(25L, 5L));
  EXPECT_EQ(filled(compacted(70, 5), compacted(90, 80)), std::pair(70L, 30L));
}

// Goal: a follower with a gap is not in sync, however far it has fetched.
TEST(GapRules, AFollowerWithAGapIsNotInSync) {
  const base::BrokerId self(1);
  const base::BrokerId other(2);
  const base::BrokerEpoch epoch(1);
  const auto live = std::make_shared<const LiveBrokers>(LiveBrokers{{self, epoch}, {other, epoch}});
  for (const bool is_member : {false, true}) {
    ReplicaSet set{.replicas = {self, other}, .isr = {self}};
    if (is_member) set.isr.push_back(other);
    Leadership led({.self = self}, set, live, Offset(9), Offset(9), {});
    for (const bool has_gap : {true, false}) {
      led.on_fetch({.id = other, .epoch = epoch, .offset = Offset(9), .has_gap = has_gap}, {});
      EXPECT_EQ(led.wants_change(), is_member == has_gap);
    }
  }
}

}  // namespace
}  // namespace broker
