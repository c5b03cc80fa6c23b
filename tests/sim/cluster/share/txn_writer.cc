#include "tests/sim/cluster/share/txn_writer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/record/builder.h"
#include "common/wire/msg/add_partitions_to_txn_request.h"
#include "common/wire/msg/add_partitions_to_txn_response.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "common/wire/msg/end_txn_request.h"
#include "common/wire/msg/end_txn_response.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/sim_clock.h"

namespace sim {

using wire::ErrorCode;

TxnWriter::TxnWriter(Cluster& cluster, const std::string& topic, std::int32_t partition,
                     const std::string& name_suffix)
    : Keeper(cluster.facts, "transactions" + name_suffix, cluster.broker_hosts(), 1),
      topic_(topic),
      partition_(partition),
      history_(cluster.facts.history(topic, partition)),
      leader_(cluster.facts, "transactional writer" + name_suffix, cluster.broker_hosts(), topic,
              partition) {
  leader_.find_leader();
  start();
}

void TxnWriter::ask() {
  if (producer_id_ < 0) return init();
  is_adding_ ? add_partition() : end();
}

void TxnWriter::init() {
  const wire::InitProducerIdRequest request{.transactional_id = name_,
                                            .transaction_timeout_ms = 900'000};
  client_.call<wire::InitProducerIdResponse>(request, 4, [this](const auto* response) {
    if (went_wrong(response != nullptr, response ? response->error_code : ErrorCode::kNone)) return;
    producer_id_ = response->producer_id;
    epoch_ = response->producer_epoch;
    sequence_ = 0;
    begin();
  });
}

void TxnWriter::begin() {
  is_done_ = is_finishing_ && has_committed_ && has_aborted_;
  if (is_done_) return;
  written_.clear();
  commits_ = random_.chance(3, 5);
  const bool has_added = std::exchange(has_added_early_, false);
  if (has_added) leader_.find_leader();
  soon([this, has_added] { keeps_epoch && !has_added ? add_partition() : produce(); });
}

void TxnWriter::add_partition() {
  is_adding_ = true;
  const wire::AddPartitionsToTxnRequest request{.v3_and_below_transactional_id = name_,
                                                .v3_and_below_producer_id = producer_id_,
                                                .v3_and_below_producer_epoch = epoch_,
                                                .v3_and_below_topics = {{topic_, {partition_}}}};
  client_.call<wire::AddPartitionsToTxnResponse>(request, 3, [this](const auto* response) {
    const ErrorCode error = response ? response->results_by_topic_v3_and_below.at(0)
                                           .results_by_partition.at(0)
                                           .partition_error_code
                                     : ErrorCode::kNone;
    if (error == ErrorCode::kProducerFenced) return give_up();
    if (went_wrong(response != nullptr, error)) return;
    is_adding_ = false;
    is_done_ = has_added_early_;
    if (is_done_) return;
    leader_.find_leader();
    produce();
  });
}

// From version 12 on, the leader adds the partition to the transaction.
void TxnWriter::produce() {
  if (!leader_.has_leader()) return soon([this] { produce(); });
  record::BatchBuilder builder({.transactional = true,
                                .producer_id = base::ProducerId(producer_id_),
                                .producer_epoch = base::ProducerEpoch(epoch_),
                                .base_sequence = sequence_});
  std::vector<Value> values(static_cast<std::size_t>(random_.between(1, 6)));
  for (Value& value : values) {
    base::Bytes bytes(sizeof(Value));
    base::store_be(bytes.data(), value = facts_.new_value());
    builder.add(SimClock(facts_.world).wall_ms(), std::nullopt, bytes);
  }
  const base::Bytes batch = builder.build();
  wire::ProduceRequest request{.transactional_id = name_, .acks = -1, .timeout_ms = 1'500};
  request.topic_data.emplace_back().name = topic_;
  request.topic_data.back().partition_data.push_back(
      {.index = partition_, .records = wire::Records::of(batch)});
  leader_.call<wire::ProduceResponse>(
      request, keeps_epoch ? 9 : 12, [this, values](const auto* response) {
        if (response == nullptr) return give_up();
        const auto& result = response->responses.at(0).partition_responses.at(0);
        if (keeps_epoch && result.error_code == ErrorCode::kNotEnoughReplicas)
          return soon([this] { produce(); });
        if (result.error_code != ErrorCode::kNone) return give_up();
        std::int64_t offset = result.base_offset;
        for (const Value value : values) written_[offset++] = value;
        sequence_ += static_cast<std::int32_t>(values.size());
        if (!deletes_records || !random_.chance(1, 12)) return go_on();
        // The new start may lie in the open transaction, in the group's window or below it.
        delete_records(std::max<std::int64_t>(offset - random_.between(1, 40), 0));
      });
}

void TxnWriter::delete_records(std::int64_t end) {
  history_.asked_to_delete(end);
  const wire::DeleteRecordsRequest request{.topics = {{topic_, {{partition_, end}}}},
                                           .timeout_ms = 500};
  leader_.call<wire::DeleteRecordsResponse>(request, 2, [this, end](const auto* response) {
    if (response == nullptr) return give_up();
    const ErrorCode error = response->topics.at(0).partitions.at(0).error_code;
    facts_.world.trace("delete records", wire::name(error));
    if (error == ErrorCode::kNone) history_.deleted(end);
    go_on();
  });
}

void TxnWriter::go_on() {
  is_done_ = pauses_in_transaction;
  if (is_done_) return;
  soon([this] { random_.chance(1, 2) ? produce() : end(); });
}

void TxnWriter::end() {
  if (commits_) {
    for (const auto& [offset_, value] : written_) history_.sent(value);
  }
  const wire::EndTxnRequest request{.transactional_id = name_,
                                    .producer_id = producer_id_,
                                    .producer_epoch = epoch_,
                                    .committed = commits_};
  client_.call<wire::EndTxnResponse>(request, keeps_epoch ? 3 : 5, [this](const auto* response) {
    const ErrorCode error = response ? response->error_code : ErrorCode::kNone;
    // A late InitProducerId aborts the transaction, and so does a new coordinator whose clock is
    // ahead by more than the timeout.
    if (error == ErrorCode::kProducerFenced || (commits_ && error == ErrorCode::kInvalidTxnState)) {
      return give_up();
    }
    if (went_wrong(response != nullptr, error)) return;
    facts_.world.trace(commits_ ? "committed" : "aborted", written_.size());
    if (commits_) {
      for (const auto& [offset, value] : written_) history_.acknowledged(value, offset);
    }
    (commits_ ? has_committed_ : has_aborted_) = true;
    if (keeps_epoch) return begin();
    sequence_ = 0;
    producer_id_ = response->producer_id;
    epoch_ = response->producer_epoch;
    begin();
  });
}

void TxnWriter::give_up() {
  producer_id_ = -1;
  leader_.find_leader();
  soon([this] { init(); });
}

}  // namespace sim
