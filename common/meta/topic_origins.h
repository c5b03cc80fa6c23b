// Tells from which clusters links have copied a topic. Unlike meta::Mirror, this outlasts the link,
// a reversal and a restore from the bucket. It is pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "common/meta/image.h"

namespace meta {

// A topic with more origins forgets the oldest, and then counts as not copied from there.
inline constexpr std::size_t kTopicOriginsMax = 4;

// An origin is a checksum of a cluster's ID, because that ID may be long.
std::uint32_t origin_of_cluster(std::string_view cluster_id);

// Returns the stored origins, followed by the source of a present mirror. A promotion below
// base::kLossLevel has stored none.
std::vector<std::uint32_t> origins_of(const Topic& topic, const Image& image);

}  // namespace meta
