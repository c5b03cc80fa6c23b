#include "cli/text/replica_plan.h"

#include <algorithm>
#include <tuple>

namespace cli {

std::vector<std::int32_t> with_replication_factor(const PartitionReplicas& partition,
                                                  std::size_t factor, ReplicaHosts& hosts) {
  std::vector<std::int32_t> replicas = partition.replicas;
  // A broker that holds a replica but is not known takes no more.
  for (const std::int32_t id : replicas)
    hosts.try_emplace(id, ReplicaHost{.takes_replicas = false});
  const auto crowding = [&](std::int32_t id) {
    const ReplicaHost& host = hosts.at(id);
    const auto in_rack = std::ranges::count_if(
        replicas, [&](std::int32_t each) { return hosts.at(each).rack == host.rack; });
    return std::pair(in_rack, host.replicas);
  };
  while (replicas.size() > factor) {
    const auto worst = std::ranges::max_element(replicas, {}, [&](std::int32_t id) {
      return std::tuple(id != partition.leader, std::ranges::count(partition.in_sync, id) == 0,
                        !hosts.at(id).takes_replicas, crowding(id));
    });
    --hosts.at(*worst).replicas;
    replicas.erase(worst);
  }
  while (replicas.size() < factor) {
    std::vector<std::int32_t> free;
    for (const auto& [id, host] : hosts) {
      if (host.takes_replicas && std::ranges::count(replicas, id) == 0) free.push_back(id);
    }
    if (free.empty()) break;
    replicas.push_back(std::ranges::min(free, {}, crowding));
    ++hosts.at(replicas.back()).replicas;
  }
  return replicas;
}

}  // namespace cli
