#include "controller/cluster/topics/preferred_rack.h"

#include <algorithm>

#include "common/base/text.h"

namespace controller::cluster {

std::string_view preferred_rack(const meta::Configs& topic) {
  const auto found = topic.find("moldau.preferred.leader.rack");
  return found == topic.end() ? std::string_view() : base::trim(found->second);
}

bool is_in_rack(base::BrokerId id, std::string_view rack, const meta::Image& image) {
  const meta::Broker* broker = rack.empty() ? nullptr : image.broker(id);
  return broker != nullptr && broker->rack == rack;
}

std::vector<base::BrokerId> by_preference(std::vector<base::BrokerId> replicas,
                                          const std::vector<base::BrokerId>& isr,
                                          std::string_view rack, const meta::Image& image) {
  if (rack.empty()) return replicas;
  const auto rank_of = [&](base::BrokerId id) {
    return !is_in_rack(id, rack, image) ? 2 : std::ranges::count(isr, id) > 0 ? 0 : 1;
  };
  std::vector<base::BrokerId> ranked;
  for (const base::BrokerId id : replicas)
    ranked.insert(std::ranges::upper_bound(ranked, rank_of(id), {}, rank_of), id);
  return ranked;
}

base::BrokerId preferred_leader(const meta::Partition& partition, std::string_view rack,
                                const meta::Image& image) {
  return rack.empty() ? partition.replicas.front()
                      : by_preference(partition.replicas, partition.isr, rack, image).front();
}

}  // namespace controller::cluster
