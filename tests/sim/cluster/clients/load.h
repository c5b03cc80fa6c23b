// Runs producers and consumers on every partition of one topic, and checks what must hold when they
// finish.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/clients/fresh_readers.h"
#include "tests/sim/cluster/clients/tail_reader.h"
#include "tests/sim/cluster/clients/writer.h"
#include "tests/sim/cluster/cluster.h"

namespace sim {

class Load {
 public:
  Load(Cluster& cluster, std::string topic, std::int32_t partitions);

  void start();
  // Returns the fewest records that any partition has acknowledged since the last call.
  std::uint64_t newly_acknowledged();
  // Returns whether all brokers serve and all replicas are in sync within that time.
  bool settles(base::Duration within);
  // Fails the run unless every request is answered, the replicas are equal, and a new consumer
  // finds every record that any client has seen.
  void finish();

 private:
  void add_writer(std::int32_t partition, bool idempotent);

  Cluster& cluster_;
  const std::string topic_;
  const std::int32_t partitions_;
  std::vector<std::unique_ptr<Writer>> writers_;  // Each partition has two.
  std::vector<std::unique_ptr<TailReader>> readers_;
  std::vector<std::uint64_t> acknowledged_;  // These are the counts by partition at the last call.
  FreshReaders fresh_;
};

}  // namespace sim
