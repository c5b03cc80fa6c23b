#include "controller/node/arrivals.h"

#include <algorithm>
#include <utility>

namespace controller {

void Arrivals::observe(const meta::Image& image, base::Instant now) {
  std::map<base::BrokerId, Arrival> live;
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker->live()) continue;
    const auto known = live_.find(id);
    const bool is_same = known != live_.end() && known->second.epoch == broker->epoch;
    live.emplace(id, Arrival{broker->epoch, is_same ? known->second.at : now});
  }
  live_ = std::move(live);
}

std::optional<base::Instant> Arrivals::hold_back(std::vector<proto::Record>& elections,
                                                 base::Duration delay, base::Instant now) const {
  std::optional<base::Instant> first;
  std::erase_if(elections, [&](const proto::Record& each) {
    const auto leader = live_.find(base::BrokerId(each.partition_change().leader()));
    if (!each.partition_change().has_leader() || leader == live_.end()) return false;
    const base::Instant from = leader->second.at + delay;
    if (from <= now) return false;
    first = std::min(first.value_or(from), from);
    return true;
  });
  return first;
}

}  // namespace controller
