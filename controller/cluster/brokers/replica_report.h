// What a heartbeat says of replicas that its broker cannot serve yet
// (broker/hosting/troubled_replicas.h). Pure; lives for one decision.
#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "common/meta/image.h"
#include "proto/controller.pb.h"
#include "proto/records.pb.h"

namespace controller::cluster {

class ReplicaReport {
 public:
  ReplicaReport(const proto::HeartbeatRequest& request, const meta::Image& image);

  // It can be read no more, and the metadata may yet count on it or has to find it a leader.
  bool is_damaged(const base::Uuid& topic, std::int32_t index) const {
    return damaged_.contains({topic, index});
  }
  bool has_damaged() const { return !damaged_.empty(); }
  // Raises leader epochs and producer ids above those that the broker found in its logs.
  void raise(std::vector<proto::Record>& out) const;

 private:
  void raise_epochs(std::vector<proto::Record>& out) const;
  void raise_producer_ids(std::vector<proto::Record>& out) const;

  const proto::HeartbeatRequest& request_;
  const meta::Image& image_;
  std::set<std::pair<base::Uuid, std::int32_t>> damaged_;
};

}  // namespace controller::cluster
