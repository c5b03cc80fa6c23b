#include "controller/cluster/health/coordinator_loads.h"

#include "common/meta/apply.h"

namespace controller::cluster {
namespace {

constexpr std::size_t kLoadErrorBytesMax = 500;

}  // namespace

void CoordinatorLoads::take(const proto::HeartbeatRequest& request) {
  const base::BrokerId broker(request.broker_id());
  reports_.erase(broker);
  if (!request.has_coordinators()) return;
  auto& partitions = reports_[broker];
  for (const auto& each : request.coordinators().partitions()) {
    partitions[{meta::from_proto(each.topic_id()), each.partition()}] = {
        .leader_epoch = base::LeaderEpoch(each.leader_epoch()),
        .error = each.error().substr(0, kLoadErrorBytesMax)};
  }
}

std::string CoordinatorLoads::Unloaded::to_string() const {
  const std::string name = topic + "-" + std::to_string(partition);
  const std::string where = " on broker " + std::to_string(leader.value());
  return error ? name + " cannot be loaded" + where + " (" + *error + ")"
               : name + " is still loading" + where;
}

std::vector<CoordinatorLoads::Unloaded> CoordinatorLoads::unloaded(const meta::Image& image) const {
  std::vector<Unloaded> out;
  std::vector<Unloaded> loading;
  for (const std::string_view name :
       {meta::kCoordinatorTopics[0], meta::kCoordinatorTopics[1], meta::kShareStateTopic}) {
    const meta::Topic* topic = image.topic(name);
    if (topic == nullptr || (name == meta::kShareStateTopic && !image.has_share_groups())) continue;
    std::int32_t index = -1;
    for (const meta::Partition& partition : topic->partitions) {
      ++index;
      const auto broker = reports_.find(partition.leader);
      if (broker == reports_.end()) continue;
      const auto reported = broker->second.find({topic->id, index});
      if (reported == broker->second.end() ||
          reported->second.leader_epoch != partition.leader_epoch) {
        if (image.relocation() != meta::Relocation::kBefore) continue;
        loading.push_back({.topic = topic->name, .partition = index, .leader = partition.leader});
      } else if (!reported->second.error.empty()) {
        out.push_back({.topic = topic->name,
                       .partition = index,
                       .leader = partition.leader,
                       .error = reported->second.error});
      }
    }
  }
  out.insert(out.end(), loading.begin(), loading.end());
  return out;
}

}  // namespace controller::cluster
