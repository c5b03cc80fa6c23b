// Serves a node's GET /metrics.
#pragma once

#include <string>

#include "common/host/http/http_admin.h"
#include "common/host/metrics/metrics.h"

namespace host {

// If `token_file` is set, a request needs its current content as a bearer token.
void serve_metrics(HttpAdmin& http, const Metrics& metrics, const std::string& token_file);

}  // namespace host
