// The metadata hash of a group. It changes when the group needs a new target because its topics
// have changed. The hash is stored with the group epoch, so it must be the same in every release.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>

#include "broker/group/topics.h"

namespace broker::group {

// Covers the IDs and partition counts of the named topics that exist. With `with_racks`, it also
// covers the racks of their replicas.
std::int64_t topics_hash(const std::set<std::string_view>& names, bool with_racks,
                         const Topics& topics);

}  // namespace broker::group
