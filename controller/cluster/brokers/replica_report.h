// Interprets what a heartbeat reports about replicas that its broker cannot serve yet
// (broker/hosting/pending_replicas.h). It is pure and lives for one decision.
#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "common/meta/image.h"
#include "controller/cluster/decide.h"
#include "proto/controller.pb.h"
#include "proto/records.pb.h"

namespace controller::cluster {

class ReplicaReport {
 public:
  ReplicaReport(const proto::HeartbeatRequest& request, const meta::Image& image);

  // A damaged replica cannot be read, but the metadata may still count on it or need a new leader
  // for its partition.
  bool is_damaged(const base::Uuid& topic, std::int32_t index) const {
    return damaged_.contains({topic, index});
  }
  bool has_damaged() const { return !damaged_.empty(); }
  // Raises leader epochs and producer ids above those that the broker found in its logs.
  void raise_epochs(std::vector<proto::Record>& out) const;
  void raise_producer_ids(std::vector<proto::Record>& out) const;
  // Makes the broker the leader wherever it has committed records that the leader lacks, unless
  // that leader has committed records of its own since.
  void replace_leaders(const Settings& settings, std::vector<proto::Record>& out) const;

 private:
  const proto::HeartbeatRequest& request_;
  const meta::Image& image_;
  std::set<std::pair<base::Uuid, std::int32_t>> damaged_;
};

}  // namespace controller::cluster
