// The routes of the REST Proxy API that keep no state. The arguments outlive the router's handlers.
#pragma once

#include "gateway/api/router.h"
#include "gateway/api/schema_source.h"
#include "gateway/api/services.h"

namespace gateway::proxy {

// These are in the files with their names.
void add_v2_routes(Services& services, Router& router, SchemaSource& schemas);
void add_v3_record_routes(Services& services, Router& router, SchemaSource& schemas);
void add_v3_cluster_routes(Services& services, Router& router);
void add_v3_group_routes(Services& services, Router& router);

}  // namespace gateway::proxy
