#include "broker/coordination/share_coordinators.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <string>
#include <utility>

#include "broker/coordination/gathering.h"
#include "broker/coordination/shard_impl.h"
#include "broker/coordination/shard_table.h"
#include "broker/share_state/coordinator_key.h"
#include "broker/share_state/share_coordinator.h"
#include "common/meta/features.h"
#include "common/record/builder.h"

namespace broker {

struct ShareKind {
  using Core = share_state::ShareCoordinator;
  using Output = share_state::Output;
  using Append = share_state::Append;
  using Reply = share_state::Reply;
  using AppendNumber = share_state::AppendNumber;
  using Token = share_state::Token;
  using Response = share_state::Result;
  using Stats = share_state::Stats;
  static constexpr const auto& kMetrics = share_state::kMetrics;
  static constexpr const char* kSubject = "share states";

  static LoadResult replay(Core& core, const record::BatchView& batch) {
    if (batch.is_control()) return {};
    return load_records(batch, [&](const record::RecordView& record) {
      core.replay(record.key.value_or(base::BytesView()), record.value);
    });
  }
  static base::Bytes encode(const Append& append, BatchAppend& /*batch*/) {
    const auto& [key, value] = append.record;
    record::BatchBuilder builder;
    builder.add(append.timestamp_ms, base::BytesView(key),
                value ? std::optional<base::BytesView>(*value) : std::nullopt);
    return builder.build();
  }
};

// Serves one partition of __share_group_state (see shard.h), and deletes its old records.
class ShareShard final : public Shard<ShareKind> {
 public:
  ShareShard(Node& node, Reactor& reactor, std::shared_ptr<Partition> partition,
             base::LeaderEpoch leader_epoch)
      : Shard(node, reactor.executor, std::move(partition), leader_epoch), reactor_(reactor) {}

  // Any thread may call these two.
  void ask(share_state::Request request, io::Executor& back, Done done);
  void add_to(ShareCoordinators::Totals& totals) const {
    ++totals.shards;
    if (loading()) ++totals.shards_loading;
    totals.states += states_.load(std::memory_order_relaxed);
    Shard::add_to(totals.stats);
  }

 private:
  // Unless a commit includes a sync, the kernel gets this long to write the snapshots of a sweep,
  // or a power failure could leave a log that has neither them nor the records before them.
  static constexpr std::chrono::seconds kWriteBackTime{60};

  std::unique_ptr<Core> make_core() override;
  void begin(Output& /*out*/) override { core()->finish_replay(executor_.now()); }
  void committed(share_state::AppendNumber number, Output& out) override {
    core()->on_committed(number, out);
  }
  void step(Output& out) override;
  void carry_out(Output& out) override;
  void publish_core() override { states_.store(core()->state_count(), std::memory_order_relaxed); }
  base::Duration commit_timeout() const override {
    return std::chrono::milliseconds(node_.config.share_state_write_timeout_ms);
  }

  std::shared_ptr<ShareShard> self() {
    return std::static_pointer_cast<ShareShard>(shared_from_this());
  }
  void prune(base::Offset start);

  Reactor& reactor_;
  base::Offset sweep_start_{0};
  std::atomic<std::uint64_t> states_{0};
};

void ShareShard::ask(share_state::Request request, io::Executor& back, Done done) {
  if (!executor_.here()) {
    return executor_.post(
        [shard = self(), request = std::move(request), &back, done = std::move(done)]() mutable {
          shard->ask(std::move(request), back, std::move(done));
        });
  }
  if (state() != State::kServing) {
    const auto error = state() == State::kLoading ? wire::ErrorCode::kCoordinatorLoadInProgress
                                                  : wire::ErrorCode::kNotCoordinator;
    return give(back, std::move(done), Answer(std::unexpected(error)));
  }
  const share_state::Call call{
      .token = await_answer(back, std::move(done)),
      .wall_ms = node_.clock.wall_ms(),
      .partition_exists = partition_of(request.key, *node_.image()) != nullptr};
  // Only a group that has initialized the partition before names a start and keeps what exists.
  if (request.keeps_existing && !request.state.is_followed && request.state.start &&
      call.partition_exists && !core()->has_state(request.key)) {
    node_.diag.warn("share",
                    "the state of a share partition was lost, so its group reads it again from the "
                    "start of the log",
                    {{"group", request.key.group},
                     {"topic", node_.image()->topic(request.key.topic_id)->name},
                     {"partition", std::to_string(request.key.partition)}});
  }
  Output out;
  core()->handle(call, std::move(request), out);
  take(std::move(out));
}

std::unique_ptr<ShareShard::Core> ShareShard::make_core() {
  const config::BrokerConfig& broker = node_.config;
  const auto topic = partition_->config();
  return std::make_unique<Core>(share_state::Config{
      .updates_per_snapshot = broker.share_state_updates_per_snapshot,
      .sweep_interval = std::chrono::milliseconds(std::min(
          broker.share_state_prune_interval_ms, broker.share_state_cold_snapshot_interval_ms)),
      .batch_bytes_max =
          static_cast<std::size_t>(std::min(topic->max_message_bytes, topic->segment_bytes))});
}

void ShareShard::step(Output& out) {
  const auto image = node_.image();
  // A topic that was taken over from Kafka stays as it is until the feature is on.
  if (!image->has_share_groups()) return core()->postpone_sweep(executor_.now());
  core()->step(
      executor_.now(), node_.clock.wall_ms(),
      [&](const share_state::Key& key) { return partition_of(key, *image) != nullptr; }, out);
}

void ShareShard::carry_out(Output& out) {
  // The appends of this turn have not left yet.
  if (out.sweep_began) sweep_start_ = partition_->bounds().visible;
  if (!out.sweep_committed) return;
  if (partition_->config()->durability == config::Durability::kFsync) return prune(sweep_start_);
  reactor_.after(kWriteBackTime, [weak = weak_from_this(), start = sweep_start_] {
    if (const auto shard = std::static_pointer_cast<ShareShard>(weak.lock())) shard->prune(start);
  });
}

// Hosting logs a failure, and the next sweep deletes these records too.
void ShareShard::prune(base::Offset start) {
  if (state() != State::kServing || node_.stopping) return;
  node_.hosting->delete_records(partition_, start, executor_, [](wire::ErrorCode, base::Offset) {});
}

namespace {

wire::Error share_groups_are_off() {
  return {.code = wire::ErrorCode::kUnsupportedVersion,
          .message = meta::disabled_feature_message(base::kShareFeature)};
}

// A group can be deleted while the feature is off, and a later one must not inherit its state.
bool is_served(share_state::Operation operation, const meta::Image& image) {
  return image.has_share_groups() || (operation == share_state::Operation::kDelete &&
                                      image.topic(meta::kShareStateTopic) != nullptr);
}

}  // namespace

const meta::Partition* partition_of(const share_state::Key& key, const meta::Image& image) {
  const meta::Topic* topic = image.topic(key.topic_id);
  const auto index = static_cast<std::size_t>(key.partition);
  return topic == nullptr || index >= topic->partitions.size() ? nullptr
                                                               : &topic->partitions[index];
}

ShareCoordinators::ShareCoordinators(Node& node)
    : node_(node),
      shards_(std::make_unique<ShardTable<ShareShard>>(
          node,
          CoordinatorTopic::Shape{
              .name = std::string(meta::kShareStateTopic),
              .partitions = node.config.share_state_topic_num_partitions,
              .replication_factor = node.config.share_state_topic_replication_factor,
              .segment_bytes = node.config.share_state_topic_segment_bytes,
              .min_isr = node.config.share_state_topic_min_isr,
              .message_bytes_max = share_state::limits::kRecordBatchBytesMax,
              .is_compacted = false},
          [this](std::uint32_t index, std::shared_ptr<Partition> partition,
                 base::LeaderEpoch leader_epoch) {
            return std::make_shared<ShareShard>(node_, node_.reactor_for(index),
                                                std::move(partition), leader_epoch);
          })) {}

ShareCoordinators::~ShareCoordinators() = default;

void ShareCoordinators::on_change(const meta::ImagePtr& before, const meta::ImagePtr& after,
                                  const meta::Delta& delta) {
  shards_->on_change(before, after, delta);
}

void ShareCoordinators::stop() { shards_->stop(); }

void ShareCoordinators::ask(share_state::Request request, io::Executor& back, Done done) {
  const auto refuse = [&](wire::Error error) {
    give(back, std::move(done), share_state::Result{.error = std::move(error)});
  };
  if (!is_served(request.operation, *node_.image())) return refuse(share_groups_are_off());
  const auto shard = shards_->shard_of(share_state::coordinator_key(request.key));
  if (!shard) return refuse({.code = shard.error()});
  (*shard)->ask(
      std::move(request), back, [done = std::move(done)](ShareShard::Answer answer) mutable {
        done(answer ? std::move(*answer) : share_state::Result{.error = {.code = answer.error()}});
      });
}

void ShareCoordinators::find(const share_state::Key& key, io::Executor& back,
                             std::move_only_function<void(CoordinatorPlace)> done,
                             share_state::Operation operation) {
  if (!is_served(operation, *node_.image())) {
    auto [code, message] = share_groups_are_off();
    return done({.error = code, .message = std::move(message)});
  }
  shards_->find(share_state::coordinator_key(key), back, std::move(done));
}

proto::CreateTopicsRequest ShareCoordinators::creation() const { return shards_->creation(); }

void ShareCoordinators::describe(proto::HeartbeatRequest& request) const {
  if (node_.image()->has_share_groups()) shards_->describe(request);
}

ShareCoordinators::Totals ShareCoordinators::totals() const {
  Totals totals;
  for (const auto& shard : *shards_->all()) {
    if (shard != nullptr) shard->add_to(totals);
  }
  return totals;
}

}  // namespace broker
