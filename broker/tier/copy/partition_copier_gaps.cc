// What the copier of a partition does about manifests and segments that the bucket lacks. Someone
// may still bring them back, so it reports a gap and waits until a person gives the records up.
#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/tier/copy/limits.h"
#include "broker/tier/copy/partition_copier.h"
#include "common/base/level.h"

namespace broker::tier {
namespace {

constexpr const char* kSegmentsAreMissing =
    "The manifest lists segments whose objects are missing from the bucket, or are cut short.";

// The offsets up to `end` become part of the last segment, so readers skip them.
std::shared_ptr<const Manifest> extended_to(Manifest manifest, base::Offset end) {
  if (manifest.tail.empty()) {
    clear(manifest, end);
  } else {
    manifest.end = manifest.tail.back().end = end;
  }
  return std::make_shared<const Manifest>(std::move(manifest));
}

}  // namespace

// Fails if the newest manifest is lost, unless somebody has given it up.
io::Task<CopyResult<PartitionObjects::Loaded>> PartitionCopier::load_complete(
    std::vector<meta::BucketAncestor> generations) {
  const auto known = manifest_ ? manifest_ : served_;
  auto loaded = co_await objects_.load(generations, has_extended_ ? nullptr : known);
  if (!loaded && !loaded.error().is_lost_object()) co_return loaded;
  const TierState state = partition_->tiers.state();
  const bool is_empty = state.end == base::Offset(0);
  const std::string folder = objects_.keys().manifests_folder();
  OffsetRange gap{state.start,
                  state.local_start > state.start ? state.local_start : meta::Loss::kUnknownEnd};
  std::string why;
  if (!loaded) {
    why = loaded.error().is_damaged_object
              ? loaded.error().message
              : "A page of the newest manifest under " + folder + " is missing.";
  } else if (is_empty && state.awaits_manifest && loaded->is_newest) {
    // Only the segments can tell a log without records that the bucket should have more.
    const auto lacks = co_await objects_.lacks_later_manifest(loaded->manifest, generations);
    if (!lacks) co_return std::unexpected(lacks.error());
    gap.start = loaded->manifest->end;
    if (*lacks)
      why = "The bucket has segments, but has no manifest under " + folder + " that lists them.";
  }
  replaces_manifest_ = !why.empty() && losses_.is_given_up(gap, why);
  if (why.empty() || replaces_manifest_) {
    if (std::exchange(lossy_loads_, 0) >= kLossConfirmations) want_audit();
    if (!loaded) loaded = co_await objects_.load({}, nullptr);
    co_return loaded;
  }
  if (is_empty && state.awaits_manifest) partition_->tiers.hold_for_manifest(epoch_);
  if (++lossy_loads_ >= kLossConfirmations && !state.is_unavailable) losses_.add_gap(gap, why);
  co_return copy_error(why);
}

// A restore reports a gap if its backup knows records that no manifest lists. Groups may have
// offsets up to the gap's end, so the log never continues below that.
CopyResult<PartitionObjects::Loaded> PartitionCopier::reach_restored_end(Loaded loaded) {
  const TierState state = partition_->tiers.state();
  if (!state.awaits_manifest || state.end != base::Offset(0)) return loaded;
  const auto end = losses_.end_of_gaps(loaded.manifest->end);
  if (!end) {
    return copy_error("The bucket has no manifest under " + objects_.keys().manifests_folder() +
                      " with all records of the backup. See `moldau loss list`.");
  }
  has_extended_ = *end > loaded.manifest->end;
  if (has_extended_) loaded.manifest = extended_to(*loaded.manifest, *end);
  return loaded;
}

// Returns false if records are neither in the manifest nor on the disk, and not given up.
bool PartitionCopier::pass_gap(const TierState& state) {
  gap_end_ = base::Offset(0);
  const base::Offset from = std::max(state.start, manifest_->end);
  if (from >= state.local_start) return true;
  // Below this feature version, no leader can know what an earlier one has dropped.
  if (services_.host.level() < base::kLossLevel &&
      partition_->config()->remote_when_full == config::WhenFull::kDropOldest &&
      losses_.given_up_end(from) < state.local_start)
    losses_.record_drop({from, state.local_start});
  if (losses_.given_up_end(from) < state.local_start) return false;
  gap_end_ = state.local_start;
  if (std::max(state.start, manifest_->start) >= manifest_->end) {
    services_.host.move_start(partition_, gap_end_);
  } else if (!may_lack_markers() && (served_ == nullptr || served_->end != gap_end_)) {
    // Readers skip the gap at once, as they will when the next segment is appended.
    serve(extended_to(*manifest_, gap_end_));
  }
  return true;
}

void PartitionCopier::report_gap(const TierState& state) {
  lower_copied(state, manifest_->end);
  const std::string why = "The bucket has no manifest under " + objects_.keys().manifests_folder() +
                          " that reaches the leader's local records.";
  const base::Offset from = losses_.given_up_end(std::max(state.start, manifest_->end));
  losses_.set_gaps({{from, state.local_start}}, why);
  awaits_objects_ = true;
  want_audit();
  fail(why + " See `moldau loss list`.");
}

void PartitionCopier::want_audit() {
  const auto pause = std::chrono::milliseconds(services_.config.task_interval_ms);
  audit_at_ = std::min(audit_at_, audited_at_ + pause);
}

io::Task<CopyResult<>> PartitionCopier::audit() {
  const std::shared_ptr<const Manifest> manifest = manifest_;
  if (is_committed_ && services_.objects.ownership.may_write()) {
    const auto newest = co_await objects_.newest_name();
    if (!newest) co_return std::unexpected(newest.error());
    // Somebody has deleted the manifest, and this process has the only copy.
    if (*newest < manifest->name) co_return co_await commit(*manifest);
  }
  auto missing = co_await objects_.find_missing(manifest);
  if (!missing) co_return std::unexpected(missing.error());
  if (!missing->empty()) {
    // A later leader, or the cluster that owns the prefix, may have merged or deleted them.
    if (const auto loaded = co_await load(); !loaded) co_return loaded;
    if (manifest_->name != manifest->name || manifest_->start != manifest->start) {
      missing_.clear();
      pause();
      co_return CopyResult<>();
    }
  }
  audited_at_ = services_.objects.home.now();
  audit_at_ = audited_at_ + std::chrono::milliseconds(services_.config.orphan_interval_ms);
  const base::Offset start = partition_->bounds().start;
  std::erase_if(*missing, [&](const OffsetRange& run) { return run.end <= start; });
  missing->resize(std::min(missing->size(), kMissingRunsMax));
  missing_ = std::move(*missing);
  losses_.set_gaps(missing_, kSegmentsAreMissing);
  co_return CopyResult<>();
}

// The run that the step concerns becomes the last of `missing_`.
PartitionCopier::Step PartitionCopier::mend_missing(const TierState& state) {
  std::erase_if(missing_, [&](const OffsetRange& run) {
    return run.end <= state.start || run.end > manifest_->end;
  });
  for (OffsetRange& run : missing_) {
    if (run.start >= state.local_start && !partition_->config()->remote_copy_disable) {
      // The disk still has these records, so they are copied again.
      diverged_at_ = run.start;
      want_audit();
      return Step::kCut;
    }
    if (!losses_.is_given_up(run, kSegmentsAreMissing)) continue;
    want_audit();
    // The part that the disk has is never skipped.
    if (run.start <= std::max(state.start, manifest_->start)) {
      services_.host.move_start(partition_, std::min(run.end, state.local_start));
      continue;
    }
    if (run.end > state.local_start) {
      diverged_at_ = run.start;
      return Step::kCut;
    }
    std::swap(run, missing_.back());
    return Step::kBridge;
  }
  return Step::kNone;
}

}  // namespace broker::tier
