// How the copier of a drill or a clone fits the bucket's manifest to its log. It writes nothing, so
// every leader does this again in memory.
#include <algorithm>
#include <utility>

#include "broker/tier/copy/gap_markers.h"
#include "broker/tier/copy/partition_copier.h"
#include "common/base/return_if_error.h"

namespace broker::tier {

// The cluster that owns the prefix goes on writing, and its later records are not this log's.
PartitionCopier::Step PartitionCopier::serve_read_only(const TierState& state,
                                                       const Lineage& lineage) {
  if (lineage.kind == Lineage::Kind::kBehind && state.awaits_manifest &&
      manifest_->name.generation < generation_ && state.end == base::Offset(0))
    return Step::kContinue;
  partition_->tiers.end_manifest_wait(epoch_);
  base::Offset end = std::max(state.local_start, state.copied.value_or(state.start));
  if (lineage.kind == Lineage::Kind::kDiverged) end = std::min(end, lineage.offset);
  if (end < manifest_->end) {
    diverged_at_ = end;
    if (const RemoteSegment* last = manifest_->find(end); last != nullptr && last->start < end)
      return Step::kShorten;
    Manifest shared = *manifest_;
    cut(shared, end);
    manifest_ = std::make_shared<const Manifest>(std::move(shared));
  }
  lower_copied(state, std::min(end, manifest_->end));
  if (const auto start = std::min(manifest_->start, state.local_start); start > state.start)
    services_.host.move_start(partition_, start);
  serve(manifest_);
  is_within_log_ = true;
  agrees_ = pass_gap(state);
  if (!agrees_) report_gap(state);
  is_wanted_ = false;
  return Step::kNone;
}

io::Task<CopyResult<>> PartitionCopier::shorten() {
  auto shared = co_await manifest_below(diverged_at_);
  CO_RETURN_IF_ERROR(shared);
  manifest_ = std::make_shared<const Manifest>(std::move(*shared));
  is_edited_ = true;
  co_return CopyResult<>();
}

// Consumers need no markers, as long as the indexes know how each transaction has ended.
io::Task<CopyResult<>> PartitionCopier::skip() {
  MarkerQuery query{.manifest = manifest_, .gap = repaired_, .epochs = manifest_->epochs};
  const auto markers = co_await build_gap_markers(&objects_, std::move(query));
  CO_RETURN_IF_ERROR(markers);
  if (markers->undecided) {
    co_return copy_error(
        "A read-only cluster cannot abort the transaction that has lost its marker in a gap. Move "
        "its consumers to offset " +
        std::to_string(recopied_from_.value()) + ".");
  }
  // The manifest then ends before the run, and pass_gap() leads readers to the local records.
  if (recopied_from_ < repaired_.end) lower_copied(partition_->tiers.state(), recopied_from_);
  skipped_.push_back(repaired_);
  agrees_ = false;
  serve(nullptr);
  co_return CopyResult<>();
}

std::shared_ptr<const Manifest> PartitionCopier::without_skipped(
    std::shared_ptr<const Manifest> manifest) const {
  if (manifest == nullptr) return manifest;
  for (const OffsetRange& run : skipped_) {
    const RemoteSegment* before = manifest->find(run.start - 1);
    const RemoteSegment* last = manifest->find(run.end - 1);
    if (before == nullptr || last == nullptr || before->end != run.start || last->end != run.end)
      continue;
    Manifest next = *manifest;
    RemoteSegment spanning = *before;
    spanning.end = run.end;
    replace(next, {spanning}, [this] { return next_id(); }, services_.page_entries);
    manifest = std::make_shared<const Manifest>(std::move(next));
  }
  return manifest;
}

}  // namespace broker::tier
