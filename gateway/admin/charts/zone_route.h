// Serves the recent traffic between zones, and the consumers that send no zone.
#pragma once

#include "gateway/admin/routes.h"

namespace gateway::console_api {

// It asks the brokers as the caller, so they decide who may see the client IDs.
Page get_zone_traffic(Context& context);

}  // namespace gateway::console_api
