#include "broker/shell/high_watermarks.h"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "broker/hosting/partition_table.h"
#include "broker/partition/partition.h"
#include "broker/shell/awaited.h"
#include "common/host/entropy.h"
#include "common/meta/peer_listener.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"

namespace broker::shell {
namespace {

constexpr std::int64_t kLatestOffset = -1;
constexpr std::int32_t kOffsetsFrameBytesMax = 16 << 20;
constexpr std::chrono::seconds kLeadersTimeout{2};
// A leader gives up on a partition with a slow disk before we give up on the leader.
constexpr std::int32_t kPartitionTimeoutMs = 1'000;

// As in ListOffsets, a new leader reports nothing while its high watermark may be lower than its
// predecessor's.
std::optional<std::int64_t> own_high_watermark(Node& node, const std::string& topic,
                                               std::int32_t index) {
  const auto partition = node.partitions->find(topic, index);
  if (partition == nullptr) return std::nullopt;
  const auto bounds = partition->bounds();
  if (!bounds.is_leader || bounds.visible < bounds.epoch_start) return std::nullopt;
  return bounds.visible.value();
}

void ask_for(wire::ListOffsetsRequest& request, const std::string& topic, std::int32_t index,
             base::LeaderEpoch epoch) {
  if (request.topics.empty() || request.topics.back().name != topic)
    request.topics.emplace_back().name = topic;
  auto& asked = request.topics.back().partitions.emplace_back();
  asked.partition_index = index;
  asked.current_leader_epoch = epoch.value();
  asked.timestamp = kLatestOffset;
}

PartitionOffsets offsets_in(const wire::ListOffsetsResponse* response) {
  PartitionOffsets found;
  if (response == nullptr) return found;
  for (const auto& topic : response->topics) {
    for (const auto& each : topic.partitions) {
      if (each.error_code == wire::ErrorCode::kNone && each.offset >= 0)
        found[{topic.name, each.partition_index}] = each.offset;
    }
  }
  return found;
}

}  // namespace

PartitionOffsets HighWatermarks::of(const PartitionOffsets& wanted, const meta::Image& image) {
  PartitionOffsets found;
  std::map<base::BrokerId, wire::ListOffsetsRequest> requests;
  for (const auto& [at, committed] : wanted) {
    const meta::Partition& state = *image.partition(at.first, at.second);
    if (state.leader == node_.broker_id) {
      if (const auto own = own_high_watermark(node_, at.first, at.second)) found[at] = *own;
    } else if (state.leader != meta::kNoBroker) {
      ask_for(requests[state.leader], at.first, at.second, state.leader_epoch);
    }
  }
  const auto deadline = std::chrono::steady_clock::now() + kLeadersTimeout;
  std::vector<Awaited<PartitionOffsets>> answers;
  for (auto& each : requests) {
    each.second.replica_id = node_.broker_id.value();
    each.second.timeout_ms = kPartitionTimeoutMs;
    answers.push_back(Awaited<PartitionOffsets>::from([&](auto done) {
      node_.reactors.front()->executor.post(
          [this, leader = each.first, request = std::move(each.second), done]() mutable {
            PeerConnection* connection = connection_to(leader);
            if (connection == nullptr) return done(PartitionOffsets());
            connection->call<wire::ListOffsetsResponse>(
                std::move(request), [done](wire::ListOffsetsResponse* response,
                                           const io::IoError&) { done(offsets_in(response)); });
          });
    }));
  }
  for (auto& answer : answers) {
    if (auto offsets = answer.until(deadline)) found.merge(*offsets);
  }
  return found;
}

PeerConnection* HighWatermarks::connection_to(base::BrokerId leader) {
  const auto image = node_.image();
  std::erase_if(connections_,
                [&](const auto& each) { return image->broker(each.first) == nullptr; });
  const meta::Broker* peer = image->broker(leader);
  const meta::Listener* listener =
      peer == nullptr ? nullptr : peer->listener(meta::peer_listener(node_.config, *image));
  if (listener == nullptr) return nullptr;
  auto& connection = connections_[leader];
  if (connection == nullptr) {
    Reactor& home = *node_.reactors.front();
    connection = std::make_unique<PeerConnection>(
        home.executor, home.net, node_.diag, base::Random(host::system_seed()),
        PeerConnection::Options{
            .client_id = "broker-" + std::to_string(node_.broker_id.value()) + "-lag",
            .frame_bytes_max = kOffsetsFrameBytesMax,
            .request_timeout = kLeadersTimeout,
            .level = [&node = node_] { return node.image()->level(); }});
  }
  connection->set_address(io::Address{listener->host, listener->port});
  return connection.get();
}

}  // namespace broker::shell
