#include "broker/coordination/txn_markers.h"

#include <algorithm>
#include <utility>

#include "broker/coordination/group_coordinators.h"
#include "broker/coordination/marker_batches.h"
#include "broker/coordination/txn_coordinators.h"
#include "broker/hosting/partition_table.h"
#include "broker/membership/loss_reports.h"
#include "broker/partition/partition.h"
#include "broker/replication/broker_peers.h"
#include "common/base/diag.h"
#include "common/base/mutant.h"
#include "common/config/tier_config.h"
#include "common/meta/tier/transport.h"
#include "common/record/control.h"
#include "common/wire/msg/write_txn_markers_request.h"
#include "common/wire/msg/write_txn_markers_response.h"

namespace broker {

using wire::ErrorCode;

namespace {

// Waits for one marker to be committed.
class MarkerWait final : public PartitionListener {
 public:
  explicit MarkerWait(std::move_only_function<void(ErrorCode)> done) : done_(std::move(done)) {}
  void on_partition_event(std::uint64_t /*tag*/, ErrorCode error) override { done_(error); }

  std::move_only_function<void(ErrorCode)> done_;
};

void append_marker(Node& node, const txn::TopicPartition& at, Partition* partition,
                   const TxnMarker& marker, io::Executor& back,
                   std::move_only_function<void(ErrorCode)> done) {
  if (at.topic == kOffsetsTopic) {
    return node.groups->end_transaction(
        at.partition,
        {.producer = {marker.producer.id, marker.producer.epoch},
         .marker = {.commit = marker.commit,
                    .coordinator_epoch = marker.coordinator_epoch,
                    .transaction_version = marker.transaction_version,
                    .number = marker.numbers.last}},
        back, std::move(done));
  }
  if (partition == nullptr) {
    const bool is_known = node.image()->topic(at.topic) != nullptr;
    return done(is_known ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kUnknownTopicOrPartition);
  }
  base::Bytes bytes =
      record::build_end_txn_marker({.commit = marker.commit,
                                    .coordinator_epoch = marker.coordinator_epoch,
                                    .number = marker.numbers.last},
                                   marker.producer.id, marker.producer.epoch, node.clock.wall_ms());
  BatchAppend append;
  append.batch = bytes;
  append.acks_all = true;
  append.transaction_version = marker.transaction_version;
  partition->append(append, node.clock.wall_ms(), AppendOrigin::kCoordinator);
  if (append.error != ErrorCode::kNone) return done(append.error);
  auto wait = std::make_shared<MarkerWait>(std::move(done));
  if (partition->await_committed(append.end_offset, back, wait, 0)) wait->done_(ErrorCode::kNone);
}

// Returns whether there is a transaction. It is aborted only once the metadata has the loss.
bool report_and_abort(Node& node, Partition& partition, const std::optional<ProducerEntry>& open,
                      io::Executor& back) {
  if (!open) return false;
  // A restarted leader may still hand over to a replica that has the marker.
  const ReplicaBounds bounds = partition.bounds();
  if (bounds.awaits_comparison) return true;
  const base::Offset first = *open->current_txn_first_offset;
  meta::Loss loss{.kind = meta::LossKind::kAborted,
                  .topic = partition.topic(),
                  .topic_id = partition.topic_id(),
                  .partition = partition.index(),
                  .start = first,
                  .end = std::max(first, open->last_data_offset()) + 1,
                  .message =
                      "A transaction among these records may have lost its marker, as in an "
                      "unclean election or "
                      "a return to snapshots. Its outcome is unknown, so it is aborted."};
  if (!node.loss_reports->record_as_leader(loss, bounds.leader_epoch) &&
      !MUTANT("txn-aborts-before-its-report"))
    return true;
  append_marker(node, {partition.topic(), partition.index()}, &partition,
                {.producer = {open->producer_id, open->producer_epoch},
                 .coordinator_epoch = std::max(open->coordinator_epoch, 0)},
                back, [&node, loss = std::move(loss)](ErrorCode error) {
                  if (error == ErrorCode::kNone) node.loss_reports->record(loss);
                });
  return true;
}

// Returns the open transaction that `marker` would end, if that may have had another outcome.
std::optional<ProducerEntry> find_other_transaction(PartitionTxns& txns,
                                                    const txn::TopicPartition& at,
                                                    const TxnMarker& marker) {
  // From transaction version 2 on, a marker has the epoch after that of its records. So has
  // the abort that fences a producer.
  auto [id, epoch] = marker.producer;
  if ((marker.transaction_version >= 2 || !marker.commit) && epoch.value() > 0)
    epoch = epoch - std::int16_t{1};
  if (auto open = txns.find_hanging(id, epoch, last_abort_in(marker.last_aborts, at))) return open;
  const auto open = !marker.commit ? txns.find_possibly_committed(id, marker.numbers.last_commit)
                    : marker.is_unclean ? txns.find_possibly_later(id, marker.numbers.last)
                                        : std::nullopt;
  return open && open->producer_epoch <= marker.producer.epoch ? open : std::nullopt;
}

}  // namespace

bool abort_hanging_transaction(Node& node, Partition& partition, const txn::Producer& producer,
                               base::BytesView last_abort, io::Executor& back) {
  return report_and_abort(
      node, partition, partition.txns.find_hanging(producer.id, producer.epoch, last_abort), back);
}

void write_marker(Node& node, const txn::TopicPartition& at, const TxnMarker& marker,
                  io::Executor& back, std::move_only_function<void(txn::PartitionResult)> done) {
  const auto partition = node.partitions->find(at.topic, at.partition);
  if (partition != nullptr &&
      report_and_abort(node, *partition, find_other_transaction(partition->txns, at, marker), back))
    return done({ErrorCode::kNotEnoughReplicas});
  const bool keeps_epoch = marker.transaction_version < 2;
  const std::weak_ptr<Partition> aborted = keeps_epoch && !marker.commit ? partition : nullptr;
  append_marker(
      node, at, partition.get(), marker, back,
      [aborted, id = marker.producer.id, done = std::move(done)](ErrorCode error) mutable {
        const auto open = error == ErrorCode::kNone ? aborted.lock() : nullptr;
        done({error, open ? open->txns.committed_position(id) : base::Bytes()});
      });
}

// ---- the sender

MarkerSender::MarkerSender(Node& node, Reactor& reactor, std::int32_t coordinator_epoch, Done done)
    : node_(node),
      reactor_(reactor),
      coordinator_epoch_(coordinator_epoch),
      done_(std::move(done)) {
  timer_.on_fire([this] { retry(); });
}

TxnMarker MarkerSender::marker_of(const txn::MarkerOrder& order) const {
  return {.producer = order.producer,
          .commit = order.commit,
          .coordinator_epoch = coordinator_epoch_,
          .transaction_version = order.transaction_version,
          .last_aborts = order.last_aborts,
          .numbers = order.numbers,
          .is_unclean = order.is_unclean};
}

void MarkerSender::stop() {
  stopped_ = true;
  orders_.clear();
  timer_.cancel();
}

void MarkerSender::send(txn::MarkerOrder order) {
  if (stopped_) return;
  const txn::OrderNumber number = order.number;
  Order& entry = orders_[number];
  entry.missing.insert(order.partitions.begin(), order.partitions.end());
  if (MUTANT("txn-forgets-a-marker") && entry.missing.size() > 1) {
    entry.missing.erase(entry.missing.begin());
  }
  entry.what = std::move(order);
  send_missing(number);
}

// Everything that is not under way goes to whoever leads it now. Results may come within.
void MarkerSender::send_missing(txn::OrderNumber number) {
  auto self = shared_from_this();
  const auto image = node_.image();
  Order& order = orders_.at(number);
  std::vector<txn::TopicPartition> ours;
  std::map<std::pair<base::BrokerId, bool>, std::vector<txn::TopicPartition>> others;
  for (auto it = order.missing.begin(); it != order.missing.end();) {
    const txn::TopicPartition at = *it;
    if (order.under_way.contains(at)) {
      ++it;
      continue;
    }
    const meta::Topic* topic = image->topic(at.topic);
    const bool is_gone = topic == nullptr || at.partition < 0 ||
                         static_cast<std::size_t>(at.partition) >= topic->partitions.size();
    if (is_gone) {  // with its topic: nobody reads it any more
      it = order.missing.erase(it);
      continue;
    }
    ++it;
    const base::BrokerId leader = topic->partitions[static_cast<std::size_t>(at.partition)].leader;
    if (leader == base::BrokerId(-1)) {
      retry_later();
      continue;
    }
    order.under_way.insert(at);
    if (leader == node_.broker_id) {
      ours.push_back(at);
    } else {
      const bool uses_bucket =
          meta::replicates_through_bucket(*topic, node_.config.tier->replication_transport) &&
          !MUTANT("transport-delays-other-markers");
      others[{leader, uses_bucket}].push_back(at);
    }
  }
  const TxnMarker marker = marker_of(order.what);
  for (auto& [to, partitions] : others)
    send_remote(to.first, to.second, number, std::move(partitions));
  for (const auto& at : ours) {
    write_marker(node_, at, marker, reactor_.executor,
                 [self, number, at](txn::PartitionResult result) {
                   self->on_result(number, at, std::move(result));
                 });
  }
  finish_if_done(number);
}

void MarkerSender::send_remote(base::BrokerId broker, bool uses_bucket, txn::OrderNumber number,
                               std::vector<txn::TopicPartition> partitions) {
  const Order& order = orders_.at(number);
  wire::WriteTxnMarkersRequest request;
  auto& marker = request.markers.emplace_back();
  marker.producer_id = order.what.producer.id.value();
  marker.producer_epoch = order.what.producer.epoch.value();
  marker.transaction_result = order.what.commit;
  marker.coordinator_epoch = coordinator_epoch_;
  marker.transaction_version = static_cast<std::int8_t>(order.what.transaction_version);
  marker.moldau_unclean = order.what.is_unclean;
  marker.moldau_number = order.what.numbers.last;
  marker.moldau_last_commit = order.what.numbers.last_commit;
  for (const auto& at : partitions) {  // sorted by topic: they come out of a set
    if (marker.topics.empty() || marker.topics.back().name != at.topic) {
      marker.topics.push_back({.name = at.topic, .partition_indexes = {}});
    }
    marker.topics.back().partition_indexes.push_back(at.partition);
    if (auto position = last_abort_in(order.what.last_aborts, at); !position.empty())
      marker.topics.back().moldau_last_aborts.push_back({at.partition, std::move(position)});
  }
  auto done = [self = shared_from_this(), number, partitions = std::move(partitions)](
                  wire::WriteTxnMarkersResponse* response, const io::IoError&) {
    std::map<txn::TopicPartition, txn::PartitionResult> results;
    for (const auto& at : partitions) results[at].error = ErrorCode::kNetworkException;
    if (response != nullptr && !response->markers.empty()) {
      for (const auto& topic : response->markers.front().topics) {
        for (const auto& each : topic.partitions) {
          results[{topic.name, each.partition_index}] = {each.error_code, each.moldau_position};
        }
      }
    }
    for (const auto& at : partitions) self->on_result(number, at, std::move(results[at]));
  };
  if (uses_bucket)
    return node_.transactions->marker_batches().call(reactor_, broker, std::move(request),
                                                     std::move(done));
  node_.peers->call<wire::WriteTxnMarkersResponse>(reactor_, broker, std::move(request),
                                                   std::move(done));
}

void MarkerSender::on_result(txn::OrderNumber number, const txn::TopicPartition& at,
                             txn::PartitionResult result) {
  const ErrorCode error = result.error;
  const auto found = orders_.find(number);
  if (stopped_ || found == orders_.end()) return;
  Order& order = found->second;
  order.under_way.erase(at);
  if (error == ErrorCode::kInvalidProducerEpoch ||
      error == ErrorCode::kTransactionCoordinatorFenced) {
    node_.diag.warn(
        "transactions",
        "a partition refuses a transaction's marker, because it has a newer epoch or transaction",
        {{"transactional_id", order.what.id},
         {"partition", at.topic + "-" + std::to_string(at.partition)},
         {"error", std::string(wire::name(error))}});
  }
  // A partition with a later producer epoch or transaction has no records that this marker could
  // end. Every other error is tried again, if only until the metadata says that somebody else
  // coordinates: a transaction without its end would hold up its readers for ever.
  if (error != ErrorCode::kNone && error != ErrorCode::kInvalidProducerEpoch &&
      !MUTANT("txn-ignores-marker-errors"))
    return retry_later();
  order.missing.erase(at);
  if (!result.last_abort.empty()) order.written[at] = std::move(result.last_abort);
  finish_if_done(number);
}

void MarkerSender::finish_if_done(txn::OrderNumber number) {
  const auto found = orders_.find(number);
  if (found == orders_.end() || !found->second.missing.empty()) return;
  const std::string id = found->second.what.id;
  txn::LastAborts written = std::move(found->second.written);
  orders_.erase(found);
  if (orders_.empty()) backoff_.reset();
  done_(number, id, std::move(written));
}

void MarkerSender::retry_later() {
  if (timer_.is_set()) return;
  reactor_.executor.timers().set(timer_, reactor_.executor.now() + backoff_.next());
}

void MarkerSender::retry() {
  std::vector<txn::OrderNumber> numbers;
  for (const auto& [number, order_] : orders_) numbers.push_back(number);
  for (const auto number : numbers) {
    if (orders_.contains(number)) send_missing(number);
  }
}

}  // namespace broker
