// Sorts the configs of a source's topic into those that its mirror gets and those that this cluster
// refuses. It is pure.
#pragma once

#include <map>
#include <string>

#include "common/meta/image.h"
#include "controller/cluster/topics/config_rules.h"
#include "proto/link.pb.h"

namespace controller::cluster {

// This cluster's own keys are in neither map.
struct AcceptedConfigs {
  meta::Configs configs;
  std::map<std::string, std::string> reasons_by_refused_key;
};

AcceptedConfigs accept_configs(const proto::SyncLinkRequest::Topic& source,
                               const meta::Image& image, const ConfigRules& rules);

}  // namespace controller::cluster
