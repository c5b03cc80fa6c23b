#include "cli/verify/replica_comparison.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <functional>

#include "common/base/random.h"
#include "common/record/builder.h"

namespace cli {
namespace {

// A log has a character for each offset, and a batch for every two. A letter is a record with that
// key, a capital is a tombstone, and a dot is a removed record.
struct ModelReplicas {
  std::vector<std::string> logs;
  bool is_compacted = true;
  bool is_transactional = false;
  std::int64_t start = 0;
  std::int64_t next_epoch_start = INT64_MAX;
  std::function<void(ReplicaAnswer&)> after_fetch;

  ReplicaAnswer fetch(const std::string& log, std::int64_t from, std::uint64_t batch_count) const {
    ReplicaAnswer answer{.last_stable = std::ssize(log)};
    for (std::int64_t at = from / 2 * 2; at < std::ssize(log) && batch_count > 0; at += 2) {
      record::BatchBuilder builder(
          {.base_offset = base::Offset(at),
           .leader_epoch = base::LeaderEpoch(at < next_epoch_start ? 0 : 1),
           .transactional = is_transactional,
           .producer_id = base::ProducerId(7)});
      for (const int delta : {0, 1}) {
        const char letter = log.at(static_cast<std::size_t>(at + delta));
        if (letter == '.') continue;
        const std::string key(1, static_cast<char>(letter | 0x20));
        builder.add_at(delta, 1000, base::as_bytes(key),
                       letter < 'a' ? std::nullopt : std::optional(base::as_bytes(key)));
      }
      if (builder.count() == 0) continue;
      builder.set_last_offset_delta(1);
      const base::Bytes batch = builder.build();
      answer.batches.insert(answer.batches.end(), batch.begin(), batch.end());
      --batch_count;
    }
    return answer;
  }

  // The fetches and the limits are small and random.
  PartitionVerdict compare(base::Random& random) const {
    PartitionVerdict verdict;
    ReplicaComparison comparison({.brokers = {1, 2, 3},
                                  .end = std::ssize(logs[0]),
                                  .is_compacted = is_compacted,
                                  .suspects_max = 1 + random.below(20),
                                  .round_records_max = 1 + random.below(8)},
                                 verdict);
    while (!comparison.is_done()) {
      std::vector<ReplicaAnswer> answers;
      for (const std::string& log : logs) {
        answers.push_back(fetch(log, comparison.next(), 1 + random.below(4)));
        if (after_fetch) after_fetch(answers.back());
      }
      if (comparison.next() < start) {
        comparison.skip_to(start);
      } else {
        comparison.take(answers);
      }
    }
    return verdict;
  }
};

std::string summary_of(const PartitionVerdict& verdict) {
  std::vector<std::string> parts;
  parts.reserve(verdict.differences.size());
  for (const ReplicaDifference& each : verdict.differences)
    parts.push_back(
        fmt::format("{} {} x{}", each.kind_name(), fmt::join(each.brokers, ","), each.count));
  std::ranges::sort(parts);
  parts.insert(parts.end(), verdict.gaps.begin(), verdict.gaps.end());
  return fmt::format("{}", fmt::join(parts, "; "));
}

void compact_model(std::string& log, base::Random& random) {
  const std::size_t end = random.below(log.size() + 1);
  const std::size_t tombstone_end = random.below(end + 1);
  for (std::size_t i = 0; i < end; ++i) {
    const std::string key{static_cast<char>(log[i] | 0x20), static_cast<char>(log[i] & ~0x20)};
    if (log.find_first_of(key, i + 1) < end || (log[i] < 'a' && i < tombstone_end)) log[i] = '.';
  }
}

// Goal: the replica that is wrong is named, even if it is the first or has the majority.
TEST(ReplicaComparison, NamesTheWrongReplicas) {
  const std::vector<std::pair<ModelReplicas, std::string>> cases{
      {{.logs = {"abA.", ".bA.", ".b.."}}, ""},
      {{.logs = {"ab..", ".b..", ".b.."}}, "stale-value 1 x1"},
      {{.logs = {"ab..", "ab..", ".b.."}}, "stale-value 1,2 x1"},
      {{.logs = {"abA.", "ab..", ".b.."}}, "stale-value 2 x1"},
      {{.logs = {"a...", ".a..", "...."}}, "stale-value 1,2 x1"},
      {{.logs = {"a...", ".b..", "...."}}, "stale-value 1 x1; stale-value 2 x1"},
      {{.logs = {"abcdefghijkl", "............", "............"}}, "stale-value 1 x12"},
      {{.logs = {"abA.", "ab..", "abA."}}, "missing-record 2 x1"},
      {{.logs = {"abaBc.", "ab..c.", "ab..c."}, .next_epoch_start = 4}, "conflict 1 x2"},
      {{.logs = {"a.abc.", "a..bc.", "a.abc."}, .next_epoch_start = 4}, "missing-record 2 x1"},
      {{.logs = {"a.ab", "a..b", "a..b"}, .is_transactional = true}, "aborted-record 1 x1"},
      {{.logs = {"..ab", "..ab", "a..b"}, .is_transactional = true}, "aborted-record 1,2 x1"},
      {{.logs = {"..Ab", "a..b", "a..b"}, .is_transactional = true}, "aborted-record 1 x1"},
      {{.logs = {"aaaa", "..aa", "aaaa"}, .is_compacted = false}, "missing-record 2 x2"},
      {{.logs = {"aa", "..", "aa"}, .is_compacted = false, .is_transactional = true},
       "conflict 2 x2"},
      {{.logs = {"aaaa", "..aa", "aaaa"}, .is_compacted = false, .start = 2}, ""}};
  base::Random random(1);
  for (const auto& [replicas, expected] : cases) {
    for (int i = 0; i < 50; ++i) {
      const PartitionVerdict verdict = replicas.compare(random);
      ASSERT_EQ(summary_of(verdict), expected) << testing::PrintToString(replicas.logs);
      ASSERT_EQ(verdict.retired_offsets, replicas.start);
      ASSERT_EQ(verdict.compared_offsets, std::ssize(replicas.logs[0]) - replicas.start);
    }
  }
}

// Goal: writes, compaction and retention between any two fetches neither cause a difference nor
// hide one. In every other run, one replica has a key that the others have deleted.
TEST(ReplicaComparison, IsExactWhileTheLogsChange) {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    base::Random random(seed);
    ModelReplicas replicas{.logs = {"", "", ""}, .is_transactional = seed % 3 == 0};
    const auto write = [&] {
      const auto letter = [&] {
        return static_cast<char>((random.below(3) == 0 ? 'A' : 'a') +
                                 static_cast<int>(random.below(20)));
      };
      const std::string batch{letter(), letter()};
      for (std::string& log : replicas.logs) log += batch;
    };
    for (int i = 0; i < 20; ++i) write();
    const bool differs = seed % 2 == 0;
    for (std::string& log : replicas.logs) log[30] = '.';
    if (differs) replicas.logs[1][30] = 'z';
    replicas.after_fetch = [&](ReplicaAnswer&) {
      if (random.below(20) == 0) write();
      if (random.below(6) == 0) compact_model(replicas.logs[random.below(3)], random);
      if (random.below(40) == 0 && replicas.start < 30) ++replicas.start;
    };
    const PartitionVerdict verdict = replicas.compare(random);
    ASSERT_EQ(summary_of(verdict), differs ? "stale-value 2 x1" : "") << "seed " << seed;
    if (differs) ASSERT_THAT(verdict.differences[0].keys, testing::ElementsAre("z"));
  }
}

// Goal: different records at one offset are reported without a guess at which is right.
TEST(ReplicaComparison, ReportsConflictingRecords) {
  base::Random random(1);
  const PartitionVerdict verdict = ModelReplicas{.logs = {"ab", "ab", "aB"}}.compare(random);
  ASSERT_EQ(verdict.differences.size(), 1);
  EXPECT_EQ(verdict.differences[0].brokers, BrokerIds{3});
  EXPECT_EQ(verdict.differences[0].message(),
            "The record at offset 1 has another key, value, timestamp or header than on broker 1.");
  EXPECT_THAT(verdict.wrong_replicas(), testing::IsEmpty());
}

// Goal: an answer that cannot be read ends the comparison as incomplete.
TEST(ReplicaComparison, DoesNotPassOverUnreadableBatches) {
  base::Random random(1);
  ModelReplicas replicas{.logs = {"ab", "ab", "ab"}};
  replicas.after_fetch = [](ReplicaAnswer& answer) { answer.batches.back() ^= std::byte{1}; };
  EXPECT_THAT(summary_of(replicas.compare(random)),
              testing::StartsWith("damaged 1 x1; broker 1 cannot be read from offset 0 on"));
  replicas.after_fetch = [](ReplicaAnswer& answer) { answer.batches.pop_back(); };
  EXPECT_EQ(summary_of(replicas.compare(random)),
            "broker 1 cannot be read from offset 0 on: it sends no complete batch");
}

}  // namespace
}  // namespace cli
