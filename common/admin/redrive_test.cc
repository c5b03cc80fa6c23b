// Checks which records are dead letters, and where a redrive starts. tests/cli/queues.txt sends
// dead letters through a real broker.
#include "common/admin/redrive.h"

#include <gtest/gtest.h>

#include "common/admin/test_partitions.h"
#include "common/record/dead_letter.h"
#include "common/wire/msg/describe_share_group_offsets_request.h"
#include "common/wire/msg/describe_share_group_offsets_response.h"
#include "common/wire/msg/offset_commit_request.h"
#include "common/wire/msg/offset_commit_response.h"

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

// Goal: a copy has the original's headers under their own names, and none of the dead letter's.
TEST(AdminDeadLetter, RestoresTheHeadersOfItsOriginal) {
  using Headers = decltype(DeadLetter::headers);
  EXPECT_EQ(letter_with("trace", std::nullopt).value().headers, (Headers{{"trace", std::nullopt}}));
  const DeadLetter nested =
      letter_with("__dlq.moldau.original.__dlq.moldau.aborted", "true").value();
  EXPECT_EQ(nested.headers, (Headers{{"__dlq.moldau.aborted", "true"}}));
  EXPECT_EQ(nested.is_aborted, std::nullopt);
  EXPECT_EQ(letter_with(letter_headers::kAborted, "true").value().is_aborted, true);
}

// Goal: the fingerprint decides whatever the topic's ID is, and stored ones stay valid.
TEST(AdminDeadLetter, KnowsItsOriginalByTheFingerprint) {
  // This is the CRC-32C of "5,-,3:job,1:h,0:".
  DeadLetter letter = letter_with(letter_headers::kFingerprint, "3250799335").value();
  letter.topic_id = base::Uuid{1, 1};
  const client::FetchedRecord original{
      .offset = 7, .timestamp = 5, .value = "job", .headers = {{"h", ""}}};
  EXPECT_TRUE(is_original_of(letter, original, {2, 2}, {}));
  std::vector others(4, original);
  others[0].timestamp = 6;
  others[1].key = "";
  others[2].value = "jog";
  others[3].headers.clear();
  for (const auto& other : others) EXPECT_FALSE(is_original_of(letter, other, {1, 1}, {}));
}

TEST(AdminDeadLetter, TakesAFormerTopicIdOnlyForOlderRecords) {
  const base::Uuid former[] = {{1, 1}};
  const DeadLetter letter{.topic_id = former[0], .written_at = 5};
  EXPECT_FALSE(is_original_of(letter, {.timestamp = 5}, {2, 2}, {}));
  EXPECT_TRUE(is_original_of(letter, {.timestamp = 5}, {2, 2}, former));
  EXPECT_FALSE(is_original_of(letter, {.timestamp = 6}, {2, 2}, former));
}

TEST(AdminDeadLetter, KeepsTheRepeatThatSaysMost) {
  const DeadLetter bare{.offset = 7, .fingerprint = "1"};
  const DeadLetter undecided{
      .offset = 7, .fingerprint = "1", .has_copy = true, .value = "job", .is_undecided = true};
  const DeadLetter aborted{
      .offset = 7, .fingerprint = "1", .has_copy = true, .value = "job", .is_aborted = true};
  const DeadLetter of_kafka{.offset = 3, .has_copy = true, .value = "job"};
  const auto kept = without_repeats({bare, undecided, of_kafka, bare, aborted, aborted, of_kafka});
  ASSERT_EQ(kept.size(), 2U);
  EXPECT_EQ(kept[0].offset, 3);
  EXPECT_EQ(kept[1].is_aborted, true);
}

// Goal: a record is not taken for the one that had its offset before a restore or a truncation.
TEST(AdminDeadLetter, KeepsDifferentRecordsOfOneOffset) {
  const DeadLetter aborted{.fingerprint = "1", .has_copy = true, .is_aborted = true};
  const DeadLetter committed{.fingerprint = "1", .has_copy = true, .is_aborted = false};
  const std::pair<DeadLetter, DeadLetter> cases[] = {
      {{.fingerprint = "1"}, {.fingerprint = "2"}},
      {{.fingerprint = "1"}, {}},
      {{.has_copy = true, .value = "old"}, {.has_copy = true, .value = "new"}},
      {{.has_copy = true, .value = "old"}, {}},
      {{.has_copy = true, .headers = {{"job", "1"}}},
       {.has_copy = true, .headers = {{"job", "2"}}}},
      {committed, aborted},
      {aborted, committed},
      {aborted, {.fingerprint = "1", .has_copy = true, .is_undecided = true}},
      {aborted, {.fingerprint = "1"}}};
  for (const auto& [old, current] : cases)
    EXPECT_EQ(without_repeats({old, current, current}).size(), 2U);
}

// Goal: the newer record is sent last, so that it wins in a compacted topic.
TEST(AdminDeadLetter, KeepsTheOrderOfTheLettersOfOneOffset) {
  const auto kept = without_repeats({{.fingerprint = "9"}, {.fingerprint = "1"}});
  EXPECT_EQ(kept.at(0).fingerprint, "9");
  EXPECT_EQ(kept.at(1).fingerprint, "1");
}

class AdminRedrive : public TestPartitions {};

TEST_F(AdminRedrive, ResumesWithinTheLog) {
  const std::pair<std::int64_t, std::int64_t> cases[] = {
      {20, kEnd - 20}, {kEnd, 0}, {-1, kEnd - kStart}, {kStart - 1, kEnd - kStart}};
  for (const auto& [progress, remaining] : cases) {
    committed = progress;
    EXPECT_EQ(run(plan_redrive(kafka(), "g", "t")).value().remaining(), remaining) << progress;
  }
  committed = kEnd;
  EXPECT_EQ(run(plan_redrive(kafka(), "g", "t", text::OffsetSpec())).value().remaining(),
            kEnd - kStart);
}

TEST_F(AdminRedrive, RefusesProgressBeyondTheEnd) {
  committed = kEnd + 1;
  EXPECT_TRUE(is_progress_beyond_end(run(plan_redrive(kafka(), "g", "t")).error()));
}

TEST_F(AdminRedrive, NeverMovesValidProgressBackAndKeepsItForLong) {
  one.serve<wire::DescribeShareGroupOffsetsRequest>([](const auto&) {
    return wire::DescribeShareGroupOffsetsResponse{.groups = {{.group_id = "g"}}};
  });
  wire::OffsetCommitRequest commit;
  one.serve<wire::OffsetCommitRequest>([&](const auto& asked) {
    commit = asked;
    return wire::OffsetCommitResponse();
  });
  const struct {
    std::int64_t progress, from, passed_over, stored;
  } cases[] = {
      {30, 17, 0, 30}, {30, 45, 15, 45}, {-1, 17, 17 - kStart, 17}, {kEnd + 1, kStart, 0, kStart}};
  for (const auto& each : cases) {
    committed = each.progress;
    const text::OffsetSpec from{.kind = text::OffsetSpec::Kind::kAbsolute, .value = each.from};
    RedrivePlan plan = run(plan_redrive(kafka(), "g", "t", from)).value();
    EXPECT_EQ(plan.passed_over(), each.passed_over);
    EXPECT_EQ(plan.has_progress(), each.progress >= 0);
    Redrive redrive(kafka(), std::move(plan), {.limit = 0});
    ASSERT_TRUE(run(redrive.run_round(0)));
    EXPECT_EQ(commit.topics.at(0).partitions.at(0).committed_offset, each.stored);
    EXPECT_EQ(redrive.unsent(), kEnd - each.stored);
    EXPECT_GT(std::chrono::milliseconds(commit.retention_time_ms), std::chrono::years(10));
  }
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
