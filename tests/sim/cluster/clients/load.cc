#include "tests/sim/cluster/clients/load.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace sim {

using std::chrono::seconds;

Load::Load(Cluster& cluster, std::string topic, std::int32_t partitions)
    : cluster_(cluster),
      topic_(std::move(topic)),
      partitions_(partitions),
      acknowledged_(static_cast<std::size_t>(partitions)),
      fresh_(cluster) {
  for (std::int32_t i = 0; i < partitions; ++i) {
    add_writer(i, true);
    add_writer(i, false);
    readers_.push_back(std::make_unique<TailReader>(cluster_.facts, "reader" + std::to_string(i),
                                                    cluster_.broker_hosts(), topic_, i));
  }
}

void Load::add_writer(std::int32_t partition, bool idempotent) {
  writers_.push_back(std::make_unique<Writer>(
      cluster_.facts, "writer" + std::to_string(writers_.size()), cluster_.broker_hosts(),
      Writer::Options{.topic = topic_, .partition = partition, .idempotent = idempotent}));
}

void Load::start() {
  for (auto& each : writers_) each->start();
  for (auto& each : readers_) each->start();
}

std::uint64_t Load::newly_acknowledged() {
  std::uint64_t fewest = UINT64_MAX;
  for (std::size_t i = 0; i < acknowledged_.size(); ++i) {
    const std::uint64_t now =
        writers_[2 * i]->acknowledged() + writers_[(2 * i) + 1]->acknowledged();
    fewest = std::min(fewest, now - std::exchange(acknowledged_[i], now));
  }
  return fewest;
}

bool Load::settles(base::Duration within) {
  return cluster_.world.run_until(
      [&] { return cluster_.everybody_serves() && cluster_.fully_replicated(topic_); }, within);
}

void Load::finish() {
  if (cluster_.world.failed()) return;
  for (auto& each : writers_) each->finish();
  const auto done = [&] {
    return std::ranges::all_of(writers_, [](const auto& each) { return each->done(); });
  };
  if (!cluster_.world.run_until(done, seconds(60))) {
    return cluster_.facts.no_progress("a producer cannot finish");
  }
  if (!settles(seconds(60))) {
    return cluster_.facts.no_progress("in the end not all replicas are in sync");
  }
  // A batch whose request has timed out may still be on its way to the followers.
  cluster_.world.run_until([&] { return cluster_.ends_agree(topic_); }, seconds(10));
  cluster_.check_replicas_equal(topic_);
  for (std::int32_t i = 0; i < partitions_ && !cluster_.world.failed(); ++i) {
    fresh_.read(topic_, i, "fresh reader" + std::to_string(i));
  }
}

}  // namespace sim
