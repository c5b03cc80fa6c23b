// The API of Confluent's REST Proxy: versions 2 and 3 for records, version 2 for consumer
// instances, and the reads of both. docs/reference/rest-proxy.md describes it.
#pragma once

#include "gateway/api/router.h"
#include "gateway/api/schema_source.h"
#include "gateway/api/services.h"
#include "gateway/proxy/consumers.h"

namespace gateway {

class ProxyApi final : public Api {
 public:
  // The arguments outlive it.
  ProxyApi(Services& services, Router& router, SchemaSource& schemas);

  io::Task<void> drain() override { return consumers_.drain(); }
  void shut_down() override { consumers_.shut_down(); }

 private:
  proxy::Consumers consumers_;
};

}  // namespace gateway
