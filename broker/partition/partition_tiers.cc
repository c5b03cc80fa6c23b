// A replica of a tiered topic: what it lets the copier have, and how a leader that may lack records
// of the bucket waits for its manifest and continues behind them.
#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/log/directories/log_directory.h"
#include "broker/log/segments/log_base.h"
#include "broker/log/segments/segment_export.h"
#include "broker/partition/partition.h"
#include "broker/partition/tier_state.h"
#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

namespace {

// After an unclean election, a leader that has records waits this long to learn whether the bucket
// has more. Its first append would discard those.
constexpr base::Duration kUncleanManifestWait = std::chrono::seconds(10);

bool wants_space(const LogDirectory* directory) {
  return directory != nullptr && directory->bytes_wanted() > 0;
}

}  // namespace

TierState Partition::tier_state() {
  base::Lock lock(mutex_);
  TierState state{.is_tiered = config_->remote_storage_enable,
                  .is_unavailable = cutting_ || closed_ != ErrorCode::kNone,
                  .leader_epoch = leader_epoch_};
  if (state.is_unavailable) return state;
  state.awaits_manifest = manifest_wait_.role.has_value();
  state.leads = leading_ || state.awaits_manifest;
  state.is_short_of_space =
      wants_space(directory_) || (leading_ && !leading_->has_enough_in_sync());
  state.start = log_->start_offset();
  state.local_start = log_->local_start_offset();
  state.copied = log_->copied_offset();
  state.last_stable = stable_locked();
  state.end = log_->end_offset();
  state.truncations = log_->truncations();
  state.local_bytes = log_->size_bytes();
  if (!state.is_tiered) return state;
  const Uncopied uncopied = log_->uncopied(state.last_stable);
  state.copyable_end = uncopied.copyable_end;
  state.uncopied_bytes = uncopied.bytes;
  state.uncopied_segments = uncopied.segment_count;
  state.uncopied_since = uncopied.since;
  state.closed_at = uncopied.closed_at;
  return state;
}

bool Partition::leads_in_locked(base::LeaderEpoch leader_epoch) const {
  return closed_ == ErrorCode::kNone && !cutting_ && leader_epoch == leader_epoch_ &&
         (leading_ || manifest_wait_.role);
}

bool Partition::set_copied(base::LeaderEpoch leader_epoch, base::Offset copied) {
  base::Lock lock(mutex_);
  if (!leads_in_locked(leader_epoch)) return false;
  log_->set_copied(copied);
  return true;
}

void Partition::roll_for_upload(base::WallMs now) {
  base::Lock lock(mutex_);
  if (closed_ != ErrorCode::kNone || cutting_) return;
  const bool copies = leading_ && !config_->remote_copy_disable;
  if (log_->roll_for_copy(now, copies, wants_space(directory_)))
    flusher_->request_sync(shared_from_this());
}

io::IoResult<std::optional<SegmentExport>> Partition::export_segment(base::LeaderEpoch leader_epoch,
                                                                     base::Offset from) {
  SegmentExporter exporter;
  {
    base::Lock lock(mutex_);
    if (!leads_in_locked(leader_epoch) || !leading_) return std::nullopt;
    const base::Offset bound =
        MUTANT("tier-copies-unstable-records") ? log_->end_offset() : stable_locked();
    const auto found = log_->prepare_export(from, bound, exporter);
    if (!found) return std::unexpected(found.error());
    if (!*found) return std::nullopt;
  }
  return std::move(exporter).run();
}

std::expected<LogBase, ErrorCode> Partition::log_base(base::LeaderEpoch leader_epoch) {
  base::Lock lock(mutex_);
  if (!leads_in_locked(leader_epoch) || !leading_) {
    return std::unexpected(ErrorCode::kNotLeaderOrFollower);
  }
  auto found = log_->log_base();
  if (!found) return std::unexpected(ErrorCode::kKafkaStorageError);
  return std::move(*found);
}

// Only the leader gives up the remote records. Its followers take its log start offset. Metadata
// from a backup may be older than the topic's tiering, and then nobody has asked for a deletion.
void Partition::leave_tiering() {
  {
    base::Lock lock(mutex_);
    if (config_->remote_storage_enable) has_reported_untiered_ = false;
    if (!leading_ || closed_ != ErrorCode::kNone || config_->remote_storage_enable) return;
    if (log_->local_start_offset() == log_->start_offset()) return;
    if (!has_left_tiering_) {
      if (std::exchange(has_reported_untiered_, true)) return;
      services_.diag->error(
          "replica",
          "the older records are only in the bucket, but the metadata says that the topic was "
          "never tiered; they cannot be read, and retention is suspended, until you set "
          "remote.storage.enable=true again or delete the records below the local start offset",
          {{"partition", name().to_string()},
           {"local_start_offset", std::to_string(log_->local_start_offset().value())}});
      return;
    }
    (void)log_->advance_start(log_->local_start_offset());
    leading_->require_start(log_->start_offset());
  }
  if (services_.start_moved) services_.start_moved(shared_from_this());
}

// ---- waiting for the manifest

// After an unclean election, every leader may lack records of the bucket until one of them has
// appended. From then on the log's lineage wins, and a cleanly elected leader never waits.
bool Partition::awaits_manifest_locked(const PartitionRole& role, base::Instant now) {
  ManifestWait& wait = manifest_wait_;
  const base::LeaderEpoch epoch = role.set.leader_epoch;
  const bool was_waiting = std::exchange(wait.role, std::nullopt) && epoch == leader_epoch_;
  if (role.leader != services_.self || !config_->remote_storage_enable || wait.ended_in == epoch ||
      (leading_ && epoch == leader_epoch_) || MUTANT("tier-leads-without-manifest")) {
    return false;
  }
  const base::Offset end = log_->end_offset();
  const bool is_unclean = role.protected_from > base::LeaderEpoch(0) &&
                          log_->epochs().epoch_at(end - 1) < role.protected_from;
  if (!is_unclean && !(role.restored_epoch && end == base::Offset(0))) return false;
  wait.role = role;
  if (was_waiting) return true;
  wait.is_wanted = false;
  wait.until = log_->size_bytes() == 0 ? std::nullopt : std::optional(now + kUncleanManifestWait);
  return true;
}

void Partition::end_manifest_wait(base::LeaderEpoch leader_epoch) {
  Woken woken;
  {
    base::Lock lock(mutex_);
    if (!manifest_wait_.role || !leads_in_locked(leader_epoch)) return;
    end_manifest_wait_locked(woken);
  }
  Waiters::tell(std::move(woken));
}

void Partition::end_manifest_wait_locked(Woken& woken) {
  manifest_wait_.ended_in = leader_epoch_;
  const PartitionRole role = *manifest_wait_.role;
  become_locked(role, services_.clock->now(), woken);
}

void Partition::limit_manifest_wait() {
  Woken woken;
  {
    base::Lock lock(mutex_);
    if (!manifest_wait_.role || !manifest_wait_.until || !leads_in_locked(leader_epoch_)) return;
    if (services_.clock->now() >= *manifest_wait_.until) end_manifest_wait_locked(woken);
  }
  Waiters::tell(std::move(woken));
}

void Partition::want_manifest() {
  limit_manifest_wait();
  {
    base::Lock lock(mutex_);
    if (!manifest_wait_.role || std::exchange(manifest_wait_.is_wanted, true)) return;
  }
  if (services_.manifest_wanted) services_.manifest_wanted(shared_from_this());
}

void Partition::continue_at(LogBase from, base::LeaderEpoch leader_epoch, base::Offset end,
                            io::Executor& home, std::move_only_function<void(Followed)> done) {
  repair_as(true,
            {.leader_epoch = leader_epoch,
             .fetch_offset = end,
             .log_base = std::make_shared<const LogBase>(std::move(from))},
            home, std::move(done));
}

std::expected<Partition::Cut, std::string> Partition::plan_start_locked(const LogBase& from) const {
  const base::Offset end = log_->end_offset();
  if (from.start.value() < 0 || from.local_start < from.start || from.local_start <= end) {
    return std::unexpected("the log ends at offset " + std::to_string(end.value()) +
                           " and cannot continue at offset " +
                           std::to_string(from.local_start.value()));
  }
  const bool leads = leader_ == services_.self;
  const auto last_epoch = from.epochs.epoch_at(from.local_start - 1);
  if (last_epoch > leader_epoch_ || (leads && last_epoch == leader_epoch_)) {
    return std::unexpected("the remote records have leader epoch " +
                           std::to_string(last_epoch->value()) + ", and the partition's is only " +
                           std::to_string(leader_epoch_.value()));
  }
  ProducerStates parsed({});
  const auto loaded = parsed.load_snapshot(from.producers, from.local_start, 0);
  if (!loaded && !from.producers.empty()) return std::unexpected(loaded.error());
  return Cut{.to = from.local_start, .fully = true, .log_base = &from};
}

// The log is emptied at an offset that recovery would also choose, so a crash leaves it empty there
// or at the new local start offset.
io::IoResult<void> Partition::start_log_at(const LogBase& from) {
  LogDirectory& directory = *directory_;
  const base::Offset start = std::min(log_->durable_start(), from.start);
  if (log_->end_offset() > base::Offset(0)) {
    if (auto emptied = carry_out({.to = start, .fully = true}); !emptied) return emptied;
  }
  if (auto started = log_->start_at(from, services_.clock->wall_ms()); !started) return started;
  directory.note_start(name(), from.start);
  log_->set_copied(from.local_start);
  services_.diag->info("replica", "the log continues behind the records that are in the bucket",
                       {{"partition", name().to_string()},
                        {"log_start_offset", std::to_string(from.start.value())},
                        {"local_start_offset", std::to_string(from.local_start.value())}});
  return {};
}

}  // namespace broker
