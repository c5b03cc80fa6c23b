#include "common/host/metrics/metrics_page.h"

#include "common/auth/crypto.h"
#include "common/host/secret_file.h"

namespace host {

void serve_metrics(HttpAdmin& http, const Metrics& metrics, const std::string& token_file) {
  http.route("GET", "/metrics", [&metrics, token_file](const HttpRequest& request) {
    if (!token_file.empty()) {
      const auto token = read_secret(token_file);
      if (!token) return HttpReply{503, "moldau.metrics.token.file cannot be read\n"};
      if (!auth::constant_time_equal(request.authorization, "Bearer " + *token)) {
        return HttpReply{
            401, "Send the token from moldau.metrics.token.file as Authorization: Bearer TOKEN.\n"};
      }
    }
    return HttpReply{200, metrics.text(), "text/plain; version=0.0.4; charset=utf-8"};
  });
}

}  // namespace host
