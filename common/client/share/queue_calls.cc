#include "common/client/share/queue_calls.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <utility>

#include "common/base/level.h"
#include "common/wire/msg/moldau_share_acknowledge_request.h"
#include "common/wire/msg/moldau_share_acknowledge_response.h"
#include "common/wire/msg/moldau_share_receive_request.h"
#include "common/wire/msg/moldau_share_subscribe_request.h"
#include "common/wire/msg/moldau_share_subscribe_response.h"

namespace client {
namespace {

// A leader that is silent for this long is given up. By default it answers within 5 s even if it
// cannot write the group's state.
constexpr std::chrono::seconds kQueueCallTimeout{8};
constexpr std::int16_t kReadsExistingSince = 1;

// Brokers do not list the APIs for queues, so only the feature version tells what one understands.
Try<void> check_loss_level(const Connection& connection, const Queue& queue,
                           const std::string& what) {
  for (const auto& feature : connection.capabilities().supported_features) {
    if (feature.name != base::kLevelFeature || feature.max_version >= base::kLossLevel) continue;
    return std::unexpected(refusal("group " + queue.group, wire::ErrorCode::kUnsupportedVersion,
                                   what + " needs feature version " +
                                       std::to_string(base::kLossLevel) +
                                       ", and the broker runs an earlier release"));
  }
  return {};
}

// The state of one call of acknowledge().
class Acknowledger {
 public:
  Acknowledger(Client& client, Queue queue, std::vector<HeldRange> ranges,
               AcknowledgeDetails details)
      : client_(client),
        queue_(std::move(queue)),
        ranges_(std::move(ranges)),
        details_(std::move(details)),
        open_(ranges_.size()) {
    done_.results.resize(ranges_.size());
    std::iota(open_.begin(), open_.end(), std::size_t{0});
  }

  io::Task<Acknowledged> run(base::Instant until) {
    for (Retry retry(client_, client_.now(), until);;) {
      failure_.reset();
      co_await attempt(until);
      if (!failure_) break;
      if (!co_await retry.after(*failure_)) break;  // Each open range keeps its latest error.
      const Try<void> refreshed = co_await refresh(until);
      if (refreshed) continue;
      for (const std::size_t index : open_) done_.results[index] = refreshed;
      break;
    }
    co_return std::move(done_);
  }

 private:
  struct Call {
    std::vector<std::size_t> indexes;
    std::shared_ptr<Exchange> exchange;
  };
  using CallKey = std::pair<std::int32_t, base::Uuid>;  // It has the leader and the holder.

  io::Task<void> attempt(base::Instant until) {
    std::map<CallKey, Call> calls;
    for (const std::size_t index : std::exchange(open_, {})) {
      const HeldRange& range = ranges_[index];
      calls[{queue_.topic->leader_of(range.partition), range.holder}].indexes.push_back(index);
    }
    std::map<std::int32_t, Try<std::shared_ptr<Connection>>> connections;
    for (auto& [key, call] : calls) {
      const std::int32_t leader = key.first;
      if (leader < 0) {
        for (const std::size_t index : call.indexes)
          settle(index, refusal(name_of(index), wire::ErrorCode::kLeaderNotAvailable));
        continue;
      }
      if (!connections.contains(leader)) {
        auto opened = co_await connect(leader, until);
        connections.emplace(leader, std::move(opened));
      }
      if (const auto& connection = connections.at(leader)) {
        // A deadline ends the connection, which other callers may share, so it is never short.
        call.exchange = Exchange::start(*connection, request_for(call), {},
                                        {.deadline = client_.now() + kQueueCallTimeout});
      } else {
        for (const std::size_t index : call.indexes) settle(index, connection.error());
      }
    }
    for (const auto& [key, call] : calls) {
      if (call.exchange == nullptr) continue;
      co_await client_.finished(call.exchange);
      read_response(call);
    }
  }

  io::Task<Try<std::shared_ptr<Connection>>> connect(std::int32_t leader, base::Instant until) {
    auto opened = co_await client_.connect(Target::broker_id(leader), until);
    const auto has_detail = [](const HeldRange& range) {
      return range.type >= Acknowledgement::kReleaseAfterDelay;
    };
    if (!opened || std::ranges::none_of(ranges_, has_detail)) co_return opened;
    const Try<void> good = check_loss_level(**opened, queue_, "a delay or a reason");
    if (!good) co_return std::unexpected(good.error());
    co_return opened;
  }

  wire::MoldauShareAcknowledgeRequest request_for(const Call& call) const {
    wire::MoldauShareAcknowledgeRequest request{
        .group_id = queue_.group,
        .holder_id = ranges_[call.indexes.front()].holder,
        .lock_duration_ms = static_cast<std::int32_t>(details_.lock.count()),
        .topics = {{.topic_id = queue_.topic->id}}};
    request.delay_ms = static_cast<std::int32_t>(details_.delay.count());
    request.reason = details_.reason;
    auto& partitions = request.topics.front().partitions;
    for (const std::size_t index : call.indexes) {
      const HeldRange& range = ranges_[index];
      // Each entry has a result of its own, so a partition gets one for each range.
      partitions.push_back({.partition_index = range.partition,
                            .acknowledgement_batches = {
                                {range.first, range.last, {std::to_underlying(range.type)}}}});
    }
    return request;
  }

  void read_response(const Call& call) {
    using enum wire::ErrorCode;
    auto reply = call.exchange->take<wire::MoldauShareAcknowledgeResponse>();
    if (reply && reply->body.error_code != kNone) {
      reply = std::unexpected(
          refusal("group " + queue_.group, reply->body.error_code, reply->body.error_message));
    }
    if (reply && (reply->body.responses.size() != 1 ||
                  reply->body.responses.front().partitions.size() != call.indexes.size())) {
      reply = std::unexpected(call.exchange->connection()->fail_as_malformed(
          "results of acknowledgements are missing"));
    }
    if (!reply) {
      for (const std::size_t index : call.indexes) settle(index, reply.error());
      return;
    }
    for (std::size_t at = 0; at < call.indexes.size(); ++at) {
      const std::size_t index = call.indexes[at];
      const auto& data = reply->body.responses.front().partitions[at];
      if (data.error_code == kNone) {
        done_.results[index] = {};
        done_.lock = std::chrono::milliseconds(reply->body.acquisition_lock_timeout_ms);
      } else {
        settle(index, refusal(name_of(index), data.error_code, data.error_message));
      }
    }
  }

  // Keeps the error, and leaves the range open if another attempt may succeed.
  void settle(std::size_t index, const Error& error) {
    done_.results[index] = std::unexpected(error);
    if (!error.retriable) return;
    open_.push_back(index);
    failure_ = error;
  }

  // Fails only if the queue's topic is gone or must not be read.
  io::Task<Try<void>> refresh(base::Instant until) {
    auto fresh = co_await client_.try_topic(queue_.topic->name, false,
                                            std::max(until, client_.now() + kConnectTimeout));
    if (!fresh) co_return fresh.error().retriable ? Try<void>() : std::unexpected(fresh.error());
    if (fresh->id != queue_.topic->id) {
      co_return std::unexpected(refusal("topic " + fresh->name,
                                        wire::ErrorCode::kUnknownTopicOrPartition,
                                        "it has been deleted and created again"));
    }
    queue_.topic = std::make_shared<const TopicInfo>(std::move(*fresh));
    co_return Try<void>();
  }

  std::string name_of(std::size_t index) const {
    return partition_name(queue_.topic->name, ranges_[index].partition);
  }

  Client& client_;
  Queue queue_;
  const std::vector<HeldRange> ranges_;
  const AcknowledgeDetails details_;
  std::vector<std::size_t> open_;  // The next attempt sends these ranges.
  std::optional<Error> failure_;   // It is a retriable error of the current attempt.
  Acknowledged done_;
};

}  // namespace

io::Task<Try<void>> try_subscribe(Client& client, Queue queue, base::Instant until,
                                  bool reads_existing) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - client.now());
  wire::MoldauShareSubscribeRequest request{.group_id = queue.group,
                                            .topic_name = queue.topic->name,
                                            .timeout_ms = Client::leave_time_to_answer(left),
                                            .reads_existing = reads_existing};
  // A broker closes the connection at a version that it does not know.
  const Versions versions{.max = reads_existing ? kReadsExistingSince : std::int16_t{0}};
  const Target coordinator = Target::coordinator(queue.group);
  if (reads_existing) {
    const auto opened = co_await client.connect(coordinator, until, Lane::kGroup);
    if (!opened) co_return std::unexpected(opened.error());
    if (auto good = check_loss_level(**opened, queue, "asking for the existing records"); !good)
      co_return good;
  }
  const auto reply = co_await client.try_call<wire::MoldauShareSubscribeResponse>(
      coordinator, std::move(request), until, versions, Lane::kGroup);
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->body.error_code == wire::ErrorCode::kNone) co_return Try<void>();
  const bool is_about_topic = reply->body.error_code == wire::ErrorCode::kUnknownTopicOrPartition ||
                              reply->body.error_code == wire::ErrorCode::kTopicAuthorizationFailed;
  Error error = refusal(is_about_topic ? "topic " + queue.topic->name : "group " + queue.group,
                        reply->body.error_code, reply->body.error_message);
  client.forget_after(coordinator, error);
  co_return std::unexpected(std::move(error));
}

io::Task<Try<Reply<wire::MoldauShareReceiveResponse>>> try_receive(Client& client, Queue queue,
                                                                   QueueReceive receive) {
  wire::MoldauShareReceiveRequest request{
      .group_id = queue.group,
      .holder_id = receive.holder,
      .max_wait_ms = static_cast<std::int32_t>(receive.wait.count()),
      .max_bytes = receive.bytes_max,
      .max_records = receive.records_max,
      .lock_duration_ms = static_cast<std::int32_t>(receive.lock.count()),
      .topics = {{.topic_id = queue.topic->id, .partitions = std::move(receive.partitions)}}};
  auto reply = co_await client.try_call<wire::MoldauShareReceiveResponse>(
      Target::broker_id(receive.leader), std::move(request),
      client.now() + receive.wait + kQueueCallTimeout);
  if (!reply || reply->body.error_code == wire::ErrorCode::kNone) co_return reply;
  co_return std::unexpected(
      refusal("group " + queue.group, reply->body.error_code, reply->body.error_message));
}

io::Task<Acknowledged> acknowledge(Client& client, Queue queue, std::vector<HeldRange> ranges,
                                   AcknowledgeDetails details, base::Instant until) {
  Acknowledger acknowledger(client, std::move(queue), std::move(ranges), std::move(details));
  co_return co_await acknowledger.run(until);
}

}  // namespace client
