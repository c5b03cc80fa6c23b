// When and how the copier of a partition merges small segments (broker/tier/core/merge.h).
#include <chrono>
#include <utility>

#include "broker/tier/copy/partition_copier.h"
#include "common/base/level.h"

namespace broker::tier {

std::vector<RemoteSegment> PartitionCopier::segments_to_merge() {
  const config::TierConfig& config = services_.config;
  if (services_.objects.home.now() < merge_at_) return {};
  const auto topic = partition_->config();
  const base::WallMs now = services_.clock.wall_ms();
  std::vector<RemoteSegment> parts;
  // Earlier feature versions cannot turn merging off. The manifest before a cut lists the segments
  // as they are.
  if (services_.host.level() >= base::kLossLevel && !topic->remote_copy_disable &&
      missing_.empty() && !keeps_cut_records()) {
    parts = choose_merge(*manifest_, merge_from_,
                         {.count = static_cast<std::size_t>(config.merge_segments),
                          .copied_before_ms = now - config.backup_retention_ms,
                          .retention_ms = topic->retention_ms,
                          .retention_bytes = topic->retention_bytes,
                          .now = now});
  }
  if (parts.empty())
    merge_at_ = services_.objects.home.now() + std::chrono::milliseconds(config.task_interval_ms);
  return parts;
}

// What a failed merge has written is left to the cleanup of orphans.
io::Task<CopyResult<>> PartitionCopier::merge() {
  const std::vector<RemoteSegment> parts = segments_to_merge();
  if (parts.empty()) co_return CopyResult<>();
  const auto merged = co_await objects_.merge(parts, merged_id(next_id()), manifest_->epochs);
  if (!merged) co_return std::unexpected(merged.error());
  merge_from_ = merged->value_or(parts.front()).end;
  if (!*merged) co_return CopyResult<>();
  Manifest next = *manifest_;
  replace(next, {**merged}, [this] { return next_id(); }, services_.page_entries);
  ++services_.stats.merges;
  co_return co_await commit(std::move(next));
}

}  // namespace broker::tier
