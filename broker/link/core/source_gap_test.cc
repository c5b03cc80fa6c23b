#include "broker/link/core/source_gap.h"

#include <gtest/gtest.h>

#include <string>

#include "common/record/batch_view.h"
#include "common/record/control.h"
#include "common/record/gap_batch.h"

namespace broker {
namespace {

using GapMarker = SourceGap::Marker;

// Producer n has the nth outcome.
SourceGap gap_until_ten(std::int64_t start, const std::vector<GapMarker>& outcomes) {
  SourceGap gap{.start = base::Offset(start), .end = base::Offset(10)};
  for (const GapMarker outcome : outcomes) {
    const std::int64_t number = std::ssize(gap.open) + 1;
    gap.open.push_back(
        {base::ProducerId(number), base::ProducerEpoch(0), base::Offset(number), outcome});
  }
  return gap;
}

base::Bytes marker_of_source(std::int64_t offset, std::int64_t producer, bool commits) {
  return record::build_end_txn_marker({.commit = commits}, base::ProducerId(producer),
                                      base::ProducerEpoch(0), 1000, base::Offset(offset),
                                      base::LeaderEpoch(4));
}

// The source's next batch is an abort of producer 2, at offset 10.
std::string markers_in_gap(const SourceGap& gap) {
  const auto all = gap.with_markers(marker_of_source(10, 2, false));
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

std::string markers_in_gap(std::int64_t start, const std::vector<GapMarker>& outcomes) {
  return markers_in_gap(gap_until_ten(start, outcomes));
}

TEST(SourceGap, GetsOnlyTheMarkersThatTheSourceLacks) {
  using enum GapMarker;
  EXPECT_EQ(markers_in_gap(5, {kNone, kAbort}), "10 aborts 2; ");
  EXPECT_EQ(markers_in_gap(5, {kCommit, kAbort, kAbort}), "5 commits 1; 6 aborts 3; 10 aborts 2; ");
}

// Goal: only a producer's first marker behind the gap counts.
TEST(SourceGap, LooksForCommitsBehindItUntilTheOthersFit) {
  using enum GapMarker;
  EXPECT_FALSE(gap_until_ten(7, {kCommit, kCommit, kAbort}).needs_next_markers());
  SourceGap gap = gap_until_ten(8, {kCommit, kCommit, kAbort});
  for (const auto& marker : {marker_of_source(10, 2, false), marker_of_source(11, 2, true)})
    gap.take_next_markers(marker);
  EXPECT_TRUE(gap.needs_next_markers());
  EXPECT_EQ(gap.take_next_markers(marker_of_source(12, 1, true)), base::Offset(13));
  EXPECT_FALSE(gap.needs_next_markers());
  EXPECT_EQ(markers_in_gap(gap), "8 commits 2; 9 aborts 3; 10 aborts 2; ");
}

TEST(SourceGap, StopsTheMirrorIfAnOutcomeIsUnknownOrAMarkerDoesNotFit) {
  using enum GapMarker;
  EXPECT_EQ(markers_in_gap(5, {kCommit, kUnknown}), "stops");
  EXPECT_EQ(markers_in_gap(9, {kAbort, kNone, kAbort}), "stops");
  EXPECT_EQ(markers_in_gap(10, {kCommit, kAbort}), "stops");
  EXPECT_EQ(markers_in_gap(10, {kNone, kAbort}), "10 aborts 2; ");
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
