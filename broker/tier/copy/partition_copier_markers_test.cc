// The markers that a gap has taken from transactions in the bucket.
#include <gtest/gtest.h>

#include "broker/tier/copy/test_copiers.h"
#include "common/record/control.h"
#include "common/record/gap_batch.h"

namespace broker::tier {
namespace {

class LostMarkers : public broker::test::Copying {
 protected:
  void write(base::Bytes bytes) {
    BatchAppend batch{.batch = bytes};
    leader().partition->append(batch, 1000, AppendOrigin::kCoordinator);
    ASSERT_EQ(batch.error, wire::ErrorCode::kNone);
  }
  void begin(int producer) {
    record::BatchBuilder builder({.transactional = true,
                                  .producer_id = base::ProducerId(producer),
                                  .producer_epoch = base::ProducerEpoch(0),
                                  .base_sequence = 0});
    builder.add(1000, std::nullopt, base::as_bytes("t"));
    write(builder.build());
  }
  void end(int producer, bool commits) {
    write(record::build_end_txn_marker({.commit = commits}, base::ProducerId(producer),
                                       base::ProducerEpoch(0), 1000));
  }
  broker::test::TestCopier& lose_markers(std::initializer_list<int> segments = {2, 3}) {
    auto& copier = copy_first(7);
    free_copied(leader());
    for (const int offset : segments)
      bucket.objects.erase(keys.log(*copier.copier.manifest()->find(base::Offset(offset))));
    copier.copier.want_audit();
    run(copier);
    return copier;
  }
  std::string markers_at(broker::test::TestCopier& copier, std::int64_t offset) {
    std::string markers;
    const std::string key = keys.log(*copier.copier.manifest()->find(base::Offset(offset)));
    record::BatchReader reader(base::as_bytes(bucket.objects.at(key).bytes));
    while (const auto batch = reader.next()) {
      markers += std::to_string(batch->base_offset().value());
      if (record::is_gap_batch(*batch)) {
        markers += " is lost; ";
        continue;
      }
      markers += (record::parse_end_txn_marker(*batch).value().commit ? " commits " : " aborts ") +
                 std::to_string(batch->producer_id().value()) + "; ";
    }
    return markers;
  }
};

// Goal: a partition that opens after the report of a restore names what it aborts.
TEST_F(LostMarkers, AreReportedByAPartitionThatARestoreHasHeld) {
  shrink_isr(3);
  commit(1);
  begin(1);
  end(1, true);
  copy_first(0);
  losses.push_back({.topic = "t", .end = base::Offset(2)});
  run(restore(10, 0));
  EXPECT_EQ(open_losses(), "aborted: t-0, offsets 1 to 1");
}

// Goal: each transaction ends as it did. Method: a third one keeps the markers of the first two
// from being copied, and then they are dropped.
TEST_F(LostMarkers, ReturnAtTheEndOfTheGap) {
  for (const int producer : {1, 2, 3}) begin(producer);
  end(1, false);
  end(2, true);
  auto& copier = copy_first(1);
  ASSERT_EQ(copied(leader()), 2);
  end(3, true);
  commit(2);
  losses = {{.kind = meta::LossKind::kDropped, .start = base::Offset(2), .end = base::Offset(8)}};
  set_copied(8);
  free_copied(leader());
  ASSERT_EQ(extent(), "0 8 9");
  copier.poll();
  EXPECT_EQ(copier.copier.manifest()->end, base::Offset(2));
  run(copier);

  EXPECT_EQ(markers_at(copier, 7), "5 is lost; 6 aborts 1; 7 commits 2; ");
}

// Goal: the same holds for segments that were copied, went missing and are given up.
TEST_F(LostMarkers, TakeThePlaceOfMissingSegments) {
  for (const int producer : {1, 2}) begin(producer);
  end(1, false);
  end(2, true);
  auto& copier = lose_markers();
  ASSERT_EQ(open_losses(), "gap: t-0, offsets 2 to 4");
  losses.front().is_acknowledged = true;
  run(copier);
  EXPECT_EQ(markers_at(copier, 4), "2 is lost; 3 aborts 1; 4 commits 2; ");
  EXPECT_EQ(open_losses(), "");
}

// Goal: the only offset of a gap goes to the transaction that has ended there.
TEST_F(LostMarkers, AreNotDisplacedByOneThatFollowsTheGap) {
  for (const int producer : {1, 2}) begin(producer);
  for (const int producer : {2, 1}) end(producer, true);
  auto& copier = lose_markers({2});
  ASSERT_EQ(open_losses(), "gap: t-0, offsets 2 to 2");
  losses.front().is_acknowledged = true;
  run(copier);
  EXPECT_EQ(markers_at(copier, 2), "2 commits 2; ");
}

// Goal: a restore that aborts a transaction because its commit is missing says so.
TEST_F(LostMarkers, TheAbortOfARestoreIsReported) {
  shrink_isr(3);
  commit(1);
  begin(1);
  end(1, true);
  const RemoteSegment last = copy_first(2).copier.manifest()->tail.back();
  ASSERT_EQ(last.start, base::Offset(2));
  bucket.objects.erase(keys.log(last));
  bucket.objects.erase(keys.indexes(last));
  auto& copier = restore(1000, 0);
  run(copier);
  losses.at(0).is_acknowledged = true;
  run(copier);
  EXPECT_EQ(open_losses(), "aborted: t-0, offsets 1 to 1");
}

// Goal: lost indexes are not rebuilt if only they knew how a transaction has ended.
TEST_F(LostMarkers, AGapSaysThatRecordsWithoutIndexesStillExist) {
  for (const int producer : {1, 2}) begin(producer);
  for (const int producer : {1, 2}) end(producer, false);
  auto& copier = lose_markers({2, 3, 5});
  losses.at(0).is_acknowledged = true;
  run(copier);
  bucket.objects.erase(keys.indexes(*copier.copier.manifest()->find(base::Offset(1))));
  copier.copier.want_audit();
  run(copier);
  EXPECT_TRUE(losses.at(1).message.contains("still have the records"));
}

}  // namespace
}  // namespace broker::tier
