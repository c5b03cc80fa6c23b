// FetchLoop: the part about what is asked for, and what the session at the leader holds of it.
#include <algorithm>
#include <utility>

#include "broker/replication/bucket/downloader.h"
#include "broker/replication/fetch_loop.h"
#include "common/base/mutant.h"

namespace broker {

wire::FetchRequest FetchLoop::build() {
  wire::FetchRequest request;
  if (!options_.source) {
    request.replica_state.replica_id = options_.self.value();
    request.replica_state.replica_epoch = options_.self_epoch().value();
  }
  request.max_wait_ms = static_cast<std::int32_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(options_.wait_max).count());
  request.min_bytes = options_.bytes_min;
  request.max_bytes = options_.response_bytes_max;
  if (downloader_) request.moldau_range_bytes = downloader_->wanted_bytes();
  request.session_id = session_id_;
  asked_in_full_ = session_id_ == 0;
  if (asked_in_full_) {
    request.session_epoch = 0;
    drop_session();
    for (const auto& [key, item] : items_) dirty_.insert(key);
  } else {
    request.session_epoch = session_epoch_;
  }
  add_changed(request);
  add_forgotten(request);
  if (options_.source) address_source(request);
  return request;
}

// Each version of Fetch takes either the names or the IDs.
void FetchLoop::address_source(wire::FetchRequest& request) {
  const auto translate = [this](auto& topics) {
    for (auto& topic : topics) {
      const SourceTopic& there = source_topics_.at(topic.topic_id);
      topic.topic = there.name;
      topic.topic_id = there.id;
    }
  };
  translate(request.topics);
  translate(request.forgotten_topics_data);
  if (!asked_in_full_ || request.topics.empty()) return;
  // The first partition can fill the response. A throttle ends the session each time, and some
  // sources grant none, so each full request begins with another.
  const auto rotate = [](auto& list, std::size_t by) {
    std::ranges::rotate(list, list.begin() + static_cast<std::ptrdiff_t>(by % list.size()));
  };
  const std::size_t turn = full_requests_++;
  rotate(request.topics, turn);
  rotate(request.topics.front().partitions, turn / request.topics.size());
  // No session refers any more to the topics that have left.
  std::erase_if(source_topics_, [this](const auto& each) {
    const auto next = items_.lower_bound({each.first, 0});
    return next == items_.end() || next->first.topic_id != each.first;
  });
  const auto has_left = [this](const auto& each) { return !source_topics_.contains(each.second); };
  std::erase_if(own_by_id_, has_left);
  std::erase_if(own_by_name_, has_left);
}

base::Uuid FetchLoop::own_topic_id(const wire::FetchResponse::FetchableTopicResponse& topic) const {
  if (!options_.source) return topic.topic_id;
  if (topic.topic.empty()) {
    const auto found = own_by_id_.find(topic.topic_id);
    return found == own_by_id_.end() ? base::Uuid{} : found->second;
  }
  const auto found = own_by_name_.find(topic.topic);
  return found == own_by_name_.end() ? base::Uuid{} : found->second;
}

void FetchLoop::tell_all_failed(wire::ErrorCode error, const std::string& why) {
  if (!options_.source) return;
  for (auto& [key, item] : items_) item.follower->on_fetch_failed(error, why);
}

// Where a partition is to be fetched from; nothing while it cannot be.
std::optional<FetchLoop::Sent> FetchLoop::position(Items::iterator at) {
  Item& item = at->second;
  if (item.state != Item::State::kReady) return std::nullopt;
  FollowState state = item.follower->follow_state();
  if (!state.following || state.leader != options_.leader) {
    // Its role has changed; the metadata that changed it comes here too.
    rest(at, "");
    return std::nullopt;
  }
  if (rests_until_committed(at)) return std::nullopt;
  item.throttled = state.throttled;
  if (item.throttled && hold_back(at)) return std::nullopt;
  // Copied before this loop began, or before a break, and not durable yet.
  while (state.fetch_offset < state.end && !MUTANT("repl-fetches-before-flush")) {
    wait_for_flush(at, /*before_fetch=*/false);
    if (item.state != Item::State::kReady) return std::nullopt;
    // The flush has ended since we looked: what was held then says nothing of the records since.
    state = item.follower->follow_state();
    if (!state.following || state.leader != options_.leader) {
      rest(at, "");
      return std::nullopt;
    }
  }
  // Nothing else announces that the start has become durable or a gap was filled, so the next
  // request looks again.
  if (state.start_is_pending || state.has_gap) dirty_.insert(at->first);
  return Sent{
      .leader_epoch = state.leader_epoch.value(),
      .fetch_offset = state.end.value(),
      .last_fetched_epoch = state.last_fetched_epoch.value_or(base::LeaderEpoch(-1)).value(),
      .log_start = options_.source ? -1 : state.log_start.value(),
      .wants_one_batch = state.full || state.wants_one_batch,
      .has_gap = state.has_gap,
      .terms = state.terms,
      .epoch_end = state.epoch_end.end.value(),
      .ended_epoch = state.epoch_end.leader_epoch.value(),
      .high_watermark =
          item.has_consumers && item.has_consumers() ? item.heard_high_watermark : INT64_MAX};
}

void FetchLoop::add_changed(wire::FetchRequest& request) {
  auto next = dirty_.lower_bound(std::exchange(next_dirty_, {}));
  if (next == dirty_.end() || dirty_.size() <= options_.request_partitions_max)
    next = dirty_.begin();
  for (std::size_t count = 0; next != dirty_.end();) {
    const FollowKey key = *next;
    if (++count > options_.request_partitions_max) {
      next_dirty_ = key;
      return;
    }
    next = dirty_.erase(next);
    const auto at = items_.find(key);
    if (at == items_.end()) continue;
    const auto now = position(at);
    if (!now) {
      forget(at);
      continue;
    }
    forgotten_.erase(key);
    if (at->second.sent == now) continue;
    if (!at->second.sent) ++in_session_;
    at->second.sent = now;
    if (request.topics.empty() || request.topics.back().topic_id != key.topic_id) {
      request.topics.emplace_back().topic_id = key.topic_id;
    }
    auto& out = request.topics.back().partitions.emplace_back();
    out.partition = key.partition;
    out.current_leader_epoch = now->leader_epoch;
    out.fetch_offset = now->fetch_offset;
    out.last_fetched_epoch = now->last_fetched_epoch;
    out.log_start_offset = now->log_start;
    out.partition_max_bytes = now->wants_one_batch ? 1 : options_.partition_bytes_max;
    if (options_.source) continue;
    out.high_watermark = now->high_watermark;
    out.moldau_generation = now->terms.generation;
    out.moldau_stamp = now->terms.stamp;
    out.moldau_has_gap = now->has_gap;
    out.moldau_epoch_end = now->epoch_end;
    out.moldau_ended_epoch = now->ended_epoch;
  }
}

void FetchLoop::add_forgotten(wire::FetchRequest& request) {
  for (auto room = options_.request_partitions_max; room > 0 && !forgotten_.empty(); --room) {
    const FollowKey key = forgotten_.extract(forgotten_.begin()).value();
    auto& topics = request.forgotten_topics_data;
    if (topics.empty() || topics.back().topic_id != key.topic_id) {
      topics.emplace_back().topic_id = key.topic_id;
    }
    topics.back().partitions.push_back(key.partition);
  }
}

void FetchLoop::forget(Items::iterator at) {
  if (!at->second.sent) return;
  at->second.sent.reset();
  --in_session_;
  // The answer that is under way may begin a session that holds it.
  const bool begins = phase_ == Phase::kAsking && !MUTANT("repl-keeps-what-it-gave-up");
  if (session_id_ != 0 || begins) forgotten_.insert(at->first);
}

void FetchLoop::drop_session() {
  session_id_ = 0;
  session_epoch_ = 0;
  forgotten_.clear();
  in_session_ = 0;
  for (auto& [key, item] : items_) item.sent.reset();
}

}  // namespace broker
