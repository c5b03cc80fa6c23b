#include "broker/tier/copy/copier.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>
#include <vector>

#include "broker/hosting/hosting.h"
#include "broker/hosting/partition_table.h"
#include "broker/membership/loss_reports.h"
#include "broker/tier/copy/limits.h"
#include "broker/tier/copy/log_review.h"
#include "common/base/mutant.h"
#include "common/meta/link.h"

namespace broker::tier {
namespace {

// Restored controllers may not have given out the producer IDs that a log takes from the bucket.
void report_inherited_producers(Node& node, Partition& partition) {
  const std::int64_t next = node.image()->next_producer_id();
  const std::int64_t range = meta::producer_id_range(next);
  const base::ProducerId range_end(std::max(range + 1, meta::kFirstOwnProducerIdRange)
                                   << meta::kProducerIdRangeBits);
  partition.try_log([&](const Log& log) {
    const auto largest = log.producers().largest_id_below(range_end);
    if (largest && largest->value() >= next) node.hosting->found_producer(*largest);
    return true;
  });
}

}  // namespace

Copier::Copier(Parts parts, base::Random random)
    : node_(parts.node),
      home_(node_.reactors[0]->executor),
      random_(random),
      garbage_(parts.store, home_, parts.ownership, parts.stats),
      services_{.objects = {.store = parts.store, .home = home_, .ownership = parts.ownership},
                .host = *this,
                .config = *node_.config.tier,
                .clock = node_.clock,
                .diag = node_.diag,
                .random = random_,
                .table = parts.table,
                .garbage = garbage_,
                .stats = parts.stats,
                .self = node_.broker_id},
      limits_(config::TierLimits::resolve({.given = &node_.config.given})),
      tick_([this] { look_from({}); }) {
  wake();
}

void Copier::on_change(const meta::Image& image, const meta::Delta& delta) {
  const meta::Bucket* now = image.bucket();
  const bool has_moved =
      now != nullptr && bucket_ && bucket_->generation > 0 &&
      (now->generation != bucket_->generation || now->access != bucket_->access ||
       now->name != bucket_->name || now->prefix != bucket_->prefix);
  if (now != nullptr) bucket_ = *now;
  if (has_moved) start_again(image);
  if (!delta.broker_configs.empty()) {
    const auto limits =
        config::TierLimits::resolve({.broker = &image.broker_configs(node_.broker_id),
                                     .cluster = &image.cluster_configs(),
                                     .given = &node_.config.given});
    if (limits.copy_bytes_per_second != limits_.copy_bytes_per_second)
      quota_free_at_ = base::Instant::min();
    limits_ = limits;
  }
  for (const auto& [id, change] : delta.topics) {
    // A topic that has left tiering may still have objects to delete.
    const meta::Topic* topic = change.after.get();
    if (topic == nullptr || (!topic->is_tiered() && topic->tier.epoch == 0)) {
      for (auto at = led_.lower_bound({id, 0}); at != led_.end() && at->first.first == id;)
        at = forget(at);
    } else if (change.configs_changed || change.before == nullptr) {
      for (std::size_t index = 0; index < topic->partitions.size(); ++index)
        follow(*topic, static_cast<std::int32_t>(index));
    } else {
      for (const std::int32_t index : change.partitions) follow(*topic, index);
    }
  }
  dispatch();
}

// What the copiers know of the bucket, and the objects that they would delete, may be outdated.
void Copier::start_again(const meta::Image& image) {
  garbage_.forget();
  std::vector<PartitionId> ids;
  for (auto at = led_.begin(); at != led_.end(); at = forget(at)) ids.push_back(at->first);
  for (const auto& [id, index] : ids) {
    if (const meta::Topic* topic = image.topic(id)) follow(*topic, index);
  }
}

void Copier::follow(const meta::Topic& topic, std::int32_t index) {
  const PartitionId id{topic.id, index};
  const meta::Partition& state = topic.partitions[static_cast<std::size_t>(index)];
  std::shared_ptr<Partition> partition;
  if (state.leader == node_.broker_id)
    partition = node_.partitions->snapshot()->find(topic.id, index);
  PartitionCopier::Handover earlier;
  if (const auto at = led_.find(id); at != led_.end()) {
    const PartitionCopier& old = *at->second.copier;
    if (old.partition() == partition && old.epoch() == state.leader_epoch)
      return consider(id, at->second);
    if (old.partition() == partition) earlier = old.hand_over(state.leader_epoch);
    forget(at);
  }
  if (partition == nullptr) return;
  Led& led = led_[id];
  led.serial = ++last_serial_;
  led.copier = std::make_unique<PartitionCopier>(
      services_, std::move(partition), state.leader_epoch,
      topic.tier.restored_epoch > base::LeaderEpoch(0), std::move(earlier));
  // Every resync of a mirror counts as an unclean election, and loses nothing that the source has.
  const bool was_mirror = topic.mirror && topic.mirror->promoted_epoch > state.unclean_leader_epoch;
  if (!was_mirror || MUTANT("tier-reports-resyncs-as-losses"))
    led.copier->set_unclean_epoch(state.unclean_leader_epoch);
  if (early_wants_.erase(id) > 0) led.copier->set_wanted();
  consider(id, led);
}

Copier::LedById::iterator Copier::forget(LedById::iterator at) {
  if (at->second.runs_in) --running_[*at->second.runs_in];
  services_.table.erase(at->first);
  return led_.erase(at);
}

void Copier::want(const PartitionId& id) {
  const auto at = led_.find(id);
  if (at == led_.end()) {
    early_wants_.insert(id);
    return;
  }
  at->second.copier->set_wanted();
  consider(id, at->second);
  dispatch();
}

void Copier::wake() {
  if (!is_looking_) home_.timers().set(tick_, home_.now());
}

void Copier::look_from(PartitionId first) {
  is_looking_ = true;
  const base::WallMs now = node_.clock.wall_ms();
  auto at = led_.lower_bound(first);
  for (std::size_t count = 0; at != led_.end() && count < kPartitionsPerTurn; ++at, ++count) {
    at->second.copier->partition()->tiers.roll_for_upload(now);
    consider(at->first, at->second);
  }
  dispatch();
  if (at != led_.end()) return soon([this, next = at->first] { look_from(next); });
  is_looking_ = false;
  std::erase_if(early_wants_, [this](const PartitionId& id) {
    return node_.partitions->snapshot()->find(id.first, id.second) == nullptr;
  });
  if (!is_reviewing_ && home_.now() >= review_at_ && !led_.empty()) scope_.spawn(review());
  want_audits(now);
  if (!services_.objects.ownership.holds_deletions() &&
      (!bucket_ ||
       std::ranges::none_of(bucket_->topic_restores, &meta::TopicRestore::is_under_way)))
    garbage_.collect([this](const std::string& why) { report_failure("", why); });
  const base::Duration interval = std::chrono::milliseconds(services_.config.task_interval_ms);
  home_.timers().set(tick_, home_.now() + std::min(interval, kCopyTickMax));
}

// An audit finds out why reads fail, and withdraws the gaps whose objects have come back.
void Copier::want_audits(base::WallMs now) {
  const auto want_audit = [this](const auto& of) {
    const auto at = led_.find({of.topic_id, of.partition});
    if (at != led_.end()) at->second.copier->want_audit();
  };
  for (const auto& read : services_.table.failed_reads(std::exchange(reads_seen_ms_, now))) {
    const auto at = led_.find({read.topic_id, read.partition});
    if (at != led_.end()) at->second.copier->suspect(read.error);
    want_audit(read);
  }
  const meta::ImagePtr image = node_.image();
  for (const auto& [id, loss] : image->losses()) {
    if (loss->kind != meta::LossKind::kGap || loss->is_acknowledged) continue;
    want_audit(*loss);
    // No consumer waits for a topic that is deleted. A restore records gaps before their topics.
    const meta::Bucket* bucket = image->bucket();
    if (bucket != nullptr && !bucket->is_restoring() && image->topic(loss->topic_id) == nullptr) {
      close_gaps(loss->topic_id, loss->partition,
                 [](const meta::Loss& gap) { return !gap.is_acknowledged; });
    }
  }
  for (const meta::Loss& loss : node_.loss_reports->unrecorded()) {
    if (loss.kind == meta::LossKind::kGap) want_audit(loss);
  }
}

io::Task<void> Copier::review() {
  struct Reviewed {
    std::shared_ptr<Partition> partition;
    std::shared_ptr<const Manifest> manifest;
    std::uint64_t serial = 0;
    LogReview review;
  };
  std::vector<Reviewed> all;
  all.reserve(led_.size());
  for (const auto& [id, led] : led_)
    all.push_back({led.copier->partition(), led.copier->current_manifest(), led.serial, {}});
  is_reviewing_ = true;
  review_at_ = home_.now() + std::chrono::milliseconds(services_.config.task_interval_ms);
  auto review_all = [all = std::move(all), now = node_.clock.wall_ms()]() mutable {
    for (Reviewed& each : all) {
      const TierState state = each.partition->tiers.state();
      if (!state.is_tiered || !state.leads || state.awaits_manifest) continue;
      each.review = review_log(*each.partition, each.manifest.get(), now);
    }
    return std::move(all);
  };
  const auto reviewed = co_await io::run_blocking(home_, std::move(review_all));
  is_reviewing_ = false;
  for (const Reviewed& each : reviewed) {
    const auto at = led_.find({each.partition->topic_id(), each.partition->index()});
    if (at == led_.end() || at->second.serial != each.serial) continue;
    at->second.copier->set_due_end(each.review.due_end);
    if (!services_.objects.ownership.holds_deletions() &&
        each.review.start > each.partition->bounds().start)
      move_start(each.partition, each.review.start);
  }
}

Copier::Queue Copier::queue_of(const PartitionCopier& copier, PartitionCopier::Step step) {
  using enum PartitionCopier::Step;
  if (step == kUpload || step == kRecopy) return kUploads;
  if (step == kAudit) return kAudits;
  if (step == kMerge || step == kReindex) return kMerges;
  if (copier.is_wanted()) return kWanted;
  return step == kLoad || step == kContinue ? kLoads : kWrites;
}

void Copier::consider(const PartitionId& id, Led& led) {
  const PartitionCopier::Step step = led.copier->next_step();
  if (step == PartitionCopier::Step::kNone || led.runs_in) return;
  const Queue queue = queue_of(*led.copier, step);
  if (std::exchange(led.waits_in, queue) == queue) return;
  // Otherwise no partition would open until all are loaded, and a restore would take them for
  // stuck.
  const bool opens_partition = step == PartitionCopier::Step::kContinue;
  queues_[queue].insert(opens_partition ? queues_[queue].begin() : queues_[queue].end(), id);
}

bool Copier::has_room(Queue queue) const {
  if (queue == kUploads) return std::cmp_less(running_[kUploads], limits_.copier_threads);
  // Clients are kept out of a restored cluster until every manifest is loaded.
  if (node_.restoring && (!queues_[kWanted].empty() || !queues_[kLoads].empty())) {
    return (queue == kWanted || queue == kLoads) &&
           running_[kWanted] + running_[kLoads] < 2 * kManifestStepsMax;
  }
  if (queue == kAudits) return running_[kAudits] < kAuditsMax;
  if (queue == kMerges) return running_[kMerges] == 0;
  if (queue == kWanted) return running_[kWanted] < kManifestStepsMax;
  return running_[kLoads] + running_[kWrites] < kManifestStepsMax;
}

void Copier::dispatch() {
  for (const Queue queue : {kWanted, kLoads, kWrites, kUploads, kAudits, kMerges}) {
    while (!queues_[queue].empty() && has_room(queue)) {
      const PartitionId id = queues_[queue].front();
      queues_[queue].pop_front();
      const auto at = led_.find(id);
      if (at == led_.end() || at->second.waits_in != queue) continue;
      Led& led = at->second;
      led.waits_in.reset();
      // The step may have changed while it waited. The next tick finds one for another queue.
      const PartitionCopier::Step step = led.copier->next_step();
      if (step == PartitionCopier::Step::kNone || queue_of(*led.copier, step) != queue) continue;
      led.runs_in = queue;
      ++running_[queue];
      auto continued = step == PartitionCopier::Step::kContinue ? led.copier->partition() : nullptr;
      led.copier->run(step, [this, id, serial = led.serial, continued = std::move(continued)] {
        if (continued) report_inherited_producers(node_, *continued);
        soon([this, id, serial] { on_step_done(id, serial); });
      });
    }
  }
}

void Copier::on_step_done(const PartitionId& id, std::uint64_t serial) {
  const auto at = led_.find(id);
  if (at == led_.end() || at->second.serial != serial) return;
  --running_[*std::exchange(at->second.runs_in, std::nullopt)];
  consider(id, at->second);
  dispatch();
}

// Each batch costs one write of the checkpoint, so requests wait for the batch that is under way.
void Copier::move_start(std::shared_ptr<Partition> partition, base::Offset start) {
  auto& [held, offset] = starts_[{partition->topic_id(), partition->index()}];
  offset = held == partition ? std::max(offset, start) : start;
  held = std::move(partition);
  if (!std::exchange(is_moving_starts_, true)) soon([this] { flush_starts(); });
}

void Copier::flush_starts() {
  std::vector<Hosting::StartMove> moves;
  for (auto& [id, move] : std::exchange(starts_, {})) moves.push_back(std::move(move));
  is_moving_starts_ = !moves.empty();
  if (moves.empty()) return;
  node_.hosting->move_starts(std::move(moves), scope_.guard([this] { flush_starts(); }));
}

bool Copier::record_loss(meta::Loss loss) { return node_.loss_reports->record(std::move(loss)); }

std::vector<meta::Loss> Copier::losses_of(const base::Uuid& topic_id,
                                          std::int32_t partition) const {
  return node_.loss_reports->of(topic_id, partition);
}

void Copier::close_gaps(const base::Uuid& topic_id, std::int32_t partition,
                        const std::function<bool(const meta::Loss&)>& is_closed) {
  node_.loss_reports->close_gaps(topic_id, partition, is_closed);
}

void Copier::raise_epoch(const Partition& partition, base::LeaderEpoch at_least) {
  node_.hosting->raise_leader_epoch(partition.topic_id(), partition.index(), at_least);
}

void Copier::suspect_damage(const Partition& partition) {
  node_.hosting->check_for_damage(partition.name());
}

// As in Kafka, a segment counts as a whole when its upload begins.
base::Duration Copier::take_quota(std::uint64_t bytes) {
  if (limits_.copy_bytes_per_second == std::numeric_limits<std::int64_t>::max()) return {};
  if (quota_free_at_ > home_.now()) return quota_free_at_ - home_.now();
  const std::chrono::duration<double> cost(static_cast<double>(bytes) /
                                           static_cast<double>(limits_.copy_bytes_per_second));
  quota_free_at_ = home_.now() + std::chrono::duration_cast<base::Duration>(cost);
  return {};
}

void Copier::report_failure(const std::string& partition, const std::string& why) {
  ++services_.stats.errors;
  ++unlogged_failures_;
  if (home_.now() < warn_at_) return;
  warn_at_ = home_.now() + kCopyWarningInterval;
  node_.diag.warn("tier",
                  partition.empty() ? "expired objects could not be deleted from the bucket"
                                    : "a partition could not be brought up to date in the bucket",
                  {{"partition", partition},
                   {"error", why},
                   {"failures", std::to_string(std::exchange(unlogged_failures_, 0))}});
}

}  // namespace broker::tier
