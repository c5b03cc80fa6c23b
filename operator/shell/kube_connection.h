// One HTTP connection to the API server, and the credentials that all of them share. Of kube_http
// only.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "common/base/mutex.h"
#include "common/host/http/http_client.h"
#include "common/io/http.h"
#include "operator/shell/access.h"
#include "operator/shell/kube_http.h"

namespace kube {

// What proves who we are, read again when it is due. Any thread.
class KubeHttp::Credentials {
 public:
  Credentials(Access access, std::chrono::milliseconds reread_every);

  struct View {
    std::string token;
    std::string ca_pem;
    // All connections share one TLS context, because every watch has a connection. A new CA gets a
    // new cache.
    std::shared_ptr<host::HttpTlsCache> tls_cache = host::make_http_tls_cache();
  };
  View view();
  void reread();
  const Access& access() const { return access_; }

 private:
  void reread_locked() MOLDAU_REQUIRES(mutex_);

  const Access access_;
  const std::chrono::milliseconds every_;
  base::Mutex mutex_;
  View view_ MOLDAU_GUARDED_BY(mutex_);
  std::chrono::steady_clock::time_point read_at_ MOLDAU_GUARDED_BY(mutex_);
};

// One thread uses it at a time, but any thread may call stop().
class KubeHttp::Connection {
 public:
  // `credentials` and `options` must exist whenever a request is made.
  Connection(Credentials& credentials, const KubeHttpOptions& options)
      : credentials_(credentials), options_(options) {}

  // Returns the request for `form`, with the limits of a call and without the token.
  io::HttpRequest request_of(const HttpForm& form) const;
  // Adds the current token, and connects again if the CA has changed.
  io::HttpResult send(io::HttpRequest request);
  ApiError api_error(const io::HttpError& error) const;
  // Closes the connection. A later request opens another.
  void close();
  // Makes the running request and all later ones fail. It does not block.
  void stop();

 private:
  // Returns null after stop().
  io::HttpClient* client_for(const Credentials::View& view);

  Credentials& credentials_;
  const KubeHttpOptions& options_;
  std::shared_ptr<host::HttpTlsCache> tls_cache_;
  base::Mutex mutex_;
  // Only the thread that sends replaces it, so that thread may use it without the mutex.
  std::unique_ptr<io::HttpClient> client_ MOLDAU_GUARDED_BY(mutex_);
  bool stopped_ MOLDAU_GUARDED_BY(mutex_) = false;
};

}  // namespace kube
