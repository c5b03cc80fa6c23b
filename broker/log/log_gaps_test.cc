// A log that has lost a segment answers nothing that the lost records could change.
#include <gtest/gtest.h>

#include <cerrno>

#include "broker/log/retention/retention.h"
#include "broker/log/segments/local_start.h"
#include "broker/log/segments/segment_export.h"
#include "broker/log/test_gaps.h"

namespace broker {
namespace {

using base::Offset;

// Goal: reads fail in the gap, and work on both sides of it.
TEST_F(GapTest, ReadsFailOnlyInTheGap) {
  lose({3, 6});
  EXPECT_EQ(log->next_gap(), gap(3, 9));
  EXPECT_EQ(log->next_gap(Offset(9)), std::nullopt);
  EXPECT_EQ(offsets_of(read(0)), (std::vector<std::int64_t>{0, 1, 2}));
  EXPECT_EQ(log->read({.from = Offset(8), .upper_bound = Offset(15)}).error().code, ENODATA);
  EXPECT_EQ(offsets_of(read(9)).front(), 9);
  EXPECT_TRUE(log->compaction_view(false)->segments.empty());
}

// Goal: a file that disappears from an open log leaves a gap, but the active segment never does.
TEST_F(GapTest, AFileMayDisappearWhileTheLogIsOpen) {
  lose({});
  EXPECT_FALSE(log->note_lost_files());
  for (const std::int64_t base : {6, 12})
    ASSERT_TRUE(disk.remove(segment_path(directory, Offset(base), ".log")));
  EXPECT_TRUE(log->note_lost_files());
  EXPECT_FALSE(log->note_lost_files());
  EXPECT_EQ(log->next_gap(), gap(6, 9));
  EXPECT_EQ(log->next_gap(Offset(9)), std::nullopt);
}

// Goal: a search by time fails unless it has its answer before the gap.
TEST_F(GapTest, SearchesDoNotPassTheGap) {
  lose({3});
  EXPECT_EQ(log->prepare_lookup(2000, Offset(15)).run()->value().offset, Offset(2));
  EXPECT_FALSE(log->prepare_lookup(5000, Offset(15)).run());
  EXPECT_FALSE(log->prepare_max_timestamp(Offset(15)).run());
}

// Goal: a lost first segment does not move the log start offset, and expires with the next one.
TEST_F(GapTest, ALostFirstSegmentIsNotRetention) {
  config.retention_ms = 100;
  lose({0});
  EXPECT_EQ(log->next_gap(), gap(0, 3));
  EXPECT_EQ(retention_start(*log, 5000, Offset(15)), Offset(0));
  EXPECT_EQ(retention_start(*log, 5200, Offset(15)), Offset(6));
  ASSERT_TRUE(log->advance_start(Offset(2)));
  EXPECT_EQ(log->next_gap(), gap(2, 3));
  ASSERT_TRUE(log->advance_start(Offset(3)));
  EXPECT_EQ(log->next_gap(), std::nullopt);
}

// Goal: a file that has lost its last batches, or all of them, leaves a gap too.
TEST_F(GapTest, AShortFileLeavesAGap) {
  const std::string path = segment_path(directory, Offset(9), ".log");
  const std::string whole = disk.read_file(path).value();
  for (const std::size_t batches : {std::size_t{1}, std::size_t{0}}) {
    ASSERT_TRUE(disk.replace_file(path, whole.substr(0, whole.size() / 3 * batches)));
    lose({});
    EXPECT_EQ(log->next_gap(), gap(9 + static_cast<std::int64_t>(batches), 12));
  }
}

// Goal: a recovery that scans across the gap keeps the records, epochs and producers behind it.
TEST_F(GapTest, ACrashDoesNotTruncateAtTheGap) {
  lose({3}, /*is_clean=*/false);
  EXPECT_EQ(log->next_gap(), gap(3, 6));
  EXPECT_EQ(log->end_offset(), Offset(15));
  EXPECT_EQ(log->epochs().epoch_at(Offset(5)), base::LeaderEpoch(1));
  EXPECT_TRUE(log->producers().with_open_transactions().empty());
}

// Goal: uploads stop at the gap, and what the bucket has of it is left to the bucket.
TEST_F(GapTest, ATieredLogUploadsNothingBehindTheGap) {
  config.tiered = true;
  lose({6, 9});
  SegmentExporter exporter;
  EXPECT_EQ(log->prepare_export(Offset(6), Offset(15), exporter).error().code, ENODATA);
  log->set_copied(Offset(9));
  EXPECT_EQ(local_retention_start(*log, 0), Offset(0));
  ProducerStates from_bucket({});
  log->set_producers_in_gap(Offset(9), from_bucket);
  ASSERT_TRUE(log->prepare_local_start(local_retention_start(*log, 0))->run(disk));
  (void)log->take_removals();
  EXPECT_EQ(log->local_start_offset(), Offset(9));
  EXPECT_EQ(log->next_gap(), gap(9, 12));
}

}  // namespace
}  // namespace broker
