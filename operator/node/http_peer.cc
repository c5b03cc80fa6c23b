#include "operator/node/http_peer.h"

#include <chrono>
#include <memory>

#include "operator/plan/status.h"

namespace kube {
namespace {

// This is shorter than the time that the operator waits for its reconciles when it stops.
constexpr base::Duration kPeerTimeout = std::chrono::seconds(10);
// A response may repeat the largest schema, with every character escaped.
constexpr std::size_t kPeerResponseBytesMax = 4U << 20U;
constexpr std::size_t kPeerErrorBytesMax = 2000;

}  // namespace

io::Task<HttpAnswer> HttpPeer::ask(CallHttp call) const {
  io::HttpRequest request{.method = call.method,
                          .url = origin + call.path,
                          .headers = {{"Accept", "application/json"}},
                          .timeout = kPeerTimeout,
                          .response_bytes_max = kPeerResponseBytesMax};
  if (!authorization.empty()) request.headers.emplace_back("Authorization", authorization);
  if (!call.body.is_null()) {
    request.headers.emplace_back("Content-Type", "application/json");
    request.body = call.body.dump(-1, ' ', false, Json::error_handler_t::replace);
  }
  const io::HttpResult result = co_await io::Callback<io::HttpResult>([&](auto resume) {
    const auto shared = std::make_shared<decltype(resume)>(std::move(resume));
    send(target, std::move(request), [shared](io::HttpResult got) { (*shared)(std::move(got)); });
  });
  if (!result) co_return HttpAnswer{.error = result.error().to_string()};
  HttpAnswer out{.status = result->status, .body = Json::parse(result->body, nullptr, false)};
  if (out.body.is_discarded()) out.body = nullptr;
  if (out.status / 100 != 2) {
    const std::string message = shortened(text_at(out.body, {"message"}), kPeerErrorBytesMax);
    out.error = "status " + std::to_string(out.status) + (message.empty() ? "" : ": " + message);
  }
  co_return out;
}

io::Task<std::expected<void, std::string>> HttpPeer::order(CallHttp call) const {
  const bool is_deletion = call.method == "DELETE";
  const HttpAnswer answer = co_await ask(std::move(call));
  if (answer.error.empty() || (is_deletion && answer.status == 404))
    co_return std::expected<void, std::string>();
  co_return std::unexpected(answer.error);
}

}  // namespace kube
