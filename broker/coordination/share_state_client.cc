#include "broker/coordination/share_state_client.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "broker/coordination/gathering.h"
#include "broker/coordination/share_coordinators.h"
#include "broker/coordination/share_state_wire.h"
#include "broker/membership/registrar.h"
#include "broker/share_state/call_queue.h"
#include "broker/share_state/limits.h"
#include "common/base/backoff.h"
#include "common/base/check.h"
#include "common/meta/apply.h"

namespace broker {

// The reactors share this. Each has connections of its own in `lanes`.
struct ShareStateClient::Shared {
  Node& node;
  // A lane has one connection to each broker, on which at most one request is under way.
  std::array<std::unique_ptr<BrokerPeers>, share_state::limits::kConnectionsPerPeerMax> lanes;
  // Only the home executor uses this. The keys have no group.
  std::map<share_state::Key, base::LeaderEpoch> stored_leader_epochs;
};

// Has the calls of one reactor from their start to their result.
class ShareStateClient::OnReactor : public std::enable_shared_from_this<OnReactor> {
 public:
  OnReactor(const std::shared_ptr<Shared>& shared, Reactor& reactor)
      : shared_(shared), node_(shared->node), lanes_(shared->lanes), reactor_(reactor) {}

  io::Executor& executor() const { return reactor_.executor; }
  void call(share_state::Request request, Done done, IsWanted is_wanted);

 private:
  using Operation = share_state::Operation;
  using Result = share_state::Result;
  using Number = share_state::CallQueue::Number;
  struct Call {
    share_state::Request request;
    Done done;
    IsWanted is_wanted;
    base::Instant deadline;
    base::Backoff backoff{std::chrono::milliseconds(5), std::chrono::milliseconds(200)};

    bool is_abandoned() const { return is_wanted && !is_wanted(); }
  };
  struct Peer {
    share_state::CallQueue queue;
    std::array<bool, share_state::limits::kConnectionsPerPeerMax> is_lane_busy{};
  };

  void route_soon(Number number);
  void route_all();
  void route(Number number);
  void on_found(Number number, const CoordinatorPlace& place);
  void send_queued(base::BrokerId broker);
  std::vector<Number> take_request(Peer& peer);
  void on_response(base::BrokerId broker, std::size_t lane, const std::vector<Number>& numbers,
                   std::vector<Result> results);
  void on_result(Number number, Result result);
  bool is_retriable(const Call& call, wire::ErrorCode error) const;
  void report_leader_epoch(const share_state::Request& request, base::LeaderEpoch stored);

  const std::weak_ptr<Shared> shared_;
  Node& node_;
  const decltype(Shared::lanes)& lanes_;
  Reactor& reactor_;
  std::map<Number, Call> calls_;
  Number next_number_ = 0;
  std::vector<Number> unrouted_;
  bool is_routing_ = false;
  std::map<base::BrokerId, Peer> peers_;
};

void ShareStateClient::OnReactor::call(share_state::Request request, Done done,
                                       IsWanted is_wanted) {
  const std::chrono::milliseconds timeout(node_.config.share_state_write_timeout_ms);
  calls_.emplace(next_number_, Call{.request = std::move(request),
                                    .done = std::move(done),
                                    .is_wanted = std::move(is_wanted),
                                    .deadline = executor().now() + timeout});
  route_soon(next_number_++);
}

void ShareStateClient::OnReactor::route_soon(Number number) {
  unrouted_.push_back(number);
  if (unrouted_.size() > 1) return;
  executor().post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->route_all();
  });
}

void ShareStateClient::OnReactor::route_all() {
  is_routing_ = true;
  for (const Number number : std::exchange(unrouted_, {})) route(number);
  is_routing_ = false;
  for (const auto& [broker, peer] : peers_) send_queued(broker);
}

void ShareStateClient::OnReactor::route(Number number) {
  const share_state::Request& request = calls_.at(number).request;
  if (node_.stopping) {
    return on_result(number, {.error = {wire::ErrorCode::kCoordinatorNotAvailable,
                                        "the broker is shutting down"}});
  }
  const bool needs_no_topic =
      request.operation == Operation::kDelete || request.operation == Operation::kSummarize;
  if (needs_no_topic && node_.image()->topic(meta::kShareStateTopic) == nullptr) {
    return on_result(number, {.state = {.state_epoch = 0, .leader_epoch = base::LeaderEpoch(0)}});
  }
  node_.share_coordinators->find(
      request.key, executor(),
      [weak = weak_from_this(), number](const CoordinatorPlace& place) {
        if (const auto self = weak.lock()) self->on_found(number, place);
      },
      request.operation);
}

void ShareStateClient::OnReactor::on_found(Number number, const CoordinatorPlace& place) {
  if (place.error != wire::ErrorCode::kNone) {
    return on_result(number, {.error = {place.error, place.message}});
  }
  if (calls_.at(number).is_abandoned()) {
    return on_result(number, {.error = {.code = wire::ErrorCode::kNotCoordinator}});
  }
  if (place.broker != node_.broker_id) {
    peers_[place.broker].queue.add(number, calls_.at(number).request);
    if (!is_routing_) send_queued(place.broker);
    return;
  }
  node_.share_coordinators->ask(calls_.at(number).request, executor(),
                                [weak = weak_from_this(), number](Result result) {
                                  if (const auto self = weak.lock())
                                    self->on_result(number, std::move(result));
                                });
}

void ShareStateClient::OnReactor::send_queued(base::BrokerId broker) {
  Peer& peer = peers_.at(broker);
  if (peer.queue.is_empty()) return;
  const std::size_t lane_count = share_state::connections_per_peer(node_.image()->brokers().size());
  for (std::size_t lane = 0; lane < lane_count && !peer.queue.is_empty(); ++lane) {
    if (peer.is_lane_busy[lane]) continue;
    std::vector<Number> numbers = take_request(peer);
    if (numbers.empty()) return;
    peer.is_lane_busy[lane] = true;
    std::vector<const share_state::Request*> requests;
    requests.reserve(numbers.size());
    for (const Number number : numbers) requests.push_back(&calls_.at(number).request);
    send_share_state_requests(*lanes_[lane], reactor_, broker, requests,
                              [weak = weak_from_this(), broker, lane,
                               numbers = std::move(numbers)](std::vector<Result> results) {
                                if (const auto self = weak.lock()) {
                                  self->on_response(broker, lane, numbers, std::move(results));
                                }
                              });
  }
}

// The result is empty if only abandoned calls were left. Routing them again ends them.
std::vector<ShareStateClient::OnReactor::Number> ShareStateClient::OnReactor::take_request(
    Peer& peer) {
  std::vector<Number> taken;
  while (taken.empty() && !peer.queue.is_empty()) {
    for (const Number number : peer.queue.take_request()) {
      if (calls_.at(number).is_abandoned()) {
        route_soon(number);
      } else {
        taken.push_back(number);
      }
    }
  }
  return taken;
}

void ShareStateClient::OnReactor::on_response(base::BrokerId broker, std::size_t lane,
                                              const std::vector<Number>& numbers,
                                              std::vector<Result> results) {
  Peer& peer = peers_.at(broker);
  peer.is_lane_busy[lane] = false;
  // If the broker is gone, the queued calls look for their coordinator again.
  const bool is_lost = results.front().error.code == wire::ErrorCode::kNetworkException;
  while (!peer.queue.is_empty() &&
         (is_lost || calls_.at(peer.queue.oldest()).deadline <= executor().now())) {
    const Number number = peer.queue.take_oldest();
    on_result(number, {.error = is_lost ? results.front().error
                                        : wire::Error{wire::ErrorCode::kRequestTimedOut, {}}});
  }
  send_queued(broker);
  for (std::size_t i = 0; i < numbers.size(); ++i) on_result(numbers[i], std::move(results[i]));
}

void ShareStateClient::OnReactor::on_result(Number number, Result result) {
  Call& call = calls_.at(number);
  if (result.error.code != wire::ErrorCode::kNone && call.is_abandoned()) {
    result = {.error = {.code = wire::ErrorCode::kNotCoordinator}};
  } else if (is_retriable(call, result.error.code)) {
    if (executor().now() < call.deadline && !node_.stopping) {
      return reactor_.after(call.backoff.next(), [weak = weak_from_this(), number] {
        if (const auto self = weak.lock()) self->route_soon(number);
      });
    }
    result = {.error = {.code = wire::ErrorCode::kCoordinatorNotAvailable,
                        .message = "the share coordinator is not available: " +
                                   std::string(result.error.text())}};
  }
  if (call.request.operation == Operation::kRead &&
      result.error.code == wire::ErrorCode::kFencedLeaderEpoch) {
    report_leader_epoch(call.request, result.state.leader_epoch);
  }
  Done done = std::move(call.done);
  calls_.erase(number);
  done(std::move(result));
}

bool ShareStateClient::OnReactor::is_retriable(const Call& call, wire::ErrorCode error) const {
  switch (error) {
    case wire::ErrorCode::kCoordinatorLoadInProgress:
    case wire::ErrorCode::kCoordinatorNotAvailable:
    case wire::ErrorCode::kNotCoordinator:
    case wire::ErrorCode::kNetworkException:
    case wire::ErrorCode::kRequestTimedOut:
      return true;
    // With these two, the coordinator's metadata may be behind ours.
    case wire::ErrorCode::kUnknownTopicOrPartition:
      return partition_of(call.request.key, *node_.image()) != nullptr;
    case wire::ErrorCode::kUnsupportedVersion:
      return node_.image()->has_share_groups();
    default:  // The error codes are an open set.
      return false;
  }
}

// A leader that was deposed reports too. The controller ignores it, as its epoch is high enough.
void ShareStateClient::OnReactor::report_leader_epoch(const share_state::Request& request,
                                                      base::LeaderEpoch stored) {
  if (std::int64_t{stored.value()} - request.state.leader_epoch.value() >
      share_state::limits::kLeaderEpochRaiseMax) {
    return;
  }
  const share_state::Key key{.topic_id = request.key.topic_id, .partition = request.key.partition};
  node_.reactors.front()->executor.post([weak = shared_, key, stored] {
    const auto shared = weak.lock();
    if (shared == nullptr || shared->node.stopping) return;
    base::LeaderEpoch& highest = shared->stored_leader_epochs[key];
    highest = std::max(highest, stored);
    shared->node.registrar->tell_soon();
  });
}

ShareStateClient::ShareStateClient(Node& node, base::Random random)
    : shared_(std::make_shared<Shared>(node)) {
  // The coordinator answers within its own timeout.
  const BrokerPeers::Options options{
      .purpose = "share-state",
      .request_timeout = std::chrono::milliseconds(node.config.share_state_write_timeout_ms) +
                         std::chrono::seconds(1),
      .backoff_most = std::chrono::milliseconds(200)};
  for (std::size_t i = 0; i < shared_->lanes.size(); ++i) {
    shared_->lanes[i] =
        std::make_unique<BrokerPeers>(node, random.split("lane " + std::to_string(i)), options);
  }
  for (const auto& reactor : node.reactors) {
    reactors_.push_back(std::make_shared<OnReactor>(shared_, *reactor));
  }
}

ShareStateClient::~ShareStateClient() = default;

ShareStateClient::OnReactor& ShareStateClient::on_reactor(io::Executor& here) {
  const auto reactor =
      std::ranges::find_if(reactors_, [&](const auto& each) { return &each->executor() == &here; });
  CHECK(reactor != reactors_.end() && here.here());
  return **reactor;
}

void ShareStateClient::call(io::Executor& here, share_state::Request request, Done done) {
  on_reactor(here).call(std::move(request), std::move(done), {});
}

void ShareStateClient::call_all(io::Executor& here, std::vector<share_state::Request> requests,
                                AllDone done, const IsWanted& is_wanted) {
  if (requests.empty()) return here.post([done = std::move(done)]() mutable { done({}); });
  const auto all = std::make_shared<Gathering<share_state::Result>>(
      here, std::vector<share_state::Result>(requests.size()), std::move(done));
  for (std::size_t i = 0; i < requests.size(); ++i) {
    on_reactor(here).call(std::move(requests[i]), all->place(i), is_wanted);
  }
  all->all_asked();
}

void ShareStateClient::describe(proto::HeartbeatRequest& request) {
  std::erase_if(shared_->stored_leader_epochs, [&](const auto& entry) {
    const auto& [key, stored] = entry;
    const auto image = shared_->node.image();
    const meta::Partition* partition = partition_of(key, *image);
    if (partition == nullptr || partition->leader_epoch >= stored) return true;
    auto* ahead = request.add_ahead();
    meta::to_proto(key.topic_id, ahead->mutable_topic_id());
    ahead->set_partition(key.partition);
    ahead->set_leader_epoch(stored.value());
    return false;
  });
}

}  // namespace broker
