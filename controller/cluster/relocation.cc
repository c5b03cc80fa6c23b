#include "controller/cluster/relocation.h"

#include <algorithm>

#include "common/base/mutant.h"
#include "common/meta/apply.h"

namespace controller::cluster {
namespace {

void for_each_coordinator_partition(const meta::Image& image, const auto& visit) {
  for (const std::string_view name : meta::kCoordinatorTopics) {
    const meta::Topic* topic = image.topic(name);
    if (topic == nullptr) continue;
    std::int32_t index = 0;
    for (const meta::Partition& partition : topic->partitions) visit(*topic, index++, partition);
  }
}

}  // namespace

std::optional<std::string> relocation_obstacle(const meta::Image& image) {
  std::optional<std::string> obstacle;
  for_each_coordinator_partition(
      image, [&](const auto& topic, std::int32_t index, const auto& partition) {
        for (const base::BrokerId id : partition.isr) {
          const meta::Broker* broker = image.broker(id);
          if (broker != nullptr &&
              meta::storage_of(*broker, partition.directories) == meta::Storage::kFull) {
            obstacle = topic.name + "-" + std::to_string(index) + " is on a full disk";
          }
        }
        const bool is_led = partition.leader != meta::kNoBroker;
        const bool is_whole =
            partition.isr.size() + partition.adding.size() >= partition.replicas.size();
        if (obstacle || (is_led && is_whole)) return;
        obstacle = topic.name + "-" + std::to_string(index) +
                   (is_led ? " has a replica that is not in sync" : " has no leader");
      });
  return obstacle;
}

// The markers of a transactional ID carry the leader epoch of its partition, and brokers reject a
// lower epoch than before. So all partitions continue above the highest epoch.
void begin_relocation(const meta::Image& image, std::vector<proto::Record>& out) {
  std::int32_t highest = -1;
  for_each_coordinator_partition(image, [&](const auto&, std::int32_t, const auto& partition) {
    highest = std::max(highest, partition.leader_epoch.value());
  });
  const auto stage = highest < 0 ? meta::Relocation::kDone : meta::Relocation::kCopying;
  out.emplace_back().mutable_relocation()->set_stage(std::to_underlying(stage));
  if (MUTANT("relocation-keeps-epochs")) return;
  for_each_coordinator_partition(image, [&](const auto& topic, std::int32_t index, const auto&) {
    auto* change = out.emplace_back().mutable_partition_change();
    meta::to_proto(topic.id, change->mutable_topic_id());
    change->set_partition(index);
    change->set_leader_epoch(highest + 1);
  });
}

// Only the current leader's report counts, because a new leader repeats the stage and must not be
// interrupted.
void RelocationReports::take(const proto::HeartbeatRequest& request, const meta::Image& image,
                             std::vector<proto::Record>& out) {
  const meta::Relocation stage = image.relocation();
  if (!meta::is_under_way(stage)) return finished_.clear();
  for (const auto& each : request.relocated()) {
    const meta::Topic* topic = image.topic(meta::from_proto(each.topic_id()));
    const meta::Partition* now =
        topic == nullptr ? nullptr : image.partition(topic->name, each.partition());
    const bool is_current = now != nullptr && now->leader_epoch.value() == each.leader_epoch() &&
                            each.stage() == std::to_underlying(stage);
    if (is_current) finished_[{topic->id, each.partition()}] = {stage, now->leader_epoch};
  }
  bool all = true;
  for_each_coordinator_partition(
      image, [&](const auto& topic, std::int32_t index, const auto& partition) {
        const auto reported = finished_.find({topic.id, index});
        all = all && reported != finished_.end() &&
              reported->second == Progress(stage, partition.leader_epoch);
      });
  if (all || MUTANT("relocation-waits-for-nobody")) {
    out.emplace_back().mutable_relocation()->set_stage(std::to_underlying(stage) + 1);
  }
}

}  // namespace controller::cluster
