// How the copier of a partition chooses its next step, and what it tells about its progress.
#include "broker/tier/copy/partition_copier.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/tier/copy/log_review.h"

namespace broker::tier {

using Step = PartitionCopier::Step;

PartitionCopier::PartitionCopier(const CopyServices& services, std::shared_ptr<Partition> partition,
                                 base::LeaderEpoch epoch, bool is_restored, Handover earlier)
    : services_(services),
      partition_(std::move(partition)),
      epoch_(epoch),
      is_restored_(is_restored),
      backoff_(std::chrono::milliseconds(services.config.retry_backoff_ms),
               std::chrono::milliseconds(services.config.retry_backoff_max_ms)),
      status_{.topic = partition_->topic(),
              .topic_id = partition_->topic_id(),
              .partition = partition_->index()},
      objects_(services.objects, services.config.prefix,
               {.topic = status_.topic,
                .topic_id = status_.topic_id,
                .partition = status_.partition,
                .broker = services.self}) {
  serve(std::move(earlier.manifest));
  reused_epoch_start_ = earlier.reused_epoch_start;
}

PartitionCopier::Handover PartitionCopier::hand_over(base::LeaderEpoch next_epoch) const {
  // If epochs were skipped, another broker may have led in between.
  return {.manifest = next_epoch == epoch_ + 1 ? served_ : nullptr,
          .reused_epoch_start = reused_epoch_start_};
}

Step PartitionCopier::next_step() {
  const TierState state = partition_->tiers.state();
  if (state.is_unavailable || !state.leads || state.leader_epoch != epoch_) return Step::kNone;
  Step step = Step::kNone;
  if (!is_running_ && !is_fenced_ && services_.objects.home.now() >= retry_at_) {
    step = choose(state);
    const Ownership& ownership = services_.objects.ownership;
    const bool reads_only =
        step == Step::kLoad || step == Step::kContinue || step == Step::kRecallProducers;
    if (step == Step::kNone) {
      if (services_.objects.home.now() >= retry_at_) status_.error.clear();
    } else if (!ownership.may_read() || ownership.generation() == 0 ||
               (!reads_only && !ownership.may_write())) {
      // Backups logs this once for the whole broker.
      note_problem(ownership.problem());
      step = Step::kNone;
    }
  }
  publish(step == Step::kNone && !is_running_ ? partition_->tiers.state() : state);
  return step;
}

Step PartitionCopier::choose(const TierState& state) {
  if (pending_ != nullptr) return Step::kCommit;
  if (manifest_ == nullptr) return Step::kLoad;
  if (!state.is_tiered) {
    agrees_ = false;
    serve(nullptr);
    // The partition gives up its remote offsets by itself, and only then may their objects go.
    const bool has_segments = manifest_->start < manifest_->end;
    if (!has_segments || state.start < state.local_start) return Step::kNone;
    lower_copied(state, state.start);
    return after_claim(Step::kClear);
  }
  if (!agrees_ || state.truncations != truncations_) {
    const Step step = reconcile(state);
    if (!agrees_) return step;
  }
  return keep_up(state);
}

Step PartitionCopier::reconcile(const TierState& state) {
  agrees_ = false;
  auto log = partition_->try_log([&](const Log& own) {
    truncations_ = own.truncations();
    return LeaderLog{.start = own.start_offset(),
                     .local_start = own.local_start_offset(),
                     .end = own.end_offset(),
                     .epochs = remote_epochs(own.epochs()),
                     .reused_epoch_start = reused_epoch_start_};
  });
  if (!log) return Step::kNone;
  compared_end_ = log->end;
  // A mirror's leader truncates its log when the source has lost records.
  log->was_truncated = has_agreed_ || (partition_->is_mirror() && !state.awaits_manifest &&
                                       log->end > base::Offset(0));
  const Lineage lineage = compare_lineage(*manifest_, *log);
  if (lineage.kind != Lineage::Kind::kBehind) partition_->tiers.end_manifest_wait(epoch_);
  switch (lineage.kind) {
    case Lineage::Kind::kAgrees:
      break;
    case Lineage::Kind::kBehind:
      // The cluster of an earlier generation has stopped for good, so a restore need not wait for
      // a claim.
      return manifest_->name.generation < generation_ && log->end == base::Offset(0)
                 ? Step::kContinue
                 : after_claim(Step::kContinue);
    case Lineage::Kind::kDiverged:
      serve(nullptr);
      lower_copied(state, lineage.offset);
      diverged_at_ = lineage.offset;
      return after_claim(Step::kCut);
    case Lineage::Kind::kGap:
      if (const auto step = bridge_gap(state)) return *step;
      break;
  }
  agrees_ = has_agreed_ = true;
  reused_epoch_start_.reset();
  is_wanted_ = false;
  serve(manifest_);
  return Step::kNone;
}

// Returns nothing if copying goes on behind the gap.
std::optional<Step> PartitionCopier::bridge_gap(const TierState& state) {
  lower_copied(state, manifest_->end);
  const std::string local_start = std::to_string(state.local_start.value());
  if (manifest_->name.sequence == 0) {
    // Someone may still bring the objects back, so only a person may give them up.
    serve(nullptr);
    manifest_ = nullptr;
    fail("The bucket has no manifest under " + objects_.keys().manifests_folder() +
         ", although the records below offset " + local_start +
         " were copied there. Put the objects back, or delete the records below that offset.");
    return Step::kNone;
  }
  if (!is_claimed_) return Step::kClaim;
  if (std::exchange(gap_end_, state.local_start) != state.local_start) {
    ++services_.stats.errors;
    services_.diag.error(
        "tier",
        "records are neither in the bucket nor on the leader's disk, so consumers skip them",
        {{"partition", partition_->name().to_string()},
         {"from_offset", std::to_string(manifest_->end.value())},
         {"end_offset", local_start}});
  }
  // The segments before the gap stay, and the next one is appended to them.
  if (std::max(state.start, manifest_->start) < manifest_->end) return std::nullopt;
  services_.host.move_start(partition_, state.local_start);
  return Step::kNone;
}

Step PartitionCopier::keep_up(const TierState& state) {
  const Manifest& manifest = *manifest_;
  // An earlier leader has deleted these records, and this replica had not heard of it.
  if (manifest.start > state.start) services_.host.move_start(partition_, manifest.start);
  lower_copied(state, manifest.end);
  const bool is_untold = manifest.end > std::max(state.start, state.copied.value_or(state.start));
  // A new leader's high watermark may lag behind what an earlier leader has copied.
  if (is_untold && is_committed_ && manifest.end <= state.last_stable) {
    // Readers must have the manifest before the log frees anything because of it.
    services_.table.put(status_, served_);
    partition_->tiers.set_copied(epoch_, manifest.end);
  }

  if (const auto& gap = state.gap;
      gap && manifest.end > state.start && manifest.end < gap->until &&
      (gap->from < manifest.end || (gap->from == manifest.end && !state.knows_producers_at_gap))) {
    return Step::kRecallProducers;
  }

  const bool is_stored = manifest.name.sequence > 0;
  if (!is_committed_ && (is_untold || (is_stored && manifest.name.generation < generation_)))
    return after_claim(Step::kRewrite);
  if (std::min(state.copyable_end, due_end(state)) >
      std::max({manifest.end, state.start, gap_end_}))
    return after_claim(Step::kUpload);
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
  if (config->remote_copy_disable) return base::Offset(0);
  return copies_at_once(*config) || state.is_short_of_space ? state.end : due_end_;
}

void PartitionCopier::serve(std::shared_ptr<const Manifest> manifest) {
  if (manifest == served_) return;
  served_ = std::move(manifest);
  const Manifest::Totals totals = served_ != nullptr ? served_->totals() : Manifest::Totals{};
  status_.is_loaded = served_ != nullptr;
  status_.remote_bytes = totals.bytes;
  status_.remote_segments = totals.segments;
}

void PartitionCopier::publish(const TierState& state) {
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
