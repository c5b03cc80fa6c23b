// Finds the groups whose dead letters pass by the ACLs, because they were configured before feature
// version 11 or before the authorizer was enabled. Nobody knows whose choice they were, so an
// operator has to review them. Any thread may call these functions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/node/node.h"
#include "common/meta/image.h"
#include "common/wire/error_code.h"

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

// Nobody here has reviewed configs that a link has copied either, and the source may have named any
// user in them. So they allow copies only of that source's topics.
wire::Error check_copied_dead_letters(const Node& node, const meta::Configs& group,
                                      std::optional<std::string_view> copied_topic);

}  // namespace broker
