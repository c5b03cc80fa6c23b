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

bool record_at_once(const meta::Loss& /*loss*/) { return true; }

void report_bucket(test::Replica& replica, bool is_failing) {
  replica.partition->tiers.report(replica.partition->bounds().leader_epoch,
                                  {.is_bucket_failing = is_failing, .has_problem = true});
}

// Broker 1 leads a topic with drop-oldest during an outage. Offsets below 4 of 9 are copied.
class FullDisk : public test::TieredReplicas {
 public:
  explicit FullDisk(int id = 1, std::uint64_t headroom_bytes = 0) : replica(at(id)) {
    config->remote_when_full = WhenFull::kDropOldest;
    replica.disk.traits.headroom_bytes = headroom_bytes;
    restart();
    commit(9);
    set_copied(4);
  }
  void restart() {
    replica.crash();
    replica.boot(++broker_epoch_);
    elect(1);
    announce();
    replicate();
    report_bucket(replica, true);
  }
  // Returns the local start offset after some rounds, which are this long after the present.
  std::int64_t free(base::WallMs after_ms, int rounds = 1) {
    for (; rounds > 0; --rounds) {
      replica.directory->health().note_full();
      TieredSpace::Replica one{.partition = replica.partition.get()};
      space.free(*replica.directory, {&one, 1}, replica.clock.wall_ms() + after_ms);
      replica.partition->with_log(
          [&](Log& log) { (void)log.take_removals().rename_all(replica.disk); });
    }
    EXPECT_EQ(replica.partition->bounds().start, Offset(0));
    return replica.partition->bounds().local_start.value();
  }

  test::Replica& replica;
  bool records = true;
  std::vector<meta::Loss> losses;
  TieredSpace space{replica.disk, replica.diag, 30s, [this](const meta::Loss& loss) {
                      losses.push_back(loss);
                      return records;
                    }};

 private:
  std::int64_t broker_epoch_ = 10;
};

// Goal: copied segments go first, and others only after a wait and once their loss is recorded.
TEST(TieredSpace, RecordsALossBeforeItDrops) {
  FullDisk disk;
  disk.records = false;
  EXPECT_EQ(disk.free(0), 2);
  EXPECT_EQ(disk.free(59'999, 3), 4);
  EXPECT_TRUE(disk.losses.empty());
  EXPECT_GT(disk.space.stats().freed_early_bytes.value(), 0u);
  EXPECT_EQ(disk.free(60'000, 3), 4);
  EXPECT_TRUE(disk.space.take_wish_to_retry());
  disk.records = true;
  EXPECT_EQ(disk.free(60'000), 6);
  ASSERT_FALSE(disk.losses.empty());
  EXPECT_EQ(disk.losses.back().subject(), "t-0, offsets 4 to 5");
  EXPECT_EQ(disk.losses.front(), disk.losses.back());
  EXPECT_EQ(disk.space.stats().dropped_records.value(), 2u);
}

// Goal: each condition alone prevents a drop. Method: a list of disks that stay full.
TEST(TieredSpace, DropsOnlyAsALastResort) {
  FullDisk follower(2);
  FullDisk small_gain(1, 64 << 10);
  FullDisk refusing;
  refusing.config->remote_when_full = WhenFull::kRefuse;
  FullDisk not_copying;
  not_copying.config->remote_copy_disable = true;
  FullDisk working_bucket;
  report_bucket(working_bucket.replica, false);
  for (FullDisk* disk : {&follower, &small_gain, &refusing, &not_copying, &working_bucket}) {
    EXPECT_EQ(disk->free(0, 2), 4);
    EXPECT_EQ(disk->free(600'000, 3), 4);
    EXPECT_TRUE(disk->losses.empty());
    EXPECT_TRUE(disk->replica.directory->health().full());
  }
}

// Goal: a disk that only still counts as full loses nothing. Method: it passes a probe.
TEST(TieredSpace, ProbesAFullDiskBeforeItDrops) {
  FullDisk disk(1, 1024);
  EXPECT_EQ(disk.free(0, 2), 4);
  EXPECT_EQ(disk.free(60'000), 4);
  EXPECT_FALSE(disk.replica.directory->health().full());
}

// Goal: a planned drop does not happen if the bucket returns before its loss is recorded.
TEST(TieredSpace, AbandonsADropWhenTheBucketReturns) {
  FullDisk disk;
  disk.records = false;
  disk.free(0, 2);
  disk.free(60'000);
  ASSERT_EQ(disk.losses.size(), 1u);
  disk.records = true;
  report_bucket(disk.replica, false);
  EXPECT_EQ(disk.free(60'000, 3), 4);
}

// Goal: writes also go on after a restart during the outage, when the copied offset is unknown.
TEST(TieredSpace, DropsAfterARestart) {
  FullDisk disk;
  ASSERT_EQ(disk.free(0, 2), 4);
  disk.restart();
  EXPECT_EQ(disk.free(60'000), 6);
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
  TieredSpace(two.disk, two.diag, 30s, record_at_once)
      .free(*two.directory, {&one, 1}, two.clock.wall_ms());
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
  TieredSpace(two.disk, two.diag, 30s, record_at_once)
      .free(*two.directory, {&one, 1}, two.clock.wall_ms());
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
    report_bucket(at(1), true);
  }
  // Hosting looks every 5 seconds. Returns the leader's local start offset afterwards.
  std::int64_t start_after(int seconds) {
    test::Replica& one = at(1);
    for (int i = 0; i < seconds; i += 5) {
      TieredSpace::Replica replica{.partition = one.partition.get(), .full_followers = full};
      space_.free(*one.directory, {&replica, 1}, one.clock.wall_ms() + (passed_ms_ += 5'000));
      one.partition->with_log([](Log& log) { (void)log.take_removals(); });
      world.run_for(1ms);
      for (int fetches = 0; follower_fetches && fetches < 2; ++fetches) fetch(at(2));
    }
    return one.partition->bounds().local_start.value();
  }

  std::vector<base::BrokerId> full{base::BrokerId(2)};
  bool follower_fetches = true;

 private:
  TieredSpace space_{at(1).disk, at(1).diag, 30s, record_at_once};
  base::WallMs passed_ms_ = 0;
};

// Goal: a leader drops for a full follower in steps, and waits to see whether each has helped.
TEST(TieredSpace, DropsForAFullFollowerUntilItHasSpace) {
  StalledLeader leader;
  EXPECT_TRUE(leader.at(1).partition->tiers.state().is_short_of_space);
  leader.follower_fetches = false;
  EXPECT_EQ(leader.start_after(55), 0);
  EXPECT_EQ(leader.start_after(5), 2);
  EXPECT_EQ(leader.start_after(100), 2);
  leader.follower_fetches = true;
  EXPECT_EQ(leader.start_after(15), 2);
  EXPECT_EQ(leader.start_after(5), 4);
  EXPECT_EQ(leader.start_after(15), 8);
  EXPECT_EQ(leader.at(2).partition->bounds().copied, Offset(8));
  leader.full.clear();
  EXPECT_EQ(leader.start_after(100), 8);
}

// Goal: a full follower causes no drop while the bucket works, or if the topic refuses.
TEST(TieredSpace, KeepsRecordsThatAFullFollowerIsNoReasonToDrop) {
  StalledLeader uploading;
  report_bucket(uploading.at(1), false);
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

}  // namespace
}  // namespace broker
