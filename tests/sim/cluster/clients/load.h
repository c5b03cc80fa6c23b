// Producers and consumers of every partition of one topic, and what must hold when they end.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/fresh_readers.h"
#include "tests/sim/cluster/tail_reader.h"
#include "tests/sim/cluster/writer.h"

namespace sim {

class Load {
 public:
  Load(Cluster& cluster, std::string topic, std::int32_t partitions);

  void start();
  // By all partitions since the last call: the fewest.
  std::uint64_t acknowledged_anew();
  // All brokers serve and all replicas are in sync, within that time.
  bool settles(base::Duration within);
  // Everything is answered, replicas are equal, and who comes now finds all that anybody was told
  // of; else the run fails.
  void finish();

 private:
  void add_writer(std::int32_t partition, bool idempotent);

  Cluster& cluster_;
  const std::string topic_;
  const std::int32_t partitions_;
  std::vector<std::unique_ptr<Writer>> writers_;  // two for each partition
  std::vector<std::unique_ptr<TailReader>> readers_;
  std::vector<std::uint64_t> acknowledged_;  // by partition, when last asked
  FreshReaders fresh_;
};

}  // namespace sim
