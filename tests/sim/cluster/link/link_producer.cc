#include "tests/sim/cluster/link/link_producer.h"

#include <utility>

#include "common/record/builder.h"
#include "common/wire/msg/add_partitions_to_txn_request.h"
#include "common/wire/msg/add_partitions_to_txn_response.h"
#include "common/wire/msg/end_txn_request.h"
#include "common/wire/msg/end_txn_response.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/produce_request.h"
#include "tests/sim/sim_clock.h"

namespace sim {

using std::chrono::milliseconds;
using wire::ErrorCode;

namespace {

// It is longer than any run, so that only a promotion ends a transaction that was left open.
constexpr std::int32_t kLinkTransactionTimeoutMs = 900'000;
// Later versions belong to the second version of the transaction protocol.
constexpr client::Versions kLinkProduceVersions{.max = 11};
constexpr client::Versions kLinkTransactionVersions{.max = 3};

client::Try<void> unless_refused(ErrorCode code) {
  if (code == ErrorCode::kNone) return {};
  client::Error error = client::refusal("the transaction", code);
  error.retriable = error.retriable || code == ErrorCode::kConcurrentTransactions;
  return std::unexpected(std::move(error));
}

}  // namespace

LinkProducer::LinkProducer(Site& site, LogWatch* watch, Options options)
    : site_(site),
      watch_(watch),
      options_(std::move(options)),
      kafka_(site.new_client("producer")),
      random_(site.world.random(name() + " records")) {
  io::spawn(run());
}

io::Task<bool> LinkProducer::pause(milliseconds longest) {
  const milliseconds span(random_.between(longest.count() / 8, longest.count()));
  is_over_ = is_over_ || !co_await kafka_.pause(span);
  co_return !is_over_;
}

io::Task<void> LinkProducer::run() {
  while (true) {
    is_waiting_ = true;
    if (!co_await pause(options_.pause_max)) co_return;
    if (is_paused_) continue;
    is_waiting_ = false;
    if (!co_await choose_partition()) continue;
    if (producer_id_ < 0 && !co_await init(partition_.first)) continue;
    const bool may_go_on = is_transactional() ? co_await transact() : co_await write();
    if (!may_go_on || options_.is_short_lived) producer_id_ = -1;
  }
}

io::Task<bool> LinkProducer::choose_partition() {
  const std::string topic = options_.topics[random_.below(options_.topics.size())];
  if (!topics_.contains(topic) || random_.chance(1, 10)) {
    const auto found = co_await kafka_.try_topic(topic, false, kafka_.deadline());
    if (!found) co_return false;
    take_metadata(*found);
  }
  partition_ = {topic, static_cast<std::int32_t>(random_.below(topics_[topic].partitions.size()))};
  co_return true;
}

// Like Kafka's clients, it never returns to a leader of an earlier epoch. One that does not know
// that it was replaced lacks the latest batches, and would answer OUT_OF_ORDER_SEQUENCE_NUMBER.
void LinkProducer::take_metadata(client::TopicInfo topic) {
  client::TopicInfo& known = topics_[topic.name];
  for (std::size_t index = 0; known.id == topic.id && index < known.partitions.size(); ++index) {
    if (index == topic.partitions.size()) topic.partitions.emplace_back();
    if (topic.partitions[index].leader_epoch < known.partitions[index].leader_epoch) {
      topic.partitions[index] = known.partitions[index];
    }
  }
  known = std::move(topic);
}

io::Task<bool> LinkProducer::init(std::string topic) {
  const bool is_promoted = watch_ != nullptr && watch_->view(site_, topic, 0).promoted_at >= 0;
  wire::InitProducerIdRequest request{.transaction_timeout_ms = kLinkTransactionTimeoutMs};
  if (is_transactional()) request.transactional_id = options_.transactional_id;
  const client::Target target =
      is_transactional() ? client::Target::transaction(options_.transactional_id)
                         : client::Target::broker_id(static_cast<int>(random_.between(1, 4)));
  const auto response = co_await kafka_.call<wire::InitProducerIdResponse>(
      target, request, [](const auto& answer) { return unless_refused(answer.error_code); },
      kLinkTransactionVersions);
  if (!response) co_return false;
  producer_id_ = response->producer_id;
  producer_epoch_ = response->producer_epoch;
  sequences_.clear();
  ++init_count_;
  site_.world.trace(name() + " has the ID", static_cast<std::uint64_t>(producer_id_));
  // A transactional ID keeps its producer ID, and gets a new epoch.
  if (!is_promoted || producer_epoch_ > 0) co_return true;
  for (std::int32_t index = 0; watch_->view(site_, topic, index).lineage != nullptr; ++index) {
    if (watch_->view(site_, topic, index).lineage->tree.has_producer(producer_id_)) {
      site_.cluster.facts.wrong(name() + " gets the ID " + std::to_string(producer_id_) +
                                ", which another producer has used in " + topic);
    }
  }
  co_return true;
}

io::Task<bool> LinkProducer::transact() {
  const client::Target coordinator = client::Target::transaction(options_.transactional_id);
  wire::AddPartitionsToTxnRequest add;
  add.v3_and_below_transactional_id = options_.transactional_id;
  add.v3_and_below_producer_id = producer_id_;
  add.v3_and_below_producer_epoch = producer_epoch_;
  add.v3_and_below_topics.push_back({.name = partition_.first, .partitions = {partition_.second}});
  const auto is_added = [](const wire::AddPartitionsToTxnResponse& answer) {
    return unless_refused(
        answer.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code);
  };
  if (!co_await kafka_.call<wire::AddPartitionsToTxnResponse>(coordinator, add, is_added,
                                                              kLinkTransactionVersions)) {
    co_return false;
  }
  if (!co_await write() || !co_await pause(2 * options_.pause_max) || is_paused_) co_return false;
  const wire::EndTxnRequest end{.transactional_id = options_.transactional_id,
                                .producer_id = producer_id_,
                                .producer_epoch = producer_epoch_,
                                .committed = random_.chance(2, 3)};
  const auto ended = co_await kafka_.call<wire::EndTxnResponse>(
      coordinator, end, [](const auto& answer) { return unless_refused(answer.error_code); },
      kLinkTransactionVersions);
  co_return ended.has_value();
}

// Returns false if the producer needs a new ID.
io::Task<bool> LinkProducer::write() {
  const bool is_first = sequences_[partition_] == 0;
  queue_.clear();
  for (auto count = random_.between(1, 4); count > 0; --count) add_batch();
  while (true) {
    const ErrorCode error = co_await send_queue();
    if (error == ErrorCode::kNone) co_return true;
    site_.world.trace(name() + " is refused", wire::name(error));
    if (is_transactional() || (is_paused_ && !is_lossless())) co_return false;
    if (error == ErrorCode::kOutOfOrderSequenceNumber || error == ErrorCode::kUnknownProducerId ||
        error == ErrorCode::kInvalidProducerEpoch) {
      // A resync that skips records also skips their sequence numbers.
      const auto* lineage = watch_ == nullptr
                                ? nullptr
                                : watch_->view(site_, partition_.first, partition_.second).lineage;
      if (is_lossless() && lineage != nullptr && !lineage->had_gap) {
        site_.cluster.facts.wrong(name() + " gets " + std::string(wire::name(error)) +
                                  " for the batch after the last acknowledged one");
      }
      co_return false;
    }
    if (error == ErrorCode::kPolicyViolation && is_first) co_return false;
    if (!co_await pause(milliseconds(400))) co_return false;
    const auto found = co_await kafka_.try_topic(partition_.first, false, kafka_.deadline());
    if (found) take_metadata(*found);
  }
}

// Each value names the producer and its present ID, and has a number that rises. Records of the
// compacted topic have few keys, and some are tombstones.
void LinkProducer::add_batch() {
  std::int32_t& sequence = sequences_[partition_];
  record::BatchBuilder builder({.transactional = is_transactional(),
                                .producer_id = base::ProducerId(producer_id_),
                                .producer_epoch = base::ProducerEpoch(producer_epoch_),
                                .base_sequence = sequence});
  Batch& batch = queue_.emplace_back();
  for (auto count = random_.between(1, 4); count > 0; --count, ++sequence) {
    KnownRecord& made = batch.records.emplace_back();
    // The keys change over time, so that a tombstone is often the last record of its key.
    made.key = "key " + std::to_string(record_count_ / 8 + random_.below(8));
    made.value = name() + "." + std::to_string(init_count_) + "/" + std::to_string(++record_count_);
    if (partition_.first == kKeyed && random_.chance(1, 3)) made.value.reset();
    builder.add(SimClock(site_.world).wall_ms(), base::as_bytes(made.key),
                made.value ? std::optional(base::as_bytes(*made.value)) : std::nullopt);
  }
  batch.bytes = builder.build();
}

// Sends all batches of the queue at once, and returns the error of the first that fails.
io::Task<ErrorCode> LinkProducer::send_queue() {
  const std::int32_t leader = topics_[partition_.first].leader_of(partition_.second);
  if (leader < 0) co_return ErrorCode::kLeaderNotAvailable;
  const base::Instant until = kafka_.deadline();
  const auto connection =
      co_await kafka_.connect(client::Target::broker_id(leader), until, client::Lane::kProduce);
  if (!connection) co_return ErrorCode::kNetworkException;
  std::vector<std::shared_ptr<client::Exchange>> exchanges;
  for (const Batch& batch : queue_) {
    wire::ProduceRequest request{.acks = -1, .timeout_ms = kafka_.timeout_ms()};
    if (is_transactional()) request.transactional_id = options_.transactional_id;
    request.topic_data.emplace_back().name = partition_.first;
    request.topic_data.back().partition_data.push_back(
        {.index = partition_.second, .records = wire::Records::of(batch.bytes)});
    exchanges.push_back(
        client::Exchange::start(*connection, request, kLinkProduceVersions, {.deadline = until}));
  }
  for (const auto& exchange : exchanges) {
    co_await kafka_.finished(exchange);
    const auto reply = exchange->take<wire::ProduceResponse>();
    if (!reply) co_return ErrorCode::kNetworkException;
    const auto& result = reply->body.responses.at(0).partition_responses.at(0);
    if (result.error_message) site_.world.trace(name() + " is told", *result.error_message);
    if (result.error_code != ErrorCode::kNone) co_return result.error_code;
    on_acknowledged(result.base_offset);
  }
  co_return ErrorCode::kNone;
}

void LinkProducer::on_acknowledged(std::int64_t offset) {
  site_.world.trace(name() + " wrote " + partition_.first,
                    static_cast<std::uint64_t>(partition_.second),
                    static_cast<std::uint64_t>(offset));
  for (KnownRecord& record : queue_.front().records) {
    record.offset = offset++;
    if (is_lossless()) acknowledged_.push_back({partition_, std::move(record)});
  }
  if (is_lossless() && watch_ != nullptr &&
      watch_->view(site_, partition_.first, partition_.second).visible_max < offset) {
    site_.cluster.facts.wrong(name() + " gets an acknowledgement for the offsets below " +
                              std::to_string(offset) + " before its cluster has committed them");
  }
  ++acknowledged_batch_count_;
  queue_.pop_front();
}

}  // namespace sim
