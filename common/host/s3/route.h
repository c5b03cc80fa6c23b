// Makes the HTTP clients for one server, with its proxy and its certificate authorities. It is
// thread-safe, and outlives its clients.
//
// Earlier releases ignored HTTPS_PROXY, so the variable may name a proxy that cannot reach the
// server. Until a request has succeeded through that proxy, a failed one is therefore repeated
// without it, and the first way that works is kept. This does not apply to moldau.s3.proxy.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "common/base/diag.h"
#include "common/host/http/http_client.h"
#include "common/host/s3/s3_store.h"

namespace host {

class Route {
 public:
  // `store` is complete and outlives this. With an empty `url`, no proxy is used.
  Route(const S3Options& store, const std::string& url, HttpClientOptions options,
        base::Diag& diag);

  std::unique_ptr<io::HttpClient> make_client();
  // Returns the proxy's URL without its password, or "none".
  std::string describe_proxy() const;

 private:
  enum class Way : std::uint8_t { kDirect, kProxy, kUndecided };
  class Client;

  const S3Options& store_;
  HttpClientOptions options_;
  base::Diag& diag_;
  std::atomic<Way> way_{Way::kDirect};
};

}  // namespace host
