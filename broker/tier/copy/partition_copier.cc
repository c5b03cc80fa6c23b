// How the copier of a partition chooses its next step, and what it tells about its progress.
#include "broker/tier/copy/partition_copier.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/tier/copy/log_review.h"
#include "common/base/mutant.h"

namespace broker::tier {

using Step = PartitionCopier::Step;

PartitionCopier::PartitionCopier(const CopyServices& services, std::shared_ptr<Partition> partition,
                                 base::LeaderEpoch epoch, bool is_restored, Handover earlier)
    : services_(services),
      partition_(std::move(partition)),
      epoch_(epoch),
      is_restored_(is_restored),
      was_elected_uncleanly_(earlier.was_elected_uncleanly),
      backoff_(std::chrono::milliseconds(services.config.retry_backoff_ms),
               std::chrono::milliseconds(services.config.retry_backoff_max_ms)),
      status_{.topic = partition_->topic(),
              .topic_id = partition_->topic_id(),
              .partition = partition_->index()},
      losses_(services.host, status_.topic, status_.topic_id, status_.partition),
      objects_(services.objects, services.config.prefix,
               {.topic = status_.topic,
                .topic_id = status_.topic_id,
                .partition = status_.partition,
                .broker = services.self}) {
  serve(std::move(earlier.manifest));
  reused_epoch_start_ = earlier.reused_epoch_start;
  truncations_in_resync_ = earlier.truncations_in_resync;
  // The partitions of a broker that has just started take their turns over the whole interval.
  const std::int64_t interval_ms = services.config.orphan_interval_ms;
  audit_at_ = services.objects.home.now() +
              std::chrono::milliseconds(services.random.between(interval_ms / 10, interval_ms));
}

PartitionCopier::Handover PartitionCopier::hand_over(base::LeaderEpoch next_epoch) const {
  // If epochs were skipped, another broker may have led in between.
  const bool is_stored_so = manifest_ == nullptr || served_ == manifest_;
  return {.manifest = next_epoch == epoch_ + 1 && is_stored_so ? served_ : nullptr,
          .reused_epoch_start = reused_epoch_start_,
          .was_elected_uncleanly = was_elected_uncleanly_,
          .truncations_in_resync = truncations_in_resync_};
}

Step PartitionCopier::next_step() {
  const TierState state = partition_->tiers.state();
  if (state.is_unavailable || !state.leads || state.leader_epoch != epoch_) return Step::kNone;
  losses_.set_log_start(state.start);
  // A full disk drops records during an outage, when no step succeeds.
  if (agrees_ && state.is_tiered && !pass_gap(state)) agrees_ = false;
  Step step = Step::kNone;
  if (!is_running_ && !is_fenced_ && services_.objects.home.now() >= retry_at_) {
    step = choose(state);
    const Ownership& ownership = services_.objects.ownership;
    const bool reads_only = step == Step::kLoad || step == Step::kContinue ||
                            step == Step::kRewind || step == Step::kRecallProducers ||
                            step == Step::kAudit || step == Step::kShorten || step == Step::kSkip;
    if (step == Step::kNone) {
      if (services_.objects.home.now() >= retry_at_) status_.error.clear();
    } else if (!ownership.may_read() || ownership.generation() == 0 ||
               (!reads_only && !ownership.may_write())) {
      // Backups logs this once for the whole broker.
      note_problem(ownership.problem());
      step = Step::kNone;
    }
  }
  if (unclean_epoch_ > base::LeaderEpoch(0)) report_unclean_election(partition_->tiers.state());
  publish(step == Step::kNone && !is_running_ ? partition_->tiers.state() : state);
  return step;
}

Step PartitionCopier::choose(const TierState& state) {
  const bool is_read_only = services_.objects.ownership.is_read_only();
  discard_from_ = is_read_only ? std::nullopt : state.discard_from;
  may_discard_from_ = is_read_only ? state.discard_from : std::nullopt;
  if (pending_ != nullptr && !is_read_only) return Step::kCommit;
  if (manifest_ == nullptr || awaits_objects_) return Step::kLoad;
  if (!state.is_tiered) return leave_tiering(state);
  if (!agrees_ || state.truncations != truncations_) {
    const Step step = reconcile(state);
    if (!agrees_) return step;
  }
  if (!is_read_only && !has_stored_discard()) return after_claim(Step::kRewrite);
  may_discard_from_ = state.discard_from;
  if (state.rewind_to) return Step::kRewind;
  if (state.discard_from) return Step::kNone;
  const Step step = is_read_only ? Step::kNone : keep_up(state);
  // A partition that always has a segment to upload gets its audits too.
  if (step != Step::kNone && step != Step::kUpload) return step;
  if (const Step mend = mend_missing(state); mend != Step::kNone) return mend;
  if (services_.objects.home.now() >= audit_at_) return Step::kAudit;
  if (step != Step::kNone || is_read_only || segments_to_merge().empty()) return step;
  return after_claim(Step::kMerge);
}

std::optional<base::Offset> PartitionCopier::discard_to_store() const {
  return MUTANT("tier-discards-only-in-memory") ? std::nullopt : discard_from_;
}

// An earlier leader could still replace a manifest that is not this one's own.
bool PartitionCopier::has_stored_discard() const {
  return manifest_->discarded_from == discard_to_store() && (is_committed_ || !discard_from_);
}

Step PartitionCopier::leave_tiering(const TierState& state) {
  agrees_ = false;
  serve(nullptr);
  // The partition gives up its remote offsets by itself, and only then may their objects go.
  if (state.start < state.local_start) return Step::kNone;
  losses_.set_gaps({});
  if (discards_listed()) {
    lower_copied(state, state.start);
    return after_claim(Step::kClear);
  }
  may_discard_from_ = state.discard_from;
  if (manifest_->start == manifest_->end || services_.objects.ownership.is_read_only())
    return Step::kNone;
  const auto log = read_log();
  if (!log) return Step::kNone;
  lower_copied(state, state.start);
  // After a rollback of the metadata, the manifest may be from a later period of tiering.
  const bool is_known = has_agreed_ || manifest_->discarded_from;
  const Lineage lineage = is_known ? Lineage() : compare_lineage(*manifest_, *log);
  if (lineage.kind == Lineage::Kind::kBehind) return Step::kNone;
  if (lineage.kind != Lineage::Kind::kDiverged || !is_claimed_) return after_claim(Step::kClear);
  diverged_at_ = lineage.offset;
  return losses_.record_cut(*manifest_, lineage.offset) ? Step::kCut : Step::kNone;
}

std::optional<LeaderLog> PartitionCopier::read_log() {
  return partition_->try_log([&](const Log& own) {
    truncations_ = own.truncations();
    return LeaderLog{.start = own.start_offset(),
                     .local_start = own.local_start_offset(),
                     .end = own.end_offset(),
                     .epochs = remote_epochs(own.epochs()),
                     .reused_epoch_start = reused_epoch_start_};
  });
}

Step PartitionCopier::reconcile(const TierState& state) {
  agrees_ = is_within_log_ = false;
  auto log = read_log();
  if (!log) return Step::kNone;
  compared_end_ = log->end;
  const bool is_resyncing = partition_->bounds().is_resyncing;
  const bool has_discarded = truncations_in_resync_.value_or(truncations_) != truncations_;
  const base::Offset discarded_from = manifest_->discarded_from.value_or(base::Offset(INT64_MAX));
  // A mirror's leader truncates its log when the source has lost records.
  log->was_truncated =
      has_agreed_ || has_discarded || discarded_from <= log->end ||
      (partition_->is_mirror() && !state.awaits_manifest && log->end > base::Offset(0));
  const Lineage lineage = compare_lineage(*manifest_, *log);
  const bool is_read_only = services_.objects.ownership.is_read_only();
  if (discarded_from < manifest_->end &&
      (is_read_only ? log->end == base::Offset(0) : lineage.kind == Lineage::Kind::kBehind))
    return drop_discarded();
  if (is_read_only) return serve_read_only(state, lineage);
  if (lineage.kind != Lineage::Kind::kBehind) partition_->tiers.end_manifest_wait(epoch_);
  switch (lineage.kind) {
    case Lineage::Kind::kAgrees:
      // A manifest of an earlier leader may still arrive, and list the discarded records.
      if (has_discarded && (!is_committed_ || manifest_->start < state.start))
        return after_claim(Step::kRewrite);
      break;
    case Lineage::Kind::kGap:
      break;
    case Lineage::Kind::kBehind:
      partition_->tiers.hold_for_manifest(epoch_);
      // The cluster of an earlier generation has stopped for good, so a restore need not wait for
      // a claim.
      return manifest_->name.generation < generation_ && log->end == base::Offset(0)
                 ? Step::kContinue
                 : after_claim(Step::kContinue);
    case Lineage::Kind::kDiverged:
      serve(nullptr);
      lower_copied(state, lineage.offset);
      diverged_at_ = lineage.offset;
      if (!is_claimed_) return Step::kClaim;
      if (lineage.offset >= discarded_from && log->end > base::Offset(0)) return Step::kCut;
      // A mirror only follows its source, or a command.
      return (partition_->is_mirror() && has_agreed_) || is_resyncing || has_discarded ||
                     losses_.record_cut(*manifest_, lineage.offset)
                 ? Step::kCut
                 : Step::kNone;
  }
  truncations_in_resync_ = is_resyncing ? std::optional(truncations_) : std::nullopt;
  return accept_manifest(state);
}

// The log has lost more than the resync was to discard, so it does not show whether a failover came
// first and kept those records. A loss therefore tells how to get them back.
Step PartitionCopier::drop_discarded() {
  diverged_at_ = manifest_->discarded_from.value_or(manifest_->end);
  partition_->tiers.hold_for_manifest(epoch_);
  return partition_->is_mirror() || losses_.record_cut(*manifest_, diverged_at_) ? Step::kShorten
                                                                                 : Step::kNone;
}

Step PartitionCopier::accept_manifest(const TierState& state) {
  is_within_log_ = true;
  serve(manifest_);
  if (!pass_gap(state)) {
    // A new manifest would hide one that somebody brings back, which matters only for kept records.
    if (discards_listed() && !has_stored_discard()) return after_claim(Step::kRewrite);
    may_discard_from_ = state.discard_from;
    report_gap(state);
    return Step::kNone;
  }
  agrees_ = has_agreed_ = true;
  reused_epoch_start_.reset();
  is_wanted_ = false;
  return Step::kNone;
}

Step PartitionCopier::keep_up(const TierState& state) {
  const Manifest& manifest = *manifest_;
  // An earlier leader has deleted these records, and this replica had not heard of it.
  if (manifest.start > state.start) services_.host.move_start(partition_, manifest.start);
  if (state.copied > manifest.end) {
    const base::Offset from = std::max(manifest.end, state.start);
    const base::Offset dropped_end = losses_.given_up_end(from);
    lower_copied(state, dropped_end > from ? dropped_end : manifest.end);
  }
  const bool is_untold = manifest.end > std::max(state.start, state.copied.value_or(state.start));
  const Ownership& ownership = services_.objects.ownership;
  if (keeps_local_records(state, is_untold) || ownership.is_read_denied()) {
    lower_copied(state, state.local_start);
  } else if (is_untold && is_committed_ && ownership.may_free() &&
             manifest.end <= state.last_stable) {
    // A new leader's high watermark may lag behind what an earlier leader has copied.
    // Readers must have the manifest before the log frees anything because of it.
    services_.table.put(status_, served_);
    partition_->tiers.set_copied(epoch_, manifest.end);
  }

  if (const auto& gap = state.gap;
      gap && manifest.end > state.start && manifest.end < gap->until &&
      (gap->from < manifest.end || (gap->from == manifest.end && !state.knows_producers_at_gap))) {
    return Step::kRecallProducers;
  }

  if (may_lack_markers()) return after_claim(Step::kEndTransactions);

  const bool is_stored = manifest.name.sequence > 0;
  if (!is_committed_ &&
      (is_untold || replaces_manifest_ || (is_stored && manifest.name.generation < generation_)))
    return after_claim(Step::kRewrite);
  // The first manifest is empty, so that segments without any manifest always mean a lost one.
  if (std::min(state.copyable_end, due_end(state)) >
      std::max({manifest.end, state.start, gap_end_}))
    return after_claim(is_stored ? Step::kUpload : Step::kRewrite);
  // The cleanup of orphans leaves a partition alone while its newest name is a claim.
  const bool has_open_claim = !is_committed_ && !names_.empty() && names_.front().is_claim();
  const auto interval = std::chrono::milliseconds(services_.config.task_interval_ms);
  const bool has_old_start = is_stored && manifest.start < state.start &&
                             services_.objects.home.now() - interval >= committed_at_;
  return has_open_claim || has_old_start ? after_claim(Step::kRewrite) : Step::kNone;
}

// Freeing less is always safe, so this needs no claim.
void PartitionCopier::lower_copied(const TierState& state, base::Offset copied) {
  if (state.copied > copied) partition_->tiers.set_copied(epoch_, copied);
}

base::Offset PartitionCopier::due_end(const TierState& state) const {
  const auto config = partition_->config();
  if (config->remote_copy_disable || services_.objects.ownership.is_read_only())
    return base::Offset(0);
  return copies_at_once(*config) || state.is_short_of_space ? state.end : due_end_;
}

void PartitionCopier::serve(std::shared_ptr<const Manifest> manifest) {
  if (manifest == served_) return;
  served_ = without_skipped(std::move(manifest));
  const Manifest::Totals totals = served_ != nullptr ? served_->totals() : Manifest::Totals{};
  status_.is_loaded = served_ != nullptr;
  status_.remote_bytes = totals.bytes;
  status_.remote_segments = totals.segments;
}

void PartitionCopier::publish(const TierState& state) {
  const Ownership& ownership = services_.objects.ownership;
  // A resync appends nothing until the manifest says how its truncation has ended.
  const bool is_unsettled =
      agrees_ && manifest_->discarded_from && !state.discard_from && !ownership.is_read_only();
  partition_->tiers.report(
      epoch_,
      {.is_bucket_failing = ownership.may_write()
                                ? failed_after_segments_ == services_.stats.copied_segments.load()
                                : ownership.is_bucket_failing(),
       .has_problem = !status_.error.empty(),
       .agrees_after = is_within_log_ && !is_unsettled ? std::optional(truncations_) : std::nullopt,
       .may_discard_from = may_discard_from_});
  if (!state.is_tiered) return services_.table.erase({status_.topic_id, status_.partition});
  const base::WallMs now = services_.clock.wall_ms();
  const base::Offset from = std::max(state.local_start, state.copied.value_or(state.start));
  status_.lag_bytes = state.uncopied_bytes;
  status_.lag_ms = 0;
  if (state.closed_at && due_end(state) > from) {
    if (std::exchange(due_from_, from) != from) {
      // After a restart, a segment may have been copied although the log does not know it yet.
      const bool is_known = state.copied && copies_at_once(*partition_->config());
      due_since_ms_ = is_known ? *state.closed_at : now;
    }
    status_.lag_ms = std::max<std::int64_t>(0, now - due_since_ms_);
  } else {
    due_from_ = base::Offset(-1);
  }
  services_.table.put(status_, served_);
}

void PartitionCopier::note_problem(std::string why) {
  if (status_.error.empty()) status_.failing_since_ms = services_.clock.wall_ms();
  status_.error = std::move(why);
}

void PartitionCopier::fail(const std::string& why) {
  note_problem(why);
  retry_at_ = services_.objects.home.now() + backoff_.next(services_.random);
  services_.host.report_failure(partition_->name().to_string(), why);
}

}  // namespace broker::tier
