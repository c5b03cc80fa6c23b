#include "broker/partition/partition.h"

#include <algorithm>
#include <utility>

#include "broker/log/directories/log_directory.h"
#include "broker/partition/locked_partition.h"

namespace broker {

Partition::Partition(Identity identity, std::unique_ptr<Log> log,
                     std::shared_ptr<const config::TopicConfig> config,
                     const ReplicaServices& services, base::Offset high_watermark,
                     HandoverTerms handover)
    : identity_(std::move(identity)),
      services_(services),
      directory_(services.directory),
      flusher_(&services.flusher),
      log_(std::move(log)),
      config_(std::move(config)),
      state_(services.self, services.lag_max,
             std::clamp(high_watermark, log_->local_start_offset(), log_->end_offset()), handover) {
  log_->producers().on_high_watermark(state_.high_watermark());
}

Partition::~Partition() = default;

const base::Uuid& Partition::directory_id() const {
  return directory_.load()->identity().directory_id;
}

void Partition::become(PartitionRole role, base::Instant now) {
  LockedPartition locked(*this);
  const LogFacts log = state_.is_truncating() ? LogFacts{} : locked.facts();
  locked.apply(state_.on_role(std::move(role), log, now));
  tiers.reconcile(locked);
}

void Partition::set_live(std::shared_ptr<const LiveBrokers> live) {
  LockedPartition locked(*this);
  state_.on_live(std::move(live));
  if (state_.leadership()) locked.after_change();
}

void Partition::on_time(base::Instant now) {
  LockedPartition locked(*this);
  tiers.reconcile(locked);
  Leadership* led = state_.leadership();
  if (led == nullptr) return;
  led->on_time(now);
  PartitionTxns::abort_orphans(locked);
  locked.after_change();
  locked.later.isr_change_wanted = led->wants_change();
}

Partition::Bounds Partition::bounds() {
  LockedPartition locked(*this);
  return state_.is_truncating() ? bounds_before_cut_ : locked.bounds();
}

std::optional<EpochStart> Partition::end_of_epoch(base::LeaderEpoch asked) {
  LockedPartition locked(*this);
  if (!state_.leadership()) return std::nullopt;
  return locked.end_of_epoch(asked);
}

std::shared_ptr<const config::TopicConfig> Partition::config() {
  base::Lock lock(mutex_);
  return config_;
}

void Partition::set_config(std::shared_ptr<const config::TopicConfig> config,
                           const LogConfig& log_config) {
  LockedPartition locked(*this);
  config_ = std::move(config);
  if (state_.is_truncating()) {
    config_after_cut_ = log_config;
    return;
  }
  log_->set_config(log_config);
  if (state_.leadership()) state_.leadership()->on_min_in_sync(config_->min_insync_replicas);
  // A laxer durability may have made more visible.
  locked.after_change();
  if (log_->wants_flush() && log_->failed() == std::nullopt) {
    flusher_->request_sync(shared_from_this());
  }
  tiers.reconcile(locked);
}

}  // namespace broker
