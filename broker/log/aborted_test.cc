#include "broker/log/log.h"
#include "broker/log/test_log.h"

namespace broker {
namespace {

// Goal: aborted transactions are found by range, before and after sealing and reopening. Method:
// two producers over several segments, one aborts.
TEST_F(LogTest, FindsAbortedTransactions) {
  config.segment_bytes = 400;
  open();
  append({{.value_bytes = 50, .producer_id = 1, .sequence = 0, .transactional = true}});  // 0
  append({{.value_bytes = 50, .producer_id = 2, .sequence = 0, .transactional = true}});  // 1
  append({{.value_bytes = 50}});                                                          // 2
  append_marker(1, false);                                                                // 3
  append({{.value_bytes = 50}, {.value_bytes = 50}});                                     // 4, 5
  append_marker(2, true);                                                                 // 6
  append({{.value_bytes = 50, .producer_id = 2, .sequence = 1, .transactional = true}});  // 7
  append_marker(2, false);                                                                // 8
  ASSERT_GT(log->segment_count(), 2u);
  const auto check = [&] {
    const auto all = log->aborted_transactions(base::Offset(0), base::Offset(9));
    ASSERT_TRUE(all);
    ASSERT_EQ(all->size(), 2u);
    EXPECT_EQ((*all)[0].producer_id, base::ProducerId(1));
    EXPECT_EQ((*all)[0].first_offset, base::Offset(0));
    EXPECT_EQ((*all)[0].last_offset, base::Offset(3));
    EXPECT_EQ((*all)[1].first_offset, base::Offset(7));
    EXPECT_EQ(log->aborted_transactions(base::Offset(4), base::Offset(7))->size(), 0u);
    EXPECT_EQ(log->aborted_transactions(base::Offset(2), base::Offset(3))->size(), 1u);
  };
  check();
  flush();
  flush();
  check();
  open(hints());
  check();
  OpenHints from_scratch;
  open(from_scratch);
  check();
  flush();
  ASSERT_TRUE(log->close());
  OpenHints clean = hints();
  clean.clean_shutdown = true;
  open(clean);
  check();
}

// Goal: a segment without aborts is visited once, not by each fetch, and that knowledge goes with a
// truncation. Method: after the first search, any visit to the index of a closed segment would
// fail.
TEST_F(LogTest, VisitsSegmentsWithoutAbortsOnce) {
  config.segment_bytes = 200;
  open();
  append({{.value_bytes = 80, .producer_id = 1, .sequence = 0, .transactional = true}});
  for (int i = 1; i < 20; ++i) append({{.value_bytes = 80}});
  flush();
  ASSERT_TRUE(log->close());
  OpenHints clean = hints();
  clean.clean_shutdown = true;
  open(clean);
  ASSERT_EQ(log->segment_count(), 20u);
  const auto found_from = [&](std::int64_t from) {
    return log->aborted_transactions(base::Offset(from), base::Offset(from + 1)).value().size();
  };
  EXPECT_EQ(found_from(10), 0u);
  EXPECT_EQ(found_from(0), 0u);
  disk.faults.dead = {directory};
  for (int from = 0; from < 20; ++from) EXPECT_EQ(found_from(from), 0u);
  disk.faults.dead.clear();
  ASSERT_TRUE(log->truncate_to(base::Offset(5), 1000));
  append_marker(1, false);
  for (int i = 0; i < 20; ++i) append({{.value_bytes = 80}});
  EXPECT_EQ(found_from(0), 1u);
}

// Goal: a slice of large batches has no part of a batch that the client would drop, and says where
// it ends.
TEST_F(LogTest, SliceOfLargeBatchesEndsOnAWholeOne) {
  open();
  const std::uint64_t one = append({{.value_bytes = 40'000}}).bytes;
  for (int i = 0; i < 4; ++i) append({{.value_bytes = 40'000}});
  for (const std::uint64_t more : {std::uint64_t{1}, one / 2, one - 1}) {
    const LogSlice slice = read(1, 2 * one + more);
    EXPECT_EQ(slice.bytes.length, 2 * one);
    EXPECT_EQ(slice.end_bound, base::Offset(3));
  }
  EXPECT_EQ(read(1, 4 * one).bytes.length, 4 * one);
}

}  // namespace
}  // namespace broker
