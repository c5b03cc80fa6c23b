// Tracks which partitions of the coordinators' topics their leaders have loaded. It is kept in
// memory only, because every heartbeat repeats the whole report.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/meta/image.h"
#include "proto/controller.pb.h"

namespace controller::cluster {

class CoordinatorLoads {
 public:
  void take(const proto::HeartbeatRequest& request);

  struct Unloaded {
    std::string topic;
    std::int32_t partition = 0;
    base::BrokerId leader;
    std::optional<std::string> error;  // A partition without an error is still loading.

    // An example is "__consumer_offsets-3 cannot be loaded on broker 1 (...)".
    std::string to_string() const;
  };
  // Returns the partitions that fail to load. Before the relocation, those that are still loading
  // follow them. If a broker's release sends no reports, its partitions count as loaded.
  std::vector<Unloaded> unloaded(const meta::Image& image) const;

 private:
  struct Report {
    base::LeaderEpoch leader_epoch;
    std::string error;
  };
  std::map<base::BrokerId, std::map<std::pair<base::Uuid, std::int32_t>, Report>> reports_;
};

}  // namespace controller::cluster
