#include "broker/coordination/group_coordinators.h"

#include <algorithm>
#include <utility>

#include "broker/coordination/gathering.h"
#include "broker/coordination/group_shard.h"
#include "broker/coordination/shard_table.h"

namespace broker {
namespace {

using wire::ErrorCode;

// A classic group is one record, with all that its members subscribe to and are given.
constexpr std::int32_t kGroupBytesMax = 32 << 20;

}  // namespace

GroupCoordinators::GroupCoordinators(Node& node, base::Random random)
    : node_(node),
      random_(random),
      shards_(std::make_unique<ShardTable<GroupShard>>(
          node,
          CoordinatorTopic::Shape{
              .name = std::string(kOffsetsTopic),
              .partitions = node.config.offsets_topic_num_partitions,
              .replication_factor = node.config.offsets_topic_replication_factor,
              .segment_bytes = node.config.offsets_topic_segment_bytes,
              .message_bytes_max = kGroupBytesMax},
          [this](std::uint32_t index, std::shared_ptr<Partition> partition,
                 base::LeaderEpoch leader_epoch) {
            return std::make_shared<GroupShard>(
                node_, node_.reactor_for(index).executor, std::move(partition), leader_epoch,
                random_.split("shard " + std::to_string(index) + " of epoch " +
                              std::to_string(leader_epoch.value())));
          })) {}

GroupCoordinators::~GroupCoordinators() = default;

void GroupCoordinators::on_change(const meta::ImagePtr& before, const meta::ImagePtr& after,
                                  const meta::Delta& delta) {
  bool has_new_partitions = false;
  for (const auto& [id, topic] : delta.topics) {
    const std::size_t count_before = topic.before ? topic.before->partitions.size() : 0;
    if (topic.after && topic.after->partitions.size() > count_before) has_new_partitions = true;
    if (topic.after != nullptr || topic.before == nullptr) continue;
    for (const auto& shard : *shards_->all()) {
      if (shard != nullptr) shard->topic_deleted(topic.before->name, id);
    }
  }
  for (const auto& shard : *shards_->all()) {
    if (shard != nullptr && has_new_partitions) shard->partitions_created();
  }
  shards_->on_change(before, after, delta);
}

void GroupCoordinators::stop() { shards_->stop(); }

void GroupCoordinators::ask(const std::string& group_id, GroupCaller caller, GroupRequest request,
                            GroupDone done) {
  const auto shard = shards_->shard_of(group_id);
  if (!shard) {
    return give(*caller.back, std::move(done), GroupAnswer(std::unexpected(shard.error())));
  }
  (*shard)->ask(std::move(caller), std::move(request), std::move(done));
}

void GroupCoordinators::ask_all(const GroupCaller& caller, const GroupRequest& request,
                                std::move_only_function<void(std::vector<GroupAnswer>)> done) {
  const auto shards = shards_->all();
  const auto image = node_.image();
  const meta::Topic* topic = image->topic(kOffsetsTopic);
  const std::size_t count = topic == nullptr ? 0 : topic->partitions.size();
  std::vector<GroupAnswer> answers(count, std::unexpected(ErrorCode::kNotCoordinator));
  for (std::size_t i = 0; i < count; ++i) {
    if (i < shards->size() && (*shards)[i] != nullptr) continue;
    answers[i] = std::unexpected(shards_->why_missing(topic, i));
  }
  const auto all =
      std::make_shared<Gathering<GroupAnswer>>(*caller.back, std::move(answers), std::move(done));
  for (std::size_t i = 0; i < std::min(count, shards->size()); ++i) {
    if ((*shards)[i] != nullptr) (*shards)[i]->ask(caller, request, all->place(i));
  }
  all->all_asked();
}

void GroupCoordinators::end_transaction(std::int32_t partition, const group::EndTransaction& end,
                                        io::Executor& back,
                                        std::move_only_function<void(ErrorCode)> done) {
  const auto shards = shards_->all();
  const auto at = static_cast<std::size_t>(partition);
  if (partition < 0 || at >= shards->size() || (*shards)[at] == nullptr) {
    return back.post([done = std::move(done)]() mutable { done(ErrorCode::kNotLeaderOrFollower); });
  }
  (*shards)[at]->ask({.back = &back}, end, [done = std::move(done)](GroupAnswer answer) mutable {
    // Coordinators of transactions know the errors of partitions only.
    if (answer) return done(std::get<group::TransactionEnded>(*answer).error);
    const bool is_elsewhere = answer.error() == ErrorCode::kNotCoordinator ||
                              answer.error() == ErrorCode::kCoordinatorNotAvailable ||
                              answer.error() == ErrorCode::kCoordinatorLoadInProgress;
    done(is_elsewhere ? ErrorCode::kNotLeaderOrFollower : answer.error());
  });
}

std::shared_ptr<Partition> GroupCoordinators::partition_of(std::string_view group_id) const {
  const auto shard = shards_->shard_of(group_id);
  return shard ? (*shard)->partition() : nullptr;
}

void GroupCoordinators::find(const std::string& group_id, io::Executor& back,
                             std::move_only_function<void(CoordinatorPlace)> done) {
  shards_->find(group_id, back, std::move(done));
}

proto::CreateTopicsRequest GroupCoordinators::creation() const { return shards_->creation(); }

void GroupCoordinators::describe(proto::HeartbeatRequest& request) const {
  shards_->describe(request);
}

GroupCoordinators::Totals GroupCoordinators::totals() const {
  Totals totals;
  for (const auto& shard : *shards_->all()) {
    if (shard != nullptr) shard->add_to(totals);
  }
  return totals;
}

}  // namespace broker
