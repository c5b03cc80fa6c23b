// How the copier of a partition ends the transactions of a gap (gap_markers.h), before any reader
// passes it.
#include <algorithm>
#include <utility>
#include <vector>

#include "broker/log/segments/log_base.h"
#include "broker/tier/copy/gap_markers.h"
#include "broker/tier/copy/partition_copier.h"
#include "common/base/return_if_error.h"

namespace broker::tier {

bool PartitionCopier::may_lack_markers() const {
  return gap_end_ > manifest_->end && !services_.objects.ownership.is_read_only() &&
         std::max(manifest_->start, partition_->bounds().start) < manifest_->end &&
         (without_markers_.start != manifest_->end || without_markers_.end != gap_end_);
}

io::Task<CopyResult<>> PartitionCopier::end_transactions() {
  const OffsetRange gap{manifest_->end, gap_end_};
  const auto log = partition_->tiers.log_base(epoch_);
  if (!log || log->local_start != gap.end)
    co_return copy_error("The log's local start offset cannot be read at present.");
  const auto markers = co_await put_markers(gap, remote_epochs(log->epochs));
  CO_RETURN_IF_ERROR(markers);
  if (!*markers) {
    without_markers_ = gap;
    co_return CopyResult<>();
  }
  Manifest next = *manifest_;
  append(next, **markers, remote_epochs(log->epochs));
  spill(next, next_id(), services_.page_entries);
  co_return co_await commit(std::move(next));
}

// Returns nothing if the gap needs no segment.
io::Task<CopyResult<std::optional<RemoteSegment>>> PartitionCopier::put_markers(
    OffsetRange gap, std::vector<RemoteEpoch> epochs) {
  const Partition::Bounds bounds = partition_->bounds();
  MarkerQuery query{
      .manifest = manifest_, .gap = gap, .epochs = epochs, .ends_log = gap.end >= bounds.end};
  if (bounds.local_start == gap.end) {
    const auto log = partition_->tiers.log_base(epoch_);
    const auto aborted = partition_->try_log(
        [&](Log& own) { return own.aborted_transactions(gap.end - 1, gap.end); });
    if (!log || log->local_start != gap.end || !aborted || !*aborted) {
      co_return copy_error(
          "The transactions at the log's local start offset cannot be read at present.");
    }
    query.local_producers = log->producers;
    query.local_aborted = **aborted;
  }
  auto markers = co_await build_gap_markers(&objects_, std::move(query));
  CO_RETURN_IF_ERROR(markers);
  if (markers->undecided && !losses_.record_abort(*markers->undecided))
    co_return copy_error("The controllers have yet to record that a transaction is aborted.");
  if (markers->log.empty()) co_return std::nullopt;
  markers->segment.id = next_id();
  markers->segment.copied_ms = services_.clock.wall_ms();
  const auto written = co_await objects_.put_segment(
      markers->segment, std::move(markers->log), std::move(markers->indexes), std::move(epochs));
  CO_RETURN_IF_ERROR(written);
  co_return markers->segment;
}

}  // namespace broker::tier
