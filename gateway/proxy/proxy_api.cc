#include "gateway/proxy/proxy_api.h"

#include "gateway/proxy/routes.h"

namespace gateway {

ProxyApi::ProxyApi(Services& services, Router& router, SchemaSource& schemas)
    : consumers_(services, router, schemas) {
  proxy::add_v2_routes(services, router, schemas);
  proxy::add_v3_record_routes(services, router, schemas);
  proxy::add_v3_cluster_routes(services, router);
  proxy::add_v3_group_routes(services, router);
}

}  // namespace gateway
