// What the brokers say about themselves and about the cluster as a whole.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/admin/health.h"
#include "common/admin/partitions.h"

namespace admin {

struct BrokerFacts {
  std::int32_t id = 0;
  std::string host;
  std::int32_t port = 0;
  std::optional<std::string> rack;
  bool fenced = false;
  bool draining = false;  // Only add_draining() knows this.
  std::int64_t leaders = 0;
  std::int64_t replicas = 0;
  std::optional<std::int64_t> bytes;
  Disks disks;

  // Returns "up", "fenced", "draining" or "fenced, draining".
  std::string state() const;
};

struct ClusterFacts {
  std::string id;
  std::int32_t controller = -1;
  std::map<std::int32_t, BrokerFacts> brokers;
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
  std::int64_t under_replicated = 0;
  std::int64_t offline = 0;
  std::map<std::string, std::int16_t> features;
  std::vector<Error> errors;  // They say why the disks of brokers are missing.

  // A connection lists features only if it has a software name.
  bool is_moldau() const;
};

// Adds the fenced brokers to those of `metadata`, and counts its partitions. `metadata` outlives
// the task.
io::Task<ClusterFacts> describe_cluster(Client& client, const wire::MetadataResponse& metadata,
                                        base::Duration timeout = kBrokerTimeout);

// Asks each broker that is up for its disks and sizes. `facts` outlives the task.
io::Task<void> add_disks(Client& client, ClusterFacts& facts,
                         base::Duration timeout = kBrokerTimeout);

// Adds what only the controller knows about the brokers.
void add_draining(const Health& health, ClusterFacts& facts);

}  // namespace admin
