// Finds the topics, groups and principals that hold the most metadata. It is pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/meta/image.h"

namespace meta {

struct Holder {
  std::string name;
  std::int64_t bytes = 0;
};

// Returns at most `count` holders of one kind, the largest first. It visits all of that kind.
std::vector<Holder> largest_holders(const Image& image, std::int64_t Footprint::* kind,
                                    std::size_t count);

}  // namespace meta
