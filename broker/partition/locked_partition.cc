#include "broker/partition/locked_partition.h"

#include <algorithm>
#include <utility>

#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

LockedPartition::LockedPartition(Partition& of)
    : later{of},
      partition(of),
      services(of.services_),
      state(of.state_),
      waiters(of.waiters_),
      log(of.log_),
      config(of.config_),
      flusher(of.flusher_),
      held_(of.held_),
      lock_(of.mutex_) {}

LockedPartition::~LockedPartition() = default;

LockedPartition::Later::~Later() {
  if (!woken.empty()) Waiters::tell(std::move(woken));
  const ReplicaServices& hooks = partition.services_;
  const auto call = [this](bool is_due, const auto& hook) {
    if (is_due && hook) hook(partition.shared_from_this());
  };
  call(isr_change_wanted, hooks.isr_change_wanted);
  call(diverged, hooks.diverged);
  call(start_moved, hooks.start_moved);
  call(manifest_wanted, hooks.manifest_wanted);
  if (stalled_at && hooks.follower_stalled) hooks.follower_stalled(partition.name(), *stalled_at);
}

void LockedPartition::apply(const ReplicaState::Transition& transition) {
  using Wanted = Waiters::Wanted;
  if (state.as<ReplicaState::Closed>() || state.is_truncating()) return;
  // An unclean leader may take records out of the manifest.
  if (transition.follows_unclean_election) log->set_copied(std::nullopt);
  // A follower that has left the ISR joins again only when its fetches read the partition.
  if (transition.changes_isr) waiters.take_followers(later.woken);
  if (transition.changes_leadership || transition.changes_mirroring) {
    if (state.role().is_mirror || state.role().promoted_epoch) partition.mirror.set_linked();
    partition.is_mirror_.store(state.role().is_mirror, std::memory_order_release);
    if (state.as<ReplicaState::Leading>()) {
      log->assign_epoch(state.leader_epoch(), log->end_offset());
    } else {
      log->drop_empty_epochs();
    }
    // Readers must see the new epoch. A wait for a commit goes on with a leader that stays.
    waiters.take(later.woken, ErrorCode::kNotLeaderOrFollower, [](const Waiters::Waiter& waiter) {
      return waiter.wanted != Wanted::kCommitted && waiter.wanted != Wanted::kDurable;
    });
    // When a topic begins or ceases to be a mirror, other records may get the offsets in question.
    if (!state.leadership() || transition.changes_mirroring) {
      waiters.take(later.woken, ErrorCode::kNotLeaderOrFollower, [](const Waiters::Waiter& waiter) {
        return waiter.wanted == Wanted::kCommitted;
      });
    }
    partition.txns.on_leadership_change(*this);
  }
  if (const Leadership* led = state.leadership(); led && led->awaits_comparison())
    later.isr_change_wanted = true;
  after_change();
}

void LockedPartition::after_change() {
  if (Leadership* led = state.leadership()) led->on_log(log->end_offset(), own_end());
  log->producers().on_high_watermark(state.high_watermark());
  if (!waiters.empty()) waiters.take_satisfied(later.woken, ends());
}

LogFacts LockedPartition::facts() const {
  return {.start = log->start_offset(),
          .local_start = log->local_start_offset(),
          .end = log->end_offset(),
          .is_empty = log->size_bytes() == 0,
          .is_compacted = config->compacts,
          .is_tiered = config->remote_storage_enable,
          .min_in_sync = config->min_insync_replicas,
          .epoch_at = [this](base::Offset at) { return log->epochs().epoch_at(at); },
          .end_of_epoch = [this](base::LeaderEpoch asked) -> std::optional<EpochEnd> {
            const auto found = log->end_offset_for_epoch(asked);
            if (!found) return std::nullopt;
            return EpochEnd{found->leader_epoch, found->start};
          },
          .end_of_records =
              [this](base::Offset below) {
                for (auto gap = log->next_gap(below - 1); gap && gap->from < below;
                     gap = log->next_gap(below - 1)) {
                  if (gap->until < below) break;
                  below = gap->from;
                }
                return below;
              }};
}

ReplicaBounds LockedPartition::bounds() const {
  const Leadership* led = state.leadership();
  return {.start = log->start_offset(),
          .visible = state.high_watermark(),
          .last_stable = last_stable(),
          .durable = log->durable_end(),
          .end = log->end_offset(),
          .leader_epoch = state.leader_epoch(),
          .size_bytes = log->size_bytes(),
          .is_leader = led != nullptr,
          .leader = state.role().leader,
          .epoch_start = led ? led->epoch_start() : base::Offset(0),
          .leader_watermark = led ? base::Offset(0) : state.copying().leader_watermark,
          .local_start = log->local_start_offset(),
          .copied = log->copied_offset(),
          .is_resyncing = state.role().is_resyncing,
          .awaits_comparison = led != nullptr && led->awaits_comparison()};
}

Waiters::Ends LockedPartition::ends() const {
  const Leadership* led = state.leadership();
  // A coordinator must not load, and act on, a log that may be outdated.
  const bool is_hidden = led != nullptr && led->awaits_comparison();
  return {.visible = is_hidden ? base::Offset(-1) : state.high_watermark(),
          .stable = last_stable(),
          .written = log->end_offset(),
          .durable = own_end(),
          .start = led ? led->low_watermark(log->start_offset()) : log->start_offset()};
}

ErrorCode LockedPartition::refusal() const {
  if (state.closed() != ErrorCode::kNone) return state.closed();
  if (!state.leadership()) return ErrorCode::kNotLeaderOrFollower;
  return log->failed() ? ErrorCode::kKafkaStorageError : ErrorCode::kNone;
}

base::Offset LockedPartition::own_end() const {
  if (MUTANT("node-shows-unsynced")) return log->end_offset();
  if (held_) return *held_;
  return config->durability == config::Durability::kFsync ? log->durable_end() : log->end_offset();
}

base::Offset LockedPartition::last_stable() const {
  return log->producers().last_stable_offset(state.high_watermark());
}

// The leader of a mirror writes nothing in its own epoch, so its log has no entry for it.
std::optional<EpochStart> LockedPartition::end_of_epoch(base::LeaderEpoch asked) const {
  const auto found = log->end_offset_for_epoch(asked);
  if (found || !state.as<ReplicaState::LeadingMirror>() || asked > state.leader_epoch())
    return found;
  return EpochStart{log->epochs().latest().value_or(asked), log->end_offset()};
}

std::expected<Accepted, std::string> LockedPartition::accept(const LeaderAnswer& answer,
                                                             base::LeaderEpoch epoch_max) const {
  const auto epoch_at = [this](base::Offset at) {
    return at < log->start_offset() ? std::nullopt : log->epochs().epoch_at(at);
  };
  return accept_batches(answer.records, {.start = log->start_offset(),
                                         .end = log->end_offset(),
                                         .leader_epoch = epoch_max,
                                         .epoch_at = epoch_at,
                                         .damaged_at = answer.damaged_at});
}

Followed LockedPartition::append_copied(const Accepted& accepted) {
  if (accepted.batches.empty()) return {.end = log->end_offset()};
  const auto appended = log->append_as_follower(accepted.batches, services.clock->wall_ms());
  if (!appended) return {.kind = Followed::Kind::kFailed, .why = appended.error().what};
  after_write(appended->bytes, appended->rolled);
  return {.kind = Followed::Kind::kAppended, .end = log->end_offset(), .bytes = appended->bytes};
}

void LockedPartition::after_write(std::uint64_t bytes, bool rolled) {
  if (rolled) return flusher->request_sync(partition.shared_from_this());
  if (auto range = log->take_written(flusher->write_back_bytes()))
    flusher->write_back(std::move(*range));
  switch (config->durability) {
    case config::Durability::kFsync:
      // Who waits, for the commit or to read, asks for a sync itself; the rest is synced in its
      // time, without a bound in bytes: it was promised to nobody.
      if (waiters.has_consumer()) return request_durable(true);
      return flusher->schedule(partition.shared_from_this(), 0, log->fits_journal());
    case config::Durability::kInterval:
      return flusher->schedule(partition.shared_from_this(), bytes, log->fits_journal());
    case config::Durability::kReplicated:
      return;
  }
}

void LockedPartition::sync_for_waiter(bool has_appended) {
  if (config->durability != config::Durability::kFsync || log->failed()) return;
  if (log->durable_end() < log->end_offset()) request_durable(has_appended);
}

void LockedPartition::request_durable(bool has_appended) {
  if (!state.is_truncating() && log->fits_journal())
    return flusher->request_small(partition.shared_from_this(), has_appended);
  flusher->request_sync(partition.shared_from_this());
}

}  // namespace broker
