#include "broker/replication/gap_fill.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <map>

#include "broker/log/test_gaps.h"
#include "broker/replication/gap_producers.h"

namespace broker {
namespace {

using base::Offset;

class GapFillTest : public GapTest {
 protected:
  struct Handle final : CleanableLog {
    explicit Handle(std::unique_ptr<Log>& of) : log(of) {}
    PartitionName name() const override { return {"topic", 0}; }
    Policy policy() override { return {}; }
    Offset stable_end() override { return log->end_offset(); }
    void with_log(const std::function<void(Log&)>& use) override { use(*log); }
    std::unique_ptr<Log>& log;
  };

  GapFillTest() {
    for (std::int64_t offset = 0; offset < 15; ++offset)
      batches[offset] = bytes_of(read(offset, 1));
  }
  io::IoResult<void> find_producers(std::int64_t from = 0) {
    Handle handle(log);
    return find_producers_at(handle, log->next_gap(Offset(from)).value(), 0);
  }
  GapFill fill() {
    EXPECT_TRUE(find_producers());
    return {std::make_shared<Handle>(log), log->next_gap().value(), 0};
  }
  // The other replica ends at `end`, and sends one batch at a time.
  io::IoResult<void> copy(std::int64_t end = 15, const CompactionMarks& marks = {}) {
    GapFill filling = fill();
    while (filling.end() < Offset(end) &&
           filling.add({.records = batches.at(filling.end().value()), .marks = marks})) {
    }
    return filling.commit();
  }
  // Returns the producers and first offsets of the transactions that it has aborted.
  std::string give_up(std::int64_t until, const std::vector<AbortedStart>& open_later = {}) {
    GapFill filling = fill();
    const auto undecided = filling.find_undecided(Offset(until), open_later);
    if (!undecided || !filling.give_up(Offset(until), *undecided, leader_epoch)) return "fails";
    std::string text;
    for (const auto& [id, first] : *undecided)
      text += std::to_string(id.value()) + ":" + std::to_string(first.value()) + " ";
    return text;
  }
  void expect_as_before() {
    EXPECT_EQ(log->next_gap(), std::nullopt);
    for (const auto& [offset, bytes] : batches)
      EXPECT_EQ(bytes_of(read(offset, 1)), bytes) << offset;
    EXPECT_EQ(aborted(0, 15), "7:1-4 ");
  }

  std::map<std::int64_t, base::Bytes> batches;
};

// Goal: a transaction whose marker may be lost is not reported as committed.
TEST_F(GapFillTest, TransactionsThatAreOpenAtTheGapAreUndecided) {
  lose({3});
  EXPECT_EQ(aborted(0, 1), "fails");
  ASSERT_TRUE(find_producers());
  EXPECT_EQ(aborted(0, 1), "");
  EXPECT_EQ(aborted(0, 2), "fails");
  EXPECT_EQ(aborted(6, 15), "");
}

// Goal: the producers at a gap are not guessed across an earlier gap.
TEST_F(GapFillTest, ALaterGapNeedsASnapshotBehindTheEarlierOne) {
  lose({3, 9});
  EXPECT_TRUE(find_producers(9));
  ASSERT_TRUE(disk.remove(segment_path(directory, Offset(6), ".snapshot")));
  lose({});
  EXPECT_EQ(find_producers(9).error().code, ENODATA);
}

// Goal: the log has its batches and aborted transactions again, also after a restart. Method: one
// replica has the first part of the gap, and another one the rest.
TEST_F(GapFillTest, TakesEachPartFromAReplicaThatHasIt) {
  lose({3, 6});
  ASSERT_TRUE(copy(4));
  EXPECT_EQ(log->next_gap(), gap(4, 9));
  EXPECT_EQ(aborted(0, 3), "fails");
  lose({});
  ASSERT_TRUE(copy());
  expect_as_before();
  lose({});
  expect_as_before();
}

// Goal: a gap that is larger than segment.bytes becomes several segments.
TEST_F(GapFillTest, KeepsToTheSizeOfSegments) {
  config.segment_bytes = 2 * batches[9].size();
  lose({0, 3});
  for (const std::int64_t from : {0, 2, 4}) {
    EXPECT_EQ(log->next_gap(), gap(from, 6));
    ASSERT_TRUE(copy());
  }
  expect_as_before();
}

// Goal: a damaged batch and one of another leader epoch are not taken, but those before them are.
TEST_F(GapFillTest, RefusesWhatTheLogDidNotHave) {
  lose({3});
  const base::Bytes intact = batches[5];
  batches[5].back() ^= std::byte{1};
  ASSERT_TRUE(copy());
  EXPECT_EQ(copy().error().code, EBADMSG);
  batches[5] = intact;
  base::store_be(batches[5].data() + record::Layout::kLeaderEpoch, std::int32_t{0});
  EXPECT_EQ(copy().error().code, EBADMSG);
  EXPECT_EQ(log->next_gap(), gap(5, 6));
}

// Goal: records are not mixed with those of a log that has removed tombstones or markers for them.
TEST_F(GapFillTest, RefusesALogThatIsCompactedFurther) {
  lose({9});
  EXPECT_EQ(copy(15, {.clean_end = Offset(12), .removed_end = Offset(11)}).error().code, EBADMSG);
  log->compaction().marks = {.clean_end = Offset(15), .removed_end = Offset(14)};
  EXPECT_EQ(copy(15, {.clean_end = Offset(12), .removed_end = Offset(11)}).error().code, EBADMSG);
  log->compaction().marks.removed_end = Offset(5);
  ASSERT_TRUE(copy(15, {.clean_end = Offset(12), .removed_end = Offset(11)}));
  lose({});
  EXPECT_EQ(log->compaction().marks, (CompactionMarks{Offset(12), Offset(11)}));
}

// Goal: aborted records stay aborted although compaction has dropped their entry from the index.
TEST_F(GapFillTest, IndexesTheMarkersBehindTheGap) {
  config.compacted = true;
  const auto path = [&](std::string_view suffix) {
    return segment_path(directory, Offset(3), suffix);
  };
  auto summary =
      IndexSummary::decode(base::as_bytes(disk.read_file(path(kSummarySuffix)).value())).value();
  summary.txn_bytes = summary.txn_crc = 0;
  ASSERT_TRUE(disk.remove(path(".txnindex")));
  ASSERT_TRUE(disk.replace_file(path(kSummarySuffix), base::as_text(summary.encode())));
  lose({0});
  ASSERT_TRUE(copy());
  EXPECT_EQ(aborted(0, 3), "7:1-4 ");
}

// Goal: only a transaction whose marker is lost is aborted, and each leader epoch keeps a batch.
TEST_F(GapFillTest, GivesUpRecordsWithoutExposingAnyTransaction) {
  lose({3});
  EXPECT_EQ(give_up(6), "7:1 ");
  lose({});
  EXPECT_EQ(log->next_gap(), std::nullopt);
  EXPECT_EQ(aborted(0, 15), "7:1-3 ");
  EXPECT_EQ(offsets_of(read(3)), (std::vector<std::int64_t>{3, 4, 5}));
  EXPECT_EQ(record::BatchView::parse(bytes_of(read(5)))->leader_epoch(), base::LeaderEpoch(1));
  EXPECT_EQ(log->largest_timestamp(1), 2000);
}

// Goal: a transaction that another replica knows to go on is not aborted. Method: the snapshot
// behind the gap is lost too.
TEST_F(GapFillTest, KeepsATransactionThatIsOpenOnAnotherReplica) {
  ASSERT_TRUE(disk.remove(segment_path(directory, Offset(6), ".snapshot")));
  lose({3});
  EXPECT_EQ(give_up(6, {{base::ProducerId(8), Offset(2)}}), "7:1 ");
}

// Goal: without a snapshot behind the gap, every open transaction is named before it is aborted.
TEST_F(GapFillTest, NamesAllTransactionsThatMayHaveEndedInTheGap) {
  ASSERT_TRUE(disk.remove(segment_path(directory, Offset(6), ".snapshot")));
  lose({3});
  EXPECT_EQ(give_up(4), "fails");
  EXPECT_EQ(give_up(6), "7:1 8:2 ");
}

// Goal: a segment that is put back from a backup does not use the index of the one that replaced
// it.
TEST_F(GapFillTest, ARestoredFileGetsItsOwnTransactionIndex) {
  const std::string path = segment_path(directory, Offset(3), ".log");
  const std::string backup = disk.read_file(path).value();
  lose({3});
  ASSERT_EQ(give_up(6), "7:1 ");
  ASSERT_TRUE(disk.replace_file(path, backup));
  lose({});
  expect_as_before();
}

// Goal: a fill does not enter a log that was truncated meanwhile.
TEST_F(GapFillTest, IsCancelledByATruncation) {
  lose({3});
  GapFill filling = fill();
  ASSERT_TRUE(filling.add({.records = batches[3]}));
  ASSERT_TRUE(log->truncate_to(Offset(10), 0));
  EXPECT_EQ(filling.commit().error().code, ECANCELED);
  EXPECT_EQ(log->next_gap(), gap(3, 6));
}

}  // namespace
}  // namespace broker
