#include "broker/group/shard_log.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "broker/coordination/core/coordinator_error.h"
#include "broker/group/classic/classic_group.h"
#include "broker/group/limits.h"
#include "broker/group/record_codec.h"

namespace broker::group::testing {
namespace {

class ShardLogTest : public ::testing::Test {
 protected:
  static std::vector<Record> records(std::size_t count) {
    return std::vector<Record>(count, encode_group_tombstone("g"));
  }
  static std::size_t batch_of(std::size_t count) {
    return kBatchHeaderBytes + count * batch_bytes(encode_group_tombstone("g"));
  }
  std::vector<std::uint64_t> answered_tokens() const {
    std::vector<std::uint64_t> tokens;
    tokens.reserve(out_.reply.size());
    for (const Reply& reply : out_.reply) tokens.push_back(reply.token.value());
    return tokens;
  }

  ShardLog log_{batch_of(3)};
  ClassicGroup group_{"g"};
  Output out_;
  std::shared_ptr<const Topics> topics_;
  Turn turn_{.now = {}, .wall_ms = 1, .out = out_, .topics = topics_};
};

// Goal: no batch exceeds the limit. Method: seven records where exactly three fit.
TEST_F(ShardLogTest, SplitsRecordsIntoBatchesThatFit) {
  EXPECT_TRUE(log_.fits(records(3)));
  EXPECT_FALSE(log_.fits(records(4)));
  log_.append_in_parts(group_, {}, turn_);
  EXPECT_TRUE(out_.append.empty());
  log_.append_in_parts(group_, records(7), turn_);
  ASSERT_EQ(out_.append.size(), 3U);
  EXPECT_EQ(out_.append[0].records.size(), 3U);
  EXPECT_EQ(out_.append[2].records.size(), 1U);
  EXPECT_EQ(group_.last_append, out_.append[2].number);
}

// Goal: a response leaves with its own append, not behind a later one. Method: responses that wait
// for two appends arrive in mixed order.
TEST_F(ShardLogTest, ReleasesResponsesInTheOrderOfTheirAppends) {
  log_.append_in_parts(group_, records(6), turn_);
  log_.answer_after(AppendNumber(2), Token(1), GroupDeleted{}, turn_);
  log_.answer_after(AppendNumber(1), Token(2), GroupDeleted{}, turn_);
  log_.answer_after(AppendNumber(1), Token(3), GroupDeleted{}, turn_);
  EXPECT_TRUE(out_.reply.empty());
  log_.on_committed(AppendNumber(1), out_);
  log_.answer_after(AppendNumber(1), Token(4), GroupDeleted{}, turn_);
  EXPECT_EQ(answered_tokens(), (std::vector<std::uint64_t>{2, 3, 4}));
  log_.on_committed(AppendNumber(2), out_);
  EXPECT_EQ(answered_tokens(), (std::vector<std::uint64_t>{2, 3, 4, 1}));
}

// Goal: a timeout fails only the responses of the late append, and each only once. Method: fail the
// first of two appends, and then commit both.
TEST_F(ShardLogTest, FailsOnlyTheResponsesOfTheLateAppend) {
  log_.append_in_parts(group_, records(6), turn_);
  log_.answer_after(AppendNumber(1), Token(1), GroupDeleted{}, turn_);
  log_.answer_after(AppendNumber(2), Token(2), GroupDeleted{}, turn_);
  log_.fail_waiting(AppendNumber(1), wire::ErrorCode::kRequestTimedOut, out_);
  log_.on_committed(AppendNumber(2), out_);
  ASSERT_EQ(answered_tokens(), (std::vector<std::uint64_t>{1, 2}));
  EXPECT_EQ(std::get<GroupDeleted>(out_.reply[0].response).error,
            wire::ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(std::get<GroupDeleted>(out_.reply[1].response).error, wire::ErrorCode::kNone);
}

// Goal: the coordinators differ only in errors that have no translation. Method: one error of each
// kind.
TEST(CoordinatorError, OnlyUntranslatedErrorsDependOnTheCoordinator) {
  using enum wire::ErrorCode;
  EXPECT_EQ(coordinator_error(kInvalidProducerEpoch, OtherErrors::kUnchanged),
            kInvalidProducerEpoch);
  EXPECT_EQ(coordinator_error(kInvalidProducerEpoch, OtherErrors::kUnknownServerError),
            kUnknownServerError);
  for (const auto others : {OtherErrors::kUnchanged, OtherErrors::kUnknownServerError}) {
    EXPECT_EQ(coordinator_error(kKafkaStorageError, others), kNotCoordinator);
    EXPECT_EQ(coordinator_error(kNotEnoughReplicas, others), kCoordinatorNotAvailable);
    EXPECT_EQ(coordinator_error(kMessageTooLarge, others), kUnknownServerError);
  }
}

}  // namespace
}  // namespace broker::group::testing
