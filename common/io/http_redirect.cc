#include "common/io/http_redirect.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <vector>

#include "common/base/check.h"
#include "common/base/text.h"

namespace io {
namespace {

// Servers need not resolve "." and ".." themselves (RFC 3986, 5.2.4).
std::string without_dot_segments(std::string_view target) {
  const std::size_t query = std::min(target.find('?'), target.size());
  std::string path;
  for (std::string_view rest = target.substr(0, query); !rest.empty();) {
    const std::string_view segment = rest.substr(0, rest.find('/', 1));
    rest.remove_prefix(segment.size());
    if (segment == "/.." && !path.empty()) path.erase(path.rfind('/'));
    const bool is_dots = segment == "/." || segment == "/..";
    path += !is_dots ? segment : rest.empty() ? "/" : "";
  }
  return path.append(target.substr(query));
}

std::string absolute_url(const HttpUrl& from, const std::string& location) {
  const std::size_t delimiter = location.find_first_of(":/?");
  if (delimiter != std::string::npos && location[delimiter] == ':') return location;
  if (location.starts_with("//")) return from.origin.substr(0, from.origin.find('/')) + location;
  if (location.starts_with('/')) return from.origin + location;
  const std::string path = from.target.substr(0, from.target.find('?'));
  return from.origin + (location.starts_with('?') ? path : path.substr(0, path.rfind('/') + 1)) +
         location;
}

}  // namespace

std::string HttpEndpoint::authority() const {
  const std::string name = host.contains(':') ? "[" + host + "]" : host;
  return port == (has_tls ? 443 : 80) ? name : name + ":" + std::to_string(port);
}

std::string HttpEndpoint::origin() const {
  return (has_tls ? "https://" : "http://") + authority();
}

HttpUrl HttpUrl::split(std::string_view url) {
  url = url.substr(0, url.find('#'));
  const std::size_t end = std::min(url.find_first_of("/?", url.find("://") + 3), url.size());
  HttpUrl parts{.origin = base::to_lower(std::string(url.substr(0, end))),
                .target = std::string(url.substr(end))};
  if (!parts.target.starts_with('/')) parts.target.insert(0, 1, '/');
  return parts;
}

std::optional<HttpEndpoint> HttpUrl::server() const {
  HttpEndpoint server{.has_tls = origin.starts_with("https://")};
  if (!server.has_tls && !origin.starts_with("http://")) return std::nullopt;
  server.port = server.has_tls ? 443 : 80;
  std::string_view host = std::string_view(origin).substr(origin.find('/') + 2);
  if (const std::size_t colon = host.rfind(':'); host.contains(':') && !host.ends_with(']')) {
    const char* end = host.data() + host.size();
    const auto parsed = std::from_chars(host.data() + colon + 1, end, server.port);
    if (parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
    host = host.substr(0, colon);
  }
  const bool is_ipv6 = host.starts_with('[') && host.ends_with(']');
  if (is_ipv6) host = host.substr(1, host.size() - 2);
  const auto is_allowed = [is_ipv6](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_' || (is_ipv6 && c == ':');
  };
  if (host.empty() || !std::ranges::all_of(host, is_allowed)) return std::nullopt;
  server.host = host;
  return server;
}

std::expected<HttpUrl, std::string> follow_redirect(const HttpUrl& from,
                                                    std::string_view location) {
  const auto invalid = std::unexpected("the server redirects to an invalid location");
  if (location.empty() || std::ranges::any_of(location, [](unsigned char c) { return c < ' '; }))
    return invalid;
  HttpUrl to = HttpUrl::split(absolute_url(from, std::string(location)));
  if (!to.server()) return invalid;
  if (from.origin.starts_with("https:") && !to.origin.starts_with("https:"))
    return std::unexpected("the server redirects from https to " + to.origin +
                           ", which is not followed");
  to.target = without_dot_segments(to.target);
  return to;
}

HttpResult get_with_redirects(HttpClient& client, const Clock& clock, HttpRequest& request,
                              int redirects_max) {
  CHECK(request.method == "GET" && !request.on_head && !request.on_body);
  const auto failure = [](HttpError::Kind kind, std::string detail) {
    return std::unexpected(HttpError{.kind = kind, .detail = std::move(detail)});
  };
  const base::Instant start = clock.now();
  const std::string first_origin = HttpUrl::split(request.url).origin;
  HttpRequest attempt = request;
  for (int redirects = 0;; ++redirects) {
    HttpResult response = client.send(attempt);
    if (!response || response->status / 100 != 3 || response->header("Location").empty())
      return response;
    const auto next = follow_redirect(HttpUrl::split(attempt.url), response->header("Location"));
    if (!next) return failure(HttpError::Kind::kRedirect, next.error());
    if (redirects == redirects_max) {
      return failure(HttpError::Kind::kRedirect,
                     "the server redirects more than " + std::to_string(redirects_max) + " times");
    }
    request.url = next->origin + next->target;
    attempt = request;
    if (next->origin != first_origin) {
      std::erase_if(attempt.headers, [](const auto& header) {
        return base::equals_ignoring_case(header.first, "Authorization");
      });
    }
    if (!attempt.timeout) continue;
    *attempt.timeout -= clock.now() - start;
    if (*attempt.timeout <= base::Duration::zero()) return failure(HttpError::Kind::kTimeout, "");
  }
}

}  // namespace io
