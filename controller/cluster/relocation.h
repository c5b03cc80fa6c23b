// The controller's part in the relocation of groups and transactional IDs. It decides which stage
// the partition leaders work on, and begins the next stage when all of them have finished. See
// docs/decisions/0019-relocation.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/meta/image.h"
#include "controller/cluster/health/coordinator_loads.h"
#include "proto/controller.pb.h"

namespace controller::cluster {

// Describes a partition that would block the relocation, and with it all coordinators, if any.
std::optional<std::string> relocation_obstacle(const meta::Image& image);

void begin_relocation(const meta::Image& image, std::vector<proto::Record>& out);

// The reports are kept in memory only, because brokers repeat them until the stage ends.
class RelocationReports {
 public:
  // Adds the record of the next stage if the heartbeat has the last missing reports.
  void take(const proto::HeartbeatRequest& request, const meta::Image& image,
            std::vector<proto::Record>& out);

  // This shows whether the relocation may begin and what blocks it. It is updated in every stage.
  CoordinatorLoads loads;

 private:
  using Progress = std::pair<meta::Relocation, base::LeaderEpoch>;
  std::map<std::pair<base::Uuid, std::int32_t>, Progress> finished_;
};

}  // namespace controller::cluster
