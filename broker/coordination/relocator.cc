#include "broker/coordination/relocator.h"

#include "broker/coordination/group_coordinators.h"
#include "broker/coordination/relocating_partition.h"
#include "broker/coordination/txn_coordinators.h"
#include "broker/hosting/partition_table.h"
#include "broker/membership/registrar.h"
#include "common/meta/apply.h"

namespace broker {

Relocator::Relocator(Node& node)
    : node_(node), home_(node.reactors.front()->executor), report_timer_([this] {
        node_.registrar->tell_soon();
        schedule_report();
      }) {}

Relocator::~Relocator() { stop(); }

void Relocator::stop() {
  *alive_ = false;
  report_timer_.cancel();
  for (const auto& [key, partition] : std::exchange(partitions_, {})) partition->stop();
}

// A broker in its controller's process sends no periodic heartbeats, and a report may be lost.
void Relocator::schedule_report() {
  if (partitions_.empty()) return report_timer_.cancel();
  home_.timers().set(report_timer_, home_.now() + std::chrono::milliseconds(500));
}

void Relocator::on_applied(const meta::Image& image) {
  if (image.offset() < applied_) return;  // An older image comes when a partition is opened late.
  // The controller waits for partitions to load only on brokers that it knows to report them.
  const bool is_first = applied_ < base::Offset(0);
  if (is_first && image.relocation() == meta::Relocation::kBefore) node_.registrar->tell_soon();
  applied_ = image.offset();
  Partitions before = std::exchange(partitions_, {});
  if (*alive_ && meta::is_under_way(image.relocation())) {
    for (const std::string_view name : meta::kCoordinatorTopics) {
      if (const meta::Topic* topic = image.topic(name)) track_partitions(*topic, image, before);
    }
  }
  for (const auto& [key, partition] : before) partition->stop();
  schedule_report();
}

void Relocator::track_partitions(const meta::Topic& topic, const meta::Image& image,
                                 Partitions& before) {
  const auto count = [](const meta::Topic* of) {
    return of == nullptr ? 0 : static_cast<std::int32_t>(of->partitions.size());
  };
  const auto table = node_.partitions->snapshot();
  for (std::int32_t index = 0; index < count(&topic); ++index) {
    const meta::Partition& state = topic.partitions[static_cast<std::size_t>(index)];
    auto partition = table->find(topic.id, index);
    if (state.leader != node_.broker_id || partition == nullptr) continue;
    const auto old = before.find({topic.id, index});
    auto& tracked = partitions_[{topic.id, index}];
    if (old != before.end() && old->second->partition() == partition &&
        old->second->leader_epoch() == state.leader_epoch) {
      tracked = before.extract(old).mapped();
    } else {
      tracked = std::make_shared<RelocatingPartition>(
          node_, std::move(partition), state.leader_epoch,
          RelocationScan::Location{.is_offsets_topic = topic.name == kOffsetsTopic,
                                   .partition = index,
                                   .partitions = count(&topic),
                                   .offsets_partitions = count(image.topic(kOffsetsTopic))});
    }
    if (tracked->stage() != image.relocation()) tracked->begin(image.relocation());
  }
}

void Relocator::describe(proto::HeartbeatRequest& request) const {
  auto* coordinators = request.mutable_coordinators();
  node_.groups->describe(request);
  node_.transactions->describe(request);
  for (const auto& [key, partition] : partitions_) {
    if (!partition->last_load()) {
      auto* failed = coordinators->add_partitions();
      meta::to_proto(key.first, failed->mutable_topic_id());
      failed->set_partition(key.second);
      failed->set_leader_epoch(partition->leader_epoch().value());
      failed->set_error(partition->last_load().error());
    }
    if (!partition->is_done()) continue;
    auto* reported = request.add_relocated();
    meta::to_proto(key.first, reported->mutable_topic_id());
    reported->set_partition(key.second);
    reported->set_leader_epoch(partition->leader_epoch().value());
    reported->set_stage(std::to_underlying(partition->stage()));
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
