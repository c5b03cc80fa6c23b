// Answers the ListGroups request with which another broker looks for a reader's repeats
// (broker/link/repeat_lookup.h).
#pragma once

#include "broker/api/handler.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"

namespace broker::api {

void find_repeats(Context& context, const wire::ListGroupsRequest& request,
                  Reply<wire::ListGroupsResponse> reply);

}  // namespace broker::api
