// The part of a log that deals with records which have a copy elsewhere: what is left to copy, the
// local start offset, and starting behind such records.
#include <algorithm>
#include <cerrno>
#include <utility>

#include "broker/log/log.h"
#include "broker/log/segments/local_start.h"
#include "broker/log/segments/log_base.h"
#include "broker/log/segments/segment_export.h"
#include "broker/producer/log_snapshot.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// After a restart only the records can tell, and their timestamps may lie in the future.
base::WallMs first_arrival(const Segment& segment) {
  if (segment.first_written) return *segment.first_written;
  const base::WallMs stamped = segment.first_batch_timestamp.value_or(-1);
  return stamped >= 0 ? std::min(stamped, segment.created) : segment.created;
}

}  // namespace

// ---- copying

void Log::set_copied(std::optional<base::Offset> copied) {
  copied_ = copied && config_.tiered ? std::optional(std::min(*copied, end_)) : std::nullopt;
}

Uncopied Log::uncopied(base::Offset upper_bound) const {
  const base::Offset from = std::max(local_start_offset(), copied_.value_or(start_));
  Uncopied result{.copyable_end = std::max(start_, copied_.value_or(start_))};
  for (std::size_t i = index_of(from); i < segments_.size(); ++i) {
    const Segment& segment = *segments_[i];
    if (end_of(i) <= from || segment.size == 0) continue;
    result.bytes += segment.size;
    if (!result.since) result.since = first_arrival(segment);
    if (i + 1 == segments_.size()) break;
    ++result.segment_count;
    if (!result.closed_at) result.closed_at = closed_at(i);
    if (end_of(i) <= upper_bound) result.copyable_end = end_of(i);
  }
  return result;
}

bool Log::roll_for_copy(base::WallMs now, bool leads, bool wants_space) {
  const Segment& segment = active();
  if (!config_.tiered || segment.size == 0 || !may_append()) return false;
  const base::Offset done = std::max(start_, copied_.value_or(start_));
  // Another replica has rolled inside this segment, whose first part could otherwise not be freed.
  const bool is_partly_copied = done > segment.base();
  // Old timestamps must not close a segment that is being filled, nor future ones keep it open.
  const base::WallMs newest = std::max(segment.written, segment.created);
  const bool has_expired =
      config_.local_retention_ms >= 0 && now - newest > config_.local_retention_ms;
  const bool has_waited =
      config_.upload_max_ms >= 0 && now - first_arrival(segment) >= config_.upload_max_ms;
  // Active segments alone can fill a disk. They are closed one at a time, and not while they are
  // small, because the disk may stay short of space for other reasons.
  constexpr std::uint64_t kEarlyRollShare = 64;
  const bool makes_room = wants_space && done == segment.base() &&
                          segment.size >= config_.segment_bytes / kEarlyRollShare;
  if (!is_partly_copied && !(leads && (has_expired || has_waited || makes_room))) return false;
  roll_for_removal(now);
  return true;
}

io::IoResult<std::optional<base::Bytes>> Log::stored_snapshot(base::Offset offset) const {
  const Segment& segment = *segments_[index_of(offset)];
  if (segment.base() == offset && segment.snapshot) return segment.snapshot;
  const auto text = services_.disk.read_file(segment_path(directory_, offset, ".snapshot"));
  if (!text && text.error().code != ENOENT) return std::unexpected(text.error());
  if (!text || !ProducerStates({}).load_snapshot(base::as_bytes(*text), offset, 0))
    return std::nullopt;
  const base::BytesView content = base::as_bytes(*text);
  return base::Bytes(content.begin(), content.end());
}

// Logs of Apache Kafka may lack a snapshot. The producers are then unknown, as after their expiry.
io::IoResult<base::Bytes> Log::snapshot_at(base::Offset offset) const {
  auto stored = stored_snapshot(offset);
  if (!stored) return std::unexpected(stored.error());
  if (*stored) return std::move(**stored);
  services_.diag.warn("log", "a producer snapshot is missing or corrupt, so its copy is empty",
                      {{"path", segment_path(directory_, offset, ".snapshot")}});
  return ProducerStates({}).encode_snapshot();
}

io::IoResult<bool> Log::prepare_export(base::Offset from, base::Offset upper_bound,
                                       SegmentExporter& exporter) {
  collect_swap();
  from = std::max(from, local_start_offset());
  for (std::size_t i = index_of(from); i + 1 < segments_.size() && end_of(i) <= upper_bound; ++i) {
    if (const auto gap = gap_in(i)) return std::unexpected(gap_error(*gap));
    const Segment& segment = *segments_[i];
    const auto first = find_batch(i, from, Wait::kMayBlock);
    if (!first) return std::unexpected(first.error());
    if (!first->value) continue;
    SegmentExport& out = exporter.export_;
    out.start = std::max(segment.base(), std::min(from, first->value->base_offset));
    out.end = end_of(i);
    auto file = segment.file();
    if (!file) return std::unexpected(file.error());
    out.bytes.file = std::move(*file);
    out.bytes.position = first->value->position;
    out.bytes.length = segment.size - first->value->position;
    auto producers = snapshot_at(out.end);
    if (!producers) return std::unexpected(producers.error());
    out.producers = std::move(*producers);
    auto aborted = aborted_transactions(out.start, out.end);
    if (!aborted) return std::unexpected(aborted.error());
    out.aborted = std::move(*aborted);
    // A segment that has filled a gap may index markers that come after it.
    std::ranges::sort(out.aborted, {}, &AbortedTxn::last_offset);
    out.epochs = epochs_;
    out.epochs.truncate_end(out.end);
    out.largest_timestamp = std::max(segment.created, segment.written);
    out.truncations = truncations_;
    exporter.segment_ = segments_[i];
    exporter.files_ = &services_.files;
    exporter.disk_ = &services_.disk;
    exporter.diag_ = &services_.diag;
    exporter.index_interval_bytes_ = config_.index_interval_bytes;
    return true;
  }
  return false;
}

// ---- the local start offset

std::shared_ptr<LocalStartWrite> Log::prepare_local_start(base::Offset offset) {
  if (!copied_ || compaction_stopped_ || !may_append()) return nullptr;
  collect_upkeep();
  if (!MUTANT("tier-frees-uncopied-segments")) offset = std::min(offset, *copied_);
  // A snapshot on disk proves that the leader epochs below it are on disk too.
  std::size_t first = index_of(offset);
  while (first > 0 && !std::ranges::binary_search(snapshots_, segments_[first]->base())) --first;
  base::Offset local_start = first == 0 ? base::Offset(0) : segments_[first]->base();
  // The snapshot at the end of a gap may be lost too.
  if (const auto gap = next_gap(); gap && gap->until <= offset)
    local_start = std::max(local_start, gap->until);
  if (local_start <= local_start_offset()) return nullptr;
  if (local_start_write_) local_start_write_->cancel();
  return local_start_write_ = std::make_shared<LocalStartWrite>(
             directory_, LocalStart{.start = durable_start_, .local_start = local_start});
}

// A write that has failed is remembered, because it may have reached the disk.
void Log::collect_local_start() {
  const auto written = local_start_write_ ? local_start_write_->written() : std::nullopt;
  if (!written) return;
  local_start_ = std::max(local_start_, *written);
  local_start_write_.reset();
}

// Before a truncation, the file must not name an offset that may be given again.
io::IoResult<void> Log::reset_local_start(base::Offset local_start) {
  if (local_start_write_) local_start_write_->cancel();
  if (!std::exchange(local_start_write_, nullptr) && local_start == local_start_) return {};
  local_start_ = local_start;
  const LocalStart content{.start = std::min(durable_start_, local_start),
                           .local_start = local_start};
  return services_.health.with_reserve(
      [&] { return write_local_start(services_.disk, directory_, content); });
}

// ---- starting behind records that are elsewhere

io::IoResult<LogBase> Log::log_base() const {
  LogBase result{.start = start_, .local_start = local_start_offset(), .epochs = epochs_};
  result.epochs.truncate_end(result.local_start);
  if (result.local_start == start_) return result;
  auto producers = snapshot_at(result.local_start);
  if (!producers) return std::unexpected(producers.error());
  result.producers = std::move(*producers);
  return result;
}

// Until the local start offset is written, recovery finds an empty log and drops the other files.
io::IoResult<void> Log::start_at(const LogBase& from, base::WallMs now) {
  if (auto may = may_append(); !may) return may;
  CHECK(size_bytes() == 0 && end_ <= from.start && from.start <= from.local_start);
  if (from.local_start == end_) return {};
  if (upkeep_) upkeep_->finish();
  collect_upkeep();
  ++truncations_;
  if (auto removed = active().exists ? remove_newest_segment() : io::IoResult<void>(); !removed) {
    // Even a log that has failed is asked for its bounds, so it keeps a segment.
    if (segments_.empty()) segments_.push_back(make_segment(end_, now));
    return truncated(removed);
  }
  segments_.assign(1, make_segment(from.local_start, now));
  start_ = durable_start_ = from.start;
  end_ = durable_end_ = from.local_start;
  if (MUTANT("tier-starts-without-producers") ||
      !producers_.load_snapshot(from.producers, end_, now)) {
    producers_.reset(end_);
  }
  producers_.on_log_start(start_);
  epochs_ = from.epochs;
  epochs_.truncate_end(end_);
  epochs_.truncate_start(start_);
  ++epochs_version_;
  if (auto removed = remove_snapshots_above(base::Offset(-1)); !removed) return truncated(removed);
  const std::vector<Upkeep::SideFile> snapshot{
      {.path = active().path(".snapshot"),
       .content = encode_log_snapshot(producers_, config_.tiered)}};
  auto done = write_epochs();
  if (done) {
    done = services_.health.with_reserve(
        [&] { return write_side_files(services_.disk, directory_, snapshot); });
  }
  if (done) done = reset_local_start(end_);
  if (done) snapshots_.push_back(end_);
  return truncated(done);
}

}  // namespace broker
