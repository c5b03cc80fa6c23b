// MirrorSet: which partitions it has, its periodic step, and what it reports.
#include "broker/link/fetch/mirror_set.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/hosting/partition_table.h"
#include "broker/replication/replica_read.h"
#include "common/base/mutant.h"
#include "common/meta/records.h"

namespace broker {
namespace {

// Writes are paused during a promotion, so the leader looks often whether it has finished.
constexpr std::chrono::milliseconds kPromotionStep{10};
constexpr std::chrono::milliseconds kResyncStep{100};
// From then on, the status names a replica of the source that a promotion waits for.
constexpr std::chrono::seconds kConfirmationOverdue{2};

std::int64_t whole_milliseconds(base::Duration span) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(span).count();
}

// The controller does not end a resync while it hears of this problem.
void describe_bucket_wait(const TierState& tiers, std::uint32_t failures,
                          proto::MirrorPartitionStatus& status) {
  if (!tiers.awaits_cut && !tiers.discard_from) return;
  // A working bucket needs a few seconds too.
  if (!tiers.bucket_failing_since && failures < 2 * kMirrorFailuresUntilProblem) return;
  status.set_problem(proto::MirrorPartitionStatus::STORAGE);
  status.set_message(
      "The resync waits for the bucket, which may have records that it must discard.");
}

}  // namespace

MirrorSet::MirrorSet(Node& node, const meta::Link& link, Parts parts, base::Random random,
                     LoopRegistry& registry)
    : node_(node),
      link_(link),
      parts_(std::move(parts)),
      loops_(node, link, parts_.clients->security(), random, registry) {}

void MirrorSet::stop() {
  scope_.cancel();
  step_timer_.cancel();
  while (!items_.empty()) forget(items_.begin());
  loops_.stop();
  parts_.clients->shut_down();
}

void MirrorSet::on_image(const meta::Image& image, const meta::Delta* delta) {
  const meta::Link* link = image.link(link_.name);
  if (link == nullptr) return;
  link_ = *link;
  const auto look_at_all = [this](const meta::TopicPtr& topic) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      look_at(topic, static_cast<std::int32_t>(i));
    }
  };
  const auto is_ours = [this](const meta::TopicPtr& topic) {
    return topic != nullptr && topic->is_mirror() && topic->mirror->link == link_.name;
  };
  if (delta == nullptr) {
    for (const auto& [name, topic] : image.topics()) {
      if (is_ours(topic)) look_at_all(topic);
    }
    return step_soon();
  }
  bool is_concerned = delta->links_changed;
  for (const auto& [id, change] : delta->topics) {
    if (is_ours(change.after)) {
      look_at_all(change.after);
      is_concerned = true;
      continue;
    }
    for (auto at = items_.lower_bound({id, 0}); at != items_.end() && at->first.topic_id == id;) {
      forget(at++);
      is_concerned = true;
    }
  }
  if (is_concerned) step_soon();
}

void MirrorSet::look_at(const meta::TopicPtr& topic, std::int32_t index) {
  const FollowKey key{topic->id, index};
  const meta::Partition& state = topic->partitions[static_cast<std::size_t>(index)];
  auto partition = state.leader == node_.broker_id
                       ? node_.partitions->snapshot()->find(topic->id, index)
                       : nullptr;
  auto at = items_.find(key);
  if (at != items_.end() && at->second.partition != partition) {
    forget(at);
    at = items_.end();
  }
  if (partition == nullptr) return;
  if (at == items_.end()) {
    at = items_.emplace(key, Item{std::move(partition), topic, LagTracker(home().now())}).first;
  }
  Item& item = at->second;
  if (item.mirror().state != topic->mirror->state ||
      item.mirror().attempt != topic->mirror->attempt) {
    item.idle_since.reset();
    item.source_partition_count = 0;
  }
  item.topic = topic;
  if (std::exchange(item.leader_epoch, state.leader_epoch) == state.leader_epoch) return;
  enter(at, Phase::kWaiting);
  item.retry_at = {};
  item.needs_epoch = base::LeaderEpoch(0);
  item.finished_attempt = 0;
}

void MirrorSet::forget(Items::iterator at) {
  enter(at, Phase::kWaiting);
  items_.erase(at);
}

void MirrorSet::enter(Items::iterator at, Phase phase) {
  Item& item = at->second;
  if (const auto feed = std::exchange(item.feed, nullptr)) {
    feed->stop();
    loops_.remove(at->first);
    if (feed->has_agreed()) item.backoff.reset();
  }
  item.phase = phase;
  item.turn = ++last_turn_;
  item.idle_since.reset();
}

MirrorSet::Items::iterator MirrorSet::find(const FollowKey& key, std::uint64_t turn) {
  const auto at = items_.find(key);
  return at != items_.end() && at->second.turn == turn ? at : items_.end();
}

// Many partitions change at once, and one step serves them all.
void MirrorSet::step_soon() { home().timers().set(step_timer_, home().now()); }

void MirrorSet::step() {
  const base::Instant now = home().now();
  const bool are_ends_due = now >= ends_due_at_;
  if (are_ends_due) ends_due_at_ = now + kLinkReportInterval;
  base::Instant next = ends_due_at_;
  base::Instant metadata_due = metadata_read_at_ + kSourceMetadataInterval;
  for (auto at = items_.begin(); at != items_.end(); ++at) {
    tend(at);
    Item& item = at->second;
    parts_.forwarder->set_obstacle(*item.partition, forwarding_obstacle(item));
    if (item.phase == Phase::kWaiting) metadata_due = std::min(metadata_due, item.retry_at);
    if (item.is_in(meta::MirrorState::kPromoting)) next = std::min(next, now + kPromotionStep);
    if (item.is_in(meta::MirrorState::kResyncing)) next = std::min(next, now + kResyncStep);
  }
  loops_.flush();
  if (std::exchange(has_news_, false)) parts_.report_soon();
  if (items_.empty()) return error_.clear();
  metadata_due = std::max(metadata_due, metadata_read_at_ + kMirrorPauseMin);
  const bool reads_metadata = !is_reading_metadata_ && metadata_due <= now;
  if (!is_reading_metadata_ && !reads_metadata) next = std::min(next, metadata_due);
  home().timers().set(step_timer_, next);
  if (reads_metadata) scope_.spawn(read_metadata());
  if (!drops_.empty() && !is_lowering_) scope_.spawn(lower_and_cut());
  if (!skips_.empty() && !is_finding_readers_) scope_.spawn(skip_gaps());
  if (!is_confirming_starts_) scope_.spawn(confirm_starts());
  if (are_ends_due && !is_comparing_unverified_) scope_.spawn(compare_unverified());
  if (are_ends_due && !is_comparing_idle_) scope_.spawn(compare_idle());
  ask_for_offsets(are_ends_due);
}

void MirrorSet::tend(Items::iterator at) {
  Item& item = at->second;
  const bool wants_records = !link_.paused || item.is_in(meta::MirrorState::kResyncing);
  const bool reads = item.phase == Phase::kFetching || item.phase == Phase::kChecking;
  if (wants_records ? item.phase == Phase::kPaused : reads) {
    enter(at, Phase::kWaiting);
    item.retry_at = {};
  }
  const bool refuses_compacted = may_have_missed_tombstones(item);
  if (item.phase == Phase::kChecking) tend_check(at);
  if (item.feed == nullptr) return;
  item.feed->refuse_compacted(refuses_compacted);
  if (!refuses_compacted) item.check_count = 0;
  if (!item.feed->has_agreed()) return;
  if (item.feed->awaits_comparison() &&
      (item.is_in(meta::MirrorState::kPromoting) || topics_to_promote_.contains(item.topic->name)))
    return scope_.spawn(compare_batch(at, item.partition->bounds().end));
  on_agreed(item);
  follow_start(item);
  // A new leader may have yet to meet the gap at which the mirror has stopped.
  const auto may_stop_again = [&] {
    return has_stored_truncation(at) && item.lag.source_end() != item.partition->bounds().end;
  };
  if ((item.is_in(meta::MirrorState::kResyncing) && has_finished_resync(item) &&
       !may_stop_again() && has_reported_kept_gaps(at)) ||
      (item.is_in(meta::MirrorState::kPromoting) && has_finished_promotion(item))) {
    if (item.is_in(meta::MirrorState::kResyncing)) resolve_losses(at);
    item.finished_attempt = item.mirror().attempt;
    has_news_ = true;
  }
}

// Returns why a forwarded write would not come back through the mirror in time, or an empty text.
std::string MirrorSet::forwarding_obstacle(Item& item) {
  using Status = proto::MirrorPartitionStatus;
  if (item.problem != Status::NONE && item.problem != Status::UNAVAILABLE) return item.message;
  const base::Duration lag = item.lag.lag(item.partition->bounds().visible, home().now());
  return lag > kForwardLagMax ? "The mirror has not caught up yet." : "";
}

// A follower's fetch counts only if its log agrees with the leader's, so it has truncated too.
bool MirrorSet::has_finished_resync(const Item& item) const {
  // A restarted leader would take the truncated records back from the bucket.
  if (item.partition->tiers.state().awaits_cut) return false;
  const auto followers = item.partition->isr.followers();
  const auto& state = item.topic->partitions[static_cast<std::size_t>(item.partition->index())];
  return std::ranges::all_of(state.isr, [&](base::BrokerId id) {
    const auto follower = followers.find(id);
    return id == node_.broker_id || (follower != followers.end() && follower->second.offset);
  });
}

// The source's end counts only if it was asked for after the last forwarded write was answered.
bool MirrorSet::has_finished_promotion(Item& item) {
  if (MUTANT("link-promotes-before-the-end")) return true;
  if (!parts_.forwarder->activity(*item.partition).is_idle) {
    item.idle_since.reset();
    return false;
  }
  if (!item.idle_since) item.idle_since = home().now();
  if (item.lag.observed_at() < item.idle_since) return false;
  if (!unconfirmed_replicas(item).empty()) return false;
  if (item.source_partition_count > item.topic->partitions.size()) return false;
  const Partition::Bounds bounds = item.partition->bounds();
  // Further records come from a direct write, which the next observation of the end will show.
  if (bounds.end > item.lag.source_end()) item.idle_since = home().now();
  return bounds.visible == item.lag.source_end() && bounds.end == bounds.visible;
}

void MirrorSet::describe(proto::ReportLinksRequest::Link& report) {
  if (report.error().empty()) report.set_error(error_);
  proto::ReportLinksRequest::Topic* topic = nullptr;
  base::Uuid topic_id;
  for (auto& [key, item] : items_) {
    if (topic == nullptr || topic_id != key.topic_id) {
      topic = report.add_topics();
      topic_id = key.topic_id;
      meta::to_proto(topic_id, topic->mutable_topic_id());
    }
    proto::MirrorPartitionStatus& status = *topic->add_partitions();
    describe(item, status);
    if (item.is_in(meta::MirrorState::kResyncing))
      describe_bucket_wait(item.partition->tiers.state(), item.backoff.failures(), status);
  }
}

void MirrorSet::on_reported(const proto::ReportLinksReply& reply) {
  topics_to_promote_ = {reply.topics_to_promote().begin(), reply.topics_to_promote().end()};
  if (!topics_to_promote_.empty()) step_soon();
}

void MirrorSet::describe(Item& item, proto::MirrorPartitionStatus& status) {
  using Status = proto::MirrorPartitionStatus;
  const base::Instant now = home().now();
  const Partition::Bounds bounds = item.partition->bounds();
  const base::Duration lag = item.lag.lag(bounds.visible, now);
  const auto source_end = item.lag.source_end();
  const auto observed_at = item.lag.observed_at();
  status.set_partition(item.partition->index());
  status.set_leader_epoch(item.leader_epoch.value());
  status.set_start_offset(bounds.start.value());
  status.set_end_offset(bounds.visible.value());
  // Fetching has usually got past the end that was last observed.
  const bool agrees = item.feed != nullptr && item.feed->has_agreed();
  status.set_source_end_offset(
      !source_end ? -1 : (agrees ? std::max(*source_end, bounds.end) : *source_end).value());
  status.set_lag_ms(whole_milliseconds(lag));
  status.set_contact_age_ms(observed_at ? whole_milliseconds(now - *observed_at) : -1);
  status.set_problem(item.problem);
  status.set_message(item.message);
  status.set_skipped_offsets(item.skipped_count);
  status.set_awaits_comparison(item.feed == nullptr || item.feed->awaits_comparison());
  if (const auto gap = next_gap_of(*item.partition);
      gap && (item.problem == Status::NONE || item.problem == Status::UNAVAILABLE)) {
    status.set_problem(Status::GAP);
    status.set_message(
        "The mirror has lost the segment with the offsets " + gap->to_string() +
        ". If no other replica restores it, run `moldau link resync` to copy it from the source.");
  }
  if (const auto replicas = unconfirmed_replicas(item);
      item.problem == Status::NONE && !replicas.empty() &&
      now - *item.idle_since > kConfirmationOverdue) {
    status.set_problem(Status::UNAVAILABLE);
    status.set_message("The source's broker " + std::to_string(replicas.front()) +
                       " is an in-sync replica, and has not confirmed the partition's leader. A "
                       "promotion must be able to connect to it.");
  }
  if (item.problem == Status::NONE && item.phase == Phase::kChecking && item.check_count >= 2) {
    status.set_problem(Status::UNAVAILABLE);
    status.set_message(
        "The mirror keeps checking for missed tombstones instead of catching up. Raise the link's "
        "throttle, or delete.retention.ms at the source.");
  }
  const Forwarder::Activity activity = parts_.forwarder->activity(*item.partition);
  status.set_quiet_ms(whole_milliseconds(activity.quiet_for));
  status.set_saw_direct_write(activity.saw_direct_write);
  status.set_finished_attempt(item.finished_attempt);
  status.set_source_leader_epoch(item.needs_epoch.value());
  status.set_producer_id(-1);
  const std::int64_t range = meta::producer_id_range(node_.image()->next_producer_id());
  const base::ProducerId range_end(std::max(range + 1, meta::kFirstOwnProducerIdRange)
                                   << meta::kProducerIdRangeBits);
  item.partition->try_log([&](Log& log) {
    const ProducerStates& producers = log.producers();
    status.set_open_transactions(
        static_cast<std::int32_t>(producers.with_open_transactions().size()));
    const auto id = producers.largest_id_below(range_end);
    if (id && meta::producer_id_range(id->value()) == range) status.set_producer_id(id->value());
    return true;
  });
}

}  // namespace broker
