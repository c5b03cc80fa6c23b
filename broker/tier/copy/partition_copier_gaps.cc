// What the copier of a partition does about manifests and segments that the bucket lacks. Someone
// may still bring them back, so it reports a gap and waits until a person gives the records up.
#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/tier/copy/gap_markers.h"
#include "broker/tier/copy/limits.h"
#include "broker/tier/copy/partition_copier.h"
#include "common/base/level.h"

namespace broker::tier {
namespace {

constexpr const char* kSegmentsAreMissing =
    "The manifest lists segments whose objects are missing from the bucket, or are cut short.";
constexpr const char* kIndexesAreMissing =
    "Objects of these segments are missing or cut short. Some lack only their indexes, which this "
    "leader cannot rebuild. Their .log objects still have the records, which the prefix's owner "
    "deletes if it gives them up. Try `moldau topic restore` first.";

}  // namespace

// Fails if the newest manifest is lost, unless somebody has given it up.
io::Task<CopyResult<PartitionObjects::Loaded>> PartitionCopier::load_complete(
    std::vector<meta::BucketAncestor> generations) {
  const auto known = manifest_ ? manifest_ : served_;
  auto loaded = co_await objects_.load(generations, is_edited_ ? nullptr : known);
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
  // Groups may have offsets up to the last segment's end, so the log never continues below that.
  const bool continues_behind = !why.empty() && is_empty && state.awaits_manifest;
  if (continues_behind) {
    const auto end = co_await objects_.end_of_segments(generation_, gap.start);
    if (!end) co_return std::unexpected(end.error());
    if (*end > gap.start) gap.end = *end;
  }
  replaces_manifest_ = !why.empty() && losses_.is_given_up(gap, why);
  if (why.empty() || replaces_manifest_) {
    if (std::exchange(lossy_loads_, 0) >= kLossConfirmations) want_audit();
    if (!loaded) loaded = co_await objects_.load({}, nullptr);
    if (loaded && continues_behind && gap.end != meta::Loss::kUnknownEnd) {
      loaded->manifest = extended_to(*loaded->manifest, gap.end);
      is_edited_ = true;
    }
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
  if (*end <= loaded.manifest->end) return loaded;
  loaded.manifest = extended_to(*loaded.manifest, *end);
  is_edited_ = true;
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
  losses_.set_gaps({{{from, state.local_start}, why}});
  awaits_objects_ = true;
  want_audit();
  fail(why + " See `moldau loss list`.");
}

// The elected leader reports it once its log has taken what it can from the bucket. That one may
// die first, so its successors do too, unless the manifest is from after the election.
void PartitionCopier::report_unclean_election(const TierState& state) {
  if (!state.leads || state.awaits_manifest || (!was_elected_uncleanly_ && manifest_ == nullptr))
    return;
  const bool is_new = was_elected_uncleanly_ || (manifest_->name.sequence > 0 &&
                                                 manifest_->name.leader_epoch < unclean_epoch_);
  // A mirror fetches what it lacks from its source.
  if (is_new && state.is_tiered && !partition_->is_mirror()) {
    const auto before =
        partition_->end_of_epoch((was_elected_uncleanly_ ? epoch_ : unclean_epoch_) - 1);
    const base::Offset end = before ? before->start : state.end;
    // An open transaction may have lost its commit.
    const auto from = partition_->try_log([end](const Log& log) {
      return std::min(end, log.producers().first_unstable_offset().value_or(end));
    });
    losses_.record_unclean_election(unclean_epoch_, from.value_or(end));
  }
  was_elected_uncleanly_ = false;
  unclean_epoch_ = base::LeaderEpoch(0);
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
  const auto census = co_await objects_.take_census(manifest);
  if (!census) co_return std::unexpected(census.error());
  std::vector<OffsetRange> missing = census->missing();
  std::vector<RemoteSegment> unindexed = census->unindexed();
  if (const auto added = co_await add_damaged_indexes(&unindexed); !added) co_return added;
  if (!missing.empty()) {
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
  std::erase_if(missing, [&](const OffsetRange& run) { return run.end <= start; });
  missing.resize(std::min(missing.size(), kMissingRunsMax));
  missing_ = std::move(missing);
  unindexed_ = std::move(unindexed);
  given_up_.clear();
  // Another audit follows the repair.
  if (next_to_reindex() != nullptr && services_.objects.ownership.may_write()) {
    audit_at_ = base::Instant::min();
  } else {
    report_missing();
  }
  co_return CopyResult<>();
}

// A listing does not show damage that leaves an object's size as it is.
io::Task<CopyResult<>> PartitionCopier::add_damaged_indexes(std::vector<RemoteSegment>* unindexed) {
  const std::string error = std::exchange(read_error_, "");
  std::optional<RemoteSegment> named;
  manifest_->for_each(manifest_->start, [&](const RemoteSegment& segment) {
    if (error.contains(objects_.keys().indexes(segment))) named = segment;
    return !named && !error.empty();
  });
  if (!named) co_return CopyResult<>();
  const auto read = co_await objects_.read_indexes(*named);
  if (!read && !read.error().is_lost_object()) co_return std::unexpected(read.error());
  if (!read && read.error().is_damaged_object) unindexed->push_back(*named);
  co_return CopyResult<>();
}

void PartitionCopier::report_missing() {
  std::vector<PartitionLosses::OpenGap> gaps;
  gaps.reserve(missing_.size());
  for (const OffsetRange& run : missing_) {
    gaps.push_back({run, why_missing(run)});
    if (losses_.is_given_up(run, gaps.back().why)) given_up_.push_back(run);
  }
  const base::Offset start = partition_->bounds().start;
  losses_.set_gaps(gaps, [&](const meta::Loss& gap) {
    const RemoteSegment* first = gap.start < start ? nullptr : manifest_->find(gap.start);
    return (gap.message.starts_with(kSegmentsAreMissing) ||
            gap.message.starts_with(kIndexesAreMissing)) &&
           first != nullptr && std::max(first->start, manifest_->start) == gap.start &&
           first->end <= gap.end && !may_fill_gap(*first);
  });
}

std::string PartitionCopier::why_missing(const OffsetRange& run) const {
  const bool has_records = std::ranges::any_of(unindexed_, [&](const RemoteSegment& each) {
    return each.start < run.end && run.start < each.end;
  });
  return has_records ? kIndexesAreMissing : kSegmentsAreMissing;
}

// The disks keep what they have of segments whose objects are missing. Until its own audit, a new
// leader knows these only from the metadata.
bool PartitionCopier::keeps_local_records(const TierState& state, bool is_untold) {
  const auto is_local = [&](const OffsetRange& run) { return run.end > state.local_start; };
  if (std::ranges::any_of(missing_, is_local)) return true;
  if (!is_untold || !losses_.has_gap_above(state.local_start, audited_at_ == base::Instant::min()))
    return false;
  want_audit();
  return true;
}

}  // namespace broker::tier
