#include "broker/link/core/log_comparison.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <functional>
#include <optional>

#include "broker/link/core/limits.h"
#include "broker/link/core/verify_cursor.h"
#include "common/base/random.h"
#include "common/record/builder.h"
#include "common/record/control.h"

namespace broker {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct ModelRecord {
  std::int64_t offset = 0;
  std::optional<std::string> key;
  std::optional<std::string> value;
};
struct ModelBatch {
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::vector<ModelRecord> records;
  std::optional<bool> marker;  // It is true for a commit.
  bool is_aborted = false;
  record::BatchOptions options;
  bool is_damaged = false;

  base::Bytes bytes() const {
    if (marker) {
      return record::build_end_txn_marker({.commit = *marker}, options.producer_id,
                                          base::ProducerEpoch(0), 5, base::Offset(start));
    }
    record::BatchOptions all = options;
    all.base_offset = base::Offset(start);
    record::BatchBuilder builder(all);
    const auto view = [](const std::optional<std::string>& text) {
      return text ? std::optional(base::as_bytes(*text)) : std::nullopt;
    };
    for (const ModelRecord& each : records)
      builder.add_at(static_cast<std::int32_t>(each.offset - start), 1000 + each.offset,
                     view(each.key), view(each.value));
    builder.set_last_offset_delta(static_cast<std::int32_t>(end - 1 - start));
    base::Bytes built = builder.build();
    if (is_damaged) built.back() ^= std::byte{1};
    return built;
  }
};
using ModelLog = std::vector<ModelBatch>;

// Each word is a batch, and each letter a record with that key. A capital is a tombstone.
ModelLog model_log(const std::vector<std::string>& words) {
  ModelLog log;
  std::int64_t offset = 0;
  for (const std::string& word : words) {
    ModelBatch& batch = log.emplace_back(ModelBatch{.start = offset});
    for (const char key : word) {
      const bool is_tombstone = key < 'a';
      batch.records.push_back(
          {offset, std::string(1, static_cast<char>(key | 0x20)),
           is_tombstone ? std::nullopt : std::optional(std::to_string(offset))});
      ++offset;
    }
    batch.end = offset;
  }
  return log;
}

// Cleans the batches below `limit` as a broker may.
ModelLog model_cleaned(ModelLog log, std::int64_t limit, bool drops_tombstones) {
  std::map<std::string, std::int64_t> newest;
  for (const ModelBatch& batch : log) {
    if (batch.end > limit || batch.is_aborted) continue;
    for (const ModelRecord& each : batch.records) newest[each.key.value_or("")] = each.offset;
  }
  for (ModelBatch& batch : log) {
    if (batch.end > limit || batch.marker) continue;
    batch.options.delete_horizon = 77 + limit;
    std::erase_if(batch.records, [&](const ModelRecord& each) {
      return batch.is_aborted || !each.key || newest.at(*each.key) != each.offset ||
             (drops_tombstones && !each.value);
    });
  }
  const std::int64_t end = log.back().end;
  std::erase_if(log, [&](const ModelBatch& each) {
    return !each.marker && each.records.empty() && each.end != end;
  });
  return log;
}

base::Bytes model_fetch(const ModelLog& log, std::int64_t offset, std::size_t count) {
  base::Bytes bytes;
  for (const ModelBatch& batch : log) {
    if (batch.end <= offset) continue;
    const base::Bytes one = batch.bytes();
    bytes.insert(bytes.end(), one.begin(), count == 0 ? one.begin() + 30 : one.end());
    if (count-- == 0) break;
  }
  return bytes;
}

// Compares with fetches of random sizes, and passes the state through a cursor after each step.
std::vector<std::string> model_differences(
    const ModelLog& source, const ModelLog& mirror, LogComparison state, std::uint64_t seed,
    const std::function<void(const LogComparison&)>& before_step = {}) {
  base::Random random(seed);
  state.end = std::min(source.back().end, mirror.back().end);
  std::vector<std::string> differences;
  for (int steps = 0; !state.is_done(); ++steps) {
    if (steps == 1000) return {"The comparison does not end."};
    if (before_step) before_step(state);
    const base::Bytes theirs = model_fetch(source, state.next, 1 + random.below(4));
    const base::Bytes ours = model_fetch(mirror, state.next, 1 + random.below(4));
    ComparisonBudget budget{.decompressed_bytes = random.below(2) == 0 ? 1 : 1 << 20,
                            .unexplained_count = 100};
    const ComparisonStep step =
        compare_logs(state, {theirs, source.back().end}, {ours, mirror.back().end}, budget);
    differences.insert(differences.end(), step.differences.begin(), step.differences.end());
    state =
        decode_cursor(encode_cursor({.partitions = {{.log = state}}})).value().partitions.at(0).log;
  }
  return differences;
}

// Goal: records that the comparison has no room to remember do not pass unnoticed.
TEST(LogComparison, CountsWhatItLeavesUndecided) {
  const ModelLog log = model_log({"abc", "a"});
  const base::Bytes theirs = model_fetch(log, 3, 9);
  const base::Bytes ours = model_fetch(log, 0, 9);
  for (const bool has_moved_on : {false, true}) {
    LogComparison state{.end = 4, .is_compacted = true, .has_source_moved_on = has_moved_on};
    ComparisonBudget budget{.decompressed_bytes = 1 << 20, .unexplained_count = 1};
    const ComparisonStep step = compare_logs(state, {theirs, 4}, {ours, 4}, budget);
    EXPECT_EQ(step.offset_count, 4);
    EXPECT_EQ(step.undecided_count, has_moved_on ? 3 : 2);
    EXPECT_EQ(step.has_reached_limit, !has_moved_on);
  }
}

// Goal: each kind of change to one side is named once, wherever the fetches end.
TEST(LogComparison, NamesChangedMissingAndExtraBatches) {
  struct Case {
    bool is_compacted;
    std::function<void(ModelLog& source, ModelLog& mirror)> change;
    std::string message;  // It is empty if there is no difference.
  };
  const Case cases[] = {
      {false, [](auto&, auto& m) { m.pop_back(); }, ""},
      {false, [](auto&, auto& m) { m[1].records[0].value = "x"; },
       "offsets 2 to 3 has other contents"},
      {false, [](auto&, auto& m) { m[1].options.leader_epoch = base::LeaderEpoch(4); },
       "leader epoch -1 at the source and 4 here"},
      {false, [](auto&, auto& m) { m[1].options.delete_horizon = 77; }, ""},
      {false, [](auto&, auto& m) { m[1].options.delete_horizon = 77, m[1].records.pop_back(); },
       "offsets 2 to 3 has other contents"},
      {false, [](auto&, auto& m) { m[1].is_damaged = true; }, "is damaged here"},
      {false, [](auto& s, auto& m) { s[1].is_damaged = m[1].is_damaged = true; },
       "is damaged at the source"},
      {false, [](auto&, auto& m) { m.erase(m.begin() + 1); },
       "offsets 2 to 3 that are missing here"},
      {false, [](auto& s, auto&) { s.erase(s.begin() + 2); },
       "offset 4 that the source does not have"},
      {false, [](auto& s, auto& m) { s.erase(s.begin() + 2), m[2].marker = false; }, ""},
      {false, [](auto& s, auto& m) { m.erase(m.begin() + 2), s[2].marker = false; },
       "offset 4 that are missing here"},
      {false, [](auto&, auto& m) { m[1].records.pop_back(), --m[1].end; },
       "ends at offset 3 at the source and 2 here"},
      {true, [](auto&, auto& m) { m[0].records.erase(m[0].records.begin()); }, ""},
      {true, [](auto&, auto& m) { m[1].options.codec = record::Codec::kGzip; }, ""},
      {true, [](auto&, auto& m) { m[0].records[0].value = "x"; },
       "record at offset 0 has another key, value"},
      {true, [](auto&, auto& m) { m[1].options.producer_id = base::ProducerId(9); }, "producer ID"},
      {true, [](auto&, auto& m) { m.erase(m.begin() + 2); }, "offset 4 exists only at the source"},
      {true, [](auto& s, auto&) { s.erase(s.begin() + 2); }, "offset 4 exists only here"},
      // The source has cleaned because of a record that the mirror has not got yet.
      {true, [](auto& s, auto& m) { s = model_cleaned(s, 8, false), m.pop_back(); }, ""},
      // The mirror has missed the tombstone, whether the source still has it or not.
      {true, [](auto& s, auto& m) { s = model_cleaned(s, 8, false), m[3].records.pop_back(); },
       "offset 1 exists only here"},
      {true, [](auto& s, auto& m) { s = model_cleaned(s, 8, true), m[3].records.pop_back(); },
       "offset 1 exists only here"},
  };
  for (const Case& each : cases) {
    SCOPED_TRACE(&each - cases);
    ModelLog source = model_log({"ab", "cd", "e", "aB", "c"});
    ModelLog mirror = source;
    each.change(source, mirror);
    for (std::uint64_t seed = 0; seed < 8; ++seed) {
      const auto found =
          model_differences(source, mirror, {.is_compacted = each.is_compacted}, seed);
      if (each.message.empty()) {
        EXPECT_THAT(found, IsEmpty());
      } else {
        EXPECT_THAT(found, ElementsAre(HasSubstr(each.message)));
      }
    }
  }
}

ModelLog random_model_log(base::Random& random) {
  std::vector<std::string> words(20);
  for (std::string& word : words) {
    for (auto count = 1 + random.below(3); count > 0; --count)
      word += "abcdefgABC"[random.below(10)];
  }
  words[random.below(10)] = "z";  // No later record has this key.
  ModelLog log = model_log(words);
  for (std::size_t i = 10; i + 2 < log.size(); ++i) {
    log[i].options.codec = random.below(2) == 0 ? record::Codec::kNone : record::Codec::kLz4;
    if (random.below(8) == 0) log[i].records[0].key.reset();
    if (log[i + 1].records.size() > 1) continue;
    log[i].options.transactional = true;
    log[i].options.producer_id = log[i + 1].options.producer_id = base::ProducerId(7);
    log[i].is_aborted = random.below(2) == 0;
    log[i + 1].marker = !log[i].is_aborted;
    log[++i].records.clear();
  }
  return log;
}

// Goal: two sides that clean at their own pace never differ, and a lost record is always found.
// Method: a model cleans random logs with tombstones and transactions, while the mirror lags.
TEST(LogComparison, ToleratesAnyCompactionButNoLoss) {
  for (std::uint64_t seed = 0; seed < 150; ++seed) {
    SCOPED_TRACE(seed);
    base::Random random(seed);
    const ModelLog whole = random_model_log(random);
    ModelLog copied(whole.begin(), whole.end() - static_cast<std::ptrdiff_t>(random.below(6)));
    if (copied.back().options.transactional) copied.pop_back();
    const auto clean = [&](const ModelLog& log, bool drops_tombstones) {
      return model_cleaned(log, log[random.below(log.size())].end, drops_tombstones);
    };
    const ModelLog source = clean(whole, copied.size() == whole.size() && random.below(2) == 0);
    ModelLog mirror = clean(copied, random.below(2) == 0);
    EXPECT_THAT(model_differences(source, mirror, {.is_compacted = true}, seed), IsEmpty());
    std::erase_if(mirror, [](const ModelBatch& each) {
      return !each.records.empty() && each.records[0].key == "z";
    });
    EXPECT_THAT(model_differences(source, mirror, {.is_compacted = true}, seed),
                ElementsAre(HasSubstr("exists only at the source")));
  }
}

// Goal: a record and its tombstone that the source removes during the comparison raise no alarm.
TEST(LogComparison, ConfirmsThatARecordStillExists) {
  ModelLog source = model_log({"a", "b", "c", "d", "e", "f", "A", "g"});
  const ModelLog mirror = model_cleaned(source, 7, true);
  const auto clean_source = [&](const LogComparison& state) {
    if (state.next > 0) source = mirror;
  };
  EXPECT_THAT(model_differences(source, mirror, {.is_compacted = true}, 1, clean_source),
              IsEmpty());
}

// Goal: records that a side has replaced since the promotion, or that lie before the range, pass.
TEST(LogComparison, LeavesOutWhatCannotBeCompared) {
  const ModelLog source = model_log({"a", "b", "c"});
  const ModelLog mirror(source.begin() + 1, source.end());
  EXPECT_THAT(
      model_differences(source, mirror, {.is_compacted = true, .has_mirror_moved_on = true}, 1),
      IsEmpty());
  EXPECT_EQ(
      model_differences(source, mirror, {.is_compacted = true, .has_source_moved_on = true}, 1)
          .size(),
      1U);
  EXPECT_THAT(model_differences(source, mirror, {.next = 1}, 1), IsEmpty());
  LogComparison state{.next = 2, .end = 9, .unexplained = {{1, {.offset = 1}}}};
  state.narrow(9, 9);
  EXPECT_TRUE(state.is_done());
}

// Goal: differences and remembered records are bounded, and the first limit is named.
TEST(LogComparison, KeepsItsLimits) {
  const ModelLog source = model_log(std::vector<std::string>(30, "abcdefgh"));
  ModelLog mirror = source;
  for (ModelBatch& batch : mirror) batch.is_damaged = true;
  const auto found = model_differences(source, mirror, {}, 1);
  ASSERT_EQ(std::ssize(found), kVerifyPartitionDifferencesMax + 1);
  EXPECT_THAT(found.back(), HasSubstr("was not compared"));

  LogComparison state{.end = 240, .is_compacted = true};
  ComparisonBudget budget{.decompressed_bytes = 1, .unexplained_count = 3};
  compare_logs(state, {model_fetch(source, 0, 2), 240}, {model_fetch(source, 200, 1), 240}, budget);
  EXPECT_EQ(state.unexplained.size(), 3U);
}

// Goal: an answer without a new batch is waited out, unless the log is known to have none.
TEST(LogComparison, JudgesAnswersWithoutABatch) {
  const ModelLog log = model_log({"a", "b"});
  const base::Bytes second = model_fetch(log, 1, 1);
  base::Bytes old_format = second;
  old_format[record::Layout::kMagic] = std::byte{1};
  const auto step = [&](const FetchedBatches& mirror) {
    LogComparison state{.next = 1, .end = 2};
    ComparisonBudget budget{.decompressed_bytes = 1};
    const auto differences = compare_logs(state, {second, 2}, mirror, budget).differences;
    return state.is_done() ? differences.at(0) : "waits";
  };
  EXPECT_EQ(step({model_fetch(log, 1, 0), 2}), "waits");
  EXPECT_EQ(step({log[0].bytes(), 2}), "waits");
  EXPECT_THAT(step({{}, 2, true}), HasSubstr("offset 1 that are missing here"));
  EXPECT_THAT(step({old_format, 2}), HasSubstr("cannot be read here from offset 1 on"));
}

}  // namespace
}  // namespace broker
