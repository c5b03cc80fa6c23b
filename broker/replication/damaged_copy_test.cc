#include "broker/replication/damaged_copy.h"

#include <gtest/gtest.h>

#include "broker/replication/batch_restore.h"
#include "common/record/builder.h"
#include "common/record/control.h"

namespace broker {
namespace {

// Producers 1 and 2 have open transactions from offsets 0 and 1. The damaged batch is at offset 2.
class DamagedCopy : public testing::Test {
 protected:
  DamagedCopy() {
    for (const int id : {1, 2}) producers.apply(*record::BatchView::parse(data(id, id - 1)), 0);
  }
  static base::Bytes data(std::int64_t producer, std::int64_t offset) {
    record::BatchBuilder builder({.base_offset = base::Offset(offset),
                                  .transactional = true,
                                  .producer_id = base::ProducerId(producer),
                                  .producer_epoch = base::ProducerEpoch(0),
                                  .base_sequence = 0});
    builder.add(0, std::nullopt, base::as_bytes("value"));
    return builder.build();
  }
  static base::Bytes commit_of(std::int64_t producer, std::int64_t number = 0) {
    return record::build_end_txn_marker({.commit = true, .number = number},
                                        base::ProducerId(producer), base::ProducerEpoch(0), 0,
                                        base::Offset(2));
  }
  static AbortedStart aborted(std::int64_t producer, std::int64_t first) {
    return {base::ProducerId(producer), base::Offset(first)};
  }
  // What the copy does to the transactions.
  std::string effect(const base::Bytes& bytes, const TxnEvidence& evidence) {
    const auto copy = copy_of_damaged(*record::BatchView::parse(bytes), producers, evidence);
    if (!copy) return "refused";
    EXPECT_EQ(copy->size(), bytes.size());
    const auto batch = *record::BatchView::parse(*copy);
    const std::string id = std::to_string(batch.producer_id().value());
    if (const auto marker = record::parse_end_txn_marker(batch)) {
      return (marker->commit ? "commits " : "aborts ") + id;
    }
    return batch.is_transactional() && batch.has_producer_id() ? "begins " + id : "nothing";
  }

  ProducerStates producers{{}};
  const std::vector<AbortedStart> none;
};

// Goal: the leader's index decides what a marker ends and how, whatever the marker says.
TEST_F(DamagedCopy, RebuildsAMarkerFromTheLeadersIndex) {
  const std::vector second{aborted(2, 1)};
  EXPECT_EQ(effect(commit_of(1), {second, none}), "aborts 2");
  EXPECT_EQ(effect(commit_of(999), {second, second}), "commits 1");
  EXPECT_EQ(effect(commit_of(2), {none, none}), "commits 2");
  EXPECT_EQ(effect(commit_of(1, 7), {second, none}), "aborts 2");
  EXPECT_EQ(effect(commit_of(-1, 7), {second, none}), "aborts 2") << "its record shows the marker";
}

// Goal: nothing is guessed that could expose aborted records or leave a transaction open.
TEST_F(DamagedCopy, RefusesWhatTheLeaderCannotDecide) {
  EXPECT_EQ(effect(commit_of(999), {none, none}), "refused");
  EXPECT_EQ(effect(commit_of(1), {none, std::nullopt}), "refused");
  base::Bytes lost = data(1, 2);
  std::ranges::copy(header_for_damage({.bytes = lost, .min_offset = base::Offset(2)},
                                      {lost.size(), base::Offset(3)}, base::LeaderEpoch(0)),
                    lost.begin());
  EXPECT_EQ(effect(lost, {none, none}), "refused");
  producers.reset(base::Offset(2));
  EXPECT_EQ(effect(lost, {std::vector{aborted(3, 2)}, none}), "refused");
  EXPECT_EQ(effect(lost, {none, none}), "nothing");
}

// Goal: a damaged producer ID begins no transaction, and an aborted one begins where it did.
TEST_F(DamagedCopy, BeginsOnlyTransactionsThatWillEnd) {
  EXPECT_EQ(effect(data(7, 2), {none, none, 10}), "nothing");
  EXPECT_EQ(effect(data(7, 2), {std::vector{aborted(3, 2)}, none, 10}), "begins 3");
  EXPECT_EQ(effect(data(7, 2), {.next_producer_id = 10}), "begins 7");
  EXPECT_EQ(effect(data(999, 2), {.next_producer_id = 10}), "nothing");
}

// Goal: a batch in the middle of an aborted transaction stays in it, also with a damaged ID.
TEST_F(DamagedCopy, StaysInAnAbortedTransaction) {
  const std::vector second{aborted(2, 1)};
  EXPECT_EQ(effect(data(2, 2), {second, second, 10}), "begins 2");
  EXPECT_EQ(effect(data(1, 2), {second, second, 10}), "nothing");
  base::Bytes next = data(999, 2);
  base::store_be(&next[record::Layout::kBaseSequence], std::int32_t{1});
  EXPECT_EQ(effect(next, {second, second, 10}), "begins 2");
}

// Goal: a follower whose log ends inside a batch with a lost header can append the rest of it.
TEST_F(DamagedCopy, TrimsALostHeaderToTheLogEnd) {
  base::Bytes lost = data(1, 2);
  std::ranges::copy(header_for_damage({.bytes = lost, .min_offset = base::Offset(2)},
                                      {lost.size(), base::Offset(6)}, base::LeaderEpoch(0)),
                    lost.begin());
  EXPECT_FALSE(trim_lost_batch(lost, base::Offset(2)) || trim_lost_batch(lost, base::Offset(6)));
  const base::Bytes trimmed = trim_lost_batch(lost, base::Offset(4)).value();
  const auto batch = *record::BatchView::parse(trimmed);
  EXPECT_EQ(batch.base_offset(), base::Offset(4));
  EXPECT_EQ(batch.next_offset(), base::Offset(6));
  EXPECT_EQ(batch.count(), 2);
}

// Goal: any one bit of a marker is restored, except in the offset and the leader epoch.
TEST_F(DamagedCopy, RestoresAnyBitOfAMarker) {
  ASSERT_EQ(commit_of(1).size(), kTxnMarkerSize);
  for (const base::Bytes& marker : {commit_of(1), commit_of(1, 7)}) {
    for (std::size_t bit = 8 * record::Layout::kMagic; bit < 8 * marker.size(); ++bit) {
      base::Bytes damaged = marker;
      damaged[bit / 8] ^= std::byte{1} << (bit % 8);
      EXPECT_EQ(restore_batch(damaged), marker) << bit;
    }
  }
}

}  // namespace
}  // namespace broker
