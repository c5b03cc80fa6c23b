#include "broker/access/client_traffic.h"

namespace broker {

std::shared_ptr<ClientTraffic::Counts> ClientTraffic::of(Client client) {
  const base::Lock lock(mutex_);
  if (counts_.size() >= sweep_at_) {
    std::erase_if(counts_, [](const auto& each) { return each.second.expired(); });
    sweep_at_ = 2 * counts_.size();
  }
  std::weak_ptr<Counts>& known = counts_[std::move(client)];
  auto held = known.lock();
  if (!held) {
    held = std::make_shared<Counts>();
    known = held;
  }
  return held;
}

std::vector<std::pair<ClientTraffic::Client, std::shared_ptr<const ClientTraffic::Counts>>>
ClientTraffic::all() {
  const base::Lock lock(mutex_);
  std::vector<std::pair<Client, std::shared_ptr<const Counts>>> out;
  for (const auto& [client, counts] : counts_) {
    if (auto held = counts.lock()) out.emplace_back(client, std::move(held));
  }
  return out;
}

}  // namespace broker
