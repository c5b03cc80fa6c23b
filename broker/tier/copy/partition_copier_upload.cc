// How the copier of a partition reads a local segment and uploads it.
#include <algorithm>
#include <cerrno>
#include <utility>

#include "broker/tier/copy/limits.h"
#include "broker/tier/copy/partition_copier.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"

namespace broker::tier {

io::Task<PartitionCopier::Exported> PartitionCopier::export_range(OffsetRange range) {
  while (*services_.export_count >= kExportsMax)
    co_await io::pause_for(services_.objects.home, kExportPause);
  ++*services_.export_count;
  co_return co_await io::run_blocking(
      services_.objects.home,
      [partition = partition_, epoch = epoch_, range, count = services_.export_count] {
        Exported result = partition->tiers.export_segment(epoch, range.start, range.end);
        --*count;
        return result;
      });
}

io::Task<CopyResult<std::shared_ptr<const SegmentExport>>> PartitionCopier::export_for_upload(
    OffsetRange offsets) {
  auto range = co_await export_range(offsets);
  if (!range) {
    if (range.error().code == EBADMSG || range.error().code == ENOENT)
      services_.host.suspect_damage(*partition_);
    co_return copy_error("A local segment cannot be copied: " + range.error().what);
  }
  if (!*range || partition_->tiers.state().local_start > offsets.start) {
    // The log has changed, or its closed segments have no more records.
    agrees_ = false;
    pause();
    co_return nullptr;
  }
  auto exported = std::make_shared<const SegmentExport>(std::move(**range));
  while (true) {
    const base::Duration wait = services_.host.take_quota(exported->bytes.length);
    if (wait == base::Duration::zero()) break;
    failed_after_segments_.reset();
    co_await io::pause_for(services_.objects.home, std::min(wait, kCopyTickMax));
  }
  co_return exported;
}

io::Task<CopyResult<>> PartitionCopier::upload() {
  Manifest next = *manifest_;
  trim(next, partition_->bounds().start);
  const auto range =
      co_await export_for_upload({std::max(next.end, gap_end_), base::Offset(INT64_MAX)});
  CO_RETURN_IF_ERROR(range);
  const std::shared_ptr<const SegmentExport>& exported = *range;
  if (exported == nullptr) co_return CopyResult<>();
  const base::Uuid id = next_id();
  auto segment = co_await objects_.upload(exported, id, services_.clock.wall_ms(), true);
  if (segment) segment->copied_ms = services_.clock.wall_ms();
  const bool is_current = partition_->tiers.state().truncations == exported->truncations;
  if (!segment || !is_current || !append(next, *segment, remote_epochs(exported->epochs))) {
    std::vector<std::string> keys;
    for (const KeyKind kind : {KeyKind::kSegmentManifest, KeyKind::kIndexes, KeyKind::kLog})
      keys.push_back(objects_.keys().object(kind, exported->start, id));
    // A rebuilt manifest may list a complete segment, so that is left to the cleanup of orphans.
    if (!segment && !segment.error().may_be_complete) discard(std::move(keys));
    if (!segment) co_return std::unexpected(segment.error());
    co_return copy_error("The log was truncated while a segment was being copied.");
  }
  if (MUTANT("tier-copied-before-manifest")) partition_->tiers.set_copied(epoch_, segment->end);
  ++services_.stats.copied_segments;
  services_.stats.copied_bytes += segment->size;
  spill(next, next_id(), services_.page_entries);
  co_return co_await commit(std::move(next));
}

}  // namespace broker::tier
