#include "broker/partition/partition_tiers.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/log/directories/log_directory.h"
#include "broker/log/segments/log_base.h"
#include "broker/log/segments/segment_export.h"
#include "broker/partition/locked_partition.h"
#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

namespace {

// While the bucket works, a manifest is late only because thousands of others are loaded first.
constexpr base::Duration kWorkingBucketGrace = std::chrono::seconds(20);

bool wants_space(const LogDirectory* directory) {
  return directory != nullptr && directory->bytes_wanted() > 0;
}

}  // namespace

TierState PartitionTiers::state() {
  LockedPartition locked(partition_);
  TierState state{
      .is_tiered = locked.config->remote_storage_enable,
      .is_unavailable = locked.state.is_truncating() || locked.state.closed() != ErrorCode::kNone,
      .leader_epoch = locked.state.leader_epoch()};
  state.awaits_cut = state.is_tiered;
  if (state.is_unavailable) return state;
  state.awaits_manifest = locked.state.as<ReplicaState::AwaitingManifest>() != nullptr;
  state.leads = locked.state.leadership() || state.awaits_manifest;
  state.is_short_of_space =
      wants_space(partition_.directory()) ||
      (locked.state.leadership() && !locked.state.leadership()->has_enough_in_sync());
  state.start = locked.log->start_offset();
  state.local_start = locked.log->local_start_offset();
  state.copied = locked.log->copied_offset();
  state.last_stable = locked.last_stable();
  state.end = locked.log->end_offset();
  state.truncations = locked.log->truncations();
  state.local_bytes = locked.log->size_bytes();
  if (const auto* mirror = locked.state.as<ReplicaState::LeadingMirror>()) {
    state.rewind_to = mirror->rewind_to;
    if (locked.state.role().is_resyncing) state.discard_from = mirror->discard_from;
  }
  if (!state.is_tiered) return state;
  if (reported_in_ == state.leader_epoch) {
    state.awaits_cut = report_.agrees_after != state.truncations;
    if (report_.has_problem && MUTANT("tier-resync-ends-in-an-outage")) state.awaits_cut = false;
    state.bucket_failing_since = bucket_failing_since_;
  }
  state.gap = locked.log->next_gap();
  state.knows_producers_at_gap = state.gap && locked.log->knows_producers_at(*state.gap);
  const Uncopied uncopied = locked.log->uncopied(state.last_stable);
  state.copyable_end = uncopied.copyable_end;
  state.uncopied_bytes = uncopied.bytes;
  state.uncopied_segments = uncopied.segment_count;
  state.uncopied_since = uncopied.since;
  state.closed_at = uncopied.closed_at;
  return state;
}

void PartitionTiers::report(base::LeaderEpoch leader_epoch, const CopierReport& report) {
  const LockedPartition locked(partition_);
  if (std::exchange(reported_in_, leader_epoch) != leader_epoch || !report.is_bucket_failing)
    bucket_failing_since_.reset();
  if (report.is_bucket_failing && !bucket_failing_since_)
    bucket_failing_since_ = locked.services.clock->wall_ms();
  report_ = report;
}

bool PartitionTiers::set_copied(base::LeaderEpoch leader_epoch, base::Offset copied) {
  LockedPartition locked(partition_);
  if (!locked.state.is_named_leader(leader_epoch)) return false;
  locked.log->set_copied(copied);
  return true;
}

void PartitionTiers::roll_for_upload(base::WallMs now) {
  LockedPartition locked(partition_);
  if (locked.state.closed() != ErrorCode::kNone || locked.state.is_truncating()) return;
  const bool copies = locked.state.leadership() && !locked.config->remote_copy_disable;
  if (locked.log->roll_for_copy(now, copies, wants_space(partition_.directory())))
    locked.flusher->request_sync(partition_.shared_from_this());
}

io::IoResult<std::optional<SegmentExport>> PartitionTiers::export_segment(
    base::LeaderEpoch leader_epoch, base::Offset from, base::Offset until) {
  SegmentExporter exporter;
  {
    LockedPartition locked(partition_);
    if (!locked.state.is_named_leader(leader_epoch) || !locked.state.leadership())
      return std::nullopt;
    const base::Offset bound =
        MUTANT("tier-copies-unstable-records") ? locked.log->end_offset() : locked.last_stable();
    const auto found = locked.log->prepare_export(from, bound, exporter);
    if (!found) return std::unexpected(found.error());
    if (!*found) return std::nullopt;
  }
  return std::move(exporter).run(until);
}

std::expected<LogBase, ErrorCode> PartitionTiers::log_base(base::LeaderEpoch leader_epoch) {
  LockedPartition locked(partition_);
  if (!locked.state.is_named_leader(leader_epoch) || !locked.state.leadership()) {
    return std::unexpected(ErrorCode::kNotLeaderOrFollower);
  }
  auto found = locked.log->log_base();
  if (!found) return std::unexpected(ErrorCode::kKafkaStorageError);
  return std::move(*found);
}

// Only the leader gives up the remote records. Its followers take its log start offset. Metadata
// from a backup may be older than the topic's tiering, and then nobody has asked for a deletion.
void PartitionTiers::reconcile(LockedPartition& locked) {
  limit_manifest_wait(locked);
  if (locked.config->remote_storage_enable) has_reported_untiered_ = false;
  if (!locked.state.leadership() || locked.config->remote_storage_enable) return;
  if (locked.log->local_start_offset() == locked.log->start_offset()) return;
  if (!locked.state.role().has_left_tiering) {
    if (has_reported_untiered_.exchange(true)) return;
    locked.services.diag->error(
        "replica",
        "the older records are only in the bucket, but the metadata is older than the "
        "topic's tiering; they cannot be read, and retention is suspended, until you set "
        "remote.storage.enable=true again or delete the records below the local start offset",
        {{"partition", partition_.name().to_string()},
         {"local_start_offset", std::to_string(locked.log->local_start_offset().value())}});
    return;
  }
  (void)locked.log->advance_start(locked.log->local_start_offset());
  locked.state.leadership()->require_start(locked.log->start_offset());
  locked.later.start_moved = true;
}

bool PartitionTiers::defers_truncation(LockedPartition& locked, const Truncation& cut) const {
  auto* mirror = locked.state.as<ReplicaState::LeadingMirror>();
  if (mirror == nullptr) return false;
  const PartitionRole& role = locked.state.role();
  // A manifest that is not cleared yet would count again if tiering is turned back on.
  const bool has_manifest =
      locked.config->remote_storage_enable || (role.has_left_tiering && role.has_bucket);
  const base::Offset from = cut.empties ? std::min(locked.log->start_offset(), cut.to) : cut.to;
  bool defers = cut.is_remote;
  if (cut.is_remote) mirror->rewind_to = cut.to;
  if (role.is_resyncing && has_manifest && from < locked.log->end_offset()) {
    const bool was_asked = std::exchange(mirror->discard_from, from) == from;
    defers = defers || !was_asked || reported_in_ != locked.state.leader_epoch() ||
             report_.may_discard_from != from;
  }
  locked.later.manifest_wanted = defers;
  return defers;
}

void PartitionTiers::end_manifest_wait(base::LeaderEpoch leader_epoch) {
  LockedPartition locked(partition_);
  if (!locked.state.is_named_leader(leader_epoch) || locked.state.leadership()) return;
  locked.apply(locked.state.on_manifest(locked.facts(), locked.services.clock->now()));
}

void PartitionTiers::hold_for_manifest(base::LeaderEpoch leader_epoch) {
  LockedPartition locked(partition_);
  if (!locked.state.is_named_leader(leader_epoch) || !locked.config->remote_storage_enable) return;
  if (!MUTANT("tier-wait-ends-behind-the-bucket")) locked.apply(locked.state.hold_for_manifest());
}

void PartitionTiers::limit_manifest_wait(LockedPartition& locked) const {
  const auto* wait = locked.state.as<ReplicaState::AwaitingManifest>();
  if (wait == nullptr) return;
  const base::Instant now = locked.services.clock->now();
  const bool is_loading = reported_in_ == locked.state.leader_epoch() && !report_.has_problem;
  const base::Duration grace = is_loading ? kWorkingBucketGrace : base::Duration::zero();
  if (!locked.config->remote_storage_enable || (wait->until && now >= *wait->until + grace)) {
    locked.apply(locked.state.on_manifest(locked.facts(), now));
  }
}

void PartitionTiers::want_manifest() {
  LockedPartition locked(partition_);
  want_manifest(locked);
}

void PartitionTiers::want_manifest(LockedPartition& locked) {
  locked.partition.tiers.limit_manifest_wait(locked);
  auto* wait = locked.state.as<ReplicaState::AwaitingManifest>();
  locked.later.manifest_wanted = wait != nullptr && !std::exchange(wait->is_wanted, true);
}

SkipsRemote skipping_to(LogBase from) {
  SkipsRemote reason{from.start, from.local_start, from.epochs.epoch_at(from.local_start - 1)};
  reason.log_base = std::make_shared<const LogBase>(std::move(from));
  return reason;
}

}  // namespace broker
