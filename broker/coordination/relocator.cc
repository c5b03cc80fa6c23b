#include "broker/coordination/relocator.h"

#include "broker/coordination/group_coordinators.h"
#include "broker/coordination/relocating_partition.h"
#include "broker/hosting/partition_table.h"
#include "broker/membership/registrar.h"
#include "common/meta/apply.h"

namespace broker {

Relocator::Relocator(Node& node)
    : node_(node), home_(node.reactors.front()->executor), reminder_([this] {
        node_.registrar->tell_soon();
        remind();
      }) {}

Relocator::~Relocator() { stop(); }

void Relocator::stop() {
  *alive_ = false;
  reminder_.cancel();
  for (const auto& [key, partition] : std::exchange(partitions_, {})) partition->stop();
}

// A broker in its controller's process sends no heartbeats by itself, and a report may be lost.
void Relocator::remind() {
  if (partitions_.empty()) return reminder_.cancel();
  home_.timers().set(reminder_, home_.now() + std::chrono::milliseconds(500));
}

void Relocator::on_applied(const meta::Image& image) {
  if (image.offset() < applied_) return;  // news of a partition that was opened late
  applied_ = image.offset();
  Partitions before = std::exchange(partitions_, {});
  if (*alive_ && meta::is_under_way(image.relocation())) {
    for (const std::string_view name : meta::kCoordinatorTopics) {
      if (const meta::Topic* topic = image.topic(name)) take_up(*topic, image, before);
    }
  }
  for (const auto& [key, partition] : before) partition->stop();
  remind();
}

void Relocator::take_up(const meta::Topic& topic, const meta::Image& image, Partitions& before) {
  const auto count = [](const meta::Topic* of) {
    return of == nullptr ? 0 : static_cast<std::int32_t>(of->partitions.size());
  };
  const auto table = node_.partitions->snapshot();
  for (std::int32_t index = 0; index < count(&topic); ++index) {
    const meta::Partition& state = topic.partitions[static_cast<std::size_t>(index)];
    auto partition = table->find(topic.id, index);
    if (state.leader != node_.broker_id || partition == nullptr) continue;
    const auto old = before.find({topic.id, index});
    auto& ours = partitions_[{topic.id, index}];
    if (old != before.end() && old->second->partition() == partition &&
        old->second->leader_epoch() == state.leader_epoch) {
      ours = before.extract(old).mapped();
    } else {
      ours = std::make_shared<RelocatingPartition>(
          node_, std::move(partition), state.leader_epoch,
          Leavers::Place{.of_groups = topic.name == kOffsetsTopic,
                         .partition = index,
                         .partitions = count(&topic),
                         .offsets_partitions = count(image.topic(kOffsetsTopic))});
    }
    if (ours->stage() != image.relocation()) ours->begin(image.relocation());
  }
}

void Relocator::describe(proto::HeartbeatRequest& request) const {
  for (const auto& [key, partition] : partitions_) {
    if (!partition->is_through()) continue;
    auto* told = request.add_relocated();
    meta::to_proto(key.first, told->mutable_topic_id());
    told->set_partition(key.second);
    told->set_leader_epoch(partition->leader_epoch().value());
    told->set_stage(std::to_underlying(partition->stage()));
  }
}

void Relocator::page(const wire::MoldauRelocateRequest& request, io::Executor& back,
                     std::move_only_function<void(const wire::MoldauRelocateResponse&)> done) {
  home_.post([this, alive = alive_, request, &back, done = std::move(done)]() mutable {
    wire::MoldauRelocateResponse answer{.error_code = wire::ErrorCode::kNotLeaderOrFollower};
    if (*alive) {
      const auto found = partitions_.find({request.topic_id, request.partition});
      if (found != partitions_.end()) answer = found->second->page(request);
    }
    back.post([answer = std::move(answer), done = std::move(done)]() mutable { done(answer); });
  });
}

}  // namespace broker
