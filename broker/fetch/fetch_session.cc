#include "broker/fetch/fetch_session.h"

#include <algorithm>
#include <utility>

#include "common/base/mutant.h"

namespace broker {
namespace {

constexpr std::int32_t kInitialEpoch = 0;
constexpr std::int32_t kFinalEpoch = -1;
// As long as Kafka spares a session by default.
constexpr base::Duration kIdleFor = std::chrono::minutes(2);

// No topic has a longer name.
constexpr std::size_t kNameBytesMax = 249;
// What a shared name takes beside its text.
constexpr std::size_t kNameOverheadBytes = 64;

bool has_impossible_name(const wire::FetchRequest& request) {
  return std::ranges::any_of(request.topics,
                             [](const auto& topic) { return topic.topic.size() > kNameBytesMax; });
}

// Each target may have come with a request of its own, and so with its own copy of the name.
std::size_t bytes_of(const FetchKey& key) {
  const std::size_t name_bytes = key.topic.text().size();
  return kFetchTargetBytes + (key.topic_id.is_zero() ? kNameOverheadBytes + name_bytes : 0);
}

template <class Topic>
FetchKey key_of(const Topic& topic, bool by_id) {
  return by_id ? FetchKey{.topic_id = topic.topic_id} : FetchKey{.topic = FetchName(topic.topic)};
}

// What a session for the request takes at most, so that none is built in vain.
std::size_t session_bytes_max(const wire::FetchRequest& request, bool by_id) {
  // A hash table doubles, and starts with a few buckets.
  constexpr std::size_t kBucketBytesPerTarget = 3 * sizeof(void*);
  std::size_t bytes = sizeof(FetchSession) + 16 * sizeof(void*);
  for (const auto& topic : request.topics) {
    bytes += topic.partitions.size() * (bytes_of(key_of(topic, by_id)) + kBucketBytesPerTarget);
  }
  return bytes;
}

// Visits every partition of a request as a target.
template <class Visit>
void each_target(const wire::FetchRequest& request, bool by_id, Visit visit) {
  for (const auto& topic : request.topics) {
    const FetchKey key = key_of(topic, by_id);
    for (const auto& partition : topic.partitions) {
      FetchTarget target{.key = key};
      target.key.partition = partition.partition;
      target.fetch_offset = partition.fetch_offset;
      target.leader_epoch = partition.current_leader_epoch;
      target.last_fetched_epoch = partition.last_fetched_epoch;
      target.bytes_max = partition.partition_max_bytes;
      target.log_start = partition.log_start_offset;
      target.generation = partition.moldau_generation;
      target.stamp = partition.moldau_stamp;
      target.has_gap = partition.moldau_has_gap;
      target.epoch_end = partition.moldau_epoch_end;
      target.ended_epoch = partition.moldau_ended_epoch;
      target.known_high_watermark = partition.high_watermark;
      visit(std::move(target));
    }
  }
}

}  // namespace

std::size_t FetchSession::KeyHash::operator()(const FetchKey& key) const {
  const std::size_t topic =
      key.topic_id.high ^ (key.topic_id.low * 31) ^ std::hash<std::string_view>{}(key.topic.text());
  return topic * 0x9e3779b97f4a7c15ULL + static_cast<std::size_t>(key.partition);
}

void FetchSession::put(FetchTarget target) {
  auto found = index_.find(target.key);
  if (found == index_.end()) {
    FetchKey key = target.key;
    target_bytes_ += bytes_of(key);
    targets_.push_back(std::move(target));
    index_.emplace(std::move(key), std::prev(targets_.end()));
    return;
  }
  FetchTarget& kept = *found->second;
  if (kept.is_quiet) wake(kept.key);
  // A follower takes no high watermark from a response after which it compares or truncates its
  // log.
  if ((target.epoch_end != kept.epoch_end || target.leader_epoch != kept.leader_epoch ||
       target.fetch_offset < kept.fetch_offset) &&
      !MUTANT("session-tells-watermark-once")) {
    kept.told = false;
  }
  kept.fetch_offset = target.fetch_offset;
  kept.leader_epoch = target.leader_epoch;
  kept.last_fetched_epoch = target.last_fetched_epoch;
  kept.bytes_max = target.bytes_max;
  kept.log_start = target.log_start;
  kept.generation = target.generation;
  kept.stamp = target.stamp;
  kept.has_gap = target.has_gap;
  kept.epoch_end = target.epoch_end;
  kept.ended_epoch = target.ended_epoch;
  kept.known_high_watermark = target.known_high_watermark;
}

void FetchSession::forget(const FetchKey& key) {
  auto found = index_.find(key);
  if (found == index_.end()) return;
  target_bytes_ -= bytes_of(key);
  (found->second->is_quiet ? quiet_ : targets_).erase(found->second);
  index_.erase(found);
}

// The index keeps its buckets when targets are forgotten.
std::size_t FetchSession::size_bytes() const {
  return sizeof(FetchSession) + target_bytes_ + index_.bucket_count() * sizeof(void*);
}

void FetchSession::move_to_back(const FetchKey& key) {
  auto found = index_.find(key);
  if (found == index_.end() || found->second->is_quiet) return;
  targets_.splice(targets_.end(), targets_, found->second);
}

void FetchSession::make_quiet(const FetchKey& key) {
  auto found = index_.find(key);
  if (found == index_.end() || std::exchange(found->second->is_quiet, true)) return;
  quiet_.splice(quiet_.end(), targets_, found->second);
}

FetchTarget* FetchSession::wake(const FetchKey& key) {
  auto found = index_.find(key);
  if (found == index_.end() || !std::exchange(found->second->is_quiet, false)) return nullptr;
  targets_.splice(targets_.end(), quiet_, found->second);
  return &*found->second;
}

void FetchSession::wake_all() {
  for (FetchTarget& target : quiet_) target.is_quiet = false;
  targets_.splice(targets_.end(), quiet_);
}

FetchPlan FetchSessions::begin(const wire::FetchRequest& request, std::int16_t version,
                               base::Instant now, bool is_follower) {
  const bool by_id = version >= 13;
  if (request.session_epoch != kInitialEpoch && request.session_epoch != kFinalEpoch) {
    return go_on(request, by_id, now);
  }
  drop(request.session_id);
  FetchPlan plan;
  if (request.session_epoch == kInitialEpoch) plan.session = open(request, by_id, is_follower, now);
  if (plan.session == nullptr) {
    each_target(request, by_id,
                [&](FetchTarget target) { plan.targets.push_back(std::move(target)); });
  }
  return plan;
}

// Drops other sessions only if that makes enough room.
bool FetchSessions::make_room(Room wanted, const FetchSession& owner, base::Instant now) {
  Room needed{sessions_.size() + wanted.sessions, bytes_ + wanted.bytes};
  const auto fits = [&] { return needed.sessions <= sessions_max_ && needed.bytes <= bytes_max_; };
  std::vector<std::int32_t> dropped;
  for (auto id = recency_.begin(); id != recency_.end() && !fits(); ++id) {
    const FetchSession& other = *sessions_.at(*id);
    const bool is_idle = now - other.used_at_ >= kIdleFor;
    if (!is_idle && !owner.is_follower_) break;
    if (!is_idle && other.is_follower_) continue;
    dropped.push_back(*id);
    --needed.sessions;
    needed.bytes -= other.size_bytes();
  }
  if (!fits()) return false;
  for (const std::int32_t id : dropped) drop(id);
  return true;
}

std::shared_ptr<FetchSession> FetchSessions::open(const wire::FetchRequest& request, bool by_id,
                                                  bool is_follower, base::Instant now) {
  if (has_impossible_name(request)) return nullptr;
  auto session = std::make_shared<FetchSession>();
  session->by_id_ = by_id;
  session->is_follower_ = is_follower;
  session->used_at_ = now;
  if (!make_room({.sessions = 1, .bytes = session_bytes_max(request, by_id)}, *session, now))
    return nullptr;
  each_target(request, by_id, [&](FetchTarget target) { session->put(std::move(target)); });
  do {
    session->id_ = static_cast<std::int32_t>(random_.below(0x7fffffff)) + 1;
  } while (sessions_.contains(session->id_));
  session->recency_ = recency_.insert(recency_.end(), session->id_);
  sessions_.emplace(session->id_, session);
  bytes_ += session->size_bytes();
  return session;
}

FetchPlan FetchSessions::go_on(const wire::FetchRequest& request, bool by_id, base::Instant now) {
  FetchPlan plan;
  auto found = sessions_.find(request.session_id);
  if (found == sessions_.end()) {
    plan.error = wire::ErrorCode::kFetchSessionIdNotFound;
    return plan;
  }
  auto& session = *found->second;
  if (request.session_epoch != session.next_epoch_) {
    plan.error = wire::ErrorCode::kInvalidFetchSessionEpoch;
    return plan;
  }
  if (by_id != session.by_id_) {
    plan.error = wire::ErrorCode::kFetchSessionTopicIdError;
    return plan;
  }
  // After INT32_MAX comes 1: 0 and -1 mean something else.
  session.next_epoch_ = session.next_epoch_ == 0x7fffffff ? 1 : session.next_epoch_ + 1;
  recency_.splice(recency_.end(), recency_, session.recency_);
  session.used_at_ = now;
  bytes_ -= session.size_bytes();
  for (const auto& topic : request.forgotten_topics_data) {
    if (topic.topic.size() > kNameBytesMax) continue;
    FetchKey key = key_of(topic, by_id);
    for (const std::int32_t partition : topic.partitions) {
      key.partition = partition;
      session.forget(key);
    }
  }
  const bool may_keep = !has_impossible_name(request);
  if (may_keep)
    each_target(request, by_id, [&](FetchTarget target) { session.put(std::move(target)); });
  bytes_ += session.size_bytes();
  if (!may_keep || !make_room({}, session, now)) {
    // The client starts again with a full request.
    drop(request.session_id);
    plan.error = wire::ErrorCode::kFetchSessionIdNotFound;
    return plan;
  }
  plan.session = found->second;
  plan.incremental = true;
  return plan;
}

void FetchSessions::drop(std::int32_t id) {
  auto found = sessions_.find(id);
  if (found == sessions_.end()) return;
  bytes_ -= found->second->size_bytes();
  recency_.erase(found->second->recency_);
  sessions_.erase(found);
}

}  // namespace broker
