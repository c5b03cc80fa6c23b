#include "broker/access/client_traffic.h"

namespace broker {

std::shared_ptr<ClientTraffic::Counts> ClientTraffic::of(Who who) {
  const base::Lock lock(mutex_);
  if (counts_.size() >= sweep_at_) {
    std::erase_if(counts_, [](const auto& each) { return each.second.expired(); });
    sweep_at_ = 2 * counts_.size();
  }
  std::weak_ptr<Counts>& known = counts_[std::move(who)];
  auto held = known.lock();
  if (!held) known = held = std::make_shared<Counts>();
  return held;
}

std::vector<std::pair<ClientTraffic::Who, std::shared_ptr<const ClientTraffic::Counts>>>
ClientTraffic::all() {
  const base::Lock lock(mutex_);
  std::vector<std::pair<Who, std::shared_ptr<const Counts>>> out;
  for (const auto& [who, counts] : counts_) {
    if (auto held = counts.lock()) out.emplace_back(who, std::move(held));
  }
  return out;
}

}  // namespace broker
