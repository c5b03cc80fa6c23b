#include "cli/verify/replica_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "broker/link/core/log_comparison.h"
#include "common/record/batch_view.h"

namespace cli {
namespace {

std::uint64_t key_hash_of(const client::FetchedRecord& record) {
  return broker::verification_hash(base::as_bytes(record.key.value_or("")));
}

}  // namespace

ReplicaComparison::ReplicaComparison(Options options, PartitionVerdict& verdict)
    : options_(std::move(options)),
      verdict_(verdict),
      suspects_(options_.brokers, options_.suspects_max),
      next_(options_.start),
      stage_end_(options_.end) {
  settle();
}

void ReplicaComparison::take(std::span<const ReplicaAnswer> answers) {
  std::int64_t horizon = stage_end_;
  std::vector<Records> records;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    last_stable_max_ = std::max(last_stable_max_, answers[i].last_stable);
    auto read = records_of(answers[i], horizon);
    if (!read) return give_up(options_.brokers[i], read.error());
    records.push_back(std::move(*read));
  }
  if (is_first_reading_) {
    compare_batches(answers, horizon);
    verdict_.compared_offsets += horizon - next_;
  }
  merge(records, horizon);
  if (stage_ == Stage::kConfirming) {
    for (const ReplicaAnswer& answer : answers) name_suspects(answer);
  }
  next_ = horizon;
  settle();
}

void ReplicaComparison::skip_to(std::int64_t start) {
  options_.start = std::max(options_.start, start);
  if (is_first_reading_) verdict_.retired_offsets += std::clamp(start, next_, stage_end_) - next_;
  next_ = std::max(next_, start);
  settle();
}

// Lowers `horizon` to the offset up to which the result is complete.
client::Try<ReplicaComparison::Records> ReplicaComparison::records_of(const ReplicaAnswer& answer,
                                                                      std::int64_t& horizon) const {
  Records records;
  record::BatchReader batches(answer.batches);
  auto batch = batches.next();
  const auto add = [&](const client::FetchedRecord& record) {
    while (batch && batch->last_offset().value() < record.offset) batch = batches.next();
    records.push_back({.offset = record.offset,
                       .key_hash = key_hash_of(record),
                       .has_key = record.key.has_value(),
                       .has_value = record.value.has_value(),
                       .is_transactional = batch && batch->is_transactional(),
                       .leader_epoch = batch ? batch->leader_epoch().value() : 0});
    return record.offset < horizon && records.size() < options_.round_records_max;
  };
  const auto walked = client::walk_batches(answer.batches, next_, answer.aborted, {}, add);
  if (!walked) return std::unexpected(walked.error());
  horizon = std::min(horizon, answer.batches.empty() ? answer.last_stable : walked->next);
  if (horizon <= next_) return std::unexpected(client::Error{.what = "it sends no complete batch"});
  return records;
}

// With these settings, compare_logs() passes over the records that only one side has.
void ReplicaComparison::compare_batches(std::span<const ReplicaAnswer> answers,
                                        std::int64_t horizon) {
  const auto fetched = [&](std::size_t i) {
    return broker::FetchedBatches{
        .bytes = answers[i].batches, .high_watermark = horizon, .is_unlimited = true};
  };
  const auto side = [&](std::size_t i) { return fmt::format("on broker {}", options_.brokers[i]); };
  for (std::size_t i = 1; i < answers.size(); ++i) {
    broker::LogComparison logs{.next = next_, .end = horizon, .is_compacted = true};
    broker::ComparisonBudget budget{.decompressed_bytes = INT64_MAX, .unexplained_count = 0};
    const auto step =
        broker::compare_logs(logs, fetched(0), fetched(i), budget, {side(0), side(i)});
    if (step.differences.empty()) continue;
    verdict_.add({.kind = ReplicaDifference::Kind::kConflict,
                  .brokers = {options_.brokers[i]},
                  .offset = next_,
                  .detail = step.differences.front()});
  }
}

void ReplicaComparison::merge(const std::vector<Records>& records, std::int64_t horizon) {
  const auto place = [](const CommittedRecord& each) {
    return std::pair(each.offset, each.key_hash);
  };
  std::vector<std::span<const CommittedRecord>> rests(records.begin(), records.end());
  while (true) {
    const CommittedRecord* first = nullptr;
    for (const auto rest : rests) {
      if (!rest.empty() && (first == nullptr || place(rest.front()) < place(*first)))
        first = &rest.front();
    }
    if (first == nullptr || first->offset >= horizon) return;
    ReplicaMask holders;
    for (std::size_t i = 0; i < rests.size(); ++i) {
      holders[i] = !rests[i].empty() && place(rests[i].front()) == place(*first);
      if (holders[i]) rests[i] = rests[i].subspan(1);
    }
    on_record(*first, holders);
  }
}

void ReplicaComparison::on_record(const CommittedRecord& record, ReplicaMask holders) {
  if (options_.is_compacted) {
    if (!record.has_key) return;  // Compaction removes it.
    if (stage_ == Stage::kCollecting) return suspects_.collect(record, holders);
    if (stage_ == Stage::kConfirming) return suspects_.confirm(record, holders);
    return suspects_.forget(record.key_hash);
  }
  if (holders.count() == options_.brokers.size()) return;
  ReplicaDifference difference{.kind = ReplicaDifference::Kind::kMissingRecord,
                               .brokers = brokers_of(~holders, options_.brokers),
                               .offset = record.offset};
  // Either these replicas have lost the record, or the others its abort.
  if (record.is_transactional) {
    difference.kind = ReplicaDifference::Kind::kConflict;
    difference.detail =
        fmt::format("The transactional record at offset {} is committed only on {}.", record.offset,
                    brokers_text(brokers_of(holders, options_.brokers)));
  }
  verdict_.add(std::move(difference));
}

void ReplicaComparison::name_suspects(const ReplicaAnswer& answer) {
  std::size_t count = 0;
  std::ignore = client::walk_batches(answer.batches, next_, answer.aborted, {},
                                     [&](const client::FetchedRecord& record) {
                                       if (record.key)
                                         suspects_.remember_name(key_hash_of(record), *record.key);
                                       return ++count < options_.round_records_max;
                                     });
}

void ReplicaComparison::give_up(std::int32_t broker, const client::Error& error) {
  if (error.kind == client::Error::Kind::kCorruptBatch) {
    verdict_.add({.kind = ReplicaDifference::Kind::kDamaged,
                  .brokers = {broker},
                  .offset = next_,
                  .detail = fmt::format("The log is damaged: {}.", error.what)});
  }
  verdict_.gaps.push_back(
      fmt::format("broker {} cannot be read from offset {} on: {}", broker, next_, error.what));
  stage_ = Stage::kDone;
}

void ReplicaComparison::begin(Stage stage) {
  const bool is_ahead = stage == Stage::kAfterCollecting || stage == Stage::kAfterConfirming;
  stage_ = stage;
  is_first_reading_ = false;
  next_ = is_ahead ? std::max(options_.start, options_.end) : options_.start;
  stage_end_ = is_ahead ? last_stable_max_ : options_.end;
}

// Leaves each stage that has nothing more to do.
void ReplicaComparison::settle() {
  while (!is_done() &&
         (next_ >= stage_end_ || (stage_ != Stage::kCollecting && suspects_.empty()))) {
    if (stage_ == Stage::kAfterConfirming) {
      begin(suspects_.conclude(options_.start, verdict_) ? Stage::kDone : Stage::kCollecting);
    } else {
      begin(static_cast<Stage>(std::to_underlying(stage_) + 1));
    }
  }
}

}  // namespace cli
