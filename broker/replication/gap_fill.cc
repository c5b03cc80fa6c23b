#include "broker/replication/gap_fill.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "broker/producer/log_snapshot.h"
#include "broker/replica/divergence.h"
#include "broker/replica/recopy.h"
#include "broker/replication/gap_producers.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"
#include "common/record/builder.h"
#include "common/record/control.h"
#include "common/record/gap_batch.h"

namespace broker {
namespace {

// A segment counts offsets from its base in 31 bits.
constexpr std::int64_t kFilledOffsetsMax = INT32_MAX / 2;

Compacted compacted_of(const CompactionMarks& marks) {
  return {marks.clean_end, marks.removed_end};
}

std::unexpected<io::IoError> misfit(const std::string& why, base::Offset offset) {
  return io::io_failure(EBADMSG, why + " at offset " + std::to_string(offset.value()));
}

constexpr const char* kCompactedDifferently = "the two logs were compacted too differently to join";

}  // namespace

GapFill::GapFill(std::shared_ptr<CleanableLog> log, Gap gap, base::WallMs now)
    : log_(std::move(log)), gap_(gap), now_(now), end_(gap.from) {}

io::IoResult<void> GapFill::begin() {
  io::IoResult<std::optional<base::Bytes>> snapshot;
  std::shared_ptr<Upkeep> upkeep;
  log_->with_log([&](Log& log) {
    const auto view = log.segment_view(gap_.from);
    if (!view || log.next_gap(gap_.from) != gap_ || !log.knows_producers_at(gap_)) return;
    lost_ = view->segment;
    truncations_ = view->truncations;
    services_ = &log.services();
    config_ = log.config();
    epochs_ = log.epochs();
    marks_ = log.compaction().marks;
    has_earlier_records_ = gap_.from > log.start_offset();
    if (has_earlier_records_) snapshot = log.stored_snapshot(gap_.from);
    std::size_t before = 0;
    while (log.segment_facts(before).end < gap_.from) ++before;
    timestamp_ = log.largest_timestamp(before).value_or(now_);
    // After a crash, the indexes of the gap's neighbours may not be written yet.
    if (!lost_->sealed) upkeep = log.take_checkpoint(UINT64_MAX);
  });
  if (lost_ == nullptr) return io::io_failure(ECANCELED, "the log has changed");
  if (upkeep) RETURN_IF_ERROR(upkeep->run(services_->disk));
  RETURN_IF_ERROR(snapshot);
  if (*snapshot) (void)producers_.load_snapshot(**snapshot, gap_.from, now_);
  return {};
}

// ---- the records of another replica

bool GapFill::add(const ReplicaRead& read) {
  added_ = add_batches(read);
  return added_.value_or(false);
}

io::IoResult<bool> GapFill::add_batches(const ReplicaRead& read) {
  if (!source_) {
    RETURN_IF_ERROR(begin());
    source_ = compacted_of(read.marks);
    // An earlier release does not say how far it has compacted.
    if (!config_.compacted && source_->removed_end == base::Offset(INT64_MAX)) source_.emplace();
    told_removed_end_ = read.marks.removed_end;
    const Compacted offered{source_->clean_end, std::min(source_->removed_end, gap_.until)};
    const Compacted own = compacted_of(marks_);
    const bool fits = (!has_earlier_records_ ||
                       may_join_logs(own, {gap_.from, has_open_transaction()}, offered)) &&
                      may_join_logs(offered, {gap_.until}, own);
    if (!fits && !MUTANT("gap-mixes-any-logs")) return misfit(kCompactedDifferently, gap_.from);
  }
  // The next segment compares the logs again.
  if (read.marks.removed_end != told_removed_end_) return false;
  const base::Offset before = end_;
  const base::Offset bound = std::min(gap_.until, gap_.from + kFilledOffsetsMax);
  record::BatchReader reader(read.records);
  while (const auto batch = reader.next()) {
    RETURN_IF_ERROR(check(*batch, read.high_watermark));
    if (batch->base_offset() >= bound) {
      append_empty(bound, false);  // Compaction has left nothing of the rest.
    } else if (swap_ && swap_->fresh()->size + batch->total_size() > config_.segment_bytes) {
      return false;
    } else {
      append(batch->bytes());
    }
    if (end_ >= bound) return false;
  }
  if (end_ == before) return misfit("it has a damaged batch", end_);
  RETURN_IF_ERROR(write_buffer());
  return true;
}

// Batches with the same offset and leader epoch are the same on all replicas, committed or not.
io::IoResult<void> GapFill::check(const record::BatchView& batch,
                                  base::Offset high_watermark) const {
  if (!batch.crc_ok() || batch.last_offset_delta() < 0)
    return misfit("it has a damaged batch", end_);
  const auto epoch = epochs_.epoch_at(std::max(batch.base_offset(), end_));
  const bool is_ours = epoch && batch.leader_epoch() != kWithoutEpoch
                           ? *epoch == batch.leader_epoch()
                           : batch.next_offset() <= high_watermark;
  // Only the log start offset may lie inside a batch.
  const base::Offset least = swap_ || has_earlier_records_ ? end_ : lost_->base();
  const bool straddles = batch.base_offset() < gap_.until && batch.next_offset() > gap_.until;
  if (!is_ours || batch.base_offset() < least || batch.next_offset() <= end_ || straddles)
    return misfit("it has other records than this log had", end_);
  return {};
}

io::IoResult<void> GapFill::commit() {
  if (swap_ == nullptr) return std::unexpected(added_.error());
  io::IoResult<void> done;
  if (!added_ && added_.error().code != EBADMSG) {
    done = std::unexpected(added_.error());
  } else if (source_ && end_ == gap_.until &&
             !may_join_logs(*source_, {end_, has_open_transaction()}, compacted_of(marks_)) &&
             !MUTANT("gap-mixes-any-logs")) {
    done = misfit(kCompactedDifferently, end_);
  } else {
    done = swap_in();
  }
  // The directory of a closed log may belong to another partition by now.
  if (!done && is_open()) swap_->drop(services_->disk);
  return done;
}

// ---- offsets that no replica has

io::IoResult<std::vector<AbortedStart>> GapFill::find_undecided(
    base::Offset until, std::vector<AbortedStart> open_later) {
  RETURN_IF_ERROR(begin());
  const auto add_open = [&](const ProducerStates& producers) {
    for (const ProducerEntry* open : producers.with_open_transactions())
      open_later.push_back({open->producer_id, *open->current_txn_first_offset});
  };
  io::IoResult<std::optional<base::Bytes>> snapshot;
  log_->with_log([&](Log& log) {
    snapshot = log.stored_snapshot(gap_.until);
    add_open(log.producers());
  });
  RETURN_IF_ERROR(snapshot);
  ProducerStates behind({});
  if (*snapshot && behind.load_snapshot(**snapshot, gap_.until, now_)) add_open(behind);
  std::set<base::ProducerId> going_on;
  for (const AbortedStart& open : open_later) {
    if (open.first_offset < gap_.from) going_on.insert(open.producer_id);
  }
  std::vector<AbortedStart> undecided;
  for (const ProducerEntry* open : producers_.with_open_transactions()) {
    if (!going_on.contains(open->producer_id) && !MUTANT("gap-leaves-transactions-open"))
      undecided.push_back({open->producer_id, *open->current_txn_first_offset});
  }
  if (std::ssize(undecided) > until - end_)
    return misfit("too few offsets are lost to abort the transactions that are open", end_);
  return undecided;
}

io::IoResult<void> GapFill::give_up(base::Offset until, const std::vector<AbortedStart>& aborted,
                                    base::LeaderEpoch leader_epoch) {
  // Other replicas may still have values that the lost records had replaced here.
  if (config_.compacted) marks_.generation = next_generation(marks_.generation, leader_epoch);
  for (const AbortedStart& each : aborted) {
    const ProducerEntry& open = *producers_.find(each.producer_id);
    append(record::as_gap_marker(record::build_end_txn_marker(
        {.commit = false, .coordinator_epoch = std::max(open.coordinator_epoch, -1)},
        open.producer_id, open.producer_epoch, timestamp_, end_, epoch_at_end())));
  }
  append_empty(std::min(until, gap_.from + kFilledOffsetsMax), true);
  return commit();
}

// Each leader epoch gets a batch, so that a copy of the log knows where it begins.
void GapFill::append_empty(base::Offset until, bool is_lost) {
  while (end_ < until) {
    const auto next = std::ranges::upper_bound(epochs_.entries(), end_, {}, &EpochStart::start);
    const base::Offset end = next == epochs_.entries().end() ? until : std::min(until, next->start);
    const auto build = is_lost ? record::build_gap_batch : record::build_empty_batch;
    append(build({.base_offset = end_, .leader_epoch = epoch_at_end()},
                 static_cast<std::int32_t>(end - end_ - 1), timestamp_));
  }
}

// ---- the segment

void GapFill::append(base::BytesView bytes) {
  const record::BatchView batch = *record::BatchView::parse(bytes);
  if (swap_ == nullptr) {
    swap_ = std::make_shared<SegmentSwap>(services_->files, lost_->directory(), std::vector{lost_},
                                          std::min(gap_.from, batch.base_offset()));
    if (has_earlier_records_)
      swap_->fresh()->snapshot = encode_log_snapshot(producers_, config_.tiered);
  }
  Segment& fresh = *swap_->fresh();
  fresh.add_batch(batch, bytes.size(), config_.index_interval_bytes);
  const auto completed = producers_.apply(batch, now_);
  if (completed && completed->aborted) fresh.add_aborted(completed->index_entry());
  buffer_.insert(buffer_.end(), bytes.begin(), bytes.end());
  end_ = batch.next_offset();
}

io::IoResult<void> GapFill::write_buffer() {
  if (!is_open()) return io::io_failure(ECANCELED, "the log has changed");
  if (file_ == nullptr) {
    auto created = swap_->create(services_->disk);
    RETURN_IF_ERROR(created);
    file_ = std::move(*created);
  }
  const std::uint64_t position = swap_->fresh()->size - buffer_.size();
  if (buffer_.empty()) return {};
  RETURN_IF_ERROR(file_->write_at(base::BytesView(buffer_), position));
  file_->start_write_back(position, buffer_.size());
  buffer_.clear();
  return {};
}

// Compaction drops a transaction from the index once this log has none of its records, and the new
// segment may bring some back. A marker in a later gap is indexed when that one is filled.
io::IoResult<void> GapFill::index_later_aborts() {
  std::map<base::ProducerId, base::Offset> open;
  for (const ProducerEntry* each : producers_.with_open_transactions())
    open.emplace(each->producer_id, *each->current_txn_first_offset);
  producers_.on_high_watermark(end_);
  const base::Offset stable_end = producers_.last_stable_offset(end_);
  if (open.empty()) return {};
  auto scanned =
      scan_batches(*log_, end_, base::Offset(INT64_MAX), [&](const record::BatchView& batch) {
        const auto marker = batch.is_control() ? record::parse_end_txn_marker(batch) : std::nullopt;
        const auto ended = marker ? open.extract(batch.producer_id()) : decltype(open)::node_type();
        if (ended && !marker->commit)
          swap_->fresh()->add_aborted(
              {ended.key(), ended.mapped(), batch.base_offset(), stable_end});
        return !open.empty();
      });
  return scanned || scanned.error().code == ENODATA ? io::IoResult<void>() : scanned;
}

io::IoResult<void> GapFill::swap_in() {
  RETURN_IF_ERROR(write_buffer());
  const bool was_compacted = config_.compacted || marks_.clean_end > base::Offset(0);
  if (end_ == gap_.until && was_compacted && !MUTANT("gap-trusts-compacted-indexes"))
    RETURN_IF_ERROR(index_later_aborts());
  RETURN_IF_ERROR(swap_->prepare(services_->disk));
  if (end_ < gap_.until) {
    auto rest = std::make_shared<Segment>(services_->files, lost_->directory(), end_, now_);
    rest->start_empty();
    producers_.on_high_watermark(end_);
    rest->stable_end = producers_.last_stable_offset(end_);
    rest->snapshot = encode_log_snapshot(producers_, config_.tiered);
    swap_->rest_of_gap = std::move(rest);
  }
  if (source_) {
    const Compacted mixed = after_filling(compacted_of(marks_), *source_, gap_.from, end_);
    marks_.clean_end = mixed.clean_end;
    marks_.removed_end = mixed.removed_end;
  }
  swap_->new_marks = marks_;
  bool has_begun = false;
  log_->with_log([&](Log& log) {
    (void)log.recovery_point();  // This notes upkeep that has ended.
    has_begun = lost_->sealed && log.truncations() == truncations_ && log.begin_swap(swap_);
  });
  if (!has_begun) return io::io_failure(ECANCELED, "the log has changed");
  auto ran = swap_->run(services_->disk);
  log_->with_log([](Log& log) { log.collect_swap(); });
  return ran;
}

base::LeaderEpoch GapFill::epoch_at_end() const {
  return epochs_.epoch_at(end_).value_or(kWithoutEpoch);
}

bool GapFill::has_open_transaction() const { return !producers_.with_open_transactions().empty(); }

bool GapFill::is_open() const {
  bool has_view = false;
  log_->with_log([&](Log& log) { has_view = log.segment_view(gap_.from).has_value(); });
  return has_view;
}

}  // namespace broker
