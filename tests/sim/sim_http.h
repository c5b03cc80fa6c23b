// io::HttpClient for the simulator and for unit tests. Functions take the place of servers, and
// nothing waits: a response says how slow it is, and the client compares that with the timeouts.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/random.h"
#include "common/io/http.h"
#include "common/io/http_redirect.h"

namespace sim {

class SimHttpClient final : public io::HttpClient {
 public:
  struct Reply {
    io::HttpResponse response{.status = 200};
    base::Duration delay{};                   // the server is silent for this long first
    std::optional<std::size_t> closes_after;  // the connection closes after so many body bytes
  };
  using Server = std::function<Reply(const io::HttpRequest& request)>;

  // `random` decides in which pieces a body arrives.
  explicit SimHttpClient(base::Random random) : random_(random) {}

  // An origin without a server refuses connections.
  void serve(const std::string& origin, Server server) { servers_[origin] = std::move(server); }

  io::HttpResult send(const io::HttpRequest& request) override {
    if (is_cancelled_) return failure(Kind::kCancelled);
    const io::HttpUrl url = io::HttpUrl::split(request.url);
    if (!url.server()) return failure(Kind::kInvalidUrl);
    const auto server = servers_.find(url.origin);
    if (server == servers_.end()) return failure(Kind::kConnect);
    Reply reply = server->second(request);
    if (reply.delay >=
        std::min(request.timeout.value_or(request.idle_timeout), request.idle_timeout))
      return failure(Kind::kTimeout);

    const std::string body = std::exchange(reply.response.body, {});
    if (request.on_head && !request.on_head(reply.response)) return failure(Kind::kCancelled);
    std::string_view rest =
        std::string_view(body).substr(0, reply.closes_after.value_or(body.size()));
    while (!rest.empty() && !is_cancelled_) {
      const std::string_view piece = rest.substr(0, 1 + random_.below(rest.size()));
      rest.remove_prefix(piece.size());
      if (auto delivered = io::deliver_body(request, piece, reply.response); !delivered)
        return std::unexpected(std::move(delivered.error()));
    }
    if (is_cancelled_) return failure(Kind::kCancelled);
    if (reply.closes_after) return failure(Kind::kClosed);
    return std::move(reply.response);
  }

  void cancel() override { is_cancelled_ = true; }

 private:
  using Kind = io::HttpError::Kind;
  static io::HttpResult failure(Kind kind) { return std::unexpected(io::HttpError{.kind = kind}); }

  base::Random random_;
  std::map<std::string, Server> servers_;
  bool is_cancelled_ = false;
};

}  // namespace sim
