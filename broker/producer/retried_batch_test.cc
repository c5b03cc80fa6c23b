// Which batches count as a retry of one in the log.
#include "broker/producer/retried_batch.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/record/builder.h"

namespace broker {
namespace {

// An empty value stands for a record that compaction has removed.
base::Bytes batch_of(const std::vector<std::string>& values, base::WallMs time = 1000,
                     record::Codec codec = record::Codec::kNone) {
  record::BatchBuilder builder({.codec = codec,
                                .producer_id = base::ProducerId(7),
                                .producer_epoch = base::ProducerEpoch(0),
                                .base_sequence = 0});
  std::int32_t delta = 0;
  for (const std::string& value : values) {
    if (!value.empty()) builder.add_at(delta, time, std::nullopt, base::as_bytes(value));
    ++delta;
  }
  builder.set_last_offset_delta(delta - 1);
  return builder.build();
}

bool repeats(const base::Bytes& sent, const base::Bytes& stored) {
  return repeats_batch(*record::BatchView::parse(sent), *record::BatchView::parse(stored));
}

// Goal: a retry is recognized even if the client encoded it again or compaction thinned it out.
TEST(RetriedBatch, HasTheSameRecordsHoweverTheyAreEncoded) {
  const auto stored = batch_of({"a", "b", "c"});
  EXPECT_TRUE(repeats(stored, stored));
  EXPECT_TRUE(repeats(batch_of({"a", "b", "c"}, 2000, record::Codec::kZstd), stored));
  EXPECT_TRUE(repeats(stored, batch_of({"", "b", ""})));
}

// Goal: another producer's batch is no retry, even with the same timestamps.
TEST(RetriedBatch, DiffersInAnyRecord) {
  const auto stored = batch_of({"a", "b", "c"});
  EXPECT_FALSE(repeats(batch_of({"a", "b", "d"}), stored));
  EXPECT_FALSE(repeats(batch_of({"x", "b", "c"}, 1000, record::Codec::kLz4), stored));
  EXPECT_FALSE(repeats(batch_of({"b", "a", "c"}), batch_of({"", "b", ""})));
}

// Goal: once the batch is deleted, a timestamp that the producer chose decides.
TEST(RetriedBatch, IsComparedByTimestampOnceItIsDeleted) {
  const auto bytes = batch_of({"a"}, 1000);
  const auto sent = *record::BatchView::parse(bytes);
  using enum record::TimestampType;
  EXPECT_TRUE(may_repeat_deleted_batch(sent, {.timestamp = 1000}, kCreateTime));
  EXPECT_FALSE(may_repeat_deleted_batch(sent, {.timestamp = 999}, kCreateTime));
  EXPECT_TRUE(may_repeat_deleted_batch(sent, {.timestamp = 999}, kLogAppendTime));
}

}  // namespace
}  // namespace broker
