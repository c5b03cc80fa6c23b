// Replicas of a tiered topic. The tests play the copier.
#include <gtest/gtest.h>

#include "broker/log/segments/segment_export.h"
#include "broker/partition/test_tiers.h"
#include "broker/partition/tier_state.h"

namespace broker {
namespace {

using namespace std::chrono_literals;
using base::Offset;
using test::Replica;
using wire::ErrorCode;

class TieredPartition : public ::testing::Test, protected test::TieredReplicas {
 protected:
  ~TieredPartition() override { EXPECT_FALSE(world.failed()); }

  static std::string extent_of(Replica& replica) {
    const Partition::Bounds bounds = replica.partition->bounds();
    return std::to_string(bounds.start.value()) + " " + std::to_string(bounds.local_start.value()) +
           " " + std::to_string(bounds.end.value());
  }
  static ReadAnswer consume(Replica& replica, std::int64_t from,
                            std::span<const base::BrokerId> nearby = {}) {
    return replica.partition->read({.from = Offset(from),
                                    .bytes_max = 1000,
                                    .may_block = true,
                                    .any_replica = true,
                                    .nearby = nearby});
  }
  void begin_transaction() {
    record::BatchBuilder builder({.transactional = true,
                                  .producer_id = base::ProducerId(9),
                                  .producer_epoch = base::ProducerEpoch(0),
                                  .base_sequence = 0});
    builder.add(1000, std::nullopt, base::as_bytes("t"));
    base::Bytes bytes = builder.build();
    BatchAppend batch{.batch = bytes};
    leader().partition->append(batch, 1000, AppendOrigin::kCoordinator);
    ASSERT_EQ(batch.error, ErrorCode::kNone);
  }
  // Returns what a manifest that ends at the given segment base would say.
  LogBase manifest_of(Replica& replica, std::int64_t end) {
    return replica.partition->with_log([&](Log& log) {
      SegmentExporter exporter;
      EXPECT_TRUE(log.prepare_export(Offset(end - 1), Offset(end), exporter).value());
      const SegmentExport last = std::move(exporter).run().value();
      return LogBase{.local_start = last.end, .epochs = last.epochs, .producers = last.producers};
    });
  }
  Followed::Kind continue_at(const LogBase& manifest, std::int64_t end) {
    leader().partition->truncate({role.set.leader_epoch, Offset(end), skipping_to(manifest)},
                                 *leader().executor,
                                 [this](Followed followed) { last = std::move(followed); });
    world.run_for(100ms);
    return last.kind;
  }

  Replica& one = at(1);
  Replica& two = at(2);
  Replica& three = at(3);
};

// Goal: only the leader serves remote offsets, and it sends no consumer to a follower that may have
// freed them. Method: read around both offsets at both roles.
TEST_F(TieredPartition, OnlyTheLeaderOffersRemoteOffsets) {
  commit(9);
  set_copied(4);
  free_copied(one);
  set_copied(6);
  free_copied(two);
  EXPECT_EQ(extent_of(two), "0 6 9");
  const ReadAnswer remote = consume(one, 3);
  EXPECT_TRUE(remote.remote && !remote.slice && remote.error == ErrorCode::kNone);
  EXPECT_EQ(remote.high_watermark, Offset(9));
  EXPECT_EQ(consume(two, 5).error, ErrorCode::kNotLeaderOrFollower);
  const base::BrokerId nearby[] = {base::BrokerId(2)};
  EXPECT_TRUE(consume(one, 5, nearby).slice);
  EXPECT_EQ(consume(one, 6, nearby).read_there, nearby[0]);
}

// Goal: nothing of an open transaction is exported. Method: one begins in the second segment.
TEST_F(TieredPartition, ExportsOnlyStableRecordsOfItsEpoch) {
  commit(3);
  begin_transaction();
  commit(5);
  const base::LeaderEpoch epoch = role.set.leader_epoch;
  EXPECT_EQ(one.partition->tiers.state().copyable_end, Offset(2));
  EXPECT_TRUE(one.partition->tiers.export_segment(epoch, Offset(0)).value());
  EXPECT_FALSE(one.partition->tiers.export_segment(epoch, Offset(2)).value());
  EXPECT_FALSE(one.partition->tiers.export_segment(epoch + 1, Offset(0)).value());
  EXPECT_FALSE(two.partition->tiers.export_segment(epoch, Offset(0)).value());
  EXPECT_FALSE(two.partition->tiers.set_copied(epoch, Offset(2)));
}

// Goal: a follower that is behind the leader's local start copies only the local part, and can lead
// with the whole history. Method: it misses two epochs, catches up, crashes and is elected.
TEST_F(TieredPartition, FollowerSkipsRemoteRecords) {
  commit(1);
  shrink_isr(3);
  commit(2);
  elect(2);
  announce();
  commit(6);
  set_copied(6);
  free_copied(two);
  catch_up(three);
  EXPECT_EQ(three.content(), two.content());
  three.crash();
  three.boot(30);
  EXPECT_EQ(extent_of(three), "0 6 9");
  elect(3);
  announce();
  EXPECT_EQ(three.partition->end_of_epoch(base::LeaderEpoch(0))->start, Offset(3));
  EXPECT_TRUE(consume(three, 0).remote);
}

// Goal: a follower below the log start offset takes both starts at once. Method: one fetch.
TEST_F(TieredPartition, FollowerBelowTheStartTakesBothStarts) {
  shrink_isr(3);
  commit(9);
  set_copied(6);
  free_copied(one);
  one.partition->with_log([](Log& log) { ASSERT_TRUE(log.advance_start(Offset(3))); });
  fetch(three);
  three.crash();
  three.boot(30);
  EXPECT_EQ(extent_of(three), "3 6 6");
}

// Goal: a follower whose divergence lies among its remote records keeps the log start offset.
// Method: an unclean leader with two records gives up waiting and writes others.
TEST_F(TieredPartition, TruncationBelowTheLocalStartKeepsTheLogStart) {
  commit(2);
  shrink_isr(3);
  commit(7);
  set_copied(6);
  free_copied(two);
  elect_uncleanly(3);
  EXPECT_EQ(two.partition->bounds().copied, std::nullopt);
  EXPECT_EQ(append(three, "early").error, ErrorCode::kNotLeaderOrFollower);
  world.run_for(10s);
  three.partition->on_time(world.now());
  commit(1);
  catch_up(two);
  EXPECT_EQ(extent_of(two), "0 0 3");
  EXPECT_EQ(two.content(), three.content());
}

// Goal: an empty leader serves nothing until it has continued behind the bucket's records, and then
// aborts what was open there. Method: an unclean election, and calls that are stale or wrong.
TEST_F(TieredPartition, EmptyLeaderContinuesAtTheManifest) {
  shrink_isr(3);
  commit(3);
  begin_transaction();
  commit(3);
  const LogBase manifest = manifest_of(one, 4);
  elect_uncleanly(3);
  world.run_for(1min);
  three.partition->on_time(world.now());
  EXPECT_TRUE(three.partition->tiers.state().awaits_manifest);
  EXPECT_EQ(consume(three, 0).error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(append(three, "early").error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(continue_at(manifest, 1), Followed::Kind::kStale);
  LogBase ahead = manifest;
  ahead.epochs.assign(role.set.leader_epoch, Offset(3));
  EXPECT_EQ(continue_at(ahead, 0), Followed::Kind::kFailed);
  ASSERT_EQ(continue_at(manifest, 0), Followed::Kind::kTruncated);
  replicate();
  EXPECT_EQ(extent_of(three), "0 4 5");
  EXPECT_EQ(three.partition->bounds().last_stable, Offset(5));
  catch_up(one);
  EXPECT_EQ(extent_of(one), "0 0 5");
  const auto aborted = one.partition->with_log(
      [](Log& log) { return log.aborted_transactions(Offset(0), Offset(4)); });
  EXPECT_EQ(aborted.value().size(), 1u);
}

// Goal: a leader with a prefix of the bucket's records continues behind them, also if it has begun
// to lead. Method: its wait is ended first.
TEST_F(TieredPartition, LeaderWithAPrefixContinuesAtTheManifest) {
  commit(1);
  shrink_isr(3);
  commit(6);
  const LogBase manifest = manifest_of(one, 6);
  elect_uncleanly(3);
  three.partition->tiers.end_manifest_wait(role.set.leader_epoch);
  EXPECT_TRUE(three.partition->bounds().is_leader);
  ASSERT_EQ(continue_at(manifest, 1), Followed::Kind::kTruncated);
  EXPECT_EQ(three.partition->bounds().visible, Offset(6));
  EXPECT_EQ(append(three, "next").base_offset, Offset(6));
}

// Goal: a clean election never waits for the bucket, unless a restore has left the log empty.
// Method: elect with and without a restore, and with records.
TEST_F(TieredPartition, OnlyAnEmptyRestoredLeaderWaits) {
  const auto waits_when_elected = [&](int id) {
    elect(id);
    announce();
    return !leader().partition->bounds().is_leader;
  };
  EXPECT_FALSE(waits_when_elected(2));
  role.restored_epoch = base::LeaderEpoch(1);
  EXPECT_TRUE(waits_when_elected(3));
  three.partition->tiers.end_manifest_wait(role.set.leader_epoch - 1);
  EXPECT_FALSE(three.partition->bounds().is_leader);
  three.partition->tiers.end_manifest_wait(role.set.leader_epoch);
  commit(1);
  EXPECT_FALSE(waits_when_elected(1));
}

// Goal: a topic that leaves tiering starts at its leader's local start. Method: turn it off.
TEST_F(TieredPartition, LeavingTieringMovesTheStart) {
  commit(9);
  set_copied(4);
  free_copied(one);
  role.has_left_tiering = true;
  announce();
  EXPECT_EQ(extent_of(one), "0 4 9");
  config->remote_storage_enable = false;
  apply_config();
  replicate();
  EXPECT_EQ(extent_of(one), "4 4 9");
  EXPECT_EQ(extent_of(two), "4 4 9");
  EXPECT_EQ(consume(one, 3).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(two.partition->bounds().copied, std::nullopt);
}

// Goal: metadata from before the topic was tiered deletes nothing. Method: the config is off, but
// the role does not say that it was turned off. It is then turned on again.
TEST_F(TieredPartition, OldMetadataKeepsTheRemoteRecords) {
  commit(9);
  set_copied(4);
  free_copied(one);
  config->remote_storage_enable = false;
  apply_config();
  announce();
  one.partition->on_time(world.now());
  replicate();
  EXPECT_EQ(extent_of(one), "0 4 9");
  EXPECT_EQ(extent_of(two), "0 0 9");
  config->remote_storage_enable = true;
  apply_config();
  EXPECT_TRUE(consume(one, 0).remote);
}

// Goal: the wait after an unclean election lasts until a leader has appended. Method: restart and
// elect the leader again, before and after its first record.
TEST_F(TieredPartition, WaitsAgainUntilAnUncleanLeaderHasAppended) {
  commit(2);
  shrink_isr(3);
  commit(4);
  elect_uncleanly(3);
  const auto waits_after_restart = [&](std::int64_t broker_epoch) {
    three.crash();
    three.boot(broker_epoch);
    elect(3);
    announce();
    return three.partition->tiers.state().awaits_manifest;
  };
  EXPECT_TRUE(waits_after_restart(30));
  world.run_for(10s);
  three.partition->on_time(world.now());
  EXPECT_TRUE(three.partition->bounds().is_leader);
  EXPECT_TRUE(waits_after_restart(31));
  three.partition->tiers.end_manifest_wait(role.set.leader_epoch);
  commit(1);
  EXPECT_FALSE(waits_after_restart(32));
}

// Goal: an unclean leader without local records waits without a limit, wherever its log ends.
// Method: it has skipped to the leader's local start and has fetched nothing since.
TEST_F(TieredPartition, EmptyLeaderWaitsAtAnyOffset) {
  shrink_isr(3);
  commit(9);
  set_copied(6);
  free_copied(one);
  fetch(three);
  ASSERT_EQ(extent_of(three), "0 6 6");
  elect_uncleanly(3);
  world.run_for(1min);
  three.partition->on_time(world.now());
  EXPECT_TRUE(three.partition->tiers.state().awaits_manifest);
}

// Goal: freeing all segments does not make later leaders wait for the bucket. Method: the records
// of an unclean leader are copied and freed, and it is elected again.
TEST_F(TieredPartition, RemoteRecordsOfTheUncleanEpochEndTheWaits) {
  elect_uncleanly(3);
  three.partition->tiers.end_manifest_wait(role.set.leader_epoch);
  commit(2);
  set_copied(2);
  three.partition->tiers.roll_for_upload(three.clock.wall_ms());
  replicate();
  free_copied(three);
  ASSERT_EQ(extent_of(three), "0 2 2");
  elect(3);
  announce();
  EXPECT_TRUE(three.partition->bounds().is_leader);
}

// The source wrote offsets 0 to 3 in its epoch 3, and 4 to 8 in its epoch 5. The leader has freed
// the offsets below 6. Broker 3 has nothing.
class TieredMirror : public TieredPartition {
 protected:
  TieredMirror() {
    role.is_mirror = true;
    role.protected_from = base::LeaderEpoch(0);
    role.set.leader_epoch = base::LeaderEpoch(100);
    shrink_isr(3);
    for (int offset = 0; offset < 9; ++offset) mirror(offset, offset < 4 ? 3 : 5);
    replicate();
    manifest = manifest_of(one, 6);
    set_copied(6);
    free_copied(one);
  }
  Followed::Kind mirror(std::int64_t offset, std::int32_t epoch, std::int64_t source_start = 0) {
    record::BatchBuilder builder(
        {.base_offset = Offset(offset), .leader_epoch = base::LeaderEpoch(epoch)});
    builder.add(1000, std::nullopt, base::as_bytes("m"));
    const base::Bytes bytes = builder.build();
    const LeaderAnswer answer{
        .leader_epoch = role.set.leader_epoch, .records = bytes, .log_start = Offset(source_start)};
    return leader().partition->mirror.take_from_source(answer).kind;
  }

  LogBase manifest;
};

// Goal: the bucket and new replicas get the source's epochs. Method: a follower skips the remote
// records and is elected.
TEST_F(TieredMirror, KeepsTheEpochsOfTheSource) {
  EXPECT_EQ(manifest.epochs.encode(), "0\n2\n3 0\n5 4\n");
  EXPECT_TRUE(consume(one, 0).remote);
  catch_up(three);
  elect(3);
  announce();
  EXPECT_EQ(extent_of(three), "0 6 9");
  EXPECT_EQ(three.partition->end_of_epoch(base::LeaderEpoch(3))->start, Offset(4));
  EXPECT_EQ(three.partition->mirror.state().last_fetched_epoch, base::LeaderEpoch(5));
}

// Goal: the start follows the source through both tiers. Method: the source deletes twice.
TEST_F(TieredMirror, FollowsTheStartOfTheSource) {
  mirror(9, 5, 3);
  replicate();
  EXPECT_EQ(extent_of(one), "3 6 10");
  EXPECT_EQ(extent_of(two), "3 3 10");
  mirror(10, 5, 7);
  EXPECT_EQ(extent_of(one), "7 7 11");
}

// Goal: an empty leader fetches nothing from the source that the bucket has. Method: an unclean
// election.
TEST_F(TieredMirror, EmptyLeaderContinuesAtTheManifest) {
  elect_uncleanly(3);
  EXPECT_FALSE(three.partition->mirror.state().following);
  EXPECT_EQ(mirror(0, 3), Followed::Kind::kStale);
  ASSERT_EQ(continue_at(manifest, 0), Followed::Kind::kTruncated);
  const FollowState state = three.partition->mirror.state();
  EXPECT_EQ(state.fetch_offset, Offset(6));
  EXPECT_EQ(state.last_fetched_epoch, base::LeaderEpoch(5));
  EXPECT_EQ(mirror(6, 5), Followed::Kind::kAppended);
}

// Goal: a leader that diverges among its remote records keeps those before the divergence.
TEST_F(TieredMirror, RewindsWithTheHelpOfItsCopier) {
  const LogBase shared = manifest_of(two, 4);
  EXPECT_EQ(continue_at(shared, 9), Followed::Kind::kFailed);
  const EpochDiverges reason{{base::LeaderEpoch(3), Offset(4)}};
  one.partition->truncate({.leader_epoch = role.set.leader_epoch, .reason = reason}, *one.executor,
                          [](const Followed&) {});
  world.run_for(100ms);
  EXPECT_EQ(extent_of(one), "0 6 9");
  EXPECT_EQ(one.partition->tiers.state().rewind_to, Offset(4));
  ASSERT_EQ(continue_at(shared, 9), Followed::Kind::kTruncated);
  EXPECT_EQ(extent_of(one), "0 4 4");
  EXPECT_EQ(one.partition->tiers.state().rewind_to, std::nullopt);
  EXPECT_EQ(one.partition->mirror.state().last_fetched_epoch, base::LeaderEpoch(3));
}

}  // namespace
}  // namespace broker
