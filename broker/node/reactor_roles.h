// Says how a broker divides its work among its reactors. The functions are pure.
#pragma once

#include <algorithm>
#include <cstddef>

namespace broker {

// Reactor 0 runs what exists once, such as the metadata, link forwarding and tiering. With 16
// reactors or more, it gets no connections, fetchers, coordinators or share partitions. The
// reactors that get those are called serving reactors.
constexpr std::size_t first_serving_reactor(std::size_t reactor_count) {
  return reactor_count < 16 ? 0 : 1;
}
constexpr std::size_t serving_reactor_count(std::size_t reactor_count) {
  return reactor_count - first_serving_reactor(reactor_count);
}

// This is the meaning of num.replica.fetchers=0. Each fetcher sends requests of its own, so the
// other brokers together get no more of them than there are reactors besides reactor 0.
constexpr std::size_t default_fetchers_per_leader(std::size_t reactor_count,
                                                  std::size_t broker_count) {
  const std::size_t leader_count = std::max<std::size_t>(broker_count, 2) - 1;
  return std::max<std::size_t>((reactor_count - 1) / leader_count, 1);
}

// A request costs a wake-up for each reactor that has one of its share partitions, so a group uses
// only some of them.
constexpr std::size_t reactors_per_share_group(std::size_t reactor_count) {
  return reactor_count < 8 ? 1 : std::min<std::size_t>(reactor_count / 2, 16);
}

}  // namespace broker
