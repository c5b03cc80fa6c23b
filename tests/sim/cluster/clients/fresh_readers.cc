#include "tests/sim/cluster/clients/fresh_readers.h"

#include <chrono>

namespace sim {

std::int64_t FreshReaders::read(const std::string& topic, std::int32_t partition,
                                const std::string& name) {
  PartitionHistory& history = cluster_.facts.history(topic, partition);
  auto& reader = *readers_.emplace_back(std::make_unique<TailReader>(
      cluster_.facts, name, cluster_.broker_hosts(), topic, partition));
  reader.start();
  // Other readers may still see a record whose producer has given up on it.
  const auto read = [&] {
    return history.by_offset().empty() || reader.position() > history.by_offset().rbegin()->first;
  };
  if (!cluster_.world.run_until(read, std::chrono::seconds(60))) {
    cluster_.facts.no_progress("nobody can read all of partition " + std::to_string(partition));
    return -1;
  }
  history.check_contents(reader.records(), 0, reader.position());
  return reader.position();
}

}  // namespace sim
