// A follower whose leader lacks committed records, and a batch that only looks like a retry.
#include <gtest/gtest.h>

#include "broker/partition/test_replicas.h"
#include "common/io/reserve_disk.h"

namespace broker {
namespace {

// Replicas 1 and 2 have committed "a" and "b". Replica 3 has only "a", and leads all the same.
class TruncationGuard : public testing::Test {
 protected:
  TruncationGuard() {
    commit(1, "a", {2, 3});
    replicas.role.set.isr = {base::BrokerId(1), base::BrokerId(2)};
    ++replicas.role.set.partition_epoch;
    replicas.announce();
    replicas.world.run_for(std::chrono::seconds(11));  // until 3 does not count as caught up
    commit(1, "b", {2});
    replicas.role.set.isr = {base::BrokerId(3)};
    replicas.elect(3);
  }
  void commit(int leader, const std::string& value, const std::vector<int>& followers) {
    replicas.append(replicas.at(leader), value);
    replicas.flush(replicas.at(leader));
    for (const int id : followers) replicas.catch_up(replicas.at(id));
  }
  void fetch_with(std::optional<base::LeaderEpoch> protected_from) {
    replicas.role.protected_from = protected_from;
    replicas.announce();
    replicas.fetch(follower);
  }

  sim::SimDisk disk_of_reserve{1};
  io::ReserveDisk reserve{disk_of_reserve, "/", [] {}};
  test::Replicas replicas{1};
  test::Replica& follower = replicas.at(2);
};

// Goal: the follower keeps the record, and says that it could replace the leader.
TEST_F(TruncationGuard, KeepsCommittedRecords) {
  fetch_with(base::LeaderEpoch(0));
  EXPECT_EQ(replicas.last.kind, Followed::Kind::kFailed);
  EXPECT_EQ(follower.content().size(), 2U);
  EXPECT_EQ(follower.partition->follower.divergence(),
            (Divergence{.leader_epoch = base::LeaderEpoch(1), .leader_is_behind = true}));
}

// Goal: a follower on a full disk truncates too, because those records may be what fills it.
TEST_F(TruncationGuard, TruncatesOnAFullDisk) {
  follower.directory->health().protect(reserve);
  follower.directory->health().note_full();
  fetch_with(base::LeaderEpoch(1));
  EXPECT_EQ(follower.content().size(), 1U);
}

// Goal: once the leader has committed other records, nobody may be replaced automatically.
TEST_F(TruncationGuard, ReportsTwoHistories) {
  replicas.announce();
  commit(3, "c", {});
  fetch_with(base::LeaderEpoch(0));
  EXPECT_EQ(follower.content().at(1), "b");
  EXPECT_EQ(follower.partition->follower.divergence(),
            (Divergence{.leader_epoch = base::LeaderEpoch(1), .leader_is_behind = false}));
}

// Goal: an unclean election on record gives the records up, also in the checkpoint.
TEST_F(TruncationGuard, YieldsToAnUncleanElection) {
  follower.checkpoint();
  fetch_with(base::LeaderEpoch(1));
  EXPECT_EQ(replicas.last.kind, Followed::Kind::kTruncated);
  EXPECT_EQ(follower.content().size(), 1U);
  EXPECT_EQ(follower.partition->follower.divergence(), std::nullopt);
  EXPECT_EQ(follower.directory->high_watermark_of({"t", 0}), base::Offset(1));
}

// Goal: below the feature version that records elections, followers truncate as they always did.
TEST_F(TruncationGuard, IsOffWhileElectionsAreNotRecorded) {
  fetch_with(std::nullopt);
  EXPECT_EQ(replicas.last.kind, Followed::Kind::kTruncated);
}

// Goal: a leader's uncommitted tail does not hide that it lacks a later, committed epoch.
TEST(TruncationGuardWithATail, JudgesTheOffsetThatItWouldTruncateTo) {
  test::Replicas replicas(1);
  test::Replica &stale = replicas.at(1), &complete = replicas.at(2);
  for (const char* value : {"x", "y", "z"}) replicas.append(stale, value);
  replicas.flush(stale);
  replicas.fetch(complete, 1);
  replicas.role.protected_from = base::LeaderEpoch(0);
  replicas.role.set.isr = {base::BrokerId(2)};
  replicas.elect(2);
  replicas.announce();
  replicas.append(complete, "b");
  replicas.flush(complete);
  replicas.role.set.isr = {base::BrokerId(1), base::BrokerId(2)};
  replicas.elect(1);
  replicas.announce();
  replicas.fetch(complete);
  EXPECT_EQ(complete.content(), (std::map<std::int64_t, std::string>{{0, "x"}, {1, "b"}}));
  EXPECT_TRUE(complete.partition->follower.divergence());
}

// Goal: only the batch that is in the log is acknowledged as a duplicate.
TEST(Duplicate, MustBeTheBatchInTheLog) {
  test::Replicas replicas(1);
  const auto append = [&](const std::string& value, base::WallMs time) {
    record::BatchBuilder builder({.producer_id = base::ProducerId(7),
                                  .producer_epoch = base::ProducerEpoch(0),
                                  .base_sequence = 0});
    builder.add(time, std::nullopt, base::as_bytes(value));
    base::Bytes bytes = builder.build();
    BatchAppend batch{.batch = bytes};
    replicas.leader().partition->append(batch, 1000);
    return batch.error;
  };
  EXPECT_EQ(append("first", 1000), wire::ErrorCode::kNone);
  EXPECT_EQ(append("first", 2000), wire::ErrorCode::kNone);
  EXPECT_EQ(append("other", 1000), wire::ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(replicas.leader().content().size(), 1U);
}

}  // namespace
}  // namespace broker
