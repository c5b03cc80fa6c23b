// The controller's part in the relocation of groups and transactional ids: it says which stage the
// leaders of their partitions work on, and goes to the next one when all are through.
// docs/decisions/0019-relocation.md.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/meta/image.h"
#include "proto/controller.pb.h"

namespace controller::cluster {

// What would hold it up, and all coordinators with it, for people. Empty: nothing.
std::string relocation_obstacle(const meta::Image& image);

void begin_relocation(const meta::Image& image, std::vector<proto::Record>& out);

// In memory only: brokers repeat their reports until the stage ends.
class RelocationReports {
 public:
  // Adds the record of the next stage when these were the last that were missing.
  void take(const proto::HeartbeatRequest& request, const meta::Image& image,
            std::vector<proto::Record>& out);

 private:
  using Through = std::pair<meta::Relocation, base::LeaderEpoch>;
  std::map<std::pair<base::Uuid, std::int32_t>, Through> through_;
};

}  // namespace controller::cluster
