#include "broker/share/core/sessions.h"

#include <gtest/gtest.h>

namespace broker::share {
namespace {

using wire::ErrorCode;

SessionRequest fetch_in(std::int32_t epoch, std::string_view member = "m",
                        std::uint64_t connection = 1) {
  return {.group = "g",
          .member_id = member,
          .epoch = epoch,
          .connection = connection,
          .is_fetch = true};
}

// Goal: epochs are checked as in Kafka, and a refused request changes nothing. Method: a table of
// consecutive requests.
TEST(ShareSessions, FollowTheirEpochs) {
  Sessions::Totals totals{.count_max = 10};
  Sessions sessions(totals);
  const std::tuple<std::int32_t, bool, ErrorCode> steps[] = {
      {1, true, ErrorCode::kShareSessionNotFound},
      {-1, false, ErrorCode::kShareSessionNotFound},
      {0, false, ErrorCode::kInvalidShareSessionEpoch},
      {0, true, ErrorCode::kNone},
      {2, true, ErrorCode::kInvalidShareSessionEpoch},
      {-2, true, ErrorCode::kInvalidShareSessionEpoch},
      {1, false, ErrorCode::kNone},
      {1, true, ErrorCode::kInvalidShareSessionEpoch},
      {2, true, ErrorCode::kNone},
      {-1, false, ErrorCode::kNone},
      {3, true, ErrorCode::kShareSessionNotFound}};
  for (const auto& [epoch, is_fetch, error] : steps) {
    SessionRequest request = fetch_in(epoch);
    request.is_fetch = is_fetch;
    EXPECT_EQ(sessions.begin(request).error.code, error) << epoch;
  }
  SessionRequest acknowledging = fetch_in(0);
  acknowledging.has_acknowledgements = true;
  EXPECT_EQ(sessions.begin(acknowledging).error.code, ErrorCode::kInvalidRequest);
}

// Goal: a session remembers its partitions until they are forgotten.
TEST(ShareSessions, RememberPartitions) {
  Sessions::Totals totals{.count_max = 10};
  Sessions sessions(totals);
  SessionRequest request = fetch_in(0);
  request.added = {{{1, 1}, 0}, {{1, 1}, 1}};
  sessions.begin(request);
  request = fetch_in(1);
  request.added = {{{1, 1}, 1}, {{1, 1}, 2}};
  request.forgotten = {{{1, 1}, 0}};
  const auto partitions = sessions.begin(request).partitions;
  ASSERT_EQ(partitions.size(), 2u);
  EXPECT_TRUE(partitions[0].id.index == 1 && !partitions[0].is_new);
  EXPECT_TRUE(partitions[1].id.index == 2 && partitions[1].is_new);
}

// Goal: a holder lasts as long as its connection, and the old connection of a member that has
// reconnected no longer ends its session.
TEST(ShareSessions, EndWithTheirConnection) {
  Sessions::Totals totals{.count_max = 2};
  Sessions sessions(totals);
  const HolderPtr first = sessions.begin(fetch_in(0)).holder;
  EXPECT_EQ(sessions.begin(fetch_in(0)).holder, first);
  sessions.begin(fetch_in(0, "other"));
  EXPECT_EQ(sessions.begin(fetch_in(0, "third")).error.code, ErrorCode::kShareSessionLimitReached);
  EXPECT_FALSE(first->has_ended);
  const SessionPlan moved = sessions.begin(fetch_in(0, "m", 2));
  EXPECT_TRUE(moved.replaced == first && first->has_ended && !moved.holder->is(*first));
  const auto ended = sessions.end_connection(1);
  ASSERT_EQ(ended.size(), 1u);
  EXPECT_EQ(ended[0].holder->member_id, "other");
  EXPECT_EQ(sessions.begin(fetch_in(1, "m", 2)).holder, moved.holder);
}

// Goal: the limits hold for all tables together, and their holders are distinct.
TEST(ShareSessions, ShareTheirLimitsAmongTables) {
  Sessions::Totals totals{.count_max = 2};
  Sessions one(totals);
  Sessions other(totals);
  SessionRequest request = fetch_in(0);
  request.added = {{{1, 1}, 0}, {{1, 1}, 1}};
  const HolderPtr first = one.begin(request).holder;
  EXPECT_FALSE(other.begin(fetch_in(0, "second")).holder->is(*first));
  EXPECT_EQ(other.begin(fetch_in(0, "third")).error.code, ErrorCode::kShareSessionLimitReached);
  request.epoch = 1;
  request.forgotten = {{{1, 1}, 0}};
  one.begin(request);
  EXPECT_EQ(totals.partition_count, 1U);
  one.end_connection(1);
  EXPECT_EQ(totals.partition_count, 0U);
  EXPECT_EQ(other.begin(fetch_in(0, "third")).error.code, ErrorCode::kNone);
  EXPECT_EQ(totals.count, 2U);
}

}  // namespace
}  // namespace broker::share
