// How a partition's copier runs its steps, and the steps that load, claim and commit manifests.
#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "broker/log/segments/log_base.h"
#include "broker/producer/log_snapshot.h"
#include "broker/tier/backup/prefix_history.h"
#include "broker/tier/copy/limits.h"
#include "broker/tier/copy/partition_copier.h"
#include "common/base/level.h"
#include "common/base/mutant.h"

namespace broker::tier {

void PartitionCopier::run(Step step, std::function<void()> done) {
  is_running_ = true;
  objects_.set_urgent(is_wanted_);
  scope_.spawn(run_and_report(step, std::move(done)));
}

io::Task<void> PartitionCopier::run_and_report(Step step, std::function<void()> done) {
  const CopyResult<> result = co_await task_of(step);
  failed_after_segments_.reset();
  if (!result && result.error().is_failed_request)
    failed_after_segments_ = services_.stats.copied_segments;
  status_.is_unreadable = step == Step::kLoad && !result && !result.error().is_passing;
  if (!result) {
    fail(result.error().message);
  } else if (step != Step::kLoad) {
    // A load may be followed by the same failure again, so next_step() judges it.
    backoff_.reset();
    status_.error.clear();
  }
  is_running_ = false;
  done();
}

io::Task<CopyResult<>> PartitionCopier::task_of(Step step) {
  switch (step) {
    case Step::kNone:
    case Step::kLoad:
      break;
    case Step::kClaim:
      return claim();
    case Step::kContinue:
      return continue_log();
    case Step::kRewind:
      return rewind_log();
    case Step::kEndTransactions:
      return end_transactions();
    case Step::kRecallProducers:
      return recall_producers();
    case Step::kCut:
      return cut_manifest();
    case Step::kClear:
    case Step::kRewrite:
      return rewrite(step == Step::kClear);
    case Step::kUpload:
      return upload();
    case Step::kCommit:
      return write_pending();
    case Step::kAudit:
      return audit();
    case Step::kBridge:
    case Step::kRecopy:
      return repair();
    case Step::kShorten:
      return shorten();
    case Step::kSkip:
      return skip();
    case Step::kReindex:
      return reindex();
    case Step::kMerge:
      return merge();
  }
  return load();
}

io::Task<CopyResult<>> PartitionCopier::load() {
  const meta::Bucket* bucket = services_.host.bucket();
  generation_ = services_.objects.ownership.generation();
  if (bucket == nullptr || bucket->generation != generation_) {
    co_return std::unexpected(CopyError{
        .message = "The metadata does not have the cluster's generation yet.", .is_passing = true});
  }
  if (generation_ > kGenerationMax) {
    co_return copy_error("The prefix has had more than " + std::to_string(kGenerationMax) +
                         " owners. Use another prefix.");
  }
  auto loaded = co_await load_complete(generations_of(*bucket, is_restored_));
  if (loaded && is_restored_) loaded = reach_restored_end(std::move(*loaded));
  if (!loaded) co_return std::unexpected(loaded.error());
  if (manifest_ != nullptr && manifest_->name != loaded->manifest->name && !missing_.empty()) {
    missing_.clear();
    want_audit();
  }
  const bool is_first = std::exchange(manifest_, std::move(loaded->manifest)) == nullptr;
  names_ = std::move(loaded->names);
  agrees_ = awaits_objects_ = false;
  // The bucket of a restore may be an incomplete copy.
  if (is_first && !manifest_->name.is_claim() && manifest_->name.generation < generation_)
    want_audit();
  if (services_.objects.ownership.is_read_only()) co_return CopyResult<>();
  // A cluster that has lost the prefix may still read, but a leader that is behind must not.
  const auto own = std::ranges::find(names_, generation_, &ManifestName::generation);
  if (own == names_.end() || own->leader_epoch < epoch_) co_return CopyResult<>();
  // This leader has copied nothing yet, so dropping what the bucket has from the start of its epoch
  // costs at most a second upload. A mirror's records do not depend on who wrote them.
  const Partition::Bounds bounds = partition_->bounds();
  if (is_first && !has_sent_claim_ && !reused_epoch_start_ && !partition_->is_mirror() &&
      bounds.is_leader && bounds.leader_epoch == epoch_ && bounds.local_start <= bounds.epoch_start)
    reused_epoch_start_ = bounds.epoch_start;
  if (own->leader_epoch > epoch_) co_return yield_to(*own);
  co_return CopyResult<>();
}

// Either an older leader sees this claim after its last manifest and does not act on that manifest,
// or the listing after this claim has that manifest.
io::Task<CopyResult<>> PartitionCopier::claim() {
  const ManifestName own = name_at(0);
  if (MUTANT("tier-no-epoch-in-name")) {
    sequence_ = manifest_->name.sequence;
    is_claimed_ = true;
    co_return CopyResult<>();
  }
  // An earlier process has used this epoch, and its late requests would replace our manifests.
  if (!has_sent_claim_ && !names_.empty() && names_.front() >= own)
    co_return yield_to(names_.front());
  has_sent_claim_ = true;
  auto done = co_await objects_.write_claim(own);
  if (done && MUTANT("tier-lists-before-claim")) names_.insert(names_.begin(), own);
  if (done && !MUTANT("tier-lists-before-claim")) done = co_await load();
  if (!done) co_return done;
  if (names_.empty() || names_.front() < own)
    co_return copy_error("The bucket does not list " + objects_.keys().manifest(own) + ".");
  if (names_.front() > own) co_return yield_to(names_.front());
  is_claimed_ = true;
  co_return done;
}

std::unexpected<CopyError> PartitionCopier::yield_to(const ManifestName& newer) {
  is_fenced_ = true;
  const std::string key = objects_.keys().manifest(newer);
  if (newer.generation > generation_)
    return copy_error("A cluster that was restored later has written " + key + ".");
  if (newer.leader_epoch - epoch_ > kBucketEpochsAheadMax)
    return copy_error("The leader epoch of " + key + " is impossibly far ahead of the metadata.");
  // This changes nothing if the controller knows that leader, and this broker is merely behind.
  if (!MUTANT("tier-epoch-not-raised"))
    services_.host.raise_epoch(*partition_, std::max(newer.leader_epoch, epoch_ + 1));
  return copy_error("The bucket has leader epoch " + std::to_string(newer.leader_epoch.value()) +
                    " already, so the leader of epoch " + std::to_string(epoch_.value()) +
                    " has stopped copying.");
}

io::Task<CopyResult<>> PartitionCopier::continue_log() {
  const std::shared_ptr<const Manifest> manifest = manifest_;
  if (manifest->name.leader_epoch >= epoch_ && manifest->name.generation < generation_)
    co_return yield_to(manifest->name);
  co_return co_await continue_behind(manifest);
}

// The stored manifest is cut afterwards, as it is after any truncation of a mirror.
io::Task<CopyResult<>> PartitionCopier::rewind_log() {
  const TierState state = partition_->tiers.state();
  if (!state.rewind_to) co_return CopyResult<>();
  compared_end_ = state.end;
  auto kept = co_await manifest_below(*state.rewind_to);
  if (!kept) co_return std::unexpected(kept.error());
  trim(*kept, state.start);
  co_return co_await continue_behind(std::make_shared<const Manifest>(std::move(*kept)));
}

io::Task<CopyResult<>> PartitionCopier::continue_behind(std::shared_ptr<const Manifest> manifest) {
  const auto producers = co_await objects_.producers_at(manifest, manifest->end);
  if (!producers) co_return std::unexpected(producers.error());
  // A restore reports the transactions that it aborts, but does not wait for a partition with a
  // gap.
  const base::Offset open_from =
      std::max(manifest->start, (*producers)->first_unstable_offset().value_or(manifest->end));
  if (is_restored_ && manifest->name.generation < generation_ && open_from < manifest->end &&
      losses_.has_gap_above(base::Offset(0), /*counts_given_up=*/true) &&
      !losses_.record_abort({open_from, manifest->end}))
    co_return copy_error("The controllers have yet to record that a transaction is aborted.");
  LogBase from{.start = manifest->start,
               .local_start = manifest->end,
               .epochs = epochs_below(manifest->epochs, manifest->end),
               .producers = encode_log_snapshot(**producers, true)};
  // The partition refuses if a record has been appended since the log was compared.
  const Followed followed = co_await io::wait_for<Followed>([&](auto done) {
    partition_->truncate({epoch_, compared_end_, skipping_to(std::move(from))},
                         services_.objects.home, std::move(done));
  });
  if (followed.kind == Followed::Kind::kFailed)
    co_return copy_error("The log cannot continue behind the bucket's records: " + followed.why);
  if (followed.kind == Followed::Kind::kTruncated) {
    reused_epoch_start_.reset();
  } else {
    pause();
  }
  co_return CopyResult<>();
}

io::Task<CopyResult<>> PartitionCopier::recall_producers() {
  const std::shared_ptr<const Manifest> manifest = manifest_;
  const auto producers = co_await objects_.producers_at(manifest, manifest->end);
  if (!producers) co_return std::unexpected(producers.error());
  partition_->try_log([&](Log& log) {
    if (log.truncations() == truncations_) log.set_producers_in_gap(manifest->end, **producers);
    return true;
  });
  pause();
  co_return CopyResult<>();
}

io::Task<CopyResult<Manifest>> PartitionCopier::manifest_below(base::Offset end) {
  Manifest next = *manifest_;
  const base::Offset log_start = partition_->tiers.state().start;
  std::optional<RemoteSegment> part;
  // The local log may start inside this segment, so its first part is needed.
  if (const RemoteSegment* straddling = next.find(end);
      straddling != nullptr && straddling->start < end) {
    auto first = co_await objects_.first_part(*straddling, end);
    if (!first && !first.error().is_lost_object()) co_return std::unexpected(first.error());
    if (first) part = *first;
  }
  cut(next, end, part);
  if (next.start == next.end) clear(next, std::min(log_start, end));
  co_return next;
}

io::Task<CopyResult<>> PartitionCopier::cut_manifest() {
  const base::Offset end = diverged_at_;
  auto kept = co_await manifest_below(end);
  if (!kept) co_return std::unexpected(kept.error());
  Manifest& next = *kept;
  next.cut_ms = services_.clock.wall_ms();
  services_.diag.warn(
      "tier", "the manifest is cut, and its later objects stay for moldau.s3.backup.retention.ms",
      {{"partition", partition_->name().to_string()},
       {"folder", objects_.keys().folder()},
       {"last_manifest", objects_.keys().manifest(manifest_->name)},
       {"from_offset", std::to_string(end.value())},
       {"end_offset", std::to_string(manifest_->end.value())}});
  co_return co_await commit(std::move(next));
}

// That counts as a cut, so that a restore to an earlier time does not take the later records.
bool PartitionCopier::has_discarded_unlisted() {
  if (manifest_->discarded_from < manifest_->end || discard_from_) return false;
  const base::Offset from = manifest_->discarded_from.value_or(manifest_->end);
  // Only a failover appends before the manifest is settled, and it begins an epoch.
  const auto is_truncated = [&](const Log& log) {
    return log.end_offset() <= from || log.start_offset() > from ||
           std::ranges::count(log.epochs().entries(), from, &EpochStart::start) > 0;
  };
  return partition_->try_log(is_truncated).value_or(true);
}

io::Task<CopyResult<>> PartitionCopier::rewrite(bool clears) {
  Manifest next = *manifest_;
  const base::Offset start = partition_->bounds().start;
  if (clears) clear(next, start);
  trim(next, start);
  if (replaces_manifest_ ||
      (next.discarded_from && (is_edited_ || clears || has_discarded_unlisted())))
    next.cut_ms = std::max(services_.clock.wall_ms(), next.cut_ms + 1);
  // Without epochs, nothing would show later that this start is not that of the truncated log.
  if (discard_from_ && next.start == next.end) clear(next, std::min(next.start, *discard_from_));
  next.discarded_from = clears ? std::nullopt : discard_to_store();
  return commit(std::move(next));
}

io::Task<CopyResult<>> PartitionCopier::commit(Manifest next) {
  next.name = name_at(sequence_ + 1);
  next.written_ms = services_.clock.wall_ms();
  // Release 7cd35a5 needs equal times. They rise with each change, because that shows a cut.
  if (next.discarded_from && services_.host.level() < base::kLossLevel) {
    const auto state = [](const Manifest& of) {
      return std::tuple(of.discarded_from, of.start, of.end, of.cut_ms);
    };
    if (state(next) != state(*manifest_))
      next.cut_ms = std::max(next.written_ms, manifest_->cut_ms + 1);
    next.written_ms = next.cut_ms;
  }
  pending_ = std::make_shared<const Manifest>(std::move(next));
  return write_pending();
}

// A write that failed may still take effect, so a name is only ever written with the same bytes.
io::Task<CopyResult<>> PartitionCopier::write_pending() {
  const auto written = co_await objects_.write_manifest(pending_);
  if (!written) co_return written;
  const ManifestName own = pending_->name;
  if (!MUTANT("tier-acts-without-listing") && !MUTANT("tier-no-epoch-in-name")) {
    const auto newest = co_await objects_.newest_name();
    if (!newest) co_return std::unexpected(newest.error());
    if (*newest < own)
      co_return copy_error("The bucket does not list " + objects_.keys().manifest(own) + ".");
    if (*newest > own) co_return yield_to(**newest);
  }
  discard_superseded(*pending_);
  manifest_ = std::exchange(pending_, nullptr);
  names_ = {own};
  sequence_ = own.sequence;
  is_committed_ = true;
  replaces_manifest_ = false;
  merge_from_ = std::min(merge_from_, manifest_->end);
  reused_epoch_start_.reset();
  committed_at_ = services_.objects.home.now();
  if (agrees_) serve(manifest_);
  co_return written;
}

void PartitionCopier::discard_superseded(const Manifest& next) {
  // The cleanup of orphans deletes what a cut has dropped, and the manifest that lists it.
  if (next.cut_ms != manifest_->cut_ms || (manifest_->discarded_from && keeps_cut_records()))
    return;
  // It also deletes what stays for longer than this process may run.
  if (services_.config.deleted_retention_ms > services_.config.delete_grace_ms) return;
  // Another restore may still need the objects of earlier generations.
  const meta::Bucket* bucket = services_.host.bucket();
  const bool keeps_inherited =
      bucket == nullptr ||
      services_.clock.wall_ms() - bucket->restored_ms < services_.config.backup_retention_ms;
  // The manifests go first, so that none is left that lists deleted objects.
  std::vector<std::string> keys;
  for (const ManifestName& name : names_) {
    const bool may_precede_cut = keeps_cut_records() && !name.is_claim() && name < manifest_->name;
    if (name.generation == generation_ && name < next.name && !may_precede_cut)
      keys.push_back(objects_.keys().manifest(name));
  }
  discard(std::move(keys));
  discard(dropped_keys(*manifest_, next, objects_.keys(), keeps_inherited ? generation_ : 0));
}

bool PartitionCopier::keeps_cut_records() const {
  return manifest_->cut_ms != 0 &&
         services_.clock.wall_ms() - manifest_->cut_ms < services_.config.backup_retention_ms;
}

// The next step begins with the next tick, and not at once.
void PartitionCopier::pause() {
  retry_at_ = services_.objects.home.now() + std::chrono::milliseconds(1);
}

void PartitionCopier::discard(std::vector<std::string> keys) {
  services_.garbage.add(std::move(keys),
                        std::chrono::milliseconds(services_.config.delete_grace_ms));
}

ManifestName PartitionCopier::name_at(std::uint32_t sequence) const {
  return {.generation = generation_,
          .leader_epoch = MUTANT("tier-no-epoch-in-name") ? base::LeaderEpoch(0) : epoch_,
          .sequence = sequence};
}

base::Uuid PartitionCopier::next_id() const {
  return stamped_id(name_at(sequence_ + 1), static_cast<std::uint32_t>(services_.random.next()));
}

}  // namespace broker::tier
