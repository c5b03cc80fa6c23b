#include "tests/sim/cluster/clients/step_producer.h"

#include "common/record/builder.h"
#include "common/wire/msg/add_partitions_to_txn_request.h"
#include "common/wire/msg/add_partitions_to_txn_response.h"
#include "common/wire/msg/end_txn_request.h"
#include "common/wire/msg/end_txn_response.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"

namespace sim {

template <class Response>
bool StepProducer::succeed(const auto& request, std::int16_t version, auto error_of) {
  return admin_.insist<Response>(request, version, [error_of](const Response& response) {
    return error_of(response) == wire::ErrorCode::kNone;
  });
}

bool StepProducer::init() {
  sequence_ = 0;
  const wire::FindCoordinatorRequest find{.key_type = 1, .coordinator_keys = {name_}};
  const wire::InitProducerIdRequest request{.transactional_id = name_,
                                            .transaction_timeout_ms = 900'000};
  return succeed<wire::FindCoordinatorResponse>(
             find, 4, [](const auto& it) { return it.coordinators.at(0).error_code; }) &&
         succeed<wire::InitProducerIdResponse>(request, 4, [this](const auto& it) {
           id_ = it.producer_id;
           epoch_ = it.producer_epoch;
           return it.error_code;
         });
}

bool StepProducer::begin() {
  wire::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = name_;
  request.v3_and_below_producer_id = id_;
  request.v3_and_below_producer_epoch = epoch_;
  request.v3_and_below_topics.push_back({.name = topic_, .partitions = {0}});
  return succeed<wire::AddPartitionsToTxnResponse>(request, 3, [](const auto& it) {
    return it.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code;
  });
}

bool StepProducer::end(bool commits) {
  const wire::EndTxnRequest request{.transactional_id = name_,
                                    .producer_id = id_,
                                    .producer_epoch = epoch_,
                                    .committed = commits};
  const bool ended =
      succeed<wire::EndTxnResponse>(request, 3, [](const auto& it) { return it.error_code; });
  world_.run_for(std::chrono::milliseconds(500));  // The marker follows the response.
  return ended;
}

bool StepProducer::write(const std::optional<std::string>& key,
                         const std::optional<std::string>& value) {
  record::BatchOptions options;
  wire::ProduceRequest request;
  if (!name_.empty()) {
    options.transactional = true;
    options.producer_id = base::ProducerId(id_);
    options.producer_epoch = base::ProducerEpoch(epoch_);
    options.base_sequence = sequence_++;
    request.transactional_id = name_;
  }
  record::BatchBuilder builder(options);
  const auto view = [](const auto& text) {
    return text ? std::optional(base::as_bytes(*text)) : std::nullopt;
  };
  builder.add(SimClock(world_).wall_ms(), view(key), view(value));
  const base::Bytes bytes = builder.build();
  request.acks = -1;
  request.timeout_ms = 1000;
  auto& data = request.topic_data.emplace_back();
  data.name = topic_;
  data.partition_data.push_back({.index = 0, .records = wire::Records::of(bytes)});
  return succeed<wire::ProduceResponse>(request, 9, [](const auto& it) {
    return it.responses.at(0).partition_responses.at(0).error_code;
  });
}

}  // namespace sim
