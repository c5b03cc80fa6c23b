#include "broker/coordination/txn_coordinators.h"

#include <algorithm>
#include <utility>

#include "broker/coordination/gathering.h"
#include "broker/coordination/hanging_txns.h"
#include "broker/coordination/marker_batches.h"
#include "broker/coordination/shard_table.h"
#include "broker/coordination/txn_shard.h"
#include "broker/replication/broker_peers.h"
#include "common/wire/msg/add_partitions_to_txn_request.h"
#include "common/wire/msg/add_partitions_to_txn_response.h"

namespace broker {
namespace {

using wire::ErrorCode;

// What the error of the whole comes to for a partition that is written to.
ErrorCode as_seen_by_writers(ErrorCode error) {
  switch (error) {
    case ErrorCode::kProducerFenced:
      return ErrorCode::kInvalidProducerEpoch;
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kNetworkException:
    case ErrorCode::kRequestTimedOut:
      return ErrorCode::kNotEnoughReplicas;
    default:
      return error;
  }
}

std::vector<txn::PartitionResult> verdicts(const txn::PartitionsAnswer& answer, std::size_t count) {
  if (answer.error == ErrorCode::kNone) return answer.partitions;
  return std::vector(count, txn::PartitionResult{as_seen_by_writers(answer.error)});
}

}  // namespace

TxnCoordinators::TxnCoordinators(Node& node)
    : node_(node),
      marker_batches_(std::make_unique<MarkerBatches>(node)),
      shards_(std::make_unique<ShardTable<TxnShard>>(
          node,
          CoordinatorTopic::Shape{
              .name = std::string(kTransactionsTopic),
              .partitions = node.config.transaction_log_num_partitions,
              .replication_factor = node.config.transaction_log_replication_factor,
              .segment_bytes = node.config.transaction_log_segment_bytes,
              .min_isr = node.config.transaction_log_min_isr},
          [this](std::uint32_t index, std::shared_ptr<Partition> partition,
                 base::LeaderEpoch leader_epoch) {
            return std::make_shared<TxnShard>(node_, node_.reactor_for(index), std::move(partition),
                                              leader_epoch);
          })),
      hanging_(std::make_unique<HangingTxns>(node)) {}

TxnCoordinators::~TxnCoordinators() = default;

void TxnCoordinators::on_change(const meta::ImagePtr& before, const meta::ImagePtr& after,
                                const meta::Delta& delta) {
  shards_->on_change(before, after, delta);
  hanging_->start();
  const bool has_takeover = std::ranges::any_of(delta.topics, [](const auto& each) {
    const auto& topic = each.second;
    if (!topic.before || !topic.after || !topic.after->mirror) return false;
    // One change may have both the takeover and the next promotion.
    return !topic.before->is_mirror() &&
           (!topic.before->mirror || topic.before->mirror->attempt != topic.after->mirror->attempt);
  });
  if (!has_takeover) return;
  for (const auto& shard : *shards_->all()) {
    if (shard != nullptr) shard->on_takeover();
  }
}

void TxnCoordinators::stop() {
  shards_->stop();
  hanging_->stop();
}

void TxnCoordinators::ask(const std::string& id, TxnRequest request, io::Executor& back,
                          TxnDone done) {
  const auto shard = shards_->shard_of(id);
  if (!shard) return give(back, std::move(done), TxnAnswer(std::unexpected(shard.error())));
  (*shard)->ask(std::move(request), back, std::move(done));
}

void TxnCoordinators::ask_all(const txn::ListTransactions& request, io::Executor& back,
                              std::move_only_function<void(std::vector<TxnAnswer>)> done) {
  const auto shards = shards_->all();
  const auto image = node_.image();
  if (meta::is_under_way(image->relocation())) {
    return done({std::unexpected(ErrorCode::kCoordinatorLoadInProgress)});
  }
  const meta::Topic* topic = image->topic(kTransactionsTopic);
  const std::size_t count = topic == nullptr ? 0 : topic->partitions.size();
  std::vector<TxnAnswer> answers;
  answers.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    answers.emplace_back(std::unexpected(shards_->why_missing(topic, i)));
  const auto all =
      std::make_shared<Gathering<TxnAnswer>>(back, std::move(answers), std::move(done));
  for (std::size_t i = 0; i < std::min(count, shards->size()); ++i) {
    if ((*shards)[i] != nullptr) (*shards)[i]->ask(request, back, all->place(i));
  }
  all->all_asked();
}

void TxnCoordinators::find(const std::string& id, io::Executor& back,
                           std::move_only_function<void(CoordinatorPlace)> done) {
  shards_->find(id, back, std::move(done));
}

void TxnCoordinators::verify(Reactor& reactor, txn::AddPartitions request, Verified done) {
  const auto image = node_.image();
  const std::size_t count = request.partitions.size();
  const meta::Topic* topic = image->topic(kTransactionsTopic);
  const CoordinatorPlace place =
      topic == nullptr ? CoordinatorPlace{.error = ErrorCode::kInvalidProducerIdMapping}
                       : shards_->place_of(request.id, *topic, *image);
  if (place.error != ErrorCode::kNone) {
    return done(verdicts({.error = place.error}, count));
  }
  if (place.broker != node_.broker_id) {
    return verify_remote(reactor, place.broker, request, std::move(done));
  }
  const std::string id = request.id;
  ask(id, std::move(request), reactor.executor,
      [count, done = std::move(done)](TxnAnswer answer) mutable {
        txn::PartitionsAnswer all{.error = answer ? ErrorCode::kNone : answer.error()};
        if (answer) all = std::move(std::get<txn::PartitionsAnswer>(*answer));
        done(verdicts(all, count));
      });
}

void TxnCoordinators::verify_remote(Reactor& reactor, base::BrokerId coordinator,
                                    const txn::AddPartitions& request, Verified done) {
  wire::AddPartitionsToTxnRequest asked;
  auto& transaction = asked.transactions.emplace_back();
  transaction.transactional_id = request.id;
  transaction.producer_id = request.producer.id.value();
  transaction.producer_epoch = request.producer.epoch.value();
  transaction.verify_only = request.verify_only;
  for (const auto& at : request.partitions) {
    transaction.topics.push_back({.name = at.topic, .partitions = {at.partition}});
  }
  node_.peers->call<wire::AddPartitionsToTxnResponse>(
      reactor, coordinator, std::move(asked),
      [partitions = request.partitions, done = std::move(done)](
          wire::AddPartitionsToTxnResponse* response, const io::IoError&) mutable {
        auto results = verdicts({.error = ErrorCode::kNotEnoughReplicas}, partitions.size());
        if (response == nullptr) return done(std::move(results));
        if (response->error_code != ErrorCode::kNone) {
          results = verdicts({.error = response->error_code}, partitions.size());
        } else if (!response->results_by_transaction.empty()) {
          for (const auto& topic : response->results_by_transaction.front().topic_results) {
            for (const auto& each : topic.results_by_partition) {
              for (std::size_t i = 0; i < partitions.size(); ++i) {
                const auto& at = partitions[i];
                if (at.topic != topic.name || at.partition != each.partition_index) continue;
                results[i] = {as_seen_by_writers(each.partition_error_code),
                              each.moldau_last_abort};
              }
            }
          }
        }
        done(std::move(results));
      });
}

proto::CreateTopicsRequest TxnCoordinators::creation() const { return shards_->creation(); }

void TxnCoordinators::describe(proto::HeartbeatRequest& request) const {
  shards_->describe(request);
}

TxnCoordinators::Totals TxnCoordinators::totals() const {
  Totals totals;
  for (const auto& shard : *shards_->all()) {
    if (shard != nullptr) shard->add_to(totals);
  }
  return totals;
}

}  // namespace broker
