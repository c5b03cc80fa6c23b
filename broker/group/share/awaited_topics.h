// Remembers the names that the members of a share group subscribe to before they exist. Such a name
// is listed like a deleted topic, with an ID that no topic has. So the group reads the topic from
// its start once it is created, also under another coordinator.
#pragma once

#include <string_view>
#include <vector>

#include "broker/group/share/share_group.h"

namespace broker::group {

// Adds those of the names that are not listed yet, as far as the budget allows.
void add_awaited(SharedTopics& shared, const std::vector<std::string_view>& names,
                 SharedTopicsBudget& budget);
// Removes the names that no member subscribes to any longer.
void drop_unawaited(SharedTopics& shared, const ShareGroup& group);

}  // namespace broker::group
