// Checks mirrors against sources that have been compacted in various ways.
#include "broker/link/core/tombstone_check.h"

#include <gmock/gmock.h>

#include <string_view>

#include "common/record/builder.h"
#include "common/record/control.h"

namespace broker {
namespace {

// Each character of a log is one offset. A small letter is a value of that key, a capital one is
// its tombstone, and a dot is a gap. The key t is written in transactions, which + and - end.
base::Bytes drawn_batches(std::string_view log, std::int64_t from, int count,
                          base::LeaderEpoch leader_epoch = base::LeaderEpoch(-1)) {
  base::Bytes bytes;
  for (; from < std::ssize(log) && count > 0; ++from) {
    const char sign = log[static_cast<std::size_t>(from)];
    if (sign == '.') continue;
    const std::string key(1, static_cast<char>(sign | 0x20));
    const base::ProducerId producer(7);
    const base::ProducerEpoch epoch(0);
    record::BatchBuilder builder({.base_offset = base::Offset(from),
                                  .leader_epoch = leader_epoch,
                                  .transactional = key == "t",
                                  .producer_id = producer,
                                  .producer_epoch = epoch,
                                  .base_sequence = 0});
    const base::BytesView view = base::as_bytes(key);
    builder.add(0, view, sign == key[0] ? std::optional(view) : std::nullopt);
    const base::Bytes batch =
        sign < 'A' ? record::build_end_txn_marker({.commit = sign == '+'}, producer, epoch, 0,
                                                  base::Offset(from), leader_epoch)
                   : builder.build();
    bytes.insert(bytes.end(), batch.begin(), batch.end());
    --count;
  }
  return bytes;
}

void answer_check(TombstoneCheck& check, std::string_view mirror, std::string_view source,
                  int batches = 100, int steps = 1000) {
  for (; steps > 0 && check.next_read(); --steps) {
    const auto [is_source, from] = *check.next_read();
    const std::string_view log = is_source ? source : mirror;
    ASSERT_TRUE(
        check.take(drawn_batches(log, from.value(), batches), base::Offset(std::ssize(log))));
  }
}

// Goal: only a missed tombstone or marker is objected to, whatever the sizes of reads and memory.
TEST(MissedTombstones, AreToldFromOtherGaps) {
  struct Case {
    std::string_view mirror, source, objection;
  };
  for (const auto& [mirror, source, objection] : {Case{"", "..a", ""},
                                                  {"abc", "abc..d", ""},
                                                  {"abc", "ax...c", "another record at offset 1"},
                                                  {"abc", "....cBa", ""},
                                                  {"aAb", "..b.c", ""},
                                                  {"..b", "aAb.c", ""},
                                                  {"abc", "....bc", "offset 0"},
                                                  {"abc", "....ac", "offset 1"},
                                                  {"abc", "....ab", "offset 2"},
                                                  {"t-a", "..a.b", ""},
                                                  {"t+a", "..a.t+", ""},
                                                  {"t+a", "..a.t-", "offset 0"},
                                                  {"t+a", "..a.t", "offset 0"},
                                                  {"at", "at.+", ""},
                                                  {"at", "a..-", ""},
                                                  {"at", "a.+.t+", ""},
                                                  {"at", "a.t.+", ""},
                                                  {"at", "a..b", ""},
                                                  {"at", "a..t+", ""},
                                                  {"t+t", "....b", "offset 0"},
                                                  {"at", "a.b", "producer 7"}}) {
    for (const auto& [batches, keys] : {std::pair(1, 1U), {2, 2U}, {100, 100U}}) {
      SCOPED_TRACE(std::string(mirror) + " from " + std::string(source));
      TombstoneCheck check(base::Offset(0), base::Offset(std::ssize(mirror)), keys);
      answer_check(check, mirror, source, batches);
      EXPECT_FALSE(check.next_read());
      EXPECT_EQ(check.objection().empty(), objection.empty());
      EXPECT_EQ(check.has_diverged(), objection.starts_with("another"));
      EXPECT_THAT(check.objection(), testing::HasSubstr(objection));
    }
  }
}

// Goal: a transaction is aborted in the first gap if the source has neither its records nor, before
// that gap, its marker.
TEST(MissedTombstones, LeaveNoTransactionToALaterMarker) {
  for (const auto& [source, copied] :
       {std::pair("a.b..t+", "..b-.t+"), {"a..+", "..-+"}, {"at.+", ""}, {"a.+.t+", ""}}) {
    TombstoneCheck check(base::Offset(0), base::Offset(2));
    answer_check(check, "at", source);
    EXPECT_EQ(check.tail()
                  .with_markers(drawn_batches(source, 2, 100), base::Offset(2))
                  .value_or(base::Bytes()),
              drawn_batches(copied, 2, 100))
        << source;
    EXPECT_FALSE(check.tail().with_markers(drawn_batches(source, 4, 100), base::Offset(4)));
  }
}

// Goal: after an election, the source may have aborted the mirror's open transaction at an offset
// that the mirror has, and removed that marker. The next commit must not end that transaction.
TEST(MissedTombstones, MayHideBelowTheEndAfterAnElection) {
  for (const int source_epoch : {1, 2}) {
    TombstoneCheck check(base::Offset(0), base::Offset(2));
    while (const auto read = check.next_read()) {
      const std::string_view log = read->is_source ? "..t+" : "tt";
      const base::LeaderEpoch epoch(read->is_source ? source_epoch : 1);
      ASSERT_TRUE(check.take(drawn_batches(log, read->from.value(), 100, epoch),
                             base::Offset(std::ssize(log))));
    }
    EXPECT_EQ(check.objection().contains("producer 7"), source_epoch == 2);
  }
}

// Goal: the copy stops before a tombstone or marker that has gone since, and at the checked end.
TEST(MissedTombstones, StopTheCopyAfterTheCheck) {
  TombstoneCheck check(base::Offset(0), base::Offset(1));
  answer_check(check, "a", "a.bAt-c");
  for (const auto& [source, count] : {std::pair("..bA.-cd", 4), {"..b.t-c", 1}, {"..bA..c", 2}}) {
    EXPECT_EQ(check.tail().safe_prefix(drawn_batches(source, 1, 100), base::Offset(1)).size(),
              drawn_batches(source, 1, count).size());
  }
}

// Goal: records that arrive during the comparison count as checked only if they have no gap.
TEST(MissedTombstones, MayHideInAGapThatComesDuringTheCheck) {
  for (const auto& [later, end] : {std::pair("a.bcd", 5), {"a.b.d", 3}}) {
    TombstoneCheck check(base::Offset(0), base::Offset(1));
    answer_check(check, "a", "a.b", 100, 3);
    answer_check(check, "a", later);
    EXPECT_EQ(check.tail().end, base::Offset(end));
  }
}

// Goal: records below the source's start need no tombstone, and an empty answer proves nothing.
TEST(MissedTombstones, AreNotNeededForDeletedRecords) {
  TombstoneCheck check(base::Offset(0), base::Offset(2));
  answer_check(check, "ab", ".b.c", 100, 2);
  EXPECT_FALSE(check.take({}, base::Offset(4)));
  EXPECT_FALSE(check.skip_deleted(base::Offset(3)));
  EXPECT_TRUE(check.skip_deleted(base::Offset(1)));
  EXPECT_TRUE(check.next_read().value().is_source) << "the start may be inside a batch";
  answer_check(check, "ab", ".b.c");
  EXPECT_EQ(check.objection(), "");
}

}  // namespace
}  // namespace broker
