// The parts of an HTTP URL, and how redirects are followed on any HttpClient.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "common/io/clock.h"
#include "common/io/http.h"

namespace io {

struct HttpEndpoint {
  bool has_tls = false;
  std::string host;  // an IPv6 address has no brackets here
  std::uint16_t port = 0;
  friend bool operator==(const HttpEndpoint&, const HttpEndpoint&) = default;

  // Returns "host:port" as URLs and the Host header have it, without the scheme's default port.
  std::string authority() const;
  // Returns the URL without a path.
  std::string origin() const;
};

struct HttpProxy {
  HttpEndpoint server;
  std::string authorization;  // the header Proxy-Authorization, which is a secret, or empty
};

struct HttpUrl {
  std::string origin;  // as in "https://host:port", in lower case
  std::string target;  // the path and the query, beginning with a slash

  // `url` begins with a scheme and "://".
  static HttpUrl split(std::string_view url);
  // Returns nothing unless the origin is http or https, a host and perhaps a port.
  std::optional<HttpEndpoint> server() const;
};

// `location` is the header of that name, absolute or relative. A redirect never leads from https
// to http, nor to any other scheme.
std::expected<HttpUrl, std::string> follow_redirect(const HttpUrl& from, std::string_view location);

// Sends a GET request that does not stream, and follows up to `redirects_max` redirects. The
// request's `timeout` covers all of them, and its Authorization header goes only to the origin of
// its URL. The URL of the last attempt is left in `request`.
HttpResult get_with_redirects(HttpClient& client, const Clock& clock, HttpRequest& request,
                              int redirects_max);

}  // namespace io
