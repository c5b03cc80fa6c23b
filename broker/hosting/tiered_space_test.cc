// Which segments of a tiered log go as its disk fills, and what a move to another disk keeps.
#include "broker/hosting/tiered_space.h"

#include <gtest/gtest.h>

#include "broker/hosting/replica_copy.h"
#include "broker/partition/test_tiers.h"
#include "broker/partition/tier_state.h"

namespace broker {
namespace {

using namespace std::chrono_literals;
using base::Offset;
using config::WhenFull;

// Goal: only copied segments go, unless the topic chose drop-oldest and its leader has waited.
// Method: a table of policies and roles. Offsets below 4 of 9 are copied, and the disk stays full.
TEST(TieredSpace, FreesCopiedSegmentsBeforeItDropsOthers) {
  struct Case {
    WhenFull policy;
    int broker;
    std::int64_t dropped_below;
  };
  for (const Case& each : {Case{WhenFull::kRefuse, 1, 0}, Case{WhenFull::kDropOldest, 2, 0},
                           Case{WhenFull::kDropOldest, 1, 6}}) {
    test::TieredReplicas replicas;
    replicas.config->remote_when_full = each.policy;
    replicas.commit(9);
    replicas.set_copied(4);
    test::Replica& replica = replicas.at(each.broker);
    TieredSpace space(replica.disk, replica.diag, 30s);
    const base::WallMs start = replica.clock.wall_ms();
    // Returns the local start offset and the offset below which records are to be dropped.
    const auto round = [&](base::WallMs after_ms) {
      TieredSpace::Replica one{.partition = replica.partition.get()};
      space.free(*replica.directory, {&one, 1}, start + after_ms);
      replica.partition->with_log([](Log& log) { (void)log.take_removals(); });
      return std::pair(replica.partition->bounds().local_start.value(), one.drop_below.value());
    };
    using Result = std::pair<std::int64_t, std::int64_t>;
    EXPECT_EQ(round(0), Result(0, 0));
    replica.directory->health().note_full();
    EXPECT_EQ(round(0), Result(2, 0));
    EXPECT_EQ(round(1), Result(4, 0));
    EXPECT_EQ(round(59'999), Result(4, 0));
    EXPECT_EQ(round(60'000), Result(4, each.dropped_below));
    EXPECT_EQ(space.stats().dropped_records.value(), each.dropped_below);
    EXPECT_GT(space.stats().freed_early_bytes.value(), 0u);
  }
}

// Goal: a disk that is full to the last byte can free a segment that is closed only then. Method: a
// follower hears that all of its one segment is copied, and has only its reserve to write with.
TEST(TieredSpace, FreesTheActiveSegmentOfAFullDisk) {
  test::TieredReplicas replicas;
  test::Replica& two = replicas.at(2);
  two.disk.traits.headroom_bytes = 64 << 10;
  two.crash();
  two.boot(20);
  replicas.announce();
  replicas.commit(2);
  replicas.set_copied(2);
  const io::Space before = two.disk.space("/").value();
  two.disk.faults.capacity_bytes = before.total_bytes - before.free_bytes;
  two.directory->measure_space();
  ASSERT_TRUE(two.directory->health().full());
  two.partition->tiers.roll_for_upload(two.clock.wall_ms());
  replicas.world.run_for(1s);
  ASSERT_TRUE(two.partition->with_log([](Log& log) { return log.has_unsealed_segment(); }));
  TieredSpace::Replica one{.partition = two.partition.get()};
  TieredSpace(two.disk, two.diag, 30s).free(*two.directory, {&one, 1}, two.clock.wall_ms());
  EXPECT_FALSE(two.partition->with_log([](Log& log) { return log.take_removals().empty(); }));
  EXPECT_EQ(two.partition->bounds().local_start, Offset(2));
}

// Goal: copied segments are freed on a full disk that has no reserve, and a crash keeps both
// starts.
TEST(TieredSpace, FreesCopiedSegmentsWithoutAReserve) {
  test::TieredReplicas replicas;
  test::Replica& two = replicas.at(2);
  two.disk.traits.headroom_bytes = 64 << 10;
  two.crash();
  two.boot(20);
  replicas.announce();
  replicas.commit(9);
  replicas.set_copied(4);
  const auto fill = [&] {
    const io::Space space = two.disk.space("/").value();
    two.disk.faults.capacity_bytes = space.total_bytes - space.free_bytes;
  };
  // Another process takes each piece of the reserve that is released.
  (void)two.directory->health().with_reserve([&] {
    fill();
    return two.disk.replace_file("/other", "x");
  });
  ASSERT_EQ(two.disk.read_file("/data/.moldau-reserve").value_or(""), "");
  two.directory->health().note_full();
  TieredSpace::Replica one{.partition = two.partition.get()};
  TieredSpace(two.disk, two.diag, 30s).free(*two.directory, {&one, 1}, two.clock.wall_ms());
  EXPECT_EQ(two.partition->bounds().local_start, Offset(2));
  EXPECT_FALSE(two.disk.exists("/data/t-0/00000000000000000000.log"));
  EXPECT_EQ(read_local_start(two.disk, "/data/t-0").value().local_start, Offset(2));
  two.disk.faults.capacity_bytes.reset();
  two.crash();
  two.boot(21);
  EXPECT_EQ(two.partition->bounds().start, Offset(0));
  EXPECT_EQ(two.partition->bounds().local_start, Offset(2));
}

// The leader has space and 13 records. Its followers have left the ISR, and it needs one of them.
class StalledLeader : public test::TieredReplicas {
 public:
  StalledLeader() {
    config->remote_when_full = WhenFull::kDropOldest;
    commit(13);
    config = std::make_shared<config::TopicConfig>(*config);
    config->min_insync_replicas = 2;
    apply_config();
    shrink_isr(2);
    shrink_isr(3);
  }
  // Hosting looks every 5 seconds. Returns the leader's log start offset afterwards.
  std::int64_t start_after(int seconds) {
    test::Replica& one = at(1);
    for (int i = 0; i < seconds; i += 5) {
      TieredSpace::Replica replica{.partition = one.partition.get(), .full_followers = full};
      space_.free(*one.directory, {&replica, 1}, one.clock.wall_ms() + (passed_ms_ += 5'000));
      one.partition->with_log(
          [&](Log& log) { ASSERT_TRUE(log.advance_start(replica.drop_below)); });
      for (int fetches = 0; follower_fetches && fetches < 2; ++fetches) fetch(at(2));
    }
    return one.partition->bounds().start.value();
  }

  std::vector<base::BrokerId> full{base::BrokerId(2)};
  bool follower_fetches = true;

 private:
  TieredSpace space_{at(1).disk, at(1).diag, 30s};
  base::WallMs passed_ms_ = 0;
};

// Goal: a leader drops for a full follower in steps, and waits to see whether each has helped.
TEST(TieredSpace, DropsForAFullFollowerUntilItHasSpace) {
  StalledLeader leader;
  EXPECT_TRUE(leader.at(1).partition->tiers.state().is_short_of_space);
  leader.follower_fetches = false;
  EXPECT_EQ(leader.start_after(60), 0);
  EXPECT_EQ(leader.start_after(5), 2);
  EXPECT_EQ(leader.start_after(100), 2);
  leader.follower_fetches = true;
  EXPECT_EQ(leader.start_after(15), 2);
  EXPECT_EQ(leader.start_after(5), 4);
  EXPECT_EQ(leader.start_after(15), 8);
  leader.full.clear();
  EXPECT_EQ(leader.start_after(100), 8);
}

// Goal: a full follower causes no drop while uploads go on or are done, or if the topic refuses.
TEST(TieredSpace, KeepsRecordsThatAFullFollowerIsNoReasonToDrop) {
  StalledLeader uploading;
  for (std::int64_t copied = 2; copied <= 12; copied += 2) {
    ASSERT_TRUE(uploading.at(1).partition->tiers.set_copied(uploading.role.set.leader_epoch,
                                                            Offset(copied)));
    EXPECT_EQ(uploading.start_after(50), 0);
  }
  EXPECT_EQ(uploading.start_after(200), 0);

  StalledLeader refusing;
  refusing.config->remote_when_full = WhenFull::kRefuse;
  EXPECT_EQ(refusing.start_after(200), 0);

  StalledLeader committing;
  committing.config = std::make_shared<config::TopicConfig>(*committing.config);
  committing.config->min_insync_replicas = 1;
  committing.apply_config();
  EXPECT_EQ(committing.start_after(200), 0);
}

// Goal: a replica keeps both starts and its history when it moves. Method: its first segments are
// freed before the move, and more after each step of the move in turn.
TEST(TieredSpace, AMoveKeepsTheRemoteRecords) {
  for (int steps_before = 0; steps_before < 8; ++steps_before) {
    test::TieredReplicas replicas;
    test::Replica& two = replicas.at(2);
    replicas.commit(9);
    replicas.set_copied(2);
    replicas.free_copied(two);
    two.open_other();
    base::Mutex placement;
    ReplicaCopy copy(two.partition, *two.store, *two.other,
                     {two.disk, two.clock, two.diag, placement}, replicas.world.random("copy"));
    auto step = ReplicaCopy::Step::kMore;
    for (int i = 0; i < 100 && step != ReplicaCopy::Step::kDone; ++i) {
      if (i == steps_before) {
        replicas.set_copied(6);
        replicas.free_copied(two);
      }
      step = copy.step(1);
    }
    ASSERT_EQ(step, ReplicaCopy::Step::kDone);
    const Partition::Bounds bounds = two.partition->bounds();
    EXPECT_EQ(two.partition->directory(), two.other.get());
    EXPECT_EQ(bounds.start, Offset(0));
    EXPECT_EQ(bounds.copied, Offset(6));
    EXPECT_EQ(two.content().begin()->first, bounds.local_start.value());
    EXPECT_EQ(two.content().rbegin()->second, "8");
    EXPECT_EQ(two.partition->with_log([](Log& log) { return log.epochs().epoch_at(Offset(0)); }),
              base::LeaderEpoch(0));
  }
}

// Goal: drop-oldest deletes no archive because of segments that are not waiting for an upload.
// Method: a table of leaders on a full disk, which have restarted or must not copy.
TEST(TieredSpace, KeepsTheArchiveUnlessUploadsAreBehind) {
  struct Case {
    bool has_archive, restarts, is_copy_disabled, drops;
  };
  for (const Case& each : {Case{true, false, false, true}, Case{true, true, false, false},
                           Case{true, false, true, false}, Case{false, true, false, true}}) {
    test::TieredReplicas replicas;
    test::Replica& one = replicas.at(1);
    replicas.config->remote_when_full = WhenFull::kDropOldest;
    replicas.config->remote_copy_disable = each.is_copy_disabled;
    replicas.commit(9);
    if (each.has_archive) {
      replicas.set_copied(4);
      replicas.free_copied(one);
    }
    if (each.restarts) {
      one.crash();
      one.boot(10);
      replicas.elect(1);
      replicas.announce();
      replicas.replicate();
    }
    ASSERT_EQ(one.partition->bounds().visible, Offset(9));
    TieredSpace space(one.disk, one.diag, 30s);
    one.directory->health().note_full();
    TieredSpace::Replica replica{.partition = one.partition.get()};
    for (const base::WallMs after_ms : {0, 60'000}) {
      space.free(*one.directory, {&replica, 1}, one.clock.wall_ms() + after_ms);
    }
    EXPECT_EQ(replica.drop_below > Offset(0), each.drops) << each.restarts << each.has_archive;
  }
}

}  // namespace
}  // namespace broker
