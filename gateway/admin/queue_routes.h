// What the routes of all groups need for share groups. The arguments outlive the tasks.
#pragma once

#include "common/admin/share_groups.h"
#include "gateway/admin/routes.h"

namespace gateway::console_api {

// Warns if leaders do not answer. The result is empty for a group of another type.
io::Task<admin::ShareWindows> fetch_windows(Context& context, const admin::Group& group);

// Adds the records in flight and the dead letters to the page of a share group.
io::Task<void> add_queue_summary(Context& context, const admin::Group& group, Json& page);

}  // namespace gateway::console_api
