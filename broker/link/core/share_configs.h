// Decides which configs of a share group a link copies. It is pure.
//
// A config that is set here stays, because nothing tells whether a user or the link has set it.
#pragma once

#include <string>
#include <vector>

#include "common/meta/image.h"

namespace broker {

inline constexpr const char* kShareIsolationKey = "share.isolation.level";

struct ShareConfigPlan {
  // Each needs a request of its own, so that a refused value holds back no others.
  std::vector<meta::Configs> changes;
  std::vector<std::string> differing_keys;
};
ShareConfigPlan plan_share_configs(const meta::Link& link, const meta::Image& image,
                                   const meta::Configs& source, const meta::Configs& here);

}  // namespace broker
