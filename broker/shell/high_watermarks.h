// The high watermarks of partitions anywhere in the cluster, for consumer lag. Only a leader is
// believed: a follower's figure may be arbitrarily old. Other leaders are asked with ListOffsets,
// over connections of their own, so that a scrape never delays a transaction.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "broker/node/node.h"
#include "broker/replication/peer_connection.h"
#include "broker/shell/lag_series.h"

namespace broker::shell {

class HighWatermarks {
 public:
  // `node` must outlive this object, and the reactors must have stopped before it is destroyed.
  explicit HighWatermarks(Node& node) : node_(node) {}

  // Returns the high watermarks of the partitions in `wanted`, which must exist in `image`. It
  // blocks for up to two seconds, so a reactor must not call it. A partition is missing from the
  // result if it has no leader or its leader does not respond.
  PartitionOffsets of(const PartitionOffsets& wanted, const meta::Image& image);

 private:
  // This runs on reactor 0. It returns null if the metadata has no address of that broker.
  PeerConnection* connection_to(base::BrokerId leader);

  Node& node_;
  std::map<base::BrokerId, std::unique_ptr<PeerConnection>> connections_;  // reactor 0 only
};

}  // namespace broker::shell
