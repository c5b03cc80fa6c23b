#include "broker/coordination/share_state_wire.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/share_state/state_batches.h"
#include "common/wire/msg/delete_share_group_state_request.h"
#include "common/wire/msg/delete_share_group_state_response.h"
#include "common/wire/msg/initialize_share_group_state_request.h"
#include "common/wire/msg/initialize_share_group_state_response.h"
#include "common/wire/msg/read_share_group_state_request.h"
#include "common/wire/msg/read_share_group_state_response.h"
#include "common/wire/msg/read_share_group_state_summary_request.h"
#include "common/wire/msg/read_share_group_state_summary_response.h"
#include "common/wire/msg/write_share_group_state_request.h"
#include "common/wire/msg/write_share_group_state_response.h"

namespace broker {
namespace {

// The five APIs use the same names for the fields that they have.
void put_share_state_request(const share_state::Request& request, auto& to) {
  const share_state::State& state = request.state;
  to.partition = request.key.partition;
  if constexpr (requires { to.leader_epoch; }) to.leader_epoch = state.leader_epoch.value();
  if constexpr (requires { to.state_epoch; }) {
    to.state_epoch = state.state_epoch;
    to.start_offset = share_state::start_to_wire(state.start);
  }
  if constexpr (requires { to.is_followed; }) to.is_followed = state.is_followed;
  if constexpr (requires { to.keeps_existing; }) to.keeps_existing = request.keeps_existing;
  if constexpr (requires { to.state_batches; }) {
    to.delivery_complete_count = state.complete_count;
    share_state::batches_to_wire(state.batches, to.state_batches);
    to.last_record_epoch = state.last_record_epoch.value();
    to.removed_count = state.removed_count;
    to.replaces = request.replaces;
  }
}

share_state::Result take_share_state_result(const auto& from) {
  share_state::Result result{.error = {from.error_code, from.error_message.value_or("")}};
  share_state::State& state = result.state;
  if constexpr (requires { from.is_followed; }) state.is_followed = from.is_followed;
  if constexpr (requires { from.stored_state_epoch; }) state.state_epoch = from.stored_state_epoch;
  if constexpr (requires { from.state_epoch; }) {
    state.state_epoch = from.state_epoch;
    state.start = share_state::start_from_wire(from.start_offset);
  }
  if constexpr (requires { from.state_batches; }) {
    state.leader_epoch = base::LeaderEpoch(from.stored_leader_epoch);
    state.complete_count = from.stored_complete_count;
    state.last_record_epoch = base::LeaderEpoch(from.last_record_epoch);
    state.removed_count = from.removed_count;
    state.batches = share_state::batches_from_wire(from.state_batches);
  }
  if constexpr (requires { from.leader_epoch; }) {
    state.leader_epoch = base::LeaderEpoch(from.stored_leader_epoch);
    state.complete_count = from.delivery_complete_count;
  }
  return result;
}

template <class WireRequest, class WireResponse>
void send_share_state_as(BrokerPeers& peers, Reactor& reactor, base::BrokerId coordinator,
                         std::span<const share_state::Request* const> requests,
                         ShareStateResults done) {
  WireRequest message{.group_id = requests.front()->key.group};
  std::vector<std::pair<base::Uuid, std::int32_t>> asked;
  for (const share_state::Request* request : requests) {
    const base::Uuid& topic_id = request->key.topic_id;
    if (message.topics.empty() || message.topics.back().topic_id != topic_id) {
      message.topics.emplace_back().topic_id = topic_id;
    }
    put_share_state_request(*request, message.topics.back().partitions.emplace_back());
    asked.emplace_back(topic_id, request->key.partition);
  }
  peers.call<WireResponse>(
      reactor, coordinator, std::move(message),
      [coordinator, asked = std::move(asked), done = std::move(done)](
          WireResponse* response, const io::IoError& error) mutable {
        std::vector<share_state::Result> results(asked.size());
        for (share_state::Result& result : results) {
          result.error.code = wire::ErrorCode::kNetworkException;
          if (response != nullptr) continue;
          result.error.message =
              "broker " + std::to_string(coordinator.value()) + " cannot be reached: " + error.what;
        }
        if (response == nullptr) return done(std::move(results));
        for (const auto& topic : response->results) {
          for (const auto& each : topic.partitions) {
            const auto at = std::ranges::find(asked, std::pair(topic.topic_id, each.partition));
            if (at == asked.end()) continue;
            results[static_cast<std::size_t>(at - asked.begin())] = take_share_state_result(each);
          }
        }
        done(std::move(results));
      });
}

}  // namespace

void send_share_state_requests(BrokerPeers& peers, Reactor& reactor, base::BrokerId coordinator,
                               std::span<const share_state::Request* const> requests,
                               ShareStateResults done) {
  const auto send = [&] {
    switch (requests.front()->operation) {
      case share_state::Operation::kInitialize:
        return &send_share_state_as<wire::InitializeShareGroupStateRequest,
                                    wire::InitializeShareGroupStateResponse>;
      case share_state::Operation::kRead:
        return &send_share_state_as<wire::ReadShareGroupStateRequest,
                                    wire::ReadShareGroupStateResponse>;
      case share_state::Operation::kWrite:
        return &send_share_state_as<wire::WriteShareGroupStateRequest,
                                    wire::WriteShareGroupStateResponse>;
      case share_state::Operation::kDelete:
        return &send_share_state_as<wire::DeleteShareGroupStateRequest,
                                    wire::DeleteShareGroupStateResponse>;
      case share_state::Operation::kSummarize:
        break;
    }
    return &send_share_state_as<wire::ReadShareGroupStateSummaryRequest,
                                wire::ReadShareGroupStateSummaryResponse>;
  }();
  send(peers, reactor, coordinator, requests, std::move(done));
}

}  // namespace broker
