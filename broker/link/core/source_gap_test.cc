#include "broker/link/core/source_gap.h"

#include <gtest/gtest.h>

#include <string>

#include "common/record/batch_view.h"
#include "common/record/control.h"
#include "common/record/gap_batch.h"

namespace broker {
namespace {

using GapMarker = SourceGap::Marker;

// Producer n has the nth outcome. The source's next batch is an abort of producer 2, at offset 10.
std::string markers_in_gap(std::int64_t start, const std::vector<GapMarker>& outcomes) {
  SourceGap gap{.start = base::Offset(start), .end = base::Offset(10)};
  for (const GapMarker outcome : outcomes) {
    const std::int64_t number = std::ssize(gap.open) + 1;
    gap.open.push_back(
        {base::ProducerId(number), base::ProducerEpoch(0), base::Offset(number), outcome});
  }
  const auto all = gap.with_markers(
      record::build_end_txn_marker({.commit = false}, base::ProducerId(2), base::ProducerEpoch(0),
                                   1000, gap.end, base::LeaderEpoch(4)));
  if (!all) return "stops";
  std::string text;
  record::BatchReader reader(*all);
  while (const auto batch = reader.next()) {
    EXPECT_EQ(batch->leader_epoch().value(), 4);
    text += std::to_string(batch->base_offset().value()) +
            (record::parse_end_txn_marker(*batch).value().commit ? " commits " : " aborts ") +
            std::to_string(batch->producer_id().value()) + "; ";
  }
  return text;
}

TEST(SourceGap, GetsOnlyTheMarkersThatTheSourceLacks) {
  using enum GapMarker;
  EXPECT_EQ(markers_in_gap(5, {kNone, kAbort}), "10 aborts 2; ");
  EXPECT_EQ(markers_in_gap(5, {kCommit, kAbort, kAbort}), "5 aborts 3; 6 commits 1; 10 aborts 2; ");
}

TEST(SourceGap, GivesItsOffsetsToTransactionsThatHaveCertainlyEnded) {
  using enum GapMarker;
  EXPECT_EQ(markers_in_gap(8, {kCommit, kCommit, kAbort}),
            "8 aborts 3; 9 commits 2; 10 aborts 2; ");
}

TEST(SourceGap, StopsTheMirrorIfAnOutcomeIsUnknownOrAnAbortDoesNotFit) {
  using enum GapMarker;
  EXPECT_EQ(markers_in_gap(5, {kCommit, kUnknown}), "stops");
  EXPECT_EQ(markers_in_gap(9, {kAbort, kNone, kAbort}), "stops");
  EXPECT_EQ(markers_in_gap(10, {kCommit, kAbort}), "10 aborts 2; ");
}

TEST(SourceGap, IsFoundBeforeTheBatchesAndAmongThem) {
  const auto gap_at = [](std::int64_t from, base::BytesView records) {
    const auto gap = SourceGap::before(records, base::Offset(from));
    return gap ? std::to_string(gap->start.value()) + " to " + std::to_string(gap->end.value())
               : "";
  };
  base::Bytes records = record::build_empty_batch({.base_offset = base::Offset(4)}, 0, 1000);
  EXPECT_EQ(gap_at(2, records), "2 to 4");
  EXPECT_EQ(gap_at(4, records), "");
  const base::Bytes filling = record::build_gap_batch({.base_offset = base::Offset(5)}, 3, 1000);
  records.insert(records.end(), filling.begin(), filling.end());
  EXPECT_EQ(gap_at(4, records), "4 to 4");
  const base::Bytes marker = record::build_end_txn_marker(
      {.commit = false}, base::ProducerId(2), base::ProducerEpoch(0), 1000, base::Offset(4));
  EXPECT_EQ(gap_at(4, marker), "");
  EXPECT_EQ(gap_at(4, record::as_gap_marker(marker)), "4 to 4");
  const auto filled = SourceGap::before(record::as_gap_marker(marker), base::Offset(2));
  EXPECT_EQ(filled.value().filled_end, base::Offset(5));
  EXPECT_EQ(filled.value().aborted_in_fill, std::set{base::ProducerId(2)});
}

TEST(SourceGap, ALossCountsOnceTheMirrorReachesIt) {
  const auto passed_with_marker_at = [](std::int64_t offset, std::int64_t from) {
    const base::Bytes marker =
        record::build_end_txn_marker({.commit = false}, base::ProducerId(2), base::ProducerEpoch(0),
                                     1000, base::Offset(offset), base::LeaderEpoch(4));
    const auto passed =
        passed_loss({base::Offset(12), base::Offset(16)}, base::Offset(from), marker);
    return passed ? std::to_string(passed->start.value()) + " to " +
                        std::to_string(passed->end.value() - 1)
                  : "";
  };
  EXPECT_EQ(passed_with_marker_at(11, 11), "");
  EXPECT_EQ(passed_with_marker_at(12, 12), "12 to 15");
  EXPECT_EQ(passed_with_marker_at(16, 14), "14 to 15");
  EXPECT_EQ(passed_with_marker_at(16, 16), "");
}

}  // namespace
}  // namespace broker
