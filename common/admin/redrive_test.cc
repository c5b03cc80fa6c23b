// Checks which records are dead letters, and where a redrive starts. tests/cli/queues.txt sends
// dead letters through a real broker.
#include "common/admin/redrive.h"

#include <gtest/gtest.h>

#include "common/admin/test_partitions.h"
#include "common/record/dead_letter.h"
#include "common/wire/msg/describe_share_group_offsets_request.h"
#include "common/wire/msg/describe_share_group_offsets_response.h"

namespace admin {
namespace {

namespace letter_headers = record::dead_letter;

// The given header comes first, and so replaces the usual one.
std::optional<DeadLetter> letter_with(std::string_view name,
                                      std::optional<std::string_view> value) {
  return parse_dead_letter({.headers = {{name, value},
                                        {letter_headers::kGroup, "g"},
                                        {letter_headers::kTopic, "t"},
                                        {letter_headers::kPartition, "3"},
                                        {letter_headers::kOffset, "7"}}},
                           "g");
}

TEST(AdminDeadLetter, NeedsItsGroupAndAPlaceThatCanExist) {
  const std::string long_name(kTopicNameBytesMax + 1, 'a');
  const std::pair<std::string_view, std::optional<std::string_view>> cases[] = {
      {letter_headers::kGroup, "other"},  {letter_headers::kGroup, std::nullopt},
      {letter_headers::kTopic, ""},       {letter_headers::kTopic, long_name},
      {letter_headers::kPartition, "-1"}, {letter_headers::kPartition, "2147483648"},
      {letter_headers::kOffset, "seven"}};
  for (const auto& [name, value] : cases) EXPECT_FALSE(letter_with(name, value)) << name;
  const DeadLetter letter = letter_with(letter_headers::kTopicId, "no ID").value();
  EXPECT_EQ(client::partition_name(letter.topic, letter.partition), "partition t-3");
  EXPECT_EQ(letter.offset, 7);
  EXPECT_FALSE(letter.topic_id || letter.has_copy);
  EXPECT_TRUE(letter_with(letter_headers::kCopied, "true").value().has_copy);
}

class AdminRedrive : public TestPartitions {};

TEST_F(AdminRedrive, ResumesWithinTheLog) {
  const std::pair<std::int64_t, std::int64_t> cases[] = {{20, kEnd - 20},
                                                         {kEnd, 0},
                                                         {-1, kEnd - kStart},
                                                         {kStart - 1, kEnd - kStart},
                                                         {kEnd + 1, kEnd - kStart}};
  for (const auto& [progress, remaining] : cases) {
    committed = progress;
    EXPECT_EQ(run(plan_redrive(kafka(), "g", "t")).value().remaining(), remaining) << progress;
  }
  committed = kEnd;
  EXPECT_EQ(run(plan_redrive(kafka(), "g", "t", text::OffsetSpec())).value().remaining(),
            kEnd - kStart);
}

TEST_F(AdminRedrive, StopsIfAnotherHasCommittedSinceThePlan) {
  one.serve<wire::DescribeShareGroupOffsetsRequest>([](const auto&) {
    return wire::DescribeShareGroupOffsetsResponse{.groups = {{.group_id = "g"}}};
  });
  Redrive redrive(kafka(), run(plan_redrive(kafka(), "g", "t")).value(), {});
  ++committed;
  EXPECT_TRUE(is_other_redrive(run(redrive.run_round(0)).error()));
}

}  // namespace
}  // namespace admin
