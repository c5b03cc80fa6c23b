#include "common/host/http/http_client_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <array>
#include <chrono>
#include <string_view>

#include "common/auth/acl.h"
#include "common/base/check.h"
#include "common/base/mutex.h"
#include "common/host/tls/certificate.h"

namespace host {
namespace {

bool load_trusted_cas(SSL_CTX* context, const HttpTlsOptions& options) {
  X509_STORE* store = SSL_CTX_get_cert_store(context);
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  for (const std::string& file : options.extra_ca_files) {
    if (SSL_CTX_load_verify_file(context, file.c_str()) != 1) ERR_clear_error();
  }
  if (!options.ca_file.empty())
    return SSL_CTX_load_verify_file(context, options.ca_file.c_str()) == 1;
  if (options.ca_pem.empty()) return SSL_CTX_set_default_verify_paths(context) == 1;
  const auto cas = parse_store(options.ca_pem, "");
  if (!cas || cas->certificates.empty()) return false;
  for (const Certificate& each : cas->certificates) X509_STORE_add_cert(store, each.get());
  return true;
}

bool load_client_certificate(SSL_CTX* context, const HttpTlsOptions& options) {
  const auto own = parse_store(options.certificate_pem + "\n" + options.key_pem, "");
  if (!own || own->key == nullptr || own->certificates.empty()) return false;
  bool loaded = SSL_CTX_use_certificate(context, own->certificates.front().get()) == 1 &&
                SSL_CTX_use_PrivateKey(context, own->key.get()) == 1;
  for (std::size_t i = 1; loaded && i < own->certificates.size(); ++i)
    loaded = SSL_CTX_add1_chain_cert(context, own->certificates[i].get()) == 1;
  return loaded;
}

bool has_common_name(X509* certificate, const std::string& host) {
  std::array<char, 64> name{};
  const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                             name.data(), static_cast<int>(name.size()));
  return size > 0 && std::string_view(name.data(), static_cast<std::size_t>(size)) == host;
}

// An address never matches a DNS name or a wildcard.
bool is_issued_for(X509* certificate, const std::string& host) {
  constexpr int kNoAddress = -2;
  const int as_address = X509_check_ip_asc(certificate, host.c_str(), 0);
  if (as_address != kNoAddress) return as_address == 1 || has_common_name(certificate, host);
  // To OpenSSL, a leading dot stands for any subdomain.
  return !host.starts_with('.') &&
         X509_check_host(certificate, host.data(), host.size(),
                         X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT, nullptr) == 1;
}

using HttpTlsContext = std::expected<std::shared_ptr<SSL_CTX>, io::HttpError>;

HttpTlsContext new_http_tls_context(const HttpTlsOptions& options) {
  using Kind = io::HttpError::Kind;
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  CHECK(context != nullptr);
  if (!options.certificate_pem.empty() && !load_client_certificate(context.get(), options)) {
    ERR_clear_error();
    return std::unexpected(io::HttpError{.kind = Kind::kInvalidClientCertificate});
  }
  if (options.verifies_server) {
    if (!load_trusted_cas(context.get(), options)) {
      ERR_clear_error();
      return std::unexpected(io::HttpError{.kind = Kind::kInvalidCa, .detail = options.ca_file});
    }
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  }
  return context;
}

}  // namespace

class HttpTlsCache {
 public:
  HttpTlsContext get(const HttpTlsOptions& options) {
    const base::Lock lock(mutex_);
    const auto now = std::chrono::steady_clock::now();
    if (context_ && now - loaded_at_ < std::chrono::minutes(1)) return context_;
    HttpTlsContext loaded = new_http_tls_context(options);
    context_ = loaded.value_or(nullptr);
    loaded_at_ = now;
    return loaded;
  }

 private:
  base::Mutex mutex_;
  std::shared_ptr<SSL_CTX> context_ MOLDAU_GUARDED_BY(mutex_);
  std::chrono::steady_clock::time_point loaded_at_ MOLDAU_GUARDED_BY(mutex_);
};

std::shared_ptr<HttpTlsCache> make_http_tls_cache() { return std::make_shared<HttpTlsCache>(); }

std::expected<std::shared_ptr<SSL>, io::HttpError> new_http_tls_session(
    const HttpTlsOptions& options, const std::string& host) {
  const auto context = options.cache ? options.cache->get(options) : new_http_tls_context(options);
  if (!context) return std::unexpected(context.error());
  std::shared_ptr<SSL> session(SSL_new(context->get()), SSL_free);
  BIO* input = BIO_new(BIO_s_mem());
  BIO* output = BIO_new(BIO_s_mem());
  CHECK(session != nullptr && input != nullptr && output != nullptr);
  SSL_set_bio(session.get(), input, output);
  SSL_set_connect_state(session.get());
  if (!auth::canonical_address(host)) SSL_set_tlsext_host_name(session.get(), host.c_str());
  return session;
}

io::HttpError http_handshake_error(const SSL& session) {
  const std::string cause = openssl_error();
  const long result = SSL_get_verify_result(&session);
  if (result == X509_V_OK || SSL_get_verify_mode(&session) == SSL_VERIFY_NONE)
    return {.kind = io::HttpError::Kind::kHandshake, .detail = cause};
  return {.kind = io::HttpError::Kind::kUntrustedServer,
          .detail = X509_verify_cert_error_string(result)};
}

std::expected<void, io::HttpError> check_http_server_name(const SSL& session,
                                                          const std::string& host) {
  X509* certificate = SSL_get0_peer_certificate(&session);
  if (certificate != nullptr && is_issued_for(certificate, host)) return {};
  return std::unexpected(
      io::HttpError{.kind = io::HttpError::Kind::kUntrustedServer,
                    .detail = X509_verify_cert_error_string(X509_V_ERR_HOSTNAME_MISMATCH)});
}

}  // namespace host
