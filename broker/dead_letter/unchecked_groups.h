// Finds the groups whose dead letters pass by the ACLs, because they were configured before feature
// version 11 or before the authorizer was enabled. Nobody knows whose choice they were, so an
// operator has to review them. Any thread may call these functions.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "broker/node/node.h"
#include "common/meta/image.h"

namespace broker {

struct UncheckedGroups {
  std::size_t count = 0;
  std::vector<std::string> names;  // These are the first 100.
};

// It finds none below feature version 11, where a review cannot be stored.
UncheckedGroups find_unchecked_groups(const Node& node, const meta::Image& image);
// Logs them when the broker starts, and when that version is finalized.
void warn_of_unchecked_groups(const Node& node, const meta::Image& before,
                              const meta::Image& after);

}  // namespace broker
