// The topic config moldau.preferred.leader.rack. It never changes the order of a partition's
// replicas, so the first one is preferred again once the config is removed. The functions are pure.
#pragma once

#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/meta/image.h"

namespace controller::cluster {

// Returns a view into the configs, which is empty if the topic prefers no rack.
std::string_view preferred_rack(const meta::Configs& topic);

// No broker is in the empty rack.
bool is_in_rack(base::BrokerId id, std::string_view rack, const meta::Image& image);

// Returns the replicas in the order in which they should lead: those in the rack that are in sync,
// the others in the rack, and then the rest. The first one is the partition's preferred leader.
std::vector<base::BrokerId> by_preference(std::vector<base::BrokerId> replicas,
                                          const std::vector<base::BrokerId>& isr,
                                          std::string_view rack, const meta::Image& image);

base::BrokerId preferred_leader(const meta::Partition& partition, std::string_view rack,
                                const meta::Image& image);

}  // namespace controller::cluster
