// A transaction that is open at the manifest's end may have lost its marker in the gap that
// follows. A mirror would then end it with its producer's next marker, and could commit aborted
// records. So the last offsets of the gap become a segment with such markers, before any reader
// passes the gap.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "broker/log/segments/log_base.h"
#include "broker/tier/copy/partition_copier.h"
#include "common/record/builder.h"
#include "common/record/control.h"

namespace broker::tier {
namespace {

std::vector<ProducerEntry> ended_between(base::BytesView snapshot, base::Offset start,
                                         const LogBase& log) {
  ProducerStates before({});
  ProducerStates after({});
  (void)before.load_snapshot(snapshot, start, 0);
  (void)after.load_snapshot(log.producers, log.local_start, 0);
  std::vector<ProducerEntry> ended;
  for (const ProducerEntry* open : before.with_open_transactions()) {
    const ProducerEntry* later = after.find(open->producer_id);
    const bool goes_on =
        later != nullptr && later->current_txn_first_offset == open->current_txn_first_offset;
    if (!goes_on && std::ssize(ended) < log.local_start - start) ended.push_back(*open);
  }
  return ended;
}

// A segment's index has the outcome of each of its transactions, unless the segment was cut. One
// whose outcome is unknown counts as aborted.
bool is_committed_in(const ProducerEntry& open, const RemoteSegment& last,
                     const std::string& indexes) {
  const auto part = index_part(indexes, last.indexes.aborted);
  if (!part || last.indexes.producers.size == 0) return false;
  for (std::size_t at = 0; at < part->size(); at += kAbortedTxnSize) {
    const auto aborted = read_aborted_txn(part->subspan(at));
    if (!aborted || aborted->first_offset == open.current_txn_first_offset) return false;
  }
  return true;
}

std::string indexes_of_markers(RemoteSegment& segment, const LogBase& log,
                               const std::vector<AbortedTxn>& overlapping) {
  base::Bytes times;
  if (segment.max_timestamp >= 0) TimeEntry{.timestamp = segment.max_timestamp}.encode(times);
  base::Bytes aborted;
  for (const AbortedTxn& each : overlapping) append_aborted_txn(aborted, each);
  const std::string epochs = log.epochs.encode();
  return join_indexes({.times = times,
                       .producers = log.producers,
                       .epochs = base::as_bytes(epochs),
                       .aborted = aborted},
                      segment.indexes);
}

}  // namespace

bool PartitionCopier::may_lack_markers() const {
  return gap_end_ > manifest_->end && !services_.objects.ownership.is_read_only() &&
         std::max(manifest_->start, partition_->bounds().start) < manifest_->end &&
         (without_markers_.start != manifest_->end || without_markers_.end != gap_end_);
}

io::Task<CopyResult<>> PartitionCopier::end_transactions() {
  const auto log = partition_->tiers.log_base(epoch_);
  const auto overlapping = partition_->try_log(
      [this](Log& own) { return own.aborted_transactions(gap_end_ - 1, gap_end_); });
  if (!log || log->local_start != gap_end_ || !overlapping || !*overlapping)
    co_return copy_error(
        "The transactions at the log's local start offset cannot be read at present.");
  const auto markers = co_await put_markers(manifest_, *log, **overlapping);
  if (!markers) co_return std::unexpected(markers.error());
  if (!*markers) {
    without_markers_ = {manifest_->end, log->local_start};
    co_return CopyResult<>();
  }
  Manifest next = *manifest_;
  append(next, **markers, remote_epochs(log->epochs));
  spill(next, next_id(), services_.page_entries);
  co_return co_await commit(std::move(next));
}

// No snapshot tells which transactions go on after missing segments, so each gets a marker. One
// that does go on then has two parts with the same outcome.
io::Task<CopyResult<>> PartitionCopier::bridge() {
  const OffsetRange run = missing_.back();
  const auto before = std::make_shared<Manifest>(*manifest_);
  cut(*before, run.start);
  LogBase after{.local_start = run.end};
  for (const RemoteEpoch& each : manifest_->epochs) {
    if (each.start < run.end) after.epochs.assign(each.leader_epoch, each.start);
  }
  const auto markers = co_await put_markers(before, std::move(after), {});
  if (!markers) co_return std::unexpected(markers.error());
  std::vector<RemoteSegment> segments = {before->tail.back()};
  segments.front().end = *markers ? (*markers)->start : run.end;
  if (*markers) segments.push_back(**markers);
  Manifest next = *manifest_;
  replace(next, segments, [this] { return next_id(); }, services_.page_entries);
  missing_.pop_back();
  co_return co_await commit(std::move(next));
}

// Returns nothing if no transaction ends in the gap between the two. A gap at the log's end gets an
// empty batch then, without which no consumer would reach that end.
io::Task<CopyResult<std::optional<RemoteSegment>>> PartitionCopier::put_markers(
    std::shared_ptr<const Manifest> before, LogBase after, std::vector<AbortedTxn> overlapping) {
  const auto snapshot = co_await objects_.producers_at_end(before);
  if (!snapshot && !snapshot.error().is_lost_object()) co_return std::unexpected(snapshot.error());
  const RemoteSegment last = before->tail.back();
  const auto indexes = co_await objects_.get({.key = objects_.keys().indexes(last)});
  if (!indexes && !indexes.error().is_lost_object()) co_return std::unexpected(indexes.error());
  const auto ended = ended_between(snapshot.value_or(base::Bytes()), last.end, after);
  if (ended.empty() && after.local_start < partition_->bounds().end) co_return std::nullopt;

  RemoteSegment segment{.start = after.local_start - std::max<std::int64_t>(1, std::ssize(ended)),
                        .end = after.local_start,
                        .id = next_id(),
                        .max_timestamp = last.max_timestamp,
                        .copied_ms = services_.clock.wall_ms()};
  std::string markers;
  for (base::Offset at = segment.start; const ProducerEntry& open : ended) {
    markers += base::as_text(
        record::build_end_txn_marker({.commit = indexes && is_committed_in(open, last, *indexes),
                                      .coordinator_epoch = std::max(open.coordinator_epoch, 0)},
                                     open.producer_id, open.producer_epoch, segment.max_timestamp,
                                     at, after.epochs.epoch_at(at).value_or(base::LeaderEpoch(0))));
    at = at + 1;
  }
  if (ended.empty()) {
    const auto epoch = after.epochs.epoch_at(segment.start).value_or(base::LeaderEpoch(0));
    markers = base::as_text(record::build_empty_batch(
        {.base_offset = segment.start, .leader_epoch = epoch}, 0, segment.max_timestamp));
  }
  segment.size = markers.size();
  std::string joined = indexes_of_markers(segment, after, overlapping);
  const auto epochs = remote_epochs(after.epochs);
  const auto written =
      co_await objects_.put_segment(segment, std::move(markers), std::move(joined), epochs);
  if (!written) co_return std::unexpected(written.error());
  co_return segment;
}

}  // namespace broker::tier
