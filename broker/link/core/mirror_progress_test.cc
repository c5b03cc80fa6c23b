// The lag of a mirror, and the verdicts on what its source answers.
#include "broker/link/core/mirror_progress.h"

#include <gtest/gtest.h>

#include <chrono>
#include <vector>

#include "broker/link/core/limits.h"
#include "common/record/builder.h"
#include "common/record/control.h"
#include "common/record/gap_batch.h"

namespace broker {
namespace {

base::Instant second(std::int64_t count) { return base::Instant() + std::chrono::seconds(count); }

TEST(MirrorLag, IsTheAgeOfTheFirstEndThatWasNotReached) {
  LagTracker tracker(second(0));
  EXPECT_EQ(tracker.lag(base::Offset(0), second(1)), std::chrono::seconds(1));
  tracker.observe(base::Offset(10), second(1));
  tracker.observe(base::Offset(10), second(2));
  tracker.observe(base::Offset(20), second(3));
  EXPECT_EQ(tracker.lag(base::Offset(9), second(4)), std::chrono::seconds(3));
  EXPECT_EQ(tracker.lag(base::Offset(10), second(4)), std::chrono::seconds(1));
  EXPECT_EQ(tracker.lag(base::Offset(20), second(4)), base::Duration{});
}

struct MirrorTombstones : testing::Test {
  // A second passes, and the source says that it ends at 20.
  bool may_miss(std::int64_t end, bool hears_source = true) {
    if (hears_source) tracker.observe(base::Offset(20), second(now + 1));
    return tracker.may_have_missed_tombstones({base::Offset(0), base::Offset(end)}, retention,
                                              second(++now));
  }
  LagTracker tracker{second(0)};
  std::chrono::seconds retention{5};
  std::int64_t now = 0;
};

// Goal: a new leader knows nothing until it has caught up, and a new copy counts from its start.
TEST_F(MirrorTombstones, MayBeMissingAfterTheRetention) {
  EXPECT_TRUE(may_miss(10));
  EXPECT_FALSE(may_miss(0));
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(may_miss(10));
  EXPECT_TRUE(may_miss(10));
  EXPECT_FALSE(may_miss(20));
}

// Goal: the retention counts only while it is known to have stayed the same, on the same replica.
TEST_F(MirrorTombstones, MayBeMissingAfterAnyChangeOrSilence) {
  retention = std::chrono::hours(1);
  EXPECT_FALSE(may_miss(0));
  retention *= 2;
  EXPECT_TRUE(may_miss(10));

  EXPECT_FALSE(may_miss(0));
  tracker.distrust_source(second(now + 1));
  EXPECT_TRUE(may_miss(10));

  EXPECT_FALSE(may_miss(0));
  EXPECT_FALSE(may_miss(10, /*hears_source=*/false));
  now += kSourceSilentAfter.count();
  EXPECT_TRUE(may_miss(10));
  EXPECT_FALSE(may_miss(20));
}

// Goal: a start offset counts when the followers have it, or when its leader has lasted.
TEST(MirrorStart, WaitsForTheSourcesFollowers) {
  SourceStart start;
  start.on_told(base::Offset(10), second(1));
  start.confirm(base::Offset(4));
  start.on_told(base::Offset(20), second(2));
  EXPECT_EQ(start.confirmed(), base::Offset(4));
  const base::Instant later = second(1) + kStartConfirmationMax;
  start.on_told(base::Offset(30), later);
  EXPECT_EQ(start.confirmed(), base::Offset(10));
  EXPECT_EQ(start.unconfirmed(later), base::Offset(30));
  start.confirm(base::Offset(30));
  EXPECT_FALSE(start.unconfirmed(later));
}

TEST(MirrorLag, GrowsWhileTheSourceIsSilent) {
  LagTracker tracker(second(0));
  tracker.observe(base::Offset(10), second(1));
  EXPECT_EQ(tracker.lag(base::Offset(10), second(61)), std::chrono::seconds(60));
  tracker.observe(base::Offset(20), second(62));
  EXPECT_EQ(tracker.lag(base::Offset(10), second(62)), std::chrono::seconds(61));
  EXPECT_EQ(tracker.lag(base::Offset(20), second(62)), base::Duration{});
}

TEST(MirrorLag, ForgetsEndsThatTheSourceHasLost) {
  LagTracker tracker(second(0));
  tracker.observe(base::Offset(20), second(1));
  tracker.observe(base::Offset(10), second(2));
  EXPECT_EQ(tracker.lag(base::Offset(10), second(2)), base::Duration{});
}

// The source grows by one offset a second for much longer than there are samples.
TEST(MirrorLag, IsNeverUnderstatedForLackOfSamples) {
  LagTracker tracker(second(0));
  for (std::int64_t i = 1; i <= 1000; ++i) tracker.observe(base::Offset(i), second(i));
  for (std::int64_t reached = 0; reached < 1000; ++reached) {
    EXPECT_GE(tracker.lag(base::Offset(reached), second(1000)), second(999) - second(reached));
  }
  EXPECT_EQ(tracker.lag(base::Offset(1000), second(1000)), base::Duration{});
}

TEST(MirrorRange, OnlyAMirrorThatHasNotBegunMaySkip) {
  struct Case {
    std::int64_t start, end, source_start, source_end, first_offset;
    RangeVerdict verdict;
  };
  using enum RangeVerdict;
  for (const Case& each : std::vector<Case>{{0, 0, 50, 90, 50, kStartAtSource},
                                            {0, 0, 50, 90, 0, kGap},
                                            {0, 0, 51, 90, 50, kGap},
                                            {48, 48, 50, 90, 50, kStartAtSource},
                                            {0, 49, 50, 90, 0, kGap},
                                            {0, 50, 50, 90, 0, kFetchAgain},
                                            {0, 90, 50, 90, 0, kFetchAgain},
                                            {91, 91, 50, 90, 0, kTruncated}}) {
    EXPECT_EQ(judge_range({base::Offset(each.start), base::Offset(each.end)},
                          {base::Offset(each.source_start), base::Offset(each.source_end)},
                          base::Offset(each.first_offset)),
              each.verdict)
        << each.end << " and " << each.source_start;
  }
}

TEST(MirrorSurvey, FindsMissingOffsetsAndTheLargestEpoch) {
  const auto batch = [](std::int64_t offset, std::int32_t epoch, std::int32_t second_delta) {
    record::BatchBuilder builder(
        {.base_offset = base::Offset(offset), .leader_epoch = base::LeaderEpoch(epoch)});
    builder.add(0, std::nullopt, std::nullopt);
    builder.add_at(second_delta, 0, std::nullopt, std::nullopt);
    return builder.build();
  };
  base::Bytes both = batch(10, 3, 1);
  const base::Bytes next = batch(12, 4, 1);
  both.insert(both.end(), next.begin(), next.end());
  EXPECT_EQ(survey_batches(both, base::Offset(10)).largest_epoch, base::LeaderEpoch(4));
  EXPECT_EQ(batches_below(both, base::Offset(10)).size(), 0);
  EXPECT_EQ(batches_below(both, base::Offset(12)).size(), both.size() - next.size());
  EXPECT_EQ(batches_below(both, base::Offset(13)).size(), both.size());
  EXPECT_FALSE(survey_batches(both, base::Offset(11)).was_compacted);
  EXPECT_TRUE(survey_batches(both, base::Offset(9)).was_compacted);
  EXPECT_TRUE(survey_batches(batch(10, 3, 2), base::Offset(10)).was_compacted);
  both.pop_back();
  EXPECT_EQ(survey_batches(both, base::Offset(10)).largest_epoch, base::LeaderEpoch(3));
}

TEST(BatchesDiffer, ComparesWhatCompactionHasLeft) {
  const auto batch = [](base::WallMs time, std::initializer_list<int> kept, int last = 1) {
    record::BatchBuilder builder({.base_offset = base::Offset(5)});
    for (const int delta : kept) builder.add_at(delta, time + delta, std::nullopt, std::nullopt);
    builder.set_last_offset_delta(last);
    return builder.build();
  };
  const base::Offset at(6);
  base::Bytes ours = batch(1, {0, 1});
  EXPECT_EQ(batches_differ(ours, ours, at), false);
  EXPECT_EQ(batches_differ(ours, batch(2, {0, 1}), at), true);
  EXPECT_EQ(batches_differ(ours, batch(1, {0, 1}, 2), at), true);
  EXPECT_EQ(batches_differ(ours, batch(1, {1}), at), false);
  EXPECT_EQ(batches_differ(batch(2, {1}), ours, at), true);
  EXPECT_EQ(batches_differ(batch(1, {0}), batch(2, {1}), at), std::nullopt);
  for (const int offset : {4, 7})
    EXPECT_EQ(batches_differ(ours, ours, base::Offset(offset)), std::nullopt);
  ours.back() ^= std::byte{1};
  EXPECT_EQ(batches_differ(ours, batch(2, {0, 1}), at), std::nullopt);
}

// Method: the mirror's last batch has the offset 4.
TEST(ContinuesInGap, NeedsALossOnBothSidesOfTheMirrorsEnd) {
  const auto data = [](int offset) {
    record::BatchBuilder builder({.base_offset = base::Offset(offset)});
    builder.add(0, std::nullopt, std::nullopt);
    return builder.build();
  };
  const auto gap = [](int start, int end) {
    return record::build_gap_batch({.base_offset = base::Offset(start)}, end - start - 1, 0);
  };
  const auto compacted = [](int offset) {
    return record::build_empty_batch({.base_offset = base::Offset(offset)}, 0, 0);
  };
  const base::Offset last(4);
  const base::Bytes marker =
      record::build_end_txn_marker({}, base::ProducerId(1), base::ProducerEpoch(0), 0, last + 1);
  EXPECT_TRUE(record::BatchView::parse(gap(3, 5))->crc_ok());
  EXPECT_TRUE(continues_in_gap(data(4), gap(3, 5), gap(5, 7), last));
  EXPECT_TRUE(continues_in_gap(data(4), gap(3, 7), gap(3, 7), last));
  EXPECT_TRUE(continues_in_gap(data(4), gap(5, 7), gap(5, 7), last));
  EXPECT_TRUE(continues_in_gap(data(4), gap(4, 5), marker, last));
  EXPECT_FALSE(continues_in_gap(data(4), data(4), gap(5, 7), last));
  EXPECT_FALSE(continues_in_gap(data(4), gap(3, 5), data(5), last));
  EXPECT_FALSE(continues_in_gap(data(4), gap(3, 5), gap(3, 5), last));
  EXPECT_FALSE(continues_in_gap(gap(3, 5), gap(3, 5), gap(5, 7), last));
  EXPECT_FALSE(continues_in_gap(data(4), compacted(4), compacted(5), last));
  EXPECT_FALSE(continues_in_gap(data(4), marker, marker, last));
}

// Method: the log starts at offset 3, has every batch up to `last`, and the next one at 1000.
TEST(LastBatchSearch, NeedsFewFetches) {
  for (int last = 2; last < 1000; ++last) {
    LastBatchSearch search({base::Offset(0), base::Offset(1000)});
    for (int fetches = 0; !search.is_done(); ++fetches) {
      ASSERT_LT(fetches, 22);
      const base::Offset asked = search.next_offset();
      record::BatchBuilder builder(
          {.base_offset = asked.value() <= last ? asked : base::Offset(1000)});
      builder.add(0, std::nullopt, std::nullopt);
      search.take(builder.build(), asked.value() < 3);
    }
    EXPECT_EQ(search.found().has_value(), last >= 3);
    if (const auto found = search.found()) EXPECT_EQ(found->start.value(), last);
  }
}

// Method: each batch has 100 records, and those from offset `kept` to 1000 are gone.
TEST(LastBatchSearch, StepsByWholeBatches) {
  for (const auto& [kept, expected] : {std::pair(0, 1), {900, 3}}) {
    LastBatchSearch search({base::Offset(0), base::Offset(1000)});
    int fetches = 0;
    for (; !search.is_done(); ++fetches) {
      const std::int64_t asked = search.next_offset().value();
      record::BatchBuilder builder(
          {.base_offset = base::Offset(asked < kept ? asked / 100 * 100 : 1000)});
      for (int i = 0; i < 100; ++i) builder.add(0, std::nullopt, std::nullopt);
      search.take(builder.build(), false);
    }
    EXPECT_EQ(fetches, expected);
    EXPECT_EQ(search.found().value_or(OffsetRange{base::Offset(0), base::Offset(0)}).end.value(),
              kept);
  }
}

}  // namespace
}  // namespace broker
