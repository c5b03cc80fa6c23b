#include "tests/sim/cluster/product/ledger_producer.h"

#include <optional>
#include <utility>

#include "common/base/return_if_error.h"
#include "common/record/builder.h"
#include "common/wire/msg/add_offsets_to_txn_request.h"
#include "common/wire/msg/add_offsets_to_txn_response.h"
#include "common/wire/msg/add_partitions_to_txn_request.h"
#include "common/wire/msg/add_partitions_to_txn_response.h"
#include "common/wire/msg/end_txn_request.h"
#include "common/wire/msg/end_txn_response.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "common/wire/msg/txn_offset_commit_request.h"
#include "common/wire/msg/txn_offset_commit_response.h"
#include "tests/sim/sim_clock.h"

namespace sim::product {
namespace {

using client::Try;

constexpr std::int32_t kTransactionTimeoutMs = 30'000;
constexpr auto kTopError = [](const auto& response) { return response.error_code; };

Try<void> as_result(wire::ErrorCode code, const std::optional<std::string>& message = {}) {
  if (code == wire::ErrorCode::kNone) return {};
  client::Error error = client::refusal("the producer", code, message);
  error.retriable = error.retriable || code == wire::ErrorCode::kConcurrentTransactions;
  return std::unexpected(std::move(error));
}

}  // namespace

LedgerProducer::LedgerProducer(World& world, client::Client& kafka, Ledger& ledger,
                               std::string transactional_id)
    : world_(world),
      kafka_(kafka),
      ledger_(ledger),
      transactional_id_(std::move(transactional_id)),
      uses_second_protocol_(kafka.random().chance(1, 2)) {}

template <class Response, class Request, class ErrorOf>
io::Task<Try<Response>> LedgerProducer::ask(client::Target target, Request request,
                                            ErrorOf error_of) {
  return kafka_.call<Response>(
      std::move(target), std::move(request),
      [error_of](const Response& response) { return as_result(error_of(response)); },
      {.max = static_cast<std::int16_t>(uses_second_protocol_ ? 5 : 3)});
}

Step LedgerProducer::begin() {
  fate_ = std::make_shared<Fate>(Fate::kUncommitted);
  if (producer_id_ >= 0 && !is_unfinished_) co_return Try<void>();
  wire::InitProducerIdRequest request{.transaction_timeout_ms = kTransactionTimeoutMs};
  if (is_transactional()) request.transactional_id = transactional_id_;
  const client::Target target = is_transactional() ? coordinator() : client::Target::any();
  const auto response = co_await ask<wire::InitProducerIdResponse>(target, request, kTopError);
  CO_RETURN_IF_ERROR(response);
  producer_id_ = response->producer_id;
  producer_epoch_ = response->producer_epoch;
  sequences_.clear();
  is_unfinished_ = false;
  co_return Try<void>();
}

Step LedgerProducer::look_up(std::string topic, base::Instant until) {
  if (topics_.contains(topic)) co_return Try<void>();
  const auto found = co_await kafka_.try_topic(topic, false, until);
  CO_RETURN_IF_ERROR(found);
  topics_[topic] = *found;
  co_return Try<void>();
}

Step LedgerProducer::write(std::string topic, std::vector<Write> records) {
  if (kafka_.random().chance(1, 3)) topics_.erase(topic);
  CO_RETURN_IF_ERROR(co_await look_up(topic, kafka_.deadline()));
  const client::TopicPartition partition(topic,
                                         kafka_.random().below(topics_[topic].partitions.size()));
  is_unfinished_ = true;
  if (!is_transactional()) fate_ = std::make_shared<Fate>(Fate::kInDoubt);
  if (is_transactional() && !uses_second_protocol_)
    CO_RETURN_IF_ERROR(co_await add_partition(partition));
  record::BatchBuilder builder({.transactional = is_transactional(),
                                .producer_id = base::ProducerId(producer_id_),
                                .producer_epoch = base::ProducerEpoch(producer_epoch_),
                                .base_sequence = sequences_[partition]});
  std::vector<Write*> writes;
  for (Write& each : records) {
    each.partition = partition;
    each.fate = fate_;
    each.is_transactional = is_transactional();
    const Write& added = *writes.emplace_back(&ledger_.add(std::move(each)));
    const std::string value = std::to_string(added.id) + std::string(30, '.');
    builder.add(SimClock(world_).wall_ms(), base::as_bytes(added.key),
                added.is_tombstone ? std::nullopt : std::optional(base::as_bytes(value)));
    ++sequences_[partition];
  }
  const base::Bytes batch = builder.build();
  auto offset = co_await kafka_.retry(kafka_.deadline(), [&](base::Instant until) {
    return try_produce(partition, &batch, until);
  });
  CO_RETURN_IF_ERROR(offset);
  for (Write* each : writes) {
    each->offset = (*offset)++;
    world_.trace("wrote " + each->to_string(), each->key);
  }
  if (!is_transactional()) *fate_ = Fate::kCommitted;
  co_return Try<void>();
}

Step LedgerProducer::add_partition(client::TopicPartition partition) {
  wire::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = transactional_id_;
  request.v3_and_below_producer_id = producer_id_;
  request.v3_and_below_producer_epoch = producer_epoch_;
  request.v3_and_below_topics.push_back(
      {.name = partition.first, .partitions = {partition.second}});
  const auto error_of = [](const wire::AddPartitionsToTxnResponse& answer) {
    return answer.results_by_topic_v3_and_below.at(0)
        .results_by_partition.at(0)
        .partition_error_code;
  };
  CO_RETURN_IF_ERROR(
      co_await ask<wire::AddPartitionsToTxnResponse>(coordinator(), request, error_of));
  co_return Try<void>();
}

io::Task<Try<std::int64_t>> LedgerProducer::try_produce(client::TopicPartition partition,
                                                        const base::Bytes* batch,
                                                        base::Instant until) {
  CO_RETURN_IF_ERROR(co_await look_up(partition.first, until));
  auto known = topics_.extract(partition.first);  // Only a success puts it back.
  const std::int32_t leader = known.mapped().leader_of(partition.second);
  if (leader < 0) co_return std::unexpected(client::Error{.what = "a partition has no leader"});
  wire::ProduceRequest request{.acks = -1, .timeout_ms = kafka_.timeout_ms()};
  if (is_transactional()) request.transactional_id = transactional_id_;
  request.topic_data.emplace_back().name = partition.first;
  request.topic_data.back().partition_data.push_back(
      {.index = partition.second, .records = wire::Records::of(*batch)});
  const auto reply = co_await kafka_.try_call<wire::ProduceResponse>(
      client::Target::broker_id(leader), request, until,
      {.max = static_cast<std::int16_t>(uses_second_protocol_ ? 12 : 11)});
  CO_RETURN_IF_ERROR(reply);
  const auto& result = reply->body.responses.at(0).partition_responses.at(0);
  CO_RETURN_IF_ERROR(as_result(result.error_code, result.error_message));
  topics_.insert(std::move(known));
  co_return result.base_offset;
}

Step LedgerProducer::commit_offsets(client::Committer committer, client::CommittedOffsets offsets) {
  if (!is_transactional())
    co_return co_await client::try_commit_with_metadata(kafka_, committer, offsets,
                                                        kafka_.deadline());
  is_unfinished_ = true;
  if (!uses_second_protocol_) {
    const wire::AddOffsetsToTxnRequest add{transactional_id_, producer_id_, producer_epoch_,
                                           committer.group};
    CO_RETURN_IF_ERROR(co_await ask<wire::AddOffsetsToTxnResponse>(coordinator(), add, kTopError));
  }
  wire::TxnOffsetCommitRequest request{.transactional_id = transactional_id_,
                                       .group_id = committer.group,
                                       .producer_id = producer_id_,
                                       .producer_epoch = producer_epoch_,
                                       .generation_id_or_member_epoch = committer.generation,
                                       .member_id = committer.member_id};
  for (const auto& [partition, each] : offsets) {
    if (request.topics.empty() || request.topics.back().name != partition.first)
      request.topics.push_back({.name = partition.first});
    request.topics.back().partitions.push_back({partition.second, each.offset, each.leader_epoch});
  }
  const auto first_error = [](const wire::TxnOffsetCommitResponse& response) {
    for (const auto& topic : response.topics) {
      for (const auto& each : topic.partitions) {
        if (each.error_code != wire::ErrorCode::kNone) return each.error_code;
      }
    }
    return wire::ErrorCode::kNone;
  };
  CO_RETURN_IF_ERROR(co_await ask<wire::TxnOffsetCommitResponse>(
      client::Target::coordinator(committer.group), request, first_error));
  co_return Try<void>();
}

Step LedgerProducer::end(bool commits) {
  if (is_transactional()) {
    if (commits) *fate_ = Fate::kInDoubt;
    const wire::EndTxnRequest request{.transactional_id = transactional_id_,
                                      .producer_id = producer_id_,
                                      .producer_epoch = producer_epoch_,
                                      .committed = commits};
    const auto response = co_await ask<wire::EndTxnResponse>(coordinator(), request, kTopError);
    CO_RETURN_IF_ERROR(response);
    world_.trace(transactional_id_, commits ? "has committed" : "has aborted");
    if (commits) *fate_ = Fate::kCommitted;
    if (uses_second_protocol_) {
      producer_id_ = response->producer_id;
      producer_epoch_ = response->producer_epoch;
      sequences_.clear();
    }
  }
  is_unfinished_ = false;
  co_return Try<void>();
}

}  // namespace sim::product
