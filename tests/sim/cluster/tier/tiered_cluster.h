// A cluster with a watched bucket, and the steps that the tiered workloads share. Every call runs
// the world until its step is done, and fails the run if the step is never done.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/operated_cluster.h"
#include "tests/sim/cluster/tier/bucket_watch.h"
#include "tests/sim/cluster/tier/roaming_reader.h"
#include "tests/sim/sim_object_store.h"

namespace sim {

// As a base class, this makes the bucket outlive the brokers.
struct OwnedBucket {
  SimBucket bucket;
};

class TieredCluster : public OwnedBucket, public OperatedCluster {
 public:
  using Configs = std::map<std::string, std::string>;
  TieredCluster(World& world, ClusterOptions options);

  // Its segments are small, and are copied and removed locally within about a second.
  bool create_tiered(const std::string& topic, Configs configs = {});
  bool alter(const std::string& topic, const Configs& configs);
  // Fails the run and returns false if a minute passes without `what`.
  bool await(const std::string& what, const std::function<bool()>& is_done);
  // Waits until all records are in the bucket and no replica has any of them locally.
  bool await_remote(const std::string& topic);
  void await_no_garbage();

  // The reader stays until the run ends.
  RoamingReader& add_reader(const std::string& topic, RoamingReader::Options options);
  // A new consumer reads the whole log, and must find all that is known and may not be deleted.
  // Returns the log start.
  std::int64_t read_all(const std::string& topic, bool is_read_committed = false);

  BucketWatch watch;

 private:
  std::vector<std::unique_ptr<RoamingReader>> readers_;
};

}  // namespace sim
