// Two leaders of a compacted mirror have copied the same offsets, one before and one after the
// source compacted them.
#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>

#include "broker/partition/test_replicas.h"

namespace broker {
namespace {

class MirrorCopies : public testing::Test {
 protected:
  MirrorCopies() {
    replicas.config->compacts = true;
    replicas.role.is_mirror = true;
    replicas.role.protected_from = base::LeaderEpoch(0);
    replicas.role.set.leader_epoch = base::LeaderEpoch(100);
    replicas.announce();
    copy({0});
    for (const int id : {2, 3, 2, 3}) replicas.catch_up(replicas.at(id));
  }

  // The leader copies a batch of one record at each of these offsets.
  void copy(std::initializer_list<std::int64_t> offsets, std::int32_t epoch = 3) {
    for (const std::int64_t offset : offsets) {
      record::BatchBuilder builder(
          {.base_offset = base::Offset(offset), .leader_epoch = base::LeaderEpoch(epoch)});
      builder.add(1000, std::nullopt, base::as_bytes("v"));
      const base::Bytes batch = builder.build();
      replicas.leader().partition->mirror.take_from_source(
          {.leader_epoch = replicas.role.set.leader_epoch,
           .records = batch,
           .log_start = base::Offset(0)});
    }
    replicas.flush(replicas.leader());
  }

  // Returns whether the first leader ends up with the second one's log.
  bool agree(std::initializer_list<std::int64_t> first,
             std::initializer_list<std::int64_t> second) {
    copy(first);
    replicas.elect(2);
    replicas.announce();
    copy(second);
    replicas.catch_up(replicas.at(1));
    return !replicas.world.failed() && replicas.at(1).content() == replicas.at(2).content();
  }

  test::Replicas replicas{1};
};

TEST_F(MirrorCopies, AFollowerTakesWhatItsCopyLacks) { EXPECT_TRUE(agree({1, 3}, {1, 2, 3})); }

TEST_F(MirrorCopies, AFollowerDropsWhatTheLeadersCopyLacks) {
  EXPECT_TRUE(agree({1, 2, 3}, {1, 3, 4}));
}

TEST_F(MirrorCopies, AFollowerDropsWhatTheLeaderHasNotCopied) {
  EXPECT_TRUE(agree({1, 2, 3}, {1}));
}

TEST_F(MirrorCopies, AreComparedAfterCompactionIsTurnedOff) {
  replicas.config->compacts = false;
  EXPECT_TRUE(agree({1, 2, 3}, {1, 3, 4}));
}

// Goal: a follower does not ask for records that its leader may have only in the bucket.
TEST_F(MirrorCopies, AreNotComparedOnATieredTopic) {
  copy({1, 2});
  replicas.config->compacts = false;
  replicas.config->remote_storage_enable = true;
  replicas.elect(2);
  replicas.announce();
  EXPECT_EQ(replicas.at(1).partition->follower.follow_state().fetch_offset, base::Offset(3));
}

// Goal: a follower acknowledges nothing while it shows an epoch that the leader has since passed.
TEST_F(MirrorCopies, AreComparedIfTheLeaderCopiesTheLaterEpoch) {
  copy({1, 2, 3}, 4);
  replicas.elect(2);
  replicas.announce();
  PartitionFollower& follower = replicas.at(1).partition->follower;
  const FollowState state = follower.follow_state();
  follower.take_from_leader({.leader_epoch = state.leader_epoch,
                             .fetch_offset = state.fetch_offset,
                             .diverging = EpochEnd{base::LeaderEpoch(3), base::Offset(1)}});
  EXPECT_EQ(follower.follow_state().epoch_end.end, base::Offset(1));
  copy({1, 3}, 4);
  replicas.catch_up(replicas.at(3));
  replicas.fetch(replicas.at(1));
  EXPECT_EQ(replicas.at(2).partition->bounds().visible, base::Offset(1));
  replicas.catch_up(replicas.at(1));
  EXPECT_EQ(replicas.at(1).content(), replicas.at(2).content());
}

// Goal: equal copies are not truncated, since the follower may be elected next.
TEST_F(MirrorCopies, AFollowerKeepsAnEqualCopy) {
  EXPECT_TRUE(agree({1, 3}, {1, 3, 4}));
  EXPECT_EQ(replicas.at(1).partition->with_log(
                [](Log& log) { return log.compaction_view(false)->truncations; }),
            0U);
}

// Goal: an answer without records does not say that the leader has none.
TEST_F(MirrorCopies, AFullResponseTruncatesNothing) {
  copy({1, 2});
  replicas.elect(2);
  replicas.announce();
  copy({1, 2});
  PartitionFollower& follower = replicas.at(1).partition->follower;
  const FollowState state = follower.follow_state();
  EXPECT_EQ(state.fetch_offset, base::Offset(1));
  const Followed followed = follower.take_from_leader({.leader_epoch = state.leader_epoch,
                                                       .fetch_offset = state.fetch_offset,
                                                       .high_watermark = base::Offset(1)});
  EXPECT_EQ(followed.kind, Followed::Kind::kNothing);
}

// Goal: a restarted leader that lacks records learns of them during the comparison too.
TEST_F(MirrorCopies, ALeaderWithLessHandsOver) {
  copy({1, 2});
  replicas.at(2).crash();
  replicas.at(2).trust_at_boot = LogTrust::kUnconfirmed;
  replicas.at(2).boot(30);
  replicas.role.set.isr = {base::BrokerId(2)};
  replicas.role.set.elr = {base::BrokerId(1)};
  replicas.elect(2);
  replicas.announce();
  replicas.fetch(replicas.at(1));
  EXPECT_EQ(replicas.at(1).content().size(), 3U);
  EXPECT_EQ(replicas.at(2).partition->isr.take_proposal(replicas.world.now()).value().isr.at(0).id,
            base::BrokerId(1));
}

}  // namespace
}  // namespace broker
