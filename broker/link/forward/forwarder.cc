// The writes of a Forwarder, from their arrival to their answers.
#include "broker/link/forward/forwarder.h"

#include <algorithm>
#include <array>

#include "broker/link/core/limits.h"
#include "common/base/min_in_sync.h"
#include "common/base/mutant.h"
#include "common/config/memory_defaults.h"
#include "common/record/batch_view.h"

namespace broker {
namespace {

std::optional<ForwardQueue::LastMirrored> last_mirrored_batch(Partition& partition,
                                                              base::ProducerId producer) {
  std::optional<ForwardQueue::LastMirrored> last;
  partition.try_log([&](Log& log) {
    if (const ProducerEntry* entry = log.producers().find(producer))
      last = {.epoch = entry->producer_epoch, .sequence = entry->last_sequence()};
    return true;
  });
  return last;
}

// A batch that retention or compaction has removed already counts as present.
bool log_has_forwarded_batch(Log& log, const BatchFingerprint& sent, base::Offset offset) {
  if (offset < log.local_start_offset()) return true;
  const auto slice = log.read(
      {.from = offset, .upper_bound = log.end_offset(), .bytes_max = 1, .may_block = true});
  if (!slice) return false;
  if (slice->bytes.length == 0 || slice->base_offset > offset) return true;
  std::array<std::byte, record::kHeaderSize> header{};
  const auto size = slice->bytes.file->read_at(header, slice->bytes.position);
  if (!size || *size != header.size()) return false;
  // The header alone parses as a batch once its length leaves the records out.
  base::store_be(header.data() + record::Layout::kLength,
                 static_cast<std::int32_t>(record::kHeaderSize - record::kLogOverhead));
  const auto found = record::BatchView::parse(header);
  return found && is_forwarded_batch(sent, offset, *found);
}

}  // namespace

Forwarder::Forwarder(Node& node, std::string link, std::shared_ptr<LinkClients> clients)
    : node_(node),
      home_(node.reactors[0]->executor),
      link_(std::move(link)),
      clients_(std::move(clients)) {}

// ---- arriving

void Forwarder::forward(ForwardedWrite write) {
  const Key key{write.partition->topic_id(), write.partition->index()};
  if (scope_.is_cancelled()) {
    return write.done({.error = wire::ErrorCode::kNotEnoughReplicas,
                       .message = failure_message("the link is stopping")});
  }
  if (!write.partition->is_mirror()) {
    if (const auto found = routes_.find(key); found != routes_.end())
      release(RoutePtr(found->second));
    return append_here(std::move(write));
  }
  if (led_topic(key) == nullptr)
    return write.done({.error = wire::ErrorCode::kNotLeaderOrFollower});
  const RoutePtr route = route_of(*write.partition);
  const BatchFingerprint fingerprint = fingerprint_of(*record::BatchView::parse(write.batch));
  if (auto refusal = refusal_of(*route, write, fingerprint)) {
    // An early batch does not prolong the time for which its producer's gaps are retriable.
    if (refusal->error != wire::ErrorCode::kNotLeaderOrFollower)
      route->queue.note_failure(fingerprint.producer_id, now());
    return write.done(std::move(*refusal));
  }
  const base::Duration timeout = std::min<base::Duration>(write.timeout, kForwardTimeoutMax);
  route->queue.add({.id = ++last_id_,
                    .fingerprint = fingerprint,
                    .arrived_at = now(),
                    .deadline = now() + timeout});
  queued_bytes_ += write.batch.size();
  if (std::exchange(route->partition, write.partition) == nullptr) {
    busy_.push_back(route);
    if (now() - route->looked_up_at > kForwardLeaderAgeMax) route->leader = -1;
  }
  pending_.emplace(last_id_,
                   Pending{.write = std::move(write), .route = route, .fingerprint = fingerprint});
  if (!timer_.is_set()) home_.timers().set(timer_, now() + kForwardPauseMin);
  offer(route);
}

std::optional<ForwardResult> Forwarder::refusal_of(const Route& route, const ForwardedWrite& write,
                                                   const BatchFingerprint& fingerprint) const {
  std::string reason = obstacle_of(route, *write.partition);
  const std::size_t room = config::scaled_to_memory(node_.config.given, kForwardQueueBytesMax) /
                           (route.queue.is_stalled(now()) ? 2 : 1);
  if (reason.empty() && ((queued_bytes_ > 0 && queued_bytes_ + write.batch.size() > room) ||
                         route.queue.size() >= kForwardPartitionBatchesMax)) {
    reason = "too many batches are waiting for the source";
  }
  if (!reason.empty())
    return ForwardResult{wire::ErrorCode::kNotEnoughReplicas, failure_message(reason)};
  // The log is asked only about batches that the queue cannot account for.
  if (route.queue.is_early(fingerprint, std::nullopt, now()) &&
      route.queue.is_early(fingerprint,
                           last_mirrored_batch(*write.partition, fingerprint.producer_id), now())) {
    return ForwardResult{wire::ErrorCode::kNotLeaderOrFollower,
                         failure_message("an earlier batch of its producer has to come first")};
  }
  return std::nullopt;
}

Forwarder::RoutePtr Forwarder::route_of(const Partition& partition) {
  const Key key{partition.topic_id(), partition.index()};
  RoutePtr& route = routes_[key];
  if (route == nullptr) {
    route = std::make_shared<Route>(
        Route{.key = key, .topic = partition.topic(), .queue = ForwardQueue(now())});
  }
  return route;
}

std::string Forwarder::failure_message(const std::string& reason) const {
  return "The cluster link " + link_ + " could not forward this batch: " + reason +
         (reason.ends_with('.') ? "" : ".");
}

// ---- the state of the mirror

void Forwarder::on_image(const meta::Image& image) {
  if (scope_.is_cancelled()) return;
  image_ = image;
  for (const RoutePtr& route : busy_) advance(route);
  std::erase_if(routes_, [this](const auto& entry) {
    const meta::Topic* topic = led_topic(entry.first);
    return topic == nullptr || (!topic->is_mirror() && entry.second->queue.size() == 0);
  });
}

void Forwarder::set_obstacle(const Partition& partition, std::string reason) {
  if (!scope_.is_cancelled()) route_of(partition)->obstacle = std::move(reason);
}

const meta::Topic* Forwarder::led_topic(const Key& key) const {
  const meta::Topic* topic = image_.topic(key.first);
  const auto index = static_cast<std::size_t>(key.second);
  const bool is_led = topic != nullptr && topic->mirror && topic->mirror->link == link_ &&
                      index < topic->partitions.size() &&
                      topic->partitions[index].leader == node_.broker_id;
  return is_led ? topic : nullptr;
}

// A promoted topic's writes are held until the partition has taken its new role.
bool Forwarder::is_held(const Route& route) const {
  const meta::Topic* topic = led_topic(route.key);
  return topic == nullptr || topic->mirror->state == meta::MirrorState::kPromoting ||
         topic->mirror->is_promoted();
}

std::string Forwarder::obstacle_of(const Route& route, Partition& partition) const {
  if (is_held(route)) return {};
  const meta::Link* link = image_.link(link_);
  if (link == nullptr || !link->forward_writes) return "the link does not forward writes any more";
  if (link->paused) return "the link is paused. Run 'moldau link resume " + link_ + "'";
  const meta::Topic& topic = *led_topic(route.key);
  if (topic.mirror->state == meta::MirrorState::kResyncing)
    return "the mirror is being resynchronized with the source";
  const meta::Partition& state = topic.partitions[static_cast<std::size_t>(route.key.second)];
  // The source would store the batch, but it could not be committed here.
  if (state.isr.size() < base::min_in_sync(partition.config()->min_insync_replicas,
                                           state.replicas.size(), state.adding.size())) {
    return "the mirror has fewer replicas in sync than min.insync.replicas";
  }
  return route.obstacle;
}

// Does what the state of the mirror asks for with the batches that are not stored yet.
void Forwarder::advance(const RoutePtr& route) {
  if (route->partition == nullptr) return;
  if (led_topic(route->key) == nullptr && route->partition->is_mirror()) {
    return fail(route->queue.give_up("this broker does not lead the partition any more", now()),
                wire::ErrorCode::kNotLeaderOrFollower);
  }
  if (!route->partition->is_mirror()) return release(route);
  if (!route->queue.has_waiting()) return;
  if (const std::string reason = obstacle_of(*route, *route->partition); !reason.empty())
    return fail(route->queue.give_up(reason, now()));
  offer(route);
}

// The topic has been promoted. After a failover, an earlier batch may be at the source only, and
// then its producer has to send it again before the waiting ones.
void Forwarder::release(const RoutePtr& route) {
  if (route->queue.has_in_flight() || route->queue.has_stored())
    return fail(route->queue.give_up("the topic has been promoted meanwhile", now()));
  for (const std::uint64_t id : route->queue.take_waiting())
    append_here(std::move(take_pending(id)->write));
}

void Forwarder::append_here(ForwardedWrite write) {
  BatchAppend append{.batch = write.batch, .acks_all = write.acks_all};
  write.partition->append(append, node_.clock.wall_ms());
  if (append.error == kMirrorIsReadOnly && write.partition->is_mirror())
    append.error = wire::ErrorCode::kNotLeaderOrFollower;
  write.done({.error = append.error,
              .message = std::move(append.message),
              .base_offset = append.base_offset,
              .log_append_time = append.log_append_time,
              .appended_end = append.end_offset});
}

void Forwarder::tick() {
  for (const RoutePtr& route : busy_) {
    const auto failures = route->queue.expire(now());
    fail(failures);
    // Without this, a mirror that is stuck would collect a waiter for each write.
    if (!failures.empty() && !route->queue.has_stored()) route->partition->stop_waiting(this);
    advance(route);
  }
  std::erase_if(busy_, [](const RoutePtr& route) {
    if (route->queue.size() > 0) return false;
    route->partition = nullptr;
    return true;
  });
  watch_slow_brokers();
  if (!busy_.empty()) home_.timers().set(timer_, now() + kForwardPauseMin);
}

// ---- answering

void Forwarder::take_answer(const RoutePtr& route, const ForwardAnswer& answer,
                            ForwardResult stored) {
  const ForwardQueue::Batch batch = route->queue.oldest_in_flight();
  const bool is_stored = answer.kind == ForwardAnswer::Kind::kStored;
  const base::Offset end = stored.base_offset + (is_stored ? batch.fingerprint.offset_count : 0);
  if (is_stored) route->direct_writes.explain(stored.base_offset, end);
  fail(route->queue.on_answer(answer, now()));
  if (is_stored) {
    if (const auto found = pending_.find(batch.id); found != pending_.end()) {
      Pending& pending = found->second;
      const std::size_t size = std::exchange(pending.write.batch, {}).size();
      queued_bytes_ -= size;
      pending.stored = std::move(stored);
      if (MUTANT("link-acknowledges-before-mirrored") ||
          pending.write.partition->mirror.await_mirrored(end, home_, shared_from_this(),
                                                         batch.id)) {
        on_partition_event(batch.id, wire::ErrorCode::kNone);
      }
    }
  } else if (answer.kind == ForwardAnswer::Kind::kDenied) {
    node_.diag.warn("link", "the source refuses forwarded writes",
                    {{"link", link_}, {"topic", route->topic}, {"why", answer.reason}});
  } else if (answer.kind == ForwardAnswer::Kind::kNotStored ||
             answer.kind == ForwardAnswer::Kind::kUncertain) {
    route->leader = -1;
  }
  route->direct_writes.judge(route->queue.settled_count());
  offer(route);
}

void Forwarder::on_partition_event(std::uint64_t tag, wire::ErrorCode error) {
  auto pending = take_pending(tag);
  if (!pending) return;
  pending->route->queue.remove_stored(tag);
  const auto is_present = [&](Log& log) {
    return log_has_forwarded_batch(log, pending->fingerprint, pending->stored.base_offset);
  };
  if (error == wire::ErrorCode::kNone &&
      (MUTANT("link-acknowledges-before-mirrored") ||
       pending->write.partition->try_log(is_present).value_or(false))) {
    return pending->write.done(std::move(pending->stored));
  }
  pending->route->queue.note_failure(pending->fingerprint.producer_id, now());
  const bool is_deposed = error != wire::ErrorCode::kNone;
  pending->write.done(
      {.error = is_deposed ? wire::ErrorCode::kNotLeaderOrFollower
                           : wire::ErrorCode::kNotEnoughReplicasAfterAppend,
       .message = failure_message(is_deposed ? "this broker does not lead the mirror any more"
                                             : "the mirror has other records at its offsets")});
  // The waiting batches of its producer must not be appended ahead of it after a failover.
  fail(pending->route->queue.give_up("an earlier batch has not reached the mirror", now()));
}

void Forwarder::fail(const ForwardQueue::Failures& failures, std::optional<wire::ErrorCode> error) {
  for (const ForwardQueue::Failure& failure : failures) {
    Pending pending = *take_pending(failure.id);
    pending.route->direct_writes.judge(pending.route->queue.settled_count());
    pending.write.done(
        {.error = error.value_or(failure.error), .message = failure_message(failure.reason)});
  }
}

std::optional<Forwarder::Pending> Forwarder::take_pending(std::uint64_t id) {
  auto entry = pending_.extract(id);
  if (entry.empty()) return std::nullopt;
  queued_bytes_ -= entry.mapped().write.batch.size();
  return std::move(entry.mapped());
}

// ---- direct writes

void Forwarder::on_source_end(const Partition& partition, base::Offset end,
                              base::Instant asked_at) {
  if (scope_.is_cancelled()) return;
  const RoutePtr route = route_of(partition);
  route->direct_writes.observe({.end = end,
                                .asked_at = asked_at,
                                .answered_at = now(),
                                .sent_count = route->queue.sent_count()});
  route->direct_writes.judge(route->queue.settled_count());
}

Forwarder::Activity Forwarder::activity(const Partition& partition) const {
  const auto found = routes_.find({partition.topic_id(), partition.index()});
  if (found == routes_.end()) return {};
  const Route& route = *found->second;
  return {.is_idle = route.queue.settled_count() == route.queue.sent_count(),
          .quiet_for = route.direct_writes.quiet_for(),
          .saw_direct_write = route.direct_writes.saw_direct_write()};
}

void Forwarder::stop() {
  scope_.cancel();
  timer_.cancel();
  clients_->shut_down();
  for (const RoutePtr& route : std::exchange(busy_, {})) route->partition->stop_waiting(this);
  for (auto& [id, pending] : std::exchange(pending_, {})) {
    pending.write.done({.error = wire::ErrorCode::kRequestTimedOut,
                        .message = failure_message("the link is stopping")});
  }
  routes_.clear();
  brokers_.clear();
  wanted_leaders_.clear();
}

}  // namespace broker
