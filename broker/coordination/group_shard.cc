#include "broker/coordination/group_shard.h"

#include <utility>

#include "broker/coordination/core/coordinator_error.h"
#include "broker/coordination/group_topics.h"
#include "broker/coordination/shard_impl.h"
#include "common/io/clock.h"

namespace broker {

template class Shard<GroupKind>;

namespace {

using wire::ErrorCode;

constexpr std::chrono::milliseconds kRefuseWritesMin{1'000};
constexpr std::chrono::milliseconds kRefuseWritesMax{60'000};

// Returns whether the request cannot succeed without an append.
bool always_writes(const GroupRequest& request) {
  return std::holds_alternative<wire::SyncGroupRequest>(request) ||
         std::holds_alternative<group::CommitOffsets>(request) ||
         std::holds_alternative<group::DeleteGroup>(request) ||
         std::holds_alternative<group::DeleteOffsets>(request) ||
         std::holds_alternative<group::ResetShareOffsets>(request) ||
         std::holds_alternative<group::DeleteShareOffsets>(request) ||
         std::holds_alternative<group::EndTransaction>(request);
}

// A classic member may be in a consumer group, whose assignments depend on the topics.
bool needs_topics(const GroupRequest& request) {
  return std::holds_alternative<wire::JoinGroupRequest>(request) ||
         std::holds_alternative<wire::SyncGroupRequest>(request) ||
         std::holds_alternative<wire::LeaveGroupRequest>(request) ||
         std::holds_alternative<group::DeleteGroup>(request) ||
         std::holds_alternative<group::ShareHeartbeat>(request) ||
         std::holds_alternative<group::DescribeShareGroup>(request) ||
         std::holds_alternative<group::SubscribeShareGroup>(request) ||
         std::holds_alternative<group::ResetShareOffsets>(request) ||
         std::holds_alternative<group::DeleteShareOffsets>(request) ||
         std::holds_alternative<group::ConsumerHeartbeat>(request);
}

// Requests from different reactors can overtake each other. A Streams group that saw an older image
// after a newer one would miss its new topics and revoke all tasks, so the shard reads the image.
std::shared_ptr<const group::Topics>* streams_topics_of(GroupRequest& request) {
  if (auto* heartbeat = std::get_if<group::StreamsHeartbeat>(&request)) return &heartbeat->topics;
  auto* describe = std::get_if<group::DescribeStreamsGroup>(&request);
  return describe == nullptr ? nullptr : &describe->topics;
}

// Commits and the classic protocol have no field for a message.
GroupAnswer over_budget(const GroupRequest& request, const std::string& why) {
  constexpr ErrorCode kCode = ErrorCode::kGroupMaxSizeReached;
  if (std::holds_alternative<group::CommitOffsets>(request))
    return std::unexpected(ErrorCode::kInvalidCommitOffsetSize);
  if (std::holds_alternative<group::ConsumerHeartbeat>(request))
    return wire::ConsumerGroupHeartbeatResponse{.error_code = kCode, .error_message = why};
  if (std::holds_alternative<group::ShareHeartbeat>(request))
    return wire::ShareGroupHeartbeatResponse{.error_code = kCode, .error_message = why};
  if (std::holds_alternative<group::StreamsHeartbeat>(request))
    return group::StreamsHeartbeatAnswer{.response = {.error_code = kCode, .error_message = why}};
  if (std::holds_alternative<group::SubscribeShareGroup>(request) ||
      std::holds_alternative<group::ResetShareOffsets>(request))
    return group::ShareStateChanged{.error = {kCode, why}};
  return std::unexpected(kCode);
}

}  // namespace

GroupShard::GroupShard(Node& node, io::Executor& executor, std::shared_ptr<Partition> partition,
                       base::LeaderEpoch leader_epoch, base::Random random)
    : Shard(node, executor, std::move(partition), leader_epoch), random_(random) {}

GroupShard::~GroupShard() = default;

// ---- any thread

void GroupShard::ask(GroupCaller caller, GroupRequest request, GroupDone done) {
  if (executor_.here()) return handle(std::move(caller), std::move(request), std::move(done));
  executor_.post([self = self(), caller = std::move(caller), request = std::move(request),
                  done = std::move(done)]() mutable {
    self->handle(std::move(caller), std::move(request), std::move(done));
  });
}

void GroupShard::topic_deleted(std::string topic, base::Uuid topic_id) {
  executor_.post([self = self(), topic = std::move(topic), topic_id]() mutable {
    if (self->state() == State::kLoading) {
      self->deleted_while_loading_.emplace_back(std::move(topic), topic_id);
      return;
    }
    if (self->state() != State::kServing) return;
    group::Output out;
    self->core()->see_topics(group_topics(self->node_.image()));
    self->core()->on_topic_deleted(topic, topic_id, self->node_.clock.wall_ms(), out);
    self->take(std::move(out));
  });
}

void GroupShard::partitions_created() {
  executor_.post([self = self()] {
    if (self->state() != State::kServing) return;  // It looks at the topics when it has loaded.
    group::Output out;
    self->core()->see_topics(group_topics(self->node_.image()));
    self->core()->on_partitions_created(self->executor_.now(), self->node_.clock.wall_ms(), out);
    self->take(std::move(out));
  });
}

void GroupShard::add_to(GroupCoordinators::Totals& totals) const {
  ++totals.shards;
  if (loading()) ++totals.shards_loading;
  totals.groups += groups_.load(std::memory_order_relaxed);
  Shard::add_to(totals.stats);
}

// ---- the overrides of Shard

void GroupShard::publish_core() {
  groups_.store(core()->groups().size(), std::memory_order_relaxed);
}

std::unique_ptr<group::GroupCoordinator> GroupShard::make_core() {
  return std::make_unique<group::GroupCoordinator>(
      core_config(), random_.split("core " + std::to_string(incarnation())));
}

void GroupShard::begin(group::Output& out) {
  const base::WallMs wall_ms = node_.clock.wall_ms();
  core()->see_topics(group_topics(node_.image()));
  core()->finish_replay(executor_.now(), wall_ms, out);
  budget_.emplace(*core(), coordinator_bytes_max(node_));
  for (const auto& [topic, id] : std::exchange(deleted_while_loading_, {})) {
    core()->on_topic_deleted(topic, id, wall_ms, out);
  }
}

void GroupShard::committed(group::AppendNumber number, group::Output& out) {
  core()->on_committed(number, out);
}

void GroupShard::step(group::Output& out) {
  core()->see_topics(group_topics(node_.image()));
  core()->step(executor_.now(), node_.clock.wall_ms(), out);
}

void GroupShard::on_write_failed(ErrorCode error, std::uint32_t failures) {
  write_error_ = error;
  writes_refused_until_ =
      executor_.now() + base::doubled(kRefuseWritesMin, failures, kRefuseWritesMax);
}

base::Duration GroupShard::commit_timeout() const {
  return std::chrono::milliseconds(node_.config.offsets_commit_timeout_ms);
}

// ---- serving

ErrorCode GroupShard::refusal(const GroupRequest& request) const {
  switch (state()) {
    case State::kLoading:
      return ErrorCode::kCoordinatorLoadInProgress;
    case State::kStopped:
      return ErrorCode::kNotCoordinator;
    case State::kServing:
      break;
  }
  const bool refused = always_writes(request) && executor_.now() < writes_refused_until_;
  return refused ? coordinator_error(write_error_, OtherErrors::kUnchanged) : ErrorCode::kNone;
}

void GroupShard::handle(GroupCaller caller, GroupRequest request, GroupDone done) {
  ErrorCode error = refusal(request);
  if (error == ErrorCode::kNone) error = check_producer(request);
  if (error == ErrorCode::kCoordinatorLoadInProgress &&
      std::holds_alternative<wire::HeartbeatRequest>(request)) {
    // The sender may be a member. As in Kafka, its heartbeat succeeds until the groups are loaded.
    return give(*caller.back, std::move(done),
                GroupAnswer(group::Response(wire::HeartbeatResponse{})));
  }
  if (error != ErrorCode::kNone) {
    return give(*caller.back, std::move(done), GroupAnswer(std::unexpected(error)));
  }
  const auto topics = needs_topics(request) ? group_topics(node_.image()) : nullptr;
  const auto growth = std::visit(group::GrowthOf{*core(), caller.client_id, topics.get()}, request);
  // A restore brings back what a cluster has accepted before, and no client is served meanwhile.
  if (const auto why = budget_->admit(growth, executor_.now()); why && !node_.restoring) {
    note_refusal(*why);
    return give(*caller.back, std::move(done), over_budget(request, *why));
  }
  const group::Call call{.token = await_answer(*caller.back, std::move(done)),
                         .version = caller.version,
                         .client_id = std::move(caller.client_id),
                         .client_host = std::move(caller.client_host),
                         .now = executor_.now(),
                         .wall_ms = node_.clock.wall_ms()};
  if (auto* own = streams_topics_of(request)) *own = group_topics(node_.image());
  core()->see_batch_limit(batch_bytes_max());
  if (topics != nullptr) core()->see_topics(topics);
  group::Output out;
  std::visit([&](const auto& each) { core()->handle(call, each, out); }, request);
  take(std::move(out));
}

}  // namespace broker
