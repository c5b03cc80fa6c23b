#include "broker/dead_letter/dead_letter_batch.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "broker/partition/log_reader.h"
#include "broker/partition/test_tiers.h"

namespace broker {
namespace {

using base::Offset;

// The log has the offsets 0 to 6, and the order names 0, 1, 4 and 5.
class DeadLetterBatches : public ::testing::Test, protected test::TieredReplicas {
 protected:
  DeadLetterBatches() { commit(7); }

  // Returns the values of the next batch, with a dash for none, and then where the batch ends.
  std::string build() {
    const auto built = DeadLetterBatch::build(order, options);
    if (!built) return built.error();
    std::string values;
    if (const auto batch = record::BatchReader(built->bytes).next()) {
      EXPECT_EQ("", for_each_record(*batch, [&](const record::RecordView& letter) {
                  values += letter.value ? base::as_text(*letter.value) : "-";
                }));
    }
    EXPECT_EQ(built->count, std::ssize(values));
    EXPECT_EQ(built->count - built->copied_count, std::ranges::count(values, '-'));
    options.from = built->end;
    return values + " to " + std::to_string(built->end.value());
  }

  DeadLetterOrder order{.group = "g",
                        .source = leader().partition,
                        .ranges = {{Offset(0), Offset(1)}, {Offset(4), Offset(5)}}};
  DeadLetterBatch::Options options{
      .from = Offset(0), .copies = true, .bytes_max = 1 << 20, .count_max = 100};
};

// Goal: batches have exactly the order's records, and each continues where the last one ended.
TEST_F(DeadLetterBatches, CopyTheOrderedRecords) {
  options.count_max = 3;
  EXPECT_EQ(build(), "014 to 5");
  EXPECT_EQ(build(), "5 to 6");
}

// Goal: a record gets its dead letter even if its value is too large or not wanted.
TEST_F(DeadLetterBatches, LeaveOutValues) {
  options.bytes_max = 100;
  EXPECT_EQ(build(), "- to 1");
  options.bytes_max = 1 << 20;
  options.copies = false;
  EXPECT_EQ(build(), "--- to 6");
}

// Goal: an original that retention has removed does not hold up the others.
TEST_F(DeadLetterBatches, OutliveTheirOriginals) {
  order.source->with_log([](Log& log) { EXPECT_TRUE(log.advance_start(Offset(1))); });
  EXPECT_EQ(build(), "-145 to 6");
}

// Goal: an original in the bucket is waited for instead of being taken for removed.
TEST_F(DeadLetterBatches, AskForRemoteOriginals) {
  const ReadAnswer first = order.source->read({.from = Offset(0), .bytes_max = 1 << 20});
  set_copied(4);
  free_copied(leader());
  EXPECT_EQ(build(), " to 0");
  options.remote = {.bytes = first.slice.value().bytes};
  EXPECT_EQ(build(), "0145 to 6");
}

// Goal: an original that cannot be read at present is an error that names it.
TEST_F(DeadLetterBatches, FailWithoutAReadableOriginal) {
  append(leader(), "7");
  order.ranges = {{Offset(7), Offset(7)}};
  EXPECT_EQ(build(), "offset 7 of t-0 cannot be read: the new leader has not committed it yet");
  elect(2);
  announce();
  EXPECT_EQ(build(), "offset 7 of t-0 cannot be read: NOT_LEADER_OR_FOLLOWER");
}

}  // namespace
}  // namespace broker
