#include "broker/link/core/log_comparison.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "broker/link/core/compared_records.h"
#include "broker/link/core/limits.h"
#include "common/record/batch_view.h"
#include "common/record/control.h"

namespace broker {
namespace {

using record::BatchView;
using Stage = LogComparison::Stage;

std::string offsets_text(std::int64_t start, std::int64_t end) {
  if (end - start == 1) return "offset " + std::to_string(start);
  return "offsets " + std::to_string(start) + " to " + std::to_string(end - 1);
}

std::string batch_text(const BatchView& batch) {
  return "The batch at " + offsets_text(batch.base_offset().value(), batch.next_offset().value());
}

std::string both_text(const SideNames& sides, std::int64_t at_source, std::int64_t here) {
  return std::to_string(at_source) + " " + sides.source + " and " + std::to_string(here) + " " +
         sides.mirror + ".";
}

// Returns the offset up to which an answer has all batches of its log.
std::int64_t reach_of(const FetchedBatches& fetched, std::int64_t next) {
  std::int64_t reach = next;
  record::BatchReader reader(fetched.bytes);
  while (const auto batch = reader.next()) reach = std::max(reach, batch->next_offset().value());
  return reach == next && fetched.is_unlimited ? std::max(next, fetched.high_watermark) : reach;
}

std::optional<record::ParseError> unreadable(const FetchedBatches& fetched) {
  const auto first = BatchView::parse(fetched.bytes);
  if (first || fetched.bytes.empty()) return std::nullopt;
  if (first.error() == record::ParseError::kIncomplete && !fetched.is_unlimited)
    return std::nullopt;
  return first.error();
}

// Compaction keeps these fields of a batch.
std::optional<std::string> header_difference(const BatchView& source, const BatchView& mirror,
                                             const SideNames& sides) {
  if (source.last_offset() != mirror.last_offset())
    return " ends at offset " +
           both_text(sides, source.last_offset().value(), mirror.last_offset().value());
  if (source.leader_epoch() != mirror.leader_epoch()) {
    return " has the leader epoch " +
           both_text(sides, source.leader_epoch().value(), mirror.leader_epoch().value());
  }
  if (source.producer_id() != mirror.producer_id()) {
    return " has the producer ID " +
           both_text(sides, source.producer_id().value(), mirror.producer_id().value());
  }
  if (source.producer_epoch() != mirror.producer_epoch() ||
      source.base_sequence() != mirror.base_sequence() ||
      source.is_control() != mirror.is_control() ||
      source.is_transactional() != mirror.is_transactional()) {
    return " has another producer epoch, sequence number or type than " + sides.source + ".";
  }
  return std::nullopt;
}

// One call of compare_logs().
class LogComparer {
 public:
  LogComparer(LogComparison& state, ComparisonBudget& budget, const SideNames& sides)
      : state_(state), budget_(budget), sides_(sides), from_(state.next) {
    for (const auto& [key, record] : state.unexplained) {
      if (record.producer_id >= 0) in_transactions_.emplace(record.producer_id, key);
    }
  }

  // Goes through the batches of both sides that begin below `horizon`, in the order of offsets.
  void run(base::BytesView source_bytes, base::BytesView mirror_bytes, std::int64_t horizon) {
    record::BatchReader sources(source_bytes);
    record::BatchReader mirrors(mirror_bytes);
    const auto start_of = [](const std::optional<BatchView>& batch) {
      return batch ? batch->base_offset().value() : INT64_MAX;
    };
    auto source = sources.next();
    auto mirror = mirrors.next();
    while (!state_.is_done()) {
      const std::int64_t start = std::min(start_of(source), start_of(mirror));
      if (start > from_ && budget_.decompressed_bytes <= 0) horizon = std::min(horizon, start);
      if (start >= horizon) break;
      const auto at_source =
          start_of(source) == start ? std::exchange(source, sources.next()) : std::nullopt;
      const auto at_mirror =
          start_of(mirror) == start ? std::exchange(mirror, mirrors.next()) : std::nullopt;
      on_batches(at_source, at_mirror);
    }
    report_lone_batches();
    if (state_.stage == Stage::kComparing) step.offset_count = horizon - from_;
    state_.next = horizon;
    state_.has_begun = true;
  }

  void report(std::string message) {
    if (state_.is_done()) return;
    step.differences.push_back(std::move(message));
    if (++state_.difference_count < kVerifyPartitionDifferencesMax) return;
    step.differences.emplace_back(
        "The partition has so many differences that the rest of it was not compared.");
    state_.stage = Stage::kDone;
  }

  // Records that are not read may hold the explanation of any other.
  void forget_unexplained() {
    if (!state_.unexplained.empty()) give_up(std::ssize(state_.unexplained), true);
    state_.unexplained.clear();
    in_transactions_.clear();
  }

  ComparisonStep step;

 private:
  using MaybeBatch = std::optional<BatchView>;

  void on_batches(const MaybeBatch& source, const MaybeBatch& mirror) {
    const BatchView& batch = source ? *source : *mirror;
    if (state_.stage == Stage::kConfirming) {
      if (source) confirm(source, true);
      if (mirror) confirm(mirror, false);
      return;
    }
    // The previous step has dealt with a batch that it could not match.
    if (state_.has_begun && batch.base_offset().value() < from_) return;
    if (batch.next_offset().value() <= from_) return;
    if (state_.is_looking_ahead()) return explain_by(batch);
    ++step.batch_count;
    step.byte_count += static_cast<std::int64_t>(batch.total_size());
    if (source && mirror) {
      report_lone_batches();
      compare(*source, *mirror);
    } else if (state_.is_compacted) {
      if (is_intact(batch, source.has_value())) compare_records(source, mirror);
    } else {
      on_lone_batch(batch, source.has_value());
    }
  }

  bool is_intact(const BatchView& batch, bool is_source) {
    if (batch.crc_ok()) return true;
    report(batch_text(batch) + " is damaged " + sides_.of(is_source) +
           ": its checksum does not match its bytes.");
    forget_unexplained();
    return false;
  }

  void compare(const BatchView& source, const BatchView& mirror) {
    if (!is_intact(source, true) || !is_intact(mirror, false)) return;
    if (base::as_text(source.bytes()) == base::as_text(mirror.bytes())) return explain_by(source);
    if (const auto difference = header_difference(source, mirror, sides_)) {
      report(batch_text(source) + *difference);
      explain_by(source);
      explain_by(mirror);
    } else if (state_.is_compacted) {
      compare_records(source, mirror);
    } else if (!differ_only_in_delete_horizon(source, mirror)) {
      report(batch_text(source) + " has other contents: its checksum is " +
             both_text(sides_, source.crc(), mirror.crc()));
    }
  }

  // Each side has set its own delete horizon if the topic was compacted once.
  bool differ_only_in_delete_horizon(const BatchView& source_batch, const BatchView& mirror_batch) {
    if (!source_batch.has_delete_horizon() && !mirror_batch.has_delete_horizon()) return false;
    ComparedRecords source(source_batch, budget_.decompressed_bytes);
    ComparedRecords mirror(mirror_batch, budget_.decompressed_bytes);
    for (; source.has_record() || mirror.has_record(); source.step(), mirror.step()) {
      if (source.offset() != mirror.offset() || !source.has_same_record(mirror)) return false;
    }
    return source.is_readable() && mirror.is_readable();
  }

  void compare_records(const MaybeBatch& source_batch, const MaybeBatch& mirror_batch) {
    const BatchView& batch = source_batch ? *source_batch : *mirror_batch;
    ComparedRecords source(source_batch, budget_.decompressed_bytes);
    ComparedRecords mirror(mirror_batch, budget_.decompressed_bytes);
    std::optional<std::int64_t> changed;
    while (source.has_record() || mirror.has_record()) {
      const std::int64_t offset = std::min(source.offset(), mirror.offset());
      const bool is_at_source = source.offset() == offset;
      const bool is_at_mirror = mirror.offset() == offset;
      const ComparedRecords& holder = is_at_source ? source : mirror;
      // A side that has kept a record cannot have removed a later one with its key.
      explain_by(holder, is_at_source != is_at_mirror ? std::optional(is_at_source) : std::nullopt);
      if (is_at_source != is_at_mirror) {
        on_lone_record(holder, is_at_source);
      } else if (!changed && !source.has_same_record(mirror)) {
        changed = offset;
      }
      if (is_at_source) source.step();
      if (is_at_mirror) mirror.step();
    }
    if (!source.is_readable() || !mirror.is_readable()) {
      report(batch_text(batch) + " is not the same on both sides, and its records cannot be read.");
      forget_unexplained();
    } else if (changed) {
      report("The record at offset " + std::to_string(*changed) +
             " has another key, value, timestamp or header than " + sides_.source + ".");
    }
  }

  // ---- topics that are not compacted

  void on_lone_batch(const BatchView& batch, bool is_at_source) {
    // The mirror writes the markers that its source has lost in a gap (source_gap.h).
    if (!is_at_source && batch.is_control() && batch.crc_ok()) return;
    auto& run = is_at_source ? only_at_source_ : only_at_mirror_;
    run = {run ? run->first : batch.base_offset().value(), batch.next_offset().value()};
  }

  void report_lone_batches() {
    if (const auto run = std::exchange(only_at_source_, std::nullopt))
      report("The source has batches at " + offsets_text(run->first, run->second) +
             " that are missing here.");
    if (const auto run = std::exchange(only_at_mirror_, std::nullopt))
      report("This cluster has batches at " + offsets_text(run->first, run->second) +
             " that the source does not have.");
  }

  // ---- compacted topics

  // Markers, tombstones and records without a key are removed without a successor.
  void on_lone_record(const ComparedRecords& holder, bool is_at_source) {
    const record::RecordView& record = holder.record();
    if (holder.batch().is_control() || !record.key || !record.value) return;
    if (holder.offset() < from_) return;
    const bool has_moved_on =
        is_at_source ? state_.has_mirror_moved_on : state_.has_source_moved_on;
    if (has_moved_on || budget_.unexplained_count == 0) return give_up(1, !has_moved_on);
    const std::uint64_t key = verification_hash(*record.key);
    const std::int64_t producer_id =
        holder.batch().is_transactional() ? holder.batch().producer_id().value() : -1;
    if (!state_.unexplained.try_emplace(key, holder.offset(), producer_id, is_at_source).second)
      return;
    --budget_.unexplained_count;
    if (producer_id >= 0) in_transactions_.emplace(producer_id, key);
  }

  void explain_by(const BatchView& batch) {
    if (state_.unexplained.empty()) return;
    ComparedRecords records(batch, budget_.decompressed_bytes);
    for (; records.has_record(); records.step()) explain_by(records);
    if (!records.is_readable()) forget_unexplained();
  }

  void explain_by(const ComparedRecords& later, std::optional<bool> only_at_source = {}) {
    if (later.batch().is_control()) return end_transaction(later.batch());
    if (!later.record().key || state_.unexplained.empty()) return;
    const auto found = state_.unexplained.find(verification_hash(*later.record().key));
    if (found == state_.unexplained.end() || found->second.offset >= later.offset()) return;
    if (only_at_source && *only_at_source != found->second.is_at_source) return;
    in_transactions_.erase({found->second.producer_id, found->first});
    state_.unexplained.erase(found);
    ++budget_.unexplained_count;
  }

  void end_transaction(const BatchView& batch) {
    const auto marker = record::parse_end_txn_marker(batch);
    if (!marker) return;
    const std::int64_t producer_id = batch.producer_id().value();
    auto at = in_transactions_.lower_bound({producer_id, 0});
    for (; at != in_transactions_.end() && at->first == producer_id;
         at = in_transactions_.erase(at)) {
      if (marker->commit) {
        state_.unexplained.at(at->second).producer_id = -1;
      } else {
        state_.unexplained.erase(at->second);
        ++budget_.unexplained_count;
      }
    }
  }

  void give_up(std::int64_t count, bool is_at_limit) {
    step.undecided_count += count;
    step.has_reached_limit = step.has_reached_limit || is_at_limit;
  }

  void confirm(const MaybeBatch& batch, bool is_source) {
    for (ComparedRecords records(batch, budget_.decompressed_bytes); records.has_record();
         records.step()) {
      if (!records.record().key) continue;
      const auto found = state_.unexplained.find(verification_hash(*records.record().key));
      if (found == state_.unexplained.end() || found->second.offset != records.offset() ||
          found->second.is_at_source != is_source) {
        continue;
      }
      state_.unexplained.erase(found);
      report("The record at offset " + std::to_string(records.offset()) + " exists only " +
             sides_.of(is_source) +
             ", and compaction does not explain that: no later record of that side has its key.");
    }
  }

  LogComparison& state_;
  ComparisonBudget& budget_;
  const SideNames& sides_;
  const std::int64_t from_;
  // These are the producer IDs and key hashes of the unexplained records that have a producer ID.
  std::set<std::pair<std::int64_t, std::uint64_t>> in_transactions_;
  std::optional<std::pair<std::int64_t, std::int64_t>> only_at_source_;
  std::optional<std::pair<std::int64_t, std::int64_t>> only_at_mirror_;
};

void drop_unexplained_outside(LogComparison& state, std::int64_t start) {
  std::erase_if(state.unexplained, [&](const auto& each) {
    return each.second.offset < start || each.second.offset >= state.end;
  });
}

// Leaves each stage that has nothing more to do.
void settle_stage(LogComparison& state) {
  if (state.stage == Stage::kComparing && state.next >= state.end)
    state.stage = Stage::kAheadAtSource;
  if (state.stage != Stage::kComparing && state.unexplained.empty()) state.stage = Stage::kDone;
  if (state.stage != Stage::kConfirming) return;
  state.next = state.end;
  for (const auto& [key, record] : state.unexplained)
    state.next = std::min(state.next, record.offset);
}

}  // namespace

void LogComparison::narrow(std::int64_t common_start, std::int64_t common_end) {
  next = std::max(next, common_start);
  if (common_end < end && is_looking_ahead()) unexplained.clear();
  end = std::min(end, common_end);
  drop_unexplained_outside(*this, common_start);
  settle_stage(*this);
}

bool LogComparison::can_use(const FetchedBatches& fetched) const {
  return fetched.is_unlimited || reach_of(fetched, next) > next ||
         unreadable(fetched).has_value() || (is_looking_ahead() && next >= fetched.high_watermark);
}

ComparisonStep compare_logs(LogComparison& state, const FetchedBatches& source,
                            const FetchedBatches& mirror, ComparisonBudget& budget,
                            const SideNames& sides) {
  if (state.is_done() || budget.decompressed_bytes <= 0) return {};
  const Stage stage = state.stage;
  LogComparer comparer(state, budget, sides);
  std::int64_t horizon = state.is_looking_ahead() ? INT64_MAX : state.end;
  for (const bool is_source : {true, false}) {
    if (!state.needs(is_source)) continue;
    const FetchedBatches& fetched = is_source ? source : mirror;
    if (!state.can_use(fetched)) return {};
    if (const auto error = unreadable(fetched)) {
      comparer.report("The log cannot be read " + sides.of(is_source) + " from offset " +
                      std::to_string(state.next) +
                      " on: " + std::string(record::to_string(*error)) + ".");
      state.stage = Stage::kDone;
      return std::move(comparer.step);
    }
    horizon = std::min(horizon, reach_of(fetched, state.next));
  }
  comparer.run(state.needs(true) ? source.bytes : base::BytesView(),
               state.needs(false) ? mirror.bytes : base::BytesView(), horizon);
  // A side that is far ahead would take long to read, so the question then stays undecided.
  if (state.is_looking_ahead() && ++state.steps_ahead > kVerifyStepsAheadMax)
    comparer.forget_unexplained();
  if (stage == Stage::kAheadAtSource && state.next >= source.high_watermark) {
    state.stage = Stage::kAheadAtMirror;
    state.next = state.end;
  }
  if (stage == Stage::kAheadAtMirror && state.next >= mirror.high_watermark)
    state.stage = Stage::kConfirming;
  if (stage == Stage::kConfirming) drop_unexplained_outside(state, state.next);
  settle_stage(state);
  return std::move(comparer.step);
}

// This is FNV-1a. A collision can hide a difference, but cannot invent one.
std::uint64_t verification_hash(base::BytesView bytes) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const std::byte byte : bytes)
    hash = (hash ^ std::to_integer<std::uint64_t>(byte)) * 0x100000001b3;
  return hash;
}

}  // namespace broker
