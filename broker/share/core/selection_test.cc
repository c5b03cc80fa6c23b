#include "broker/share/core/test_window.h"

namespace broker::share {
namespace {

using SelectionTest = WindowTest;

// Goal: each part of an allowance limits the response as Kafka's does. Method: a table, over
// batches of 10 records and 1000 bytes, and a window of 100.
TEST_F(SelectionTest, FollowsTheAllowance) {
  for (std::int64_t start = 0; start < 200; start += 10) append(start, start + 10);
  const std::tuple<Allowance, const char*, std::uint64_t> cases[] = {
      {{.records = 15, .bytes = 9999}, "0-19x1", 2000},
      {{.records = 15, .bytes = 9999, .is_strict = true}, "0-14x1", 2000},
      {{.records = 99, .bytes = 2999}, "0-19x1", 2000},
      {{.records = 99, .bytes = 0}, "0-9x1", 1000},
      {{.records = 99, .bytes = 999, .is_first = false}, "", 0},
      {{.records = 50, .bytes = 9999, .range_records = 15}, "0-19x1 20-39x1 40-49x1", 5000},
      {{.records = 999, .bytes = 99999}, "0-99x1", 10'000}};
  for (const auto& [allowance, records, size] : cases) {
    const Selection selection = select(allowance);
    EXPECT_EQ(text_of(selection.records()), records);
    EXPECT_EQ(selection.size(), size) << records;
  }
}

// Goal: a batch that is longer than the window is delivered in parts, in both modes.
TEST_F(SelectionTest, CutsABatchAtTheWindow) {
  append(0, 350);
  EXPECT_EQ(fetch(ann), "0-99x1");
  EXPECT_EQ(fetch(bob, 1, false), "");
  acknowledge(ann, 0, 99, {AcknowledgeType::kAccept});
  EXPECT_EQ(fetch(bob, 1, false), "100-299x1");
  acknowledge(bob, 100, 299, {AcknowledgeType::kAccept});
  EXPECT_EQ(fetch(ann), "300-349x1");
}

// Goal: markers, aborted batches and gaps are archived, and the slice has only what it needs.
TEST_F(SelectionTest, PassesWhatCannotBeDelivered) {
  append(0, 1, false);
  append(5, 7);
  append(7, 8, false);
  append(8, 9);
  append(9, 10, false);
  const Selection selection = select({.records = 99, .bytes = 9999});
  EXPECT_EQ(selection.position(), 1000u);
  EXPECT_EQ(selection.size(), 3000u);
  EXPECT_EQ(fetch(ann), "5-6x1 8-8x1");
  acknowledge(ann, 5, 6, {AcknowledgeType::kAccept});
  EXPECT_EQ(acknowledge(ann, 7, 8, {AcknowledgeType::kGap, AcknowledgeType::kAccept}),
            wire::ErrorCode::kNone);
  EXPECT_EQ(window->start().value(), 10);
}

// Goal: a gap or an aborted transaction that is far longer than the window does not stall it.
TEST_F(SelectionTest, CrossesLongGaps) {
  for (std::int64_t start = 0; start < 5000; start += 50) append(start, start + 50, false);
  append(1'000'000, 1'000'002);
  EXPECT_EQ(fetch(ann), "1000000-1000001x1");
}

// Goal: one record that always fails is given up alone. Method: every response that has offset 5 is
// released as a whole, and every other one is accepted.
TEST_F(SelectionTest, IsolatesAPoisonRecord) {
  append(0, 16);
  append(16, 32);
  std::size_t accepted = 0;
  for (int round = 0; round < 100 && window->start().value() < 32; ++round) {
    const auto records = acquire(ann, {.records = 99, .bytes = 9999});
    window->deliver(*ann, records, terms());
    const bool fails = std::ranges::any_of(records, [](const Acquired& each) {
      return each.span.start.value() <= 5 && each.span.end.value() > 5;
    });
    for (const auto& [span, count] : records) {
      acknowledge(ann, span.start.value(), span.end.value() - 1,
                  {fails ? AcknowledgeType::kRelease : AcknowledgeType::kAccept});
      if (!fails) accepted += static_cast<std::size_t>(span.size());
    }
  }
  EXPECT_EQ(accepted, 31u);
  EXPECT_EQ(stats.given_up.value(), 1u);
}

// Goal: the last delivery has a single record also if it is the second one.
TEST_F(SelectionTest, IsolatesAtTheLowestLimit) {
  config.delivery_count_limit = 2;
  load();
  append(0, 100);
  fetch(ann);
  window->release_all(*ann);
  EXPECT_EQ(fetch(ann), "0-0x2");
  EXPECT_EQ(fetch(ann), "1-1x2");
}

// Goal: the offsets that compaction has removed from a batch are never acquired.
TEST_F(SelectionTest, PassesGapsInsideABatch) {
  const RecordRun runs[] = {{span_of(700, 701)}, {span_of(4000, 4002)}};
  append(0, 5000);
  log.back().runs = runs;
  EXPECT_EQ(fetch(ann, 1), "700-700x1");
  EXPECT_EQ(fetch(ann, 1), "4000-4000x1");
  EXPECT_EQ(fetch(ann, 1), "4001-4001x1");
  EXPECT_EQ(window->end().value(), 5000);
  EXPECT_EQ(window->used(), 3);
}

// Goal: a producer's delay counts from the timestamp, within the group's maximum and the window.
TEST_F(SelectionTest, DefersWhatItsProducerDelays) {
  config.delivery_delay_max_ms = 9000;
  load();
  const RecordRun runs[] = {{span_of(0, 1), 5000, now.wall_ms - 1000},
                            {span_of(1, 2), 5000, now.wall_ms - 5000},
                            {span_of(2, 3)},
                            {span_of(3, 500), INT32_MAX, INT64_MAX}};
  append(0, 500);
  log.back().runs = runs;
  EXPECT_EQ(fetch(ann), "1-2x1");
  EXPECT_EQ(window->oldest_offset().value(), 1);
  EXPECT_EQ(window->end().value(), 100);
  pass(std::chrono::milliseconds(3999));
  EXPECT_EQ(fetch(ann), "");
  pass(std::chrono::milliseconds(1));
  EXPECT_EQ(fetch(ann), "0-0x1");
  pass(std::chrono::seconds(5));
  EXPECT_EQ(fetch(ann), "3-99x1");
}

}  // namespace
}  // namespace broker::share
