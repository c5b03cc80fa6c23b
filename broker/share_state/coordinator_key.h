// The text "group:topic ID:partition", by which FindCoordinator names a share partition. Its hash
// decides which partition of __share_group_state has the state.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/share_state/requests.h"

namespace broker::share_state {

std::string coordinator_key(const Key& key);
// Returns nothing for other text. The group's ID may contain colons, but must not be blank.
std::optional<Key> parse_coordinator_key(std::string_view text);

}  // namespace broker::share_state
