#include "operator/shell/kube_connection.h"

#include <utility>

#include "common/base/text.h"
#include "common/host/http/http_client.h"
#include "common/io/http_redirect.h"

namespace kube {

// ---- credentials

KubeHttp::Credentials::Credentials(Access access, std::chrono::milliseconds reread_every)
    : access_(std::move(access)), every_(reread_every) {
  view_.token = access_.token;
  view_.ca_pem = access_.ca_pem;
  base::Lock lock(mutex_);
  reread_locked();
}

void KubeHttp::Credentials::reread_locked() {
  read_at_ = std::chrono::steady_clock::now();
  // What cannot be read now is kept: kubelet replaces these files while they are used.
  if (!access_.token_file.empty()) {
    const std::string content = read_file(access_.token_file).value_or("");
    if (const auto token = base::trim_end(content, " \r\n"); !token.empty()) view_.token = token;
  }
  if (access_.ca_file.empty()) return;
  auto ca = read_file(access_.ca_file);
  if (!ca || ca->empty() || *ca == view_.ca_pem) return;
  view_.ca_pem = std::move(*ca);
  view_.tls_cache = host::make_http_tls_cache();
}

KubeHttp::Credentials::View KubeHttp::Credentials::view() {
  base::Lock lock(mutex_);
  if (std::chrono::steady_clock::now() - read_at_ >= every_) reread_locked();
  return view_;
}

void KubeHttp::Credentials::reread() {
  base::Lock lock(mutex_);
  reread_locked();
}

// ---- connection

io::HttpRequest KubeHttp::Connection::request_of(const HttpForm& form) const {
  const Access& access = credentials_.access();
  const io::HttpEndpoint server{
      .has_tls = access.tls,
      .host = access.tls_server_name.empty() ? access.host : access.tls_server_name,
      .port = access.port};
  io::HttpRequest request{.method = form.method,
                          .url = server.origin() + access.prefix + form.target,
                          .headers = {{"Accept", "application/json"},
                                      {"Accept-Encoding", "identity"},
                                      {"User-Agent", options_.user_agent}},
                          .body = form.body,
                          .connect_timeout = options_.connect_timeout,
                          .idle_timeout = options_.call_timeout,
                          .response_bytes_max = options_.answer_bytes_max};
  if (!form.content_type.empty()) request.headers.emplace_back("Content-Type", form.content_type);
  return request;
}

io::HttpResult KubeHttp::Connection::send(io::HttpRequest request) {
  const Credentials::View view = credentials_.view();
  if (!view.token.empty()) request.headers.emplace_back("Authorization", "Bearer " + view.token);
  io::HttpClient* client = client_for(view);
  if (client == nullptr)
    return std::unexpected(io::HttpError{.kind = io::HttpError::Kind::kCancelled});
  return client->send(request);
}

io::HttpClient* KubeHttp::Connection::client_for(const Credentials::View& view) {
  const base::Lock lock(mutex_);
  if (stopped_) return nullptr;
  if (client_ && tls_cache_ == view.tls_cache) return client_.get();
  const Access& access = credentials_.access();
  tls_cache_ = view.tls_cache;
  client_ = host::make_http_client({.tls = {.ca_pem = view.ca_pem,
                                            .verifies_server = access.verify,
                                            .certificate_pem = access.certificate_pem,
                                            .key_pem = access.key_pem,
                                            .cache = view.tls_cache},
                                    .connect_to = access.host,
                                    .keep_alive = options_.connection_idle});
  return client_.get();
}

ApiError KubeHttp::Connection::api_error(const io::HttpError& error) const {
  return {.message = credentials_.access().to_string() + ": " + std::string(error.summary())};
}

void KubeHttp::Connection::close() {
  const base::Lock lock(mutex_);
  client_.reset();
}

void KubeHttp::Connection::stop() {
  const base::Lock lock(mutex_);
  stopped_ = true;
  if (client_) client_->cancel();
}

}  // namespace kube
