// A producer of this cluster writes to a promoted topic whose source has used the same ID.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>

#include "broker/partition/test_replicas.h"
#include "broker/producer/test_support.h"

namespace broker {
namespace {

// The parameter is the epoch of this cluster's producer. The source's has epoch 3.
class SharedProducerIds : public ::testing::TestWithParam<std::int16_t> {
 protected:
  using enum wire::ErrorCode;

  void promote(bool is_transactional, std::int64_t shared_ids_end = 2) {
    replicas.role.is_mirror = true;
    replicas.role.set.leader_epoch = base::LeaderEpoch(100);
    replicas.announce();
    copy(test::batch_bytes({.epoch = 3, .transactional = is_transactional}));
    if (is_transactional) copy(test::marker_bytes(1, 3, true, 1, 70));
    replicas.role.is_mirror = false;
    replicas.elect(1);
    replicas.role.promoted_epoch = replicas.role.set.leader_epoch = base::LeaderEpoch(1000);
    replicas.role.shared_ids_end = base::ProducerId(shared_ids_end);
    replicas.announce();
    replicas.world.run_for(std::chrono::minutes(1));  // No batch counts as early after this time.
  }
  void copy(base::Bytes bytes) {
    record::set_leader_epoch(bytes, base::LeaderEpoch(1));
    leader().mirror.take_from_source({.leader_epoch = base::LeaderEpoch(100), .records = bytes});
  }
  wire::ErrorCode write(std::int32_t sequence, bool is_transactional) {
    base::Bytes bytes = test::batch_bytes(
        {.epoch = GetParam(), .sequence = sequence, .transactional = is_transactional});
    BatchAppend batch{.batch = bytes};
    batch.guard = leader().txns.begin_verification(id, base::ProducerEpoch(GetParam()));
    leader().append(batch, 1000);
    if (batch.guard) leader().txns.end_verification(id, *batch.guard);
    return batch.error;
  }
  wire::ErrorCode commit(std::int64_t number) {
    base::Bytes bytes = test::marker_bytes(1, GetParam(), true, 0, 0, number);
    BatchAppend batch{.batch = bytes};
    leader().append(batch, 1000, AppendOrigin::kCoordinator);
    return batch.error;
  }
  Partition& leader() { return *replicas.leader().partition; }

  const base::ProducerId id{1};
  test::Replicas replicas{1};
};

TEST_P(SharedProducerIds, StoreEachBatchOnce) {
  promote(false);
  for (const int sequence : {0, 1, 0, 1}) EXPECT_EQ(write(sequence, false), kNone);
  EXPECT_EQ(leader().bounds().end, base::Offset(3));
}

TEST_P(SharedProducerIds, ContinueTheirSequencesAfterAFailback) {
  promote(false);
  EXPECT_EQ(write(7, false), kNone);
  EXPECT_EQ(write(9, false), kOutOfOrderSequenceNumber);
}

TEST_P(SharedProducerIds, CommitTransactionsAndRefuseLateMarkers) {
  promote(true);
  EXPECT_EQ(leader().txns.unknown_epoch(id, base::ProducerEpoch(GetParam())),
            base::ProducerEpoch(-1));
  EXPECT_EQ(write(0, true), kNone);
  EXPECT_EQ(leader().txns.open_transactions().size(), 1);
  EXPECT_EQ(commit(10), kNone);
  EXPECT_TRUE(leader().txns.open_transactions().empty());
  EXPECT_EQ(write(1, true), kNone);
  EXPECT_EQ(commit(10), kInvalidProducerEpoch);
}

TEST_P(SharedProducerIds, AreOnlyThoseThatThisClusterHandedOut) {
  promote(false, 1);
  EXPECT_EQ(write(0, false) == kInvalidProducerEpoch, GetParam() < 3);
}

INSTANTIATE_TEST_SUITE_P(Epochs, SharedProducerIds, ::testing::Values<std::int16_t>(0, 3, 4));

}  // namespace
}  // namespace broker
