// Transactions at a leader whose producer state comes from the bucket.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>

#include "broker/partition/test_tiers.h"
#include "broker/producer/log_snapshot.h"
#include "broker/producer/test_support.h"

namespace broker {
namespace {

class InheritedProducers : public ::testing::Test, public test::TieredReplicas {
 protected:
  using enum wire::ErrorCode;

  // The bucket ends at offset 10. Producer 1 has written sequences 0 and 1 in epoch 5, and the
  // coordinator of epoch 7 may have committed them. Producer 2 is only idempotent.
  void inherit(bool is_open = false) {
    ProducerStates producers({});
    const auto apply = [&](const base::Bytes& bytes) { producers.apply(test::view(bytes), 1000); };
    apply(test::batch_bytes({.producer_id = 2}));
    apply(test::marker_bytes(1, 5, true, 1, 7));
    apply(test::batch_bytes({.epoch = 5, .transactional = true, .base_offset = 2}));
    apply(test::batch_bytes({.epoch = 5, .sequence = 1, .transactional = true, .base_offset = 3}));
    if (!is_open) apply(test::marker_bytes(1, 5, true, 4, 7));
    LogBase from{.local_start = base::Offset(10),
                 .producers = encode_log_snapshot(producers, true)};
    from.epochs.assign(base::LeaderEpoch(0), base::Offset(0));
    elect_uncleanly(1);
    leader().partition->truncate({role.set.leader_epoch, base::Offset(0), skipping_to(from)},
                                 *leader().executor, [](const Followed&) {});
    world.run_for(std::chrono::minutes(1));  // No batch counts as early after this time.
    ASSERT_EQ(end(), is_open ? 11 : 10);
  }
  wire::ErrorCode write(std::int16_t epoch, std::int32_t sequence, bool is_verified = true) {
    base::Bytes bytes =
        test::batch_bytes({.epoch = epoch, .sequence = sequence, .transactional = true});
    BatchAppend batch{.batch = bytes};
    Partition& partition = *leader().partition;
    if (is_verified)
      batch.guard =
          partition.txns.begin_verification(base::ProducerId(1), base::ProducerEpoch(epoch));
    partition.append(batch, 1000);
    if (batch.guard) partition.txns.end_verification(base::ProducerId(1), *batch.guard);
    return batch.error;
  }
  wire::ErrorCode mark(std::int16_t epoch, std::int32_t coordinator_epoch,
                       std::int64_t number = 0) {
    base::Bytes bytes = test::marker_bytes(1, epoch, true, 0, coordinator_epoch, number);
    BatchAppend batch{.batch = bytes};
    leader().partition->append(batch, 1000, AppendOrigin::kCoordinator);
    return batch.error;
  }
  void elect_and_open(int id) {
    elect_uncleanly(id);
    leader().partition->tiers.end_manifest_wait(role.set.leader_epoch);
  }
  bool is_hanging(std::int16_t epoch, base::BytesView last_abort = {}) {
    return leader()
        .partition->txns.find_hanging(base::ProducerId(1), base::ProducerEpoch(epoch), last_abort)
        .has_value();
  }
  std::int64_t end() { return leader().partition->bounds().end.value(); }
  base::Bytes state_of(int id) {
    return at(id).partition->with_log([](Log& log) { return log.producers().encode_snapshot(); });
  }
};

// Goal: older epochs work once the coordinator has verified them, and then fence as usual.
TEST_F(InheritedProducers, TakeOlderEpochsFromTheCoordinator) {
  inherit();
  EXPECT_EQ(write(2, 0, false), kInvalidTxnState);
  EXPECT_EQ(write(2, 1), kOutOfOrderSequenceNumber);
  EXPECT_EQ(write(2, 0), kNone);
  EXPECT_EQ(mark(1, 3), kInvalidProducerEpoch);
  EXPECT_EQ(mark(2, 3), kNone);
  EXPECT_EQ(write(1, 0), kInvalidProducerEpoch);
  EXPECT_EQ(mark(2, 2), kTransactionCoordinatorFenced);
}

// Goal: an election between a batch's verification and its append does not end the producer.
TEST_F(InheritedProducers, RetryABatchWhoseVerificationAnElectionInterrupts) {
  base::Bytes bytes = test::batch_bytes({.epoch = 5, .transactional = true});
  PartitionTxns& txns = leader().partition->txns;
  BatchAppend batch{.batch = bytes};
  batch.guard = txns.begin_verification(base::ProducerId(1), base::ProducerEpoch(5));
  elect_and_open(1);
  leader().partition->append(batch, 1000);
  txns.end_verification(base::ProducerId(1), *batch.guard);
  EXPECT_EQ(batch.error, kNotEnoughReplicas);
  EXPECT_EQ(write(5, 0), kNone);
}

// Goal: a reused epoch is not deduplicated against the old batches, also after a marker in it.
TEST_F(InheritedProducers, ForgetTheSequencesOfAReusedEpoch) {
  inherit();
  EXPECT_EQ(mark(5, 3), kNone);
  EXPECT_EQ(write(5, 1), kOutOfOrderSequenceNumber);
  for (const int sequence : {0, 1, 0, 1}) EXPECT_EQ(write(5, sequence), kNone);
  EXPECT_EQ(end(), 13);
}

// Goal: producers that outlive an unclean election continue, and lost batches are still noticed.
TEST_F(InheritedProducers, KeepTheSequencesOfRunningProducers) {
  inherit();
  EXPECT_EQ(write(5, 3), kOutOfOrderSequenceNumber);
  EXPECT_EQ(write(5, 2), kNone);
  base::Bytes bytes = test::batch_bytes({.producer_id = 2});
  BatchAppend retry{.batch = bytes};
  leader().partition->append(retry, 1000);
  EXPECT_EQ(retry.base_offset, base::Offset(0));
}

// Goal: an older commit marker is accepted, and does not commit what was open in the bucket.
TEST_F(InheritedProducers, StayAbortedAfterAnOlderMarker) {
  inherit(true);
  EXPECT_EQ(mark(2, 3), kNone);
  EXPECT_EQ(write(1, 0), kInvalidProducerEpoch);
  const auto aborted = leader().partition->with_log(
      [](Log& log) { return log.aborted_transactions(base::Offset(10), base::Offset(12)); });
  ASSERT_EQ(aborted.value().size(), 1u);
  EXPECT_EQ(aborted->front().first_offset, base::Offset(2));
}

// Goal: a leader that lacks a marker knows it by the marker's position, or by a later epoch. The
// next transaction is not taken for that one, although the log uses the offsets again.
TEST_F(InheritedProducers, HangOnlyIfTheirMarkerIsLost) {
  ASSERT_EQ(write(5, 0), kNone);
  replicate();
  EXPECT_TRUE(is_hanging(6)) << "the coordinator may have lost the transaction";
  elect_and_open(1);
  for (int repeat = 0; repeat < 5; ++repeat) ASSERT_EQ(mark(5, 3), kNone);
  world.run_for(std::chrono::seconds(1));
  const base::Bytes marker = leader().partition->txns.committed_position(base::ProducerId(1));
  elect_and_open(2);
  EXPECT_FALSE(is_hanging(5));
  EXPECT_FALSE(is_hanging(4, marker));
  EXPECT_TRUE(is_hanging(5, marker));
  EXPECT_TRUE(is_hanging(6));
  ASSERT_EQ(mark(5, 3), kNone);
  ASSERT_EQ(write(5, 1), kNone);
  elect_and_open(2);
  EXPECT_FALSE(is_hanging(5, marker));
}

// Goal: only a transaction from before an unclean election may have lost a commit marker.
TEST_F(InheritedProducers, MayHaveCommittedBeforeAnUncleanElection) {
  const auto is_suspect = [this](std::int64_t last_commit) {
    return leader()
        .partition->txns.find_possibly_committed(base::ProducerId(1), last_commit)
        .has_value();
  };
  ASSERT_EQ(mark(5, 3, 70), kNone);
  ASSERT_EQ(write(5, 0), kNone);
  EXPECT_FALSE(is_suspect(71));
  elect_and_open(1);
  ASSERT_EQ(write(5, 1), kNone);
  EXPECT_FALSE(is_suspect(70));
  EXPECT_TRUE(is_suspect(71));
  ASSERT_EQ(mark(5, 3, 72), kNone);
  ASSERT_EQ(write(5, 2), kNone);
  EXPECT_FALSE(is_suspect(73));
}

// Goal: a marker that the leader may have lost or forgotten does not count as never written.
TEST_F(InheritedProducers, MayBeLaterThanAForgottenMarker) {
  const auto is_suspect = [this](std::int64_t number) {
    return leader().partition->txns.find_possibly_later(base::ProducerId(1), number).has_value();
  };
  constexpr std::int64_t kRecent = std::int64_t{1} << 60;
  ASSERT_EQ(write(5, 0), kNone);
  EXPECT_FALSE(is_suspect(71)) << "no records precede sequence 0";
  ASSERT_EQ(mark(5, 3), kNone);
  ASSERT_EQ(write(5, 1), kNone);
  EXPECT_FALSE(is_suspect(kRecent));
  EXPECT_TRUE(is_suspect(71));
  ASSERT_EQ(mark(5, 3, 70), kNone);
  ASSERT_EQ(write(5, 2), kNone);
  elect_and_open(1);
  EXPECT_FALSE(is_suspect(71));
  ASSERT_EQ(write(5, 3), kNone);
  EXPECT_TRUE(is_suspect(71));

  ASSERT_EQ(mark(5, 3, 80), kNone);
  base::Bytes offsets =
      test::batch_bytes({.epoch = 5, .sequence = -1, .transactional = true, .timestamp = 90});
  BatchAppend batch{.batch = offsets};
  leader().partition->append(batch, 1000, AppendOrigin::kCoordinator);
  EXPECT_TRUE(is_suspect(89));
  EXPECT_FALSE(is_suspect(90));
}

// Goal: only the leader tells a coordinator what it has missed, and inherited epochs do not count.
TEST_F(InheritedProducers, ShowTheirUnknownEpochs) {
  const auto unknown = [this](std::int16_t epoch, int replica = 1) {
    return at(replica)
        .partition->txns.unknown_epoch(base::ProducerId(1), base::ProducerEpoch(epoch))
        .transform([](auto found) { return found.value(); });
  };
  inherit();
  EXPECT_EQ(unknown(2), -1);
  ASSERT_EQ(write(2, 0), kNone);
  EXPECT_EQ(unknown(2), 2);
  EXPECT_EQ(unknown(3), -1);
  ASSERT_EQ(mark(2, 3), kNone);
  EXPECT_EQ(unknown(2), -1);
  EXPECT_EQ(unknown(1), 2);
  EXPECT_EQ(unknown(1, 2), std::nullopt);
}

// Goal: the second owner of an epoch gets no acknowledgement for the first owner's equal batch.
TEST_F(InheritedProducers, RepeatNoFirstBatchOfAnEndedTransaction) {
  for (int attempt = 0; attempt < 2; ++attempt) ASSERT_EQ(write(5, 0), kNone);
  ASSERT_EQ(mark(5, 3), kNone);
  EXPECT_EQ(write(5, 0), kOutOfOrderSequenceNumber);
  ASSERT_EQ(write(5, 1), kNone);
  EXPECT_EQ(write(5, 0), kOutOfOrderSequenceNumber);
  EXPECT_TRUE(leader().partition->txns.begin_verification(base::ProducerId(1),
                                                          base::ProducerEpoch(5), true));
}

// Goal: each leader asks the coordinator once before it continues a transaction.
TEST_F(InheritedProducers, AreVerifiedAgainByANewLeader) {
  const auto is_open = [this] {
    return leader().partition->txns.has_verified_transaction(base::ProducerId(1),
                                                             base::ProducerEpoch(5));
  };
  ASSERT_EQ(write(5, 0), kNone);
  EXPECT_TRUE(is_open());
  elect_and_open(1);
  EXPECT_FALSE(is_open());
  ASSERT_EQ(write(5, 1), kNone);
  EXPECT_TRUE(is_open());
}

// Goal: a follower has the leader's state, before and after the producer's first write. Method: it
// copies, crashes and recovers each time.
TEST_F(InheritedProducers, AreTheSameOnARestartedFollower) {
  inherit(true);
  for (const int sequence : {0, 1}) {
    flush(leader());
    catch_up(at(2));
    EXPECT_EQ(state_of(2), state_of(1));
    at(2).crash();
    at(2).boot(10 + sequence);
    announce();
    EXPECT_EQ(state_of(2), state_of(1));
    EXPECT_EQ(write(2, sequence), kNone);
  }
}

}  // namespace
}  // namespace broker
