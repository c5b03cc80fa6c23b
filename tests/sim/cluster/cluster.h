// A whole simulated cluster: controllers, brokers, and what must always hold of them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/hosting/partition_table.h"
#include "tests/sim/cluster/broker_machine.h"
#include "tests/sim/cluster/controller_machine.h"
#include "tests/sim/node/cluster_facts.h"

namespace sim {

struct ClusterOptions {
  std::int32_t controllers = 3;
  std::int32_t brokers = 3;
  std::size_t reactors = 1;  // Each broker has so many.
  // Started with the cluster, from the first one on; 0: all.
  std::int32_t brokers_at_first = 0;
  std::vector<std::string> racks;  // of the brokers, in order; empty: none
  // Several clusters in one world share their network, and their hosts begin with their sites.
  Facts* shared_facts = nullptr;
  std::string site;
  // The brokers use it if it is set. It must outlive the cluster.
  SimBucket* bucket = nullptr;
};

class Cluster {
  std::optional<Facts> own_facts_;  // The members below refer to it.

 public:
  Cluster(World& world, ClusterOptions options);

  void start();
  std::int32_t at_first() const { return at_first_; }
  // Machines that do not come back, or only later.
  struct Away {
    const BrokerMachine* broker = nullptr;
    const ControllerMachine* controller = nullptr;
  };
  // Nothing fails any more, everything else runs. What is broken is started anew.
  void heal() { heal(Away{}); }
  void heal(Away away);
  bool everybody_serves() const;
  std::vector<std::string> broker_hosts() const;
  // What the leading controller has committed; null when none leads.
  meta::ImagePtr image() const;
  // Every partition of `topic` has all its replicas in sync and a leader, as the controller says.
  bool fully_replicated(const std::string& topic) const;
  // Returns whether all replicas of each partition have the same log end offset.
  bool ends_agree(const std::string& topic) const;
  // Traces every replica of `topic`: to look at one seed.
  void describe(const std::string& topic);
  // The replicas of `topic` hold the same bytes; else fails the run.
  void check_replicas_equal(const std::string& topic);

  // Restored controllers give leader epochs again in which nothing was written.
  void forget_leaders() { leaders_.clear(); }

  World& world;
  Facts& facts;
  SimRpc rpc;
  std::vector<std::unique_ptr<ControllerMachine>> controllers;
  std::vector<std::unique_ptr<BrokerMachine>> brokers;

 private:
  // A broker as check_leaders() saw it last.
  struct LookedAt {
    std::pair<int, std::uint64_t> when{-1, 0};
    // Whose replicas these are. Weak: nothing of a process outlives it.
    std::weak_ptr<const broker::PartitionTable::Snapshot> table;
    struct Replica {
      broker::Partition* partition;
      std::optional<base::LeaderEpoch> led_in;
    };
    std::vector<Replica> replicas;
  };
  void check_leaders();
  void check_leaders_of(BrokerMachine& machine, LookedAt& before);

  const std::int32_t at_first_;

  std::vector<LookedAt> looked_at_;  // by place in `brokers`
  // Who led a partition in an epoch: never two brokers.
  std::map<std::tuple<base::Uuid, std::int32_t, std::int32_t>, std::int32_t> leaders_;
};

}  // namespace sim
