// How the copier of a partition replaces the entries of missing segments. Each repair is one commit
// that leaves all other entries listed, so a change of the leader never widens a gap.
#include <algorithm>
#include <utility>
#include <vector>

#include "broker/tier/copy/partition_copier.h"
#include "common/base/return_if_error.h"

namespace broker::tier {

PartitionCopier::Step PartitionCopier::mend_missing(const TierState& state) {
  const bool is_read_only = services_.objects.ownership.is_read_only();
  if (!is_read_only && next_to_reindex() != nullptr) return after_claim(Step::kReindex);
  if (audit_at_ == base::Instant::min()) return Step::kNone;  // `missing_` is outdated.
  const base::Offset start = std::max(state.start, manifest_->start);
  std::erase_if(missing_, [&](const OffsetRange& run) {
    return run.end <= std::max(start, run.start) || run.end > manifest_->end;
  });
  for (const OffsetRange& run : missing_) {
    const bool can_upload = !is_read_only && !state.gap && run.end <= state.copyable_end;
    recopied_from_ = std::max(start, manifest_->find(run.end - 1)->start);
    repaired_ = {recopied_from_, run.end};
    if (can_upload && recopied_from_ >= state.local_start &&
        !partition_->config()->remote_copy_disable)
      return after_claim(Step::kRecopy);
    if (!losses_.is_given_up(run, why_missing(run)) || std::ranges::count(skipped_, run) > 0)
      continue;
    if (std::ranges::count(given_up_, run) == 0) {
      // The objects may have come back since the last audit.
      audit_at_ = base::Instant::min();
      break;
    }
    // The part that the disk has is never skipped.
    repaired_.start = std::max(start, run.start);
    recopied_from_ = std::clamp(state.local_start, repaired_.start, run.end);
    if (repaired_.start == start && start < recopied_from_) {
      services_.host.move_start(partition_, recopied_from_);
      want_audit();
    } else if (is_read_only) {
      if (repaired_.start < recopied_from_) return Step::kSkip;
    } else if (can_upload || recopied_from_ == run.end) {
      return after_claim(recopied_from_ == run.end ? Step::kBridge : Step::kRecopy);
    }
  }
  return Step::kNone;
}

io::Task<CopyResult<>> PartitionCopier::repair() {
  Manifest next = *manifest_;
  std::vector<RemoteSegment> segments;
  // Offsets without records become part of the segment before them.
  const auto add = [&segments](const RemoteSegment& segment) {
    if (!segments.empty()) segments.back().end = segment.start;
    segments.push_back(segment);
  };
  trim(next, std::min(partition_->bounds().start, repaired_.start));
  if (const RemoteSegment* before = next.find(repaired_.start - 1)) add(*before);
  if (repaired_.start < recopied_from_) {
    const auto markers = co_await put_markers({repaired_.start, recopied_from_}, next.epochs);
    CO_RETURN_IF_ERROR(markers);
    if (*markers) add(**markers);
  }
  const base::WallMs copied_ms = next.find(repaired_.end - 1)->copied_ms;
  for (base::Offset from = recopied_from_; from < repaired_.end; from = segments.back().end) {
    const auto exported = co_await export_for_upload({from, repaired_.end});
    CO_RETURN_IF_ERROR(exported);
    if (*exported == nullptr) co_return CopyResult<>();
    if ((*exported)->bytes.length == 0) break;
    const auto segment = co_await objects_.upload(*exported, next_id(), copied_ms, false);
    CO_RETURN_IF_ERROR(segment);
    add(*segment);
  }
  if (partition_->tiers.state().truncations != truncations_)
    co_return copy_error("The log was truncated while a segment was being copied.");
  if (next.start == repaired_.start)
    trim(next, segments.empty() ? repaired_.end : segments.front().start);
  if (!segments.empty()) {
    segments.back().end = repaired_.end;
    replace(next, segments, [this] { return next_id(); }, services_.page_entries);
  }
  std::ranges::find(missing_, repaired_.end, &OffsetRange::end)->end = repaired_.start;
  want_audit();
  co_return co_await commit(std::move(next));
}

const RemoteSegment* PartitionCopier::next_to_reindex() const {
  for (const RemoteSegment& each : unindexed_) {
    const RemoteSegment* listed = manifest_->find(each.end - 1);
    if (listed != nullptr && listed->id == each.id && listed->size > 0 &&
        listed->size <= kMergedBytesMax && !unindexable_.contains(each.id))
      return listed;
  }
  return nullptr;
}

io::Task<CopyResult<>> PartitionCopier::reindex() {
  const RemoteSegment old = *next_to_reindex();
  audit_at_ = base::Instant::min();
  const auto copy = co_await objects_.copy_with_new_indexes(manifest_, old, merged_id(next_id()));
  if (!copy && copy.error().is_lost_object()) unindexable_.insert(old.id);
  if (!copy) co_return std::unexpected(copy.error());
  services_.diag.warn("tier", "the lost indexes of a segment were rebuilt",
                      {{"key", objects_.keys().indexes(old)}});
  Manifest next = *manifest_;
  replace(next, {*copy}, [this] { return next_id(); }, services_.page_entries);
  co_return co_await commit(std::move(next));
}

}  // namespace broker::tier
