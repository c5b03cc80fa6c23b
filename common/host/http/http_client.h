// The real io::HttpClient. cpp-httplib writes requests and parses responses, on a connection that
// enforces deadlines, limits and cancellation (http_connection.h). It starts no thread. Only the
// lookup of a host name cannot be interrupted.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "common/io/http.h"
#include "common/io/http_redirect.h"

namespace host {

// Loading the system's CAs takes tens of milliseconds. Clients with equal TLS options can share
// this cache, which loads them at most once a minute. It is thread-safe.
class HttpTlsCache;
std::shared_ptr<HttpTlsCache> make_http_tls_cache();

// These options contain a private key, so they are never printed.
struct HttpTlsOptions {
  // Every certificate in these is trusted, whether it is a root or not. Without either, the
  // system's CAs are trusted. Without a cache, the file is read for each connection.
  std::string ca_pem;
  std::string ca_file;
  bool verifies_server = true;
  std::string certificate_pem;  // the client's own certificate and its chain, if it has one
  std::string key_pem;
  std::shared_ptr<HttpTlsCache> cache;
  std::vector<std::string> extra_ca_files;  // These are trusted too, if they can be read.
};

struct HttpClientOptions {
  HttpTlsOptions tls;
  // If set, connections go to this host. The URL's host is still the one that is verified.
  std::string connect_to;
  // The last connection is used again unless it was idle for this long. Zero disables that.
  base::Duration keep_alive{};
  // Whether spaces, non-ASCII bytes and +',; in a URL are percent-encoded. A client that follows
  // redirects needs this, because cpp-httplib decodes the Location header.
  bool escapes_urls = false;
  std::optional<io::HttpProxy> proxy;  // HTTPS connections go through a tunnel of this proxy.
};

std::unique_ptr<io::HttpClient> make_http_client(HttpClientOptions options = {});

}  // namespace host
