#include "gateway/queue/queue_watch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "gateway/records/limits.h"
#include "gateway/records/topic_cache.h"

namespace gateway {

std::vector<std::int32_t> partitions_led_by(const client::TopicInfo& topic, std::int32_t leader) {
  std::vector<std::int32_t> led;
  for (std::int32_t partition = 0; partition < std::ssize(topic.partitions); ++partition) {
    if (topic.leader_of(partition) == leader) led.push_back(partition);
  }
  return led;
}

std::set<std::int32_t> leaders_of(const client::TopicInfo& topic) {
  std::set<std::int32_t> leaders;
  for (const client::PartitionInfo& partition : topic.partitions) {
    if (partition.leader >= 0) leaders.insert(partition.leader);
  }
  return leaders;
}

io::Task<Try<std::optional<std::int32_t>>> QueueWatch::wait(Call& call, client::Queue queue,
                                                            base::Instant until) {
  if (is_shut_down_) co_return fail(client::cancelled());
  if (client_ == nullptr && !connect(*call.caller)) {
    co_return fail(503, "Requests at this gateway already wait for " +
                            std::to_string(totals_->connected_max) +
                            " other pairs of credentials and queue. Try again, or leave out the "
                            "parameter wait.");
  }
  totals_->connected.splice(totals_->connected.end(), totals_->connected, place_);
  queue_ = std::move(queue);
  Waiter waiter;
  const auto place = waiters_.insert(waiters_.end(), &waiter);
  ++totals_->waiting_count;
  start_polls(call.caller);
  client::Try<void> waited;
  if (!waiter.leader && !call.exchange.is_closed()) {
    call.exchange.on_close([signal = waiter.signal] { signal->notify(); });
    waited = co_await call.caller->client().wait(waiter.signal, until);
    call.exchange.on_close(nullptr);
  }
  --totals_->waiting_count;
  if (!waiter.leader) waiters_.erase(place);
  if (!waited) co_return fail(waited.error());
  co_return waiter.leader;
}

bool QueueWatch::connect(Caller& caller) {
  std::list<QueueWatch*>& connected = totals_->connected;
  if (connected.size() >= totals_->connected_max) {
    const auto idle = std::ranges::find_if(
        connected, [](const QueueWatch* watch) { return watch->waiters_.empty(); });
    if (idle == connected.end()) return false;
    (*idle)->shared_from_this()->disconnect();  // Its polls can be its last owners.
  }
  place_ = connected.insert(connected.end(), this);
  client_ = caller.open_client();
  return true;
}

void QueueWatch::start_polls(const std::shared_ptr<Caller>& caller) {
  for (const std::int32_t leader : leaders_of(*queue_.topic)) {
    if (!polled_.insert(leader).second) continue;
    linger_timer_.cancel();
    io::spawn(poll(shared_from_this(), caller, leader));
  }
}

// The woken request deals with errors, because it has to report them or to subscribe again.
io::Task<void> QueueWatch::poll([[maybe_unused]] std::shared_ptr<QueueWatch> self,
                                std::shared_ptr<Caller> caller, std::int32_t leader) {
  const std::shared_ptr<client::Client> kafka = client_;
  const auto has_ended = [&] { return is_shut_down_ || kafka != client_; };
  while (!waiters_.empty() && !has_ended()) {
    client::QueueReceive receive{.leader = leader,
                                 .partitions = partitions_led_by(*queue_.topic, leader),
                                 .holder = base::Uuid::random(kafka->random()),
                                 .wait = kQueueWatchPoll};
    if (receive.partitions.empty()) break;
    const auto reply = co_await client::try_receive(*kafka, queue_, std::move(receive));
    if (has_ended()) break;
    const bool has_news =
        !reply || std::ranges::any_of(reply->body.responses,
                                      [](const auto& each) { return !each.partitions.empty(); });
    const std::chrono::milliseconds pause = has_news ? wake_pause_ : kWakePauseMin;
    wake_pause_ = std::min(2 * pause, kWakePauseMax);
    if (has_news) wake_one(leader);
    if (!co_await kafka->pause(pause) || waiters_.empty() || has_ended()) break;
    const auto topic = co_await caller->state<TopicCache>().find(
        queue_.topic->name, false, executor_.now() + kTopicLookupTimeout);
    if (!topic || has_ended()) continue;
    queue_.topic = *topic;
    start_polls(caller);
  }
  if (kafka != client_) co_return;
  polled_.erase(leader);
  if (polled_.empty() && !is_shut_down_)
    executor_.timers().set(linger_timer_, executor_.now() + kQueueWatchLinger);
}

void QueueWatch::wake_one(std::int32_t leader) {
  if (waiters_.empty()) return;
  waiters_.front()->leader = leader;
  const std::shared_ptr<client::Signal> signal = waiters_.front()->signal;
  waiters_.pop_front();
  signal->notify();
}

void QueueWatch::shut_down() {
  is_shut_down_ = true;
  linger_timer_.cancel();
  if (client_ != nullptr) client_->shut_down();
}

void QueueWatch::disconnect() {
  if (client_ == nullptr) return;
  totals_->connected.erase(place_);
  polled_.clear();
  linger_timer_.cancel();
  std::exchange(client_, nullptr)->shut_down();
}

}  // namespace gateway
