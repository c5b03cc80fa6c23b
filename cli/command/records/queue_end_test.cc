#include "cli/command/records/queue_end.h"

#include <gtest/gtest.h>

namespace cli {
namespace {

constexpr admin::PartitionLag kBehind{.committed = 10, .end = 100, .reported_lag = 85};

// Goal: every unfinished record counts, also one that has been released.
TEST(UndeliveredCount, IsTheLag) {
  EXPECT_EQ(undelivered_count(kBehind, {}, std::nullopt), 85);
  EXPECT_EQ(undelivered_count(kBehind, {.available = 3}, std::nullopt), 85);
  EXPECT_EQ(undelivered_count({.end = 100}, {}, std::nullopt), 0);
}

// Goal: the records from an open transaction on are not expected.
TEST(UndeliveredCount, EndsAtAnOpenTransaction) {
  EXPECT_EQ(undelivered_count(kBehind, {}, 40), 25);
  EXPECT_EQ(undelivered_count(kBehind, {}, 10), 0);
}

// Goal: the command does not wait for records that somebody else has to finish.
TEST(UndeliveredCount, IsZeroWhileRecordsAreHeld) {
  EXPECT_EQ(undelivered_count(kBehind, {.acquired = 1}, std::nullopt), 0);
  EXPECT_EQ(undelivered_count(kBehind, {.delayed = 1}, std::nullopt), 0);
  EXPECT_EQ(undelivered_count(kBehind, {.archiving = 1}, std::nullopt), 0);
}

admin::Group group_with(admin::PartitionLag partition) {
  return {.name = "g", .partitions = {{{"t", 0}, partition}}};
}

// Goal: only a finished queue ends without a warning.
TEST(ExplainRemainder, CountsUnfinishedRecords) {
  EXPECT_TRUE(explain_remainder(group_with({.committed = 100, .end = 100}), {}, false).empty());
  EXPECT_EQ(explain_remainder(group_with(kBehind), {}, false).at(0),
            "group g still has 85 unfinished records; `moldau group describe` shows why");
}

// Goal: a partition that has no lag because nobody has read it does not pass for an empty one.
TEST(ExplainRemainder, CountsPartitionsWithoutAStartOffset) {
  EXPECT_EQ(explain_remainder(group_with({.end = 100}), {}, false).at(0),
            "records may remain: other members of group g have not begun to read 1 partition");
  EXPECT_TRUE(explain_remainder(group_with({.end = 100}), {}, true).empty());
  EXPECT_TRUE(explain_remainder(group_with({.end = 0}), {}, false).empty());
}

// Goal: a transaction is named only if the group has not read past it.
TEST(ExplainRemainder, NamesATransactionThatHoldsTheGroupBack) {
  const OpenTransactions open{{{"t", 0}, {10, "it is open"}}};
  EXPECT_EQ(
      explain_remainder(group_with(kBehind), open, false),
      std::vector<std::string>{"it is open, so a group with read_committed gets no later records"});
  EXPECT_TRUE(explain_remainder(group_with({.committed = 100, .end = 100}), open, false).empty());
}

}  // namespace
}  // namespace cli
