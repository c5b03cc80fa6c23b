// GET /metrics of a node.
#pragma once

#include <string>

#include "common/host/http_admin.h"
#include "common/host/metrics.h"

namespace host {

// With a `token_file`, only for who brings what is in it at that time.
void serve_metrics(HttpAdmin& http, const Metrics& metrics, const std::string& token_file);

}  // namespace host
