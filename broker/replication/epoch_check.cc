#include "broker/replication/epoch_check.h"

#include <cerrno>
#include <chrono>
#include <memory>
#include <utility>

#include "broker/membership/controller_client.h"
#include "broker/membership/registrar.h"
#include "common/base/min_in_sync.h"
#include "common/base/mutant.h"
#include "common/meta/apply.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "proto/controller.pb.h"

namespace broker {
namespace {

using wire::ErrorCode;

constexpr std::chrono::seconds kEpochCheckTimeout{1};

}  // namespace

struct EpochCheck::Round {
  void on_replica(const wire::ListOffsetsResponse* response, const io::IoError& error) {
    const bool confirms =
        response != nullptr && response->topics.size() == 1 &&
        response->topics[0].partitions.size() == 1 &&
        response->topics[0].partitions[0].error_code == ErrorCode::kUnknownLeaderEpoch;
    if (!done) return;
    if (!confirms && (response != nullptr || error.code != ECONNREFUSED))
      others_are_stopped = false;
    if (confirms && --confirmations_needed == 0)
      return std::exchange(done, nullptr)(Result::kCurrent);
    if (--answers_left < (others_are_stopped ? 1 : confirmations_needed)) ask_controller();
  }

  // The controller checks the leader epoch first, and then refuses the partition epoch.
  void ask_controller() {
    proto::AlterPartitionRequest request;
    request.set_broker_id(node.broker_id.value());
    request.set_broker_epoch(node.registrar->epoch().value());
    auto* asked = request.add_partitions();
    meta::to_proto(topic_id, asked->mutable_topic_id());
    asked->set_partition(index);
    asked->set_leader_epoch(leader_epoch.value());
    asked->set_partition_epoch(-1);
    node.controller->call(
        proto::methods::kAlterPartition, request, kEpochCheckTimeout, reactor.executor,
        [then = std::exchange(done, nullptr),
         is_last = others_are_stopped](const auto& reply) mutable {
          if (!reply && is_last) return then(Result::kCurrent);
          if (!reply || reply->partitions_size() != 1) return then(Result::kUnknown);
          const auto code = static_cast<ErrorCode>(reply->partitions(0).error().code());
          if (code == ErrorCode::kFencedLeaderEpoch) return then(Result::kReplaced);
          then(code == ErrorCode::kInvalidUpdateVersion ? Result::kCurrent : Result::kUnknown);
        });
  }

  Node& node;
  Reactor& reactor;
  base::Uuid topic_id;
  std::int32_t index = 0;
  base::LeaderEpoch leader_epoch;
  std::size_t answers_left = 0;
  std::size_t confirmations_needed = 0;
  Done done;
  bool others_are_stopped = true;  // Each replica has confirmed the epoch or refused to connect.
};

EpochCheck::EpochCheck(Node& node, base::Random random)
    : node_(node),
      peers_(node, random,
             {.purpose = "epoch-check",
              .request_timeout = kEpochCheckTimeout,
              .backoff_most = std::chrono::milliseconds(50)}) {}

void EpochCheck::run(Reactor& reactor, Partition& partition, Done done) {
  if (MUTANT("coordinator-trusts-its-epoch")) return done(Result::kCurrent);
  const auto image = node_.image();
  const meta::Partition* state = image->partition(partition.topic(), partition.index());
  if (state == nullptr || state->leader != node_.broker_id) return done(Result::kReplaced);
  const std::size_t count = state->replicas.size();
  const std::size_t needed = count - base::min_in_sync(partition.config()->min_insync_replicas,
                                                       count, state->adding.size());
  if (needed == 0) return done(Result::kCurrent);
  const base::LeaderEpoch epoch = partition.bounds().leader_epoch;
  const auto round =
      std::make_shared<Round>(Round{node_, reactor, partition.topic_id(), partition.index(), epoch,
                                    count - 1, needed, std::move(done)});
  // Only a replica that has not reached the next epoch answers with UNKNOWN_LEADER_EPOCH.
  wire::ListOffsetsRequest request{.replica_id = node_.broker_id.value()};
  request.topics.push_back({.name = partition.topic(),
                            .partitions = {{.partition_index = partition.index(),
                                            .current_leader_epoch = epoch.value() + 1,
                                            .timestamp = -1}}});
  for (const base::BrokerId id : state->replicas) {
    if (id == node_.broker_id) continue;
    peers_.call<wire::ListOffsetsResponse>(
        reactor, id, request,
        [round](const wire::ListOffsetsResponse* response, const io::IoError& error) {
          round->on_replica(response, error);
        });
  }
}

}  // namespace broker
