// A pending replica cannot be served until the controller has made a decision. Heartbeats report it
// until the metadata shows that decision. Only the home executor uses this class.
//
//   damaged: the log cannot be read
//     ──▶ others are in sync: it keeps what can be read, and copies the rest
//     ──▶ none is: it is offline until an unclean election accepts the loss
//   suspect: the log can be read, but may lack acknowledged records
//     ──▶ another replica is in the ISR or ELR: this one leaves them before it is opened
//     ──▶ none is: it is served as it is
//   ahead: the log comes from another cluster, or from a time that restored controllers have
//          forgotten; its leader epochs or producer ids would come a second time
//     ──▶ the metadata has risen above them: it is served
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/base/uuid.h"
#include "common/meta/image.h"

namespace proto {
class HeartbeatRequest;
}

namespace broker {

using ReplicaKey = std::pair<base::Uuid, std::int32_t>;  // topic id, partition

// Returns null if the topic or the partition does not exist.
const meta::Partition* find_replica_state(const ReplicaKey& key, const meta::Image& image);
bool is_assigned(const ReplicaKey& key, base::BrokerId broker, const meta::Image& image);

class PendingReplicas {
 public:
  explicit PendingReplicas(base::BrokerId self) : self_(self) {}

  // This says how to open a replica that is closed.
  enum class Opening : std::uint8_t {
    kNormal,
    kWait,           // the controller has not decided, or no other replica has the records
    kRecreate,       // it is set aside and created empty; others have all records
    kCatchUp,        // it keeps the records that can be read, which the leader may have lost
    kAcceptLoss,     // it is opened with the records that can be read
    kAcceptSuspect,  // it is opened as it is, although it was suspect
  };
  Opening opening_of(const ReplicaKey& key, const meta::Partition& state);
  void add_damaged(const ReplicaKey& key) { damaged_.try_emplace(key); }
  // Only some old records of this replica are damaged. It is served as it is if fewer than
  // `min_in_sync` replicas would be in sync without it.
  void add_partly_damaged(const ReplicaKey& key, std::size_t min_in_sync = 1) {
    add_damaged(key);
    partly_damaged_[key] = min_in_sync;
  }
  void add_suspect(const ReplicaKey& key) { suspect_.insert(key); }
  // The metadata counts on this replica to have every acknowledged record, and on another one too.
  bool is_replaceable(const meta::Partition& state) const;
  void opened(const ReplicaKey& key) {
    suspect_.erase(key);
    damaged_.erase(key);
    partly_damaged_.erase(key);
  }
  bool is_damaged(const ReplicaKey& key) const { return damaged_.contains(key); }

  // The metadata must reach these values before the replica is served.
  struct MetadataMinimum {
    base::LeaderEpoch leader_epoch{-1};
    std::int64_t next_producer_id = 0;
  };
  void add_ahead(const ReplicaKey& key, const MetadataMinimum& needs) { ahead_[key] = needs; }
  bool is_ahead(const ReplicaKey& key) const { return ahead_.contains(key); }
  // The metadata must rise above this producer ID, even if no replica waits for that.
  void add_producer(base::ProducerId id) { largest_producer_ = std::max(largest_producer_, id); }
  // Removes and returns the replicas that were ahead and may be served with `image`.
  std::vector<ReplicaKey> take_reached(const meta::Image& image);

  bool empty() const { return damaged_.empty() && suspect_.empty() && ahead_.empty(); }
  // Adds the reports to the heartbeat that `image` does not reflect yet.
  void describe(proto::HeartbeatRequest& request, const meta::Image& image) const;

 private:
  bool is_needed_in_isr(const ReplicaKey& key, const meta::Partition& state) const;
  static bool has_reached(const ReplicaKey& key, const MetadataMinimum& needs,
                          const meta::Image& image);

  const base::BrokerId self_;
  // The value says whether the metadata has shown the replica outside the ISR and the ELR.
  std::map<ReplicaKey, bool> damaged_;
  // These are also in `damaged_`. The value is min.insync.replicas.
  std::map<ReplicaKey, std::size_t> partly_damaged_;
  std::set<ReplicaKey> suspect_;
  std::map<ReplicaKey, MetadataMinimum> ahead_;
  base::ProducerId largest_producer_{-1};
};

}  // namespace broker
