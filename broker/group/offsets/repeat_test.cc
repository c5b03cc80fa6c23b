#include "broker/group/offsets/repeat.h"

#include <gtest/gtest.h>

#include "broker/group/offsets/conditional_commit.h"
#include "broker/group/test_bench.h"

namespace broker::group::testing {
namespace {

class Repeats : public ::testing::Test {
 protected:
  static constexpr ReaderId kReader = 7;

  ErrorCode commit(const CommitOffsets& request) {
    return bench.ask<OffsetsCommitted>(request, 8).partitions.at(0).error;
  }
  static CommitOffsets repeat(std::int64_t start, std::int64_t end, ReaderId reader = kReader) {
    CommitOffsets request = commit_one("g", start);
    request.member_id = kRepeatCommitId;
    request.partitions[0].repeat_end = end;
    request.reader = reader;
    return request;
  }
  // Returns the end of the range with that match, or 0.
  std::int64_t end_for(ReaderId reader = kReader, RepeatMatch match = RepeatMatch::kOwnRepeat,
                       const std::string& topic = "t") {
    const FindRepeats search{std::make_shared<std::set<std::string>>(std::set{topic}), reader,
                             reader};
    const auto all = bench.ask<FoundRepeats>(search, 4).entries;
    const auto found = std::ranges::find(all, match, &FoundRepeats::Entry::match);
    return found == all.end() ? 0 : found->end;
  }
  std::vector<FetchedOffset> offsets() {
    return bench.ask<FetchedOffsets>(FetchOffsets{.group_id = "g", .all = true}, 8).partitions;
  }

  Bench bench;
};

// Goal: commits in any format and restarts keep a repeat until the group has reached its end.
TEST_F(Repeats, LastUntilTheGroupCommitsTheirEnd) {
  commit(commit_one("g", 10));
  ASSERT_EQ(commit(repeat(5, 50)), ErrorCode::kNone);
  EXPECT_EQ(offsets().at(0).offset, 10);
  CommitOffsets expiring = commit_one("g", 49);
  expiring.retention = 1h;
  commit(expiring);
  bench.restart();
  EXPECT_EQ(offsets().at(0).repeat, (Repeat{5, 50, {kReader}}));
  commit(commit_one("g", 50));
  EXPECT_EQ(end_for(), 0);
}

TEST_F(Repeats, OutlastTheCommitOfALink) {
  commit(commit_one("g", 10));
  commit(repeat(10, 50));
  CommitOffsets raised = commit_one("g", 50);
  raised.partitions[0].is_followed = true;
  commit(raised);
  EXPECT_EQ(end_for(), 50);
}

TEST_F(Repeats, BeginWithTheFirstCommitAfterAnOffsetThatMayBeOutdated) {
  for (const bool may_lack_commits : {false, true}) {
    CommitOffsets request = commit_one("g", 10);
    request.partitions[0].is_followed = true;
    commit(request);
    commit(repeat(1, 2));  // An earlier repeat changes nothing.
    request.reader = kReader;
    request.partitions[0].offset = 5;
    request.partitions[0].is_followed = false;
    request.partitions[0].may_lack_commits = may_lack_commits;
    commit(request);
    EXPECT_EQ(end_for(), may_lack_commits ? Repeat::kUnknownEnd : 0);
  }
}

TEST_F(Repeats, AnOffsetShowsAClientsCommitAfterTheirEnd) {
  CommitOffsets copied = commit_one("g", 10);
  copied.partitions[0].is_followed = true;
  commit(copied);
  EXPECT_FALSE(offsets().at(0).has_commits);
  CommitOffsets own = commit_one("g", 13);
  own.reader = kReader;
  own.partitions[0].may_lack_commits = true;
  commit(own);
  EXPECT_EQ(offsets().at(0).repeat.start, 10);
  commit(repeat(13, 10));
  commit(copied);
  bench.restart();
  EXPECT_EQ(end_for(), 0);
  EXPECT_TRUE(offsets().at(0).has_commits);
}

TEST_F(Repeats, AFetchTellsWhetherALinkKeepsUp) {
  const auto is_current = [&](bool is_from_link) {
    const FetchOffsets request{.group_id = "g", .all = true, .is_from_link = is_from_link};
    return bench.ask<FetchedOffsets>(request, 8).is_link_current;
  };
  commit(commit_one("g", 10));
  EXPECT_FALSE(is_current(false));
  EXPECT_TRUE(is_current(true));
  bench.pass(2s);
  EXPECT_TRUE(is_current(false));
  bench.pass(2s);
  EXPECT_FALSE(is_current(false));
}

TEST_F(Repeats, EndIfTheSourceHadTheSameOffset) {
  commit(commit_one("g", 10));
  commit(repeat(10, Repeat::kUnknownEnd));
  commit(repeat(10, 10));
  EXPECT_EQ(offsets().at(0).repeat, Repeat());
}

TEST_F(Repeats, KeepAKnownEndWhenAnotherClientStarts) {
  commit(commit_one("g", 10));
  commit(repeat(10, 50));
  commit(repeat(10, Repeat::kUnknownEnd, 8));
  commit(repeat(10, 0, 9));
  bench.restart();
  EXPECT_EQ(end_for(9), Repeat::kUnknownEnd);
  commit(repeat(10, 20));
  EXPECT_EQ(end_for(), 50);
}

TEST_F(Repeats, OutlastADeletionAtTheSource) {
  commit(commit_one("g", 50));
  commit(repeat(10, 50));
  CommitOffsets removal = commit_one("g", -1);
  removal.member_id = kConditionalCommitPrefix;
  append_expected_offset(removal.member_id, 50);
  EXPECT_EQ(commit(removal), ErrorCode::kNone);
  bench.restart();
  EXPECT_EQ(end_for(), 50);
  EXPECT_TRUE(offsets().empty());
}

TEST_F(Repeats, KnowTheirReadersUntilTheListIsFull) {
  commit(commit_one("g", 10));
  for (ReaderId each = 1; each <= 16; ++each) {
    EXPECT_EQ(end_for(each), 0);
    commit(repeat(10, 50, each));
    EXPECT_EQ(end_for(each), 50);
  }
  EXPECT_EQ(end_for(99), 50);
  EXPECT_EQ(end_for(99, RepeatMatch::kOwnRepeat, "other"), 0);
  EXPECT_NE(reader_id_of("ab", "c"), reader_id_of("a", "bc"));
}

TEST_F(Repeats, ConcernUnknownClientsOnceTheOffsetIsUsed) {
  CommitOffsets restored = commit_one("g", 10);
  restored.partitions[0].repeat_end = 50;
  commit(restored);
  EXPECT_EQ(end_for(99, RepeatMatch::kOtherRepeat), 0);
  commit(repeat(10, 50));
  bench.restart();
  EXPECT_EQ(end_for(99, RepeatMatch::kOtherRepeat), 50);
}

TEST_F(Repeats, AGroupRemembersALimitedNumberOfClientsForAWhile) {
  const auto consumes = [&](ReaderId reader) {
    return end_for(reader, RepeatMatch::kOwnPosition) > 0;
  };
  CommitOffsets request = commit_one("g", 10);
  request.reader = 0;
  commit(request);
  for (ReaderId each = 1; each <= 9; ++each) {
    EXPECT_TRUE(consumes(0));
    bench.ask<FetchedOffsets>(FetchOffsets{.group_id = "g", .reader = each}, 8);
  }
  EXPECT_FALSE(consumes(0));
  EXPECT_TRUE(consumes(1));
  bench.pass(11min);
  EXPECT_FALSE(consumes(1));
}

TEST_F(Repeats, AMemberIsKnownByItsHostAndClientId) {
  commit(commit_one("g", 10));
  bench.send(join("g"), 3);
  EXPECT_GT(end_for(member_reader_id_of("127.0.0.1", "client"), RepeatMatch::kOwnPosition), 0);
  EXPECT_EQ(end_for(member_reader_id_of("127.0.0.2", "client"), RepeatMatch::kOwnPosition), 0);
}

TEST_F(Repeats, BeginWithATransaction) {
  const Producer producer{base::ProducerId(7), base::ProducerEpoch(0)};
  CommitOffsets copied = commit_one("g", 10);
  copied.partitions[0].is_followed = true;
  commit(copied);
  CommitOffsets pending = commit_one("g", 20);
  pending.producer = producer;
  pending.reader = 8;
  pending.partitions[0].may_lack_commits = true;
  commit(pending);
  CommitOffsets held = repeat(10, 50);
  held.partitions[0].is_followed = true;
  EXPECT_NE(commit(held), ErrorCode::kNone);
  bench.ask<TransactionEnded>(EndTransaction{producer, {.commit = true}}, 0);
  EXPECT_EQ(end_for(8, RepeatMatch::kOwnPosition), 0);
  bench.restart();
  EXPECT_EQ(end_for(kReader, RepeatMatch::kOtherRepeat), Repeat::kUnknownEnd);
}

TEST_F(Repeats, CreateOnlyAnOffsetThatALinkMayReplace) {
  CommitOffsets request = repeat(0, 50);
  EXPECT_EQ(commit(request), ErrorCode::kUnknownMemberId);
  EXPECT_TRUE(offsets().empty());
  request.partitions[0].is_followed = true;
  EXPECT_EQ(commit(request), ErrorCode::kNone);
  EXPECT_TRUE(offsets().at(0).is_followed);
}

// Goal: a transaction keeps the repeat, and a change of the repeat does not undo its offset.
TEST_F(Repeats, ChangeBesideAnOpenTransaction) {
  const Producer producer{base::ProducerId(7), base::ProducerEpoch(0)};
  commit(commit_one("g", 10));
  commit(repeat(10, 50));
  CommitOffsets pending = commit_one("g", 20);
  pending.producer = producer;
  commit(pending);
  EXPECT_EQ(commit(repeat(10, 60, 8)), ErrorCode::kNone);
  bench.ask<TransactionEnded>(EndTransaction{producer, {.commit = true}}, 0);
  EXPECT_EQ(offsets().at(0).offset, 20);
  commit(commit_one("g", 21));
  bench.restart();
  EXPECT_EQ(offsets().at(0).repeat, (Repeat{10, 60, {kReader, 8}}));
}

}  // namespace
}  // namespace broker::group::testing
