// A cluster with a watched bucket, and the steps that the tiered workloads share. Every call runs
// the world until its step is done, and fails the run if the step is never done.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/operated_cluster.h"
#include "tests/sim/cluster/tier/bucket_watch.h"
#include "tests/sim/cluster/tier/record_account.h"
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
  // An empty name stands for the defaults of all brokers.
  bool alter(const std::string& topic, const Configs& configs);
  // Fails the run and returns false if a minute passes without `what`.
  bool await(const std::string& what, const std::function<bool()>& is_done);
  // Waits until all records are in the bucket and no replica has any of them locally.
  bool await_remote(const std::string& topic);
  // Calls a method of the site's controllers until their metadata is as wanted.
  static void call_until(OperatedCluster& site, const std::string& method,
                         const std::string& request,
                         const std::function<bool(const meta::Image&)>& is_done);
  static void create_link(OperatedCluster& target, OperatedCluster& source, bool is_reverse);
  void await_no_garbage();

  // The reader stays until the run ends.
  RoamingReader& add_reader(const std::string& topic, RoamingReader::Options options);
  // A new consumer reads the whole log, which must pass the check of record_account.h. Returns the
  // log start, which the caller must check if the topic has a retention.
  std::int64_t read_all(const std::string& topic, bool is_read_committed = false);
  // Other records may get the offsets from this one on. Returns all that were acknowledged so far.
  RecordAccount::Values forget_from(const std::string& topic, std::int64_t offset);
  // Checks these records against what the last read_all() has found.
  void account_for(const std::string& topic, RecordAccount::Values acknowledged);
  // Before the start, this makes some seeds merge segments, and some keep deleted objects.
  void vary_bucket_settings();

  BucketWatch watch;

 private:
  std::vector<std::unique_ptr<RoamingReader>> readers_;
  std::set<std::string> expiring_;  // These topics have a retention.
};

}  // namespace sim
