#include "tests/sim/cluster/share/share_clients.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "common/wire/msg/moldau_share_acknowledge_request.h"
#include "common/wire/msg/moldau_share_acknowledge_response.h"
#include "common/wire/msg/moldau_share_receive_request.h"
#include "common/wire/msg/moldau_share_receive_response.h"
#include "common/wire/msg/moldau_share_subscribe_request.h"
#include "common/wire/msg/moldau_share_subscribe_response.h"
#include "common/wire/msg/share_acknowledge_request.h"
#include "common/wire/msg/share_acknowledge_response.h"
#include "common/wire/msg/share_fetch_request.h"
#include "common/wire/msg/share_fetch_response.h"
#include "common/wire/msg/share_group_heartbeat_request.h"
#include "common/wire/msg/share_group_heartbeat_response.h"

namespace sim {

using std::chrono::milliseconds;
using wire::ErrorCode;

namespace {

// Records whose values are multiples of these are never accepted.
constexpr Value kPoisonEvery = 23;
constexpr Value kRejectedEvery = 19;

auto& partition_entry(auto& topic, std::int32_t index) {
  for (auto& each : topic.partitions) {
    if (each.partition_index == index) return each;
  }
  topic.partitions.emplace_back().partition_index = index;
  return topic.partitions.back();
}

}  // namespace

ShareSubscription::ShareSubscription(Cluster& cluster, const Queue& queue, const std::string& name,
                                     bool is_member)
    : Keeper(cluster.facts, name + " heartbeats", cluster.broker_hosts(), 0),
      queue_(queue),
      is_member_(is_member) {}

void ShareSubscription::ask() {
  if (!is_stopped_) is_member_ ? heartbeat() : subscribe();
}

void ShareSubscription::heartbeat() {
  wire::ShareGroupHeartbeatRequest request{
      .group_id = queue_.group, .member_id = name_, .member_epoch = member_epoch_};
  if (member_epoch_ == 0) request.subscribed_topic_names.emplace().push_back(queue_.topic);
  client_.call<wire::ShareGroupHeartbeatResponse>(request, 1, [this](const auto* response) {
    const ErrorCode error = response != nullptr ? response->error_code : ErrorCode::kNone;
    if (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kFencedMemberEpoch) {
      member_epoch_ = 0;
      partitions_.clear();
      return soon([this] { ask(); });
    }
    if (went_wrong(response != nullptr, error)) return;
    if (response->member_epoch < std::max(member_epoch_, 1)) {
      return facts_.wrong("the member epoch of " + name_ + " has fallen");
    }
    member_epoch_ = response->member_epoch;
    if (response->assignment) {
      partitions_.clear();
      for (const auto& topic : response->assignment->topic_partitions) {
        partitions_.insert(topic.partitions.begin(), topic.partitions.end());
      }
    }
    facts_.world.after(milliseconds(response->heartbeat_interval_ms), [this] { ask(); });
  });
}

void ShareSubscription::subscribe() {
  const wire::MoldauShareSubscribeRequest request{
      .group_id = queue_.group, .topic_name = queue_.topic, .timeout_ms = 1'000};
  client_.call<wire::MoldauShareSubscribeResponse>(request, 0, [this](const auto* response) {
    if (went_wrong(response != nullptr, response ? response->error_code : ErrorCode::kNone)) return;
    for (std::int32_t i = 0; i < response->partition_count; ++i) partitions_.insert(i);
    facts_.world.after(milliseconds(random_.between(500, 5'000)), [this] { ask(); });
  });
}

ShareWorker::ShareWorker(Cluster& cluster, const Queue& queue, ShareLedger& ledger,
                         const std::string& name, bool is_member)
    : cluster_(cluster),
      queue_(queue),
      ledger_(ledger),
      name_(name),
      random_(cluster.world.random(name)),
      subscription_(cluster, queue, name, is_member),
      client_(cluster.world, cluster.facts.network, name) {}

void ShareWorker::start() {
  subscription_.start_for(queue_.group);
  turn_to_any_broker();
  step_soon();
}

void ShareWorker::stop() {
  is_stopped_ = true;
  subscription_.stop();
}

void ShareWorker::step_soon() {
  const bool overstays = !is_reliable && !held_.empty() && random_.chance(1, 40);
  const base::Duration pause = overstays ? queue_.lock + milliseconds(random_.between(-200, 200))
                                         : cluster_.facts.think(random_, 500, 20'000);
  cluster_.world.after(pause, [this] { step(); });
}

void ShareWorker::turn_to_any_broker() {
  client_.drop();
  client_.aim(cluster_.brokers[random_.below(cluster_.brokers.size())]->host());
  session_epoch_ = 0;
  // Locks without a session are also valid at the next leader.
  if (subscription_.is_member()) held_.clear();
}

void ShareWorker::step() {
  if (is_stopped_) return client_.drop();
  const bool moves = held_.empty() ? random_.chance(1, 8) : !is_reliable && random_.chance(1, 30);
  if (moves) turn_to_any_broker();
  if (held_.empty() && subscription_.partitions().empty()) {
    return cluster_.world.after(milliseconds(100), [this] { step(); });
  }
  if (!subscription_.is_member()) {
    if (held_.empty()) return receive();
    return acknowledge<wire::MoldauShareAcknowledgeResponse>(
        wire::MoldauShareAcknowledgeRequest{
            .group_id = queue_.group,
            .holder_id = holder_id_,
            .delay_ms = static_cast<std::int32_t>(queue_.release_delay.count()),
            .reason = queue_.reason},
        0);
  }
  if (held_.empty() || random_.chance(2, 3)) return share_fetch();
  acknowledge<wire::ShareAcknowledgeResponse>(
      wire::ShareAcknowledgeRequest{.group_id = queue_.group,
                                    .member_id = name_,
                                    .share_session_epoch = session_epoch_++,
                                    .is_renew_ack = true},
      2);
}

AckType ShareWorker::decide(const Delivery& delivery) {
  const bool has_options = !subscription_.is_member();
  if (delivery.value % kPoisonEvery == 0) {
    return has_options && queue_.release_delay.count() > 0 ? AckType::kReleaseWithDelay
                                                           : AckType::kRelease;
  }
  if (delivery.value % kRejectedEvery == 0) {
    return has_options && !queue_.reason.empty() ? AckType::kRejectWithReason : AckType::kReject;
  }
  return !is_reliable && random_.chance(1, 10) ? AckType::kRelease : AckType::kAccept;
}

template <class Topic>
void ShareWorker::begin(Topic& topic, bool may_renew) {
  asked_ = {.at = cluster_.world.now()};
  for (std::int32_t i = 0; i < queue_.partitions; ++i) {
    asked_.leaderships.push_back(ledger_.leadership_of(client_.target(), i));
  }
  topic.topic_id = queue_.topic_id;
  if constexpr (requires { topic.partitions[0].acknowledgement_batches; }) {
    std::ranges::sort(held_, {}, &Delivery::offset);
    for (const Delivery& each : std::exchange(held_, {})) {
      if (!is_reliable && random_.chance(1, 100)) continue;
      const AckType type = may_renew && random_.chance(1, 10) ? AckType::kRenew : decide(each);
      ledger_.acknowledging(each, type);
      asked_.acknowledgements.push_back({each, type});
      auto& batches = partition_entry(topic, each.partition).acknowledgement_batches;
      if (batches.empty() || batches.back().last_offset + 1 != each.offset) {
        batches.emplace_back().first_offset = each.offset;
      }
      batches.back().last_offset = each.offset;
      batches.back().acknowledge_types.push_back(static_cast<std::int8_t>(type));
    }
  }
}

void ShareWorker::share_fetch() {
  const auto records_max = static_cast<std::int32_t>(random_.between(1, 40));
  wire::ShareFetchRequest request{
      .group_id = queue_.group,
      .member_id = name_,
      .share_session_epoch = session_epoch_++,
      .max_wait_ms = static_cast<std::int32_t>(random_.between(0, 400)),
      .min_bytes = 1,
      .max_bytes = static_cast<std::int32_t>(random_.between(100, 9'000)),
      .max_records = records_max,
      .batch_size = records_max,
      .share_acquire_mode = static_cast<std::int8_t>(random_.below(2))};
  auto& topic = request.topics.emplace_back();
  begin(topic, /*may_renew=*/false);
  for (const std::int32_t index : subscription_.partitions()) partition_entry(topic, index);
  client_.call<wire::ShareFetchResponse>(request, 2, [this](const auto* response) {
    if (is_answered(response)) take_all(*response);
    step_soon();
  });
}

void ShareWorker::receive() {
  holder_id_ = base::Uuid::random(random_);
  wire::MoldauShareReceiveRequest request{
      .group_id = queue_.group,
      .holder_id = holder_id_,
      .max_wait_ms = static_cast<std::int32_t>(random_.between(0, 400)),
      .max_bytes = 9'000,
      .max_records = static_cast<std::int32_t>(random_.between(0, 30))};
  auto& topic = request.topics.emplace_back();
  begin(topic, /*may_renew=*/false);
  topic.partitions = {subscription_.partitions().begin(), subscription_.partitions().end()};
  client_.call<wire::MoldauShareReceiveResponse>(request, 0, [this](const auto* response) {
    if (is_answered(response)) take_all(*response);
    step_soon();
  });
}

template <class Response, class Request>
void ShareWorker::acknowledge(Request request, std::int16_t version) {
  begin(request.topics.emplace_back(), /*may_renew=*/true);
  client_.call<Response>(request, version, [this](const Response* response) {
    if (is_answered(response)) {
      for (const auto& topic : response->responses) {
        for (const auto& data : topic.partitions)
          take_result(data.partition_index, data.error_code);
      }
    }
    step_soon();
  });
}

bool ShareWorker::is_answered(const auto* response) {
  if (response == nullptr || response->error_code != ErrorCode::kNone) {
    if (response != nullptr) expect_usual(response->error_code, "a request");
    turn_to_any_broker();
    return false;
  }
  for (const Sent& each : asked_.acknowledgements) ledger_.held(each.delivery, asked_.at);
  return true;
}

void ShareWorker::take_all(const auto& response) {
  std::size_t failures = 0;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      if constexpr (requires { data.acknowledge_error_code; }) {
        take_result(data.partition_index, data.acknowledge_error_code);
      }
      expect_usual(data.error_code, "a fetch");
      failures += data.error_code != ErrorCode::kNone ? 1 : 0;
      take_records(data);
    }
  }
  if (held_.empty() && failures >= subscription_.partitions().size()) turn_to_any_broker();
}

void ShareWorker::take_result(std::int32_t partition, ErrorCode error) {
  // A leader that has lost a lock may not know the offset at all.
  if (error != ErrorCode::kInvalidRequest) expect_usual(error, "an acknowledgement");
  for (const Sent& each : asked_.acknowledgements) {
    if (each.delivery.partition != partition || error != ErrorCode::kNone) continue;
    ledger_.acknowledged(each.delivery, each.type, asked_.at);
    if (each.type == AckType::kRenew) held_.push_back(each.delivery);
  }
}

void ShareWorker::take_records(const auto& data) {
  std::map<std::int64_t, Value> values;
  for (const Polled& each : parse_records(cluster_.facts, data.records)) {
    values[each.offset] = each.value;
  }
  for (const auto& range : data.acquired_records) {
    for (std::int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
      if (!values.contains(offset)) return cluster_.facts.wrong(name_ + " holds a record it lacks");
      std::erase_if(held_, [&](const Delivery& each) {
        return each.partition == data.partition_index && each.offset == offset;
      });
      held_.push_back(
          {.partition = data.partition_index,
           .offset = offset,
           .value = values[offset],
           .count = range.delivery_count,
           .asked_at = asked_.at,
           .leadership = asked_.leaderships.at(static_cast<std::size_t>(data.partition_index)),
           .has_stored_lock = !subscription_.is_member()});
      ledger_.delivered(held_.back());
    }
  }
}

// Java's share consumer throws at the application on most other errors.
void ShareWorker::expect_usual(ErrorCode error, const char* what) {
  using enum ErrorCode;
  constexpr ErrorCode kUsual[] = {kNone,
                                  kNotLeaderOrFollower,
                                  kFencedLeaderEpoch,
                                  kUnknownTopicOrPartition,
                                  kUnknownTopicId,
                                  kCoordinatorNotAvailable,
                                  kKafkaStorageError,
                                  kInvalidRecordState,
                                  kShareSessionNotFound,
                                  kInvalidShareSessionEpoch};
  if (std::ranges::count(kUsual, error) > 0) return;
  cluster_.facts.wrong(name_ + ": " + what + " failed with " + std::string(wire::name(error)));
}

bool SlowWorker::take(std::int64_t offset) {
  const wire::MoldauShareReceiveRequest request{.group_id = queue_.group,
                                                .holder_id = id_,
                                                .max_records = 1,
                                                .lock_duration_ms = 3'600'000,
                                                .topics = {{queue_.topic_id, {0}}}};
  return admin_.insist<wire::MoldauShareReceiveResponse>(
      request, 0, [offset](const auto& response) {
        if (response.responses.empty()) return false;
        const auto& acquired = response.responses[0].partitions.at(0).acquired_records;
        return !acquired.empty() && acquired[0].first_offset == offset;
      });
}

bool SlowWorker::release(std::int64_t offset) {
  wire::MoldauShareAcknowledgeRequest request{.group_id = queue_.group, .holder_id = id_};
  request.topics.push_back(
      {queue_.topic_id, {{0, {{offset, offset, {std::to_underlying(AckType::kRelease)}}}}}});
  return admin_.insist<wire::MoldauShareAcknowledgeResponse>(request, 0, [](const auto& response) {
    return !response.responses.empty() &&
           response.responses[0].partitions.at(0).error_code == ErrorCode::kNone;
  });
}

}  // namespace sim
