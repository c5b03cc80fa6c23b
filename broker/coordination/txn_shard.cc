#include "broker/coordination/txn_shard.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "broker/coordination/core/byte_limit.h"
#include "broker/coordination/producer_ids.h"
#include "broker/coordination/shard_impl.h"
#include "broker/hosting/hosting.h"
#include "broker/membership/loss_reports.h"
#include "common/base/calendar.h"
#include "common/base/level.h"
#include "common/record/builder.h"

namespace broker {

template class Shard<TxnKind>;

namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;

// A request waits this long for the log. The timeout of a producer is longer.
constexpr milliseconds kCommitTimeout{15'000};
// Each partition keeps this many idle IDs. For fifty partitions, that is a few megabytes.
constexpr std::size_t kIdleIdsKept = 200;
// A transaction that began so long after the time of a takeover may still be older than it. The
// clocks are those of two brokers, and a takeover needs time to reach the leaders.
constexpr base::WallMs kTakeoverMarginMs = 300'000;

meta::Loss lost_decisions(Partition& partition, const std::string& when) {
  return {
      .kind = meta::LossKind::kUnclean,
      .topic = partition.topic(),
      .topic_id = partition.topic_id(),
      .partition = partition.index(),
      .start = partition.bounds().end,
      .message = when +
                 ", a transaction coordinator may lack its last decisions, so it has fenced its "
                 "producers. Restart them, and abort the transactions that `kafka-transactions "
                 "find-hanging "
                 "--max-transaction-timeout 0 --broker-id N` lists for each broker."};
}

// Returns a loss if nothing was written since an unclean election. A log that is not synced has one
// after every crash of its last replica, which usually loses nothing. From kLossLevel on, the
// log is synced unless the topic itself says otherwise.
std::optional<meta::Loss> find_lost_decisions(const meta::Image& image, Partition& partition) {
  const meta::Partition* state = image.partition(partition.topic(), partition.index());
  if (state == nullptr || state->unclean_leader_epoch.value() == 0 ||
      (image.level() < base::kLossLevel &&
       partition.config()->durability != config::Durability::kFsync))
    return std::nullopt;
  const base::LeaderEpoch unclean = state->unclean_leader_epoch;
  // An empty log stays empty, so only the elected leader reports it.
  const auto is_older = [&](const Log& log) {
    const auto last = log.epochs().epoch_at(log.end_offset() - 1);
    return last ? *last < unclean : state->leader_epoch == unclean;
  };
  if (!partition.try_log(is_older).value_or(false)) return std::nullopt;
  return lost_decisions(partition, "In leader epoch " + std::to_string(unclean.value()));
}

}  // namespace

LoadResult TxnKind::replay(Core& core, const record::BatchView& batch) {
  if (batch.is_control()) return {};
  return load_records(batch, [&](const record::RecordView& record) {
    if (record.key) core.replay(*record.key, record.value);
  });
}

base::Bytes TxnKind::encode(const Append& append, BatchAppend& /*batch*/) {
  record::BatchBuilder builder;
  for (const txn::Record& record : append.records) {
    builder.add(append.timestamp_ms, base::BytesView(record.key),
                record.value ? std::optional<base::BytesView>(*record.value) : std::nullopt);
  }
  return builder.build();
}

TxnShard::TxnShard(Node& node, Reactor& reactor, std::shared_ptr<Partition> partition,
                   base::LeaderEpoch leader_epoch)
    : Shard(node, reactor.executor, std::move(partition), leader_epoch), reactor_(reactor) {}

TxnShard::~TxnShard() = default;

txn::Config TxnShard::core_config() const {
  const config::BrokerConfig& broker = node_.config;
  const auto topic = partition_->config();
  return {
      .timeout_ms_max = broker.transaction_max_timeout_ms,
      .expiration = milliseconds(broker.transactional_id_expiration_ms),
      .timeout_check = milliseconds(broker.transaction_abort_check_interval_ms),
      .expiration_check = milliseconds(broker.transaction_expiry_check_interval_ms),
      .idle_ids_kept = broker.given.contains("transactional.id.expiration.ms") ? 0 : kIdleIdsKept,
      .batch_bytes_max =
          static_cast<std::size_t>(std::min(topic->max_message_bytes, topic->segment_bytes)),
      .id_bytes_max = coordinator_bytes_max(node_)};
}

// ---- any thread

void TxnShard::ask(TxnRequest request, io::Executor& back, TxnDone done) {
  if (executor_.here()) return handle(std::move(request), back, std::move(done));
  executor_.post(
      [self = self(), request = std::move(request), &back, done = std::move(done)]() mutable {
        self->handle(std::move(request), back, std::move(done));
      });
}

void TxnShard::add_to(TxnCoordinators::Totals& totals) const {
  ++totals.shards;
  if (loading()) ++totals.shards_loading;
  totals.ids += ids_.load(std::memory_order_relaxed);
  totals.open += open_.load(std::memory_order_relaxed);
  Shard::add_to(totals.stats);
}

void TxnShard::publish_core() {
  ids_.store(core()->transactions().size(), std::memory_order_relaxed);
  open_.store(core()->open_count(), std::memory_order_relaxed);
}

// ---- the overrides of Shard

std::unique_ptr<txn::TxnCoordinator> TxnShard::make_core() {
  return std::make_unique<txn::TxnCoordinator>(core_config());
}

// The first write hides an unclean election from later leaders, so the report comes before it.
bool TxnShard::may_begin(txn::TxnCoordinator& loaded) {
  auto loss = find_lost_decisions(*node_.image(), *partition_);
  const std::string& configured = node_.config.transaction_fence_before;
  const auto before =
      loss ? std::numeric_limits<base::WallMs>::max() : base::parse_calendar(configured);
  const auto is_older = [&](const auto& each) { return each.second.updated_ms < before; };
  if (!loss && std::ranges::any_of(loaded.transactions(), is_older))
    loss = lost_decisions(*partition_, "In leader epoch " + std::to_string(leader_epoch().value()) +
                                           ", after the return to snapshots at " + configured);
  if (!loss) return true;
  if (!node_.loss_reports->record(*loss)) return false;
  for (const auto& [id, transaction] : loaded.transactions()) {
    if (!transaction.is_open() || transaction.updated_ms >= before) continue;
    node_.diag.warn("transactions", "a transaction is unfinished after a loss of writes",
                    {{"transactional_id", id},
                     {"producer_id", std::to_string(transaction.producer_id.value())},
                     {"state", std::string(name(transaction.state))}});
  }
  loaded.retire_before(*before);
  return true;
}

void TxnShard::begin(txn::Output& out) {
  checks_.emplace(node_.started_ms);
  sender_ = std::make_shared<MarkerSender>(
      node_, reactor_, leader_epoch().value(),
      [weak = weak_from_this(), core_incarnation = incarnation()](
          txn::OrderNumber number, const std::string& id, txn::LastAborts aborts) {
        const auto self = std::static_pointer_cast<TxnShard>(weak.lock());
        if (self == nullptr || self->incarnation() != core_incarnation || self->core() == nullptr) {
          return;
        }
        txn::Output written;
        self->core()->on_markers_written(number, id, std::move(aborts), self->node_.clock.wall_ms(),
                                         written);
        self->take(std::move(written));
      });
  core()->finish_replay(executor_.now(), node_.clock.wall_ms(), out);
  abort_in_reversed_topics(/*includes_promoted=*/true, out);
  // A log from another cluster has producer IDs that this cluster must not hand out again.
  base::ProducerId largest(-1);
  const std::int64_t next = node_.image()->next_producer_id();
  for (const auto& [id, transaction] : core()->transactions()) {
    const std::int64_t range = meta::producer_id_range(transaction.producer_id.value());
    if (range == meta::producer_id_range(next))
      largest = std::max(largest, transaction.producer_id);
  }
  if (largest.value() >= next) node_.hosting->found_producer(largest);
}

void TxnShard::committed(txn::AppendNumber number, txn::Output& out) {
  core()->on_committed(number, out);
}

void TxnShard::step(txn::Output& out) {
  core()->step(executor_.now(), node_.clock.wall_ms(), out);
  abort_in_reversed_topics(/*includes_promoted=*/false, out);
}

void TxnShard::on_takeover() {
  executor_.post([self = self()] {
    if (self->state() != State::kServing) return;
    txn::Output out;
    self->abort_in_reversed_topics(/*includes_promoted=*/true, out);
    self->take(std::move(out));
  });
}

// A reversal discards or aborts the records of open transactions, so their offsets must never be
// committed. A coordinator that was away may find the topic promoted again.
void TxnShard::abort_in_reversed_topics(bool includes_promoted, txn::Output& out) {
  const auto image = node_.image();
  if (!includes_promoted && image->links()->empty()) return;
  const auto spans_reversal = [&](const txn::Transaction& open) {
    return std::ranges::any_of(open.partitions, [&](const txn::TopicPartition& at) {
      const meta::Topic* topic = image->topic(at.topic);
      if (topic == nullptr || !topic->mirror) return false;
      const auto taken_over_ms = topic->mirror->taken_over_ms();
      if (!taken_over_ms) return false;
      return topic->is_mirror() ||
             (includes_promoted && open.started_ms - *taken_over_ms < kTakeoverMarginMs);
    });
  };
  core()->abort_if(spans_reversal, node_.clock.wall_ms(), out);
}

void TxnShard::carry_out(txn::Output& out) {
  for (const txn::Reply& reply : out.reply) {
    const auto* answer = std::get_if<txn::ProducerAnswer>(&reply.response);
    if (answer == nullptr || answer->error != ErrorCode::kPolicyViolation) continue;
    note_refusal(
        "There is no room for a new transactional ID. Use fewer or shorter IDs, or raise " +
        std::string(kCoordinatorBytesKey) + ".");
  }
  if (out.wants_producer_id) ask_for_id();
  const auto sender = sender_;
  for (txn::MarkerOrder& order : out.markers) sender->send(std::move(order));
}

void TxnShard::drop() {
  if (sender_ != nullptr) sender_->stop();
  sender_.reset();
  checks_.reset();
}

base::Duration TxnShard::commit_timeout() const { return kCommitTimeout; }

// ---- serving

void TxnShard::handle(TxnRequest request, io::Executor& back, TxnDone done) {
  if (state() != State::kServing) {
    const ErrorCode error = state() == State::kLoading ? ErrorCode::kCoordinatorLoadInProgress
                                                       : ErrorCode::kNotCoordinator;
    return give(back, std::move(done), TxnAnswer(std::unexpected(error)));
  }
  if (auto* add = std::get_if<txn::AddPartitions>(&request)) begin_checks(add->id, add);
  if (const auto* end = std::get_if<txn::EndTransaction>(&request)) begin_checks(end->id, nullptr);
  const txn::Call call{.token = await_answer(back, std::move(done)),
                       .now = executor_.now(),
                       .wall_ms = node_.clock.wall_ms(),
                       .numbers_markers = node_.image()->level() >= base::kLossLevel};
  txn::Output out;
  std::visit([&](const auto& each) { core()->handle(call, each, out); }, request);
  take(std::move(out));
}

// No request waits for another broker here, because that broker's own requests may be waiting too.
// A coordinator of an earlier release would ignore Transaction::unchecked.
void TxnShard::begin_checks(const std::string& id, txn::AddPartitions* add) {
  const auto found = core()->transactions().find(id);
  if (found == core()->transactions().end()) return;
  const txn::Transaction& current = found->second;
  const txn::Producer producer{current.producer_id, current.epoch};
  std::vector<txn::TopicPartition> due;
  const auto begin_check = [&](const txn::TopicPartition& at) {
    if (checks_->begin(producer.id, at)) due.push_back(at);
  };
  if (add != nullptr && node_.image()->level() >= base::kLossLevel) {
    add->unchecked = checks_->unchecked(current, *add);
    std::ranges::for_each(add->unchecked, begin_check);
  }
  for (std::size_t i = 0; add != nullptr && i < add->partitions.size(); ++i) {
    if (current.unchecked.contains(add->partitions[i])) begin_check(add->partitions[i]);
  }
  // Failed checks are repeated together, because each response writes the transaction's record.
  if (add == nullptr || !due.empty()) std::ranges::for_each(current.unchecked, begin_check);
  if (due.empty()) return;
  ask_unknown_epochs(
      node_, reactor_, due, producer,
      [self = self(), core_incarnation = incarnation(), id, producer](const auto& results) {
        if (self->incarnation() == core_incarnation && self->core() != nullptr)
          self->end_checks(id, producer, results);
      });
  if (add != nullptr && !add->unchecked.empty()) add->unchecked = checks_->unchecked(current, *add);
}

void TxnShard::end_checks(const std::string& id, const txn::Producer& producer,
                          const std::vector<CheckResult>& results) {
  const base::WallMs now = node_.clock.wall_ms();
  txn::Output out;
  std::vector<txn::TopicPartition> passed;
  for (const auto& [at, epoch] : results) {
    if (!checks_->end(producer.id, at, epoch == txn::kNoEpoch) || !epoch) continue;
    if (epoch == txn::kNoEpoch) {
      passed.push_back(at);
    } else if (core()->on_unknown_epoch(id, producer, at, *epoch, now, out)) {
      node_.diag.warn(
          "transactions",
          "a producer is fenced, because a partition has an epoch or a transaction "
          "that its coordinator does not know, as after a return to snapshots",
          {{"transactional_id", id}, {"partition", at.topic + "-" + std::to_string(at.partition)}});
    }
  }
  core()->on_checks_passed(id, passed, now, out);
  take(std::move(out));
}

void TxnShard::ask_for_id() {
  node_.producer_ids->next(executor_, [self = self(), core_incarnation = incarnation()](
                                          std::expected<base::ProducerId, ErrorCode> id) {
    if (self->incarnation() != core_incarnation || self->core() == nullptr) return;
    txn::Output out;
    std::variant<base::ProducerId, ErrorCode> given = ErrorCode::kCoordinatorLoadInProgress;
    if (id) given = *id;
    self->core()->give_producer_id(given, self->executor_.now(), self->node_.clock.wall_ms(), out);
    self->take(std::move(out));
  });
}

}  // namespace broker
