#include "common/host/tls_context.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/mman.h>

#include <algorithm>
#include <filesystem>

#include "common/auth/crypto.h"
#include "common/auth/owned.h"
#include "common/auth/scram.h"
#include "common/host/certificate.h"
#include "common/host/secret_file.h"
#include "common/host/system_clock.h"
#include "common/host/tls_stream.h"

namespace host {
namespace {

using Side = TlsContext::Side;
using Good = std::expected<void, std::string>;

struct Source {
  std::string name;
  std::string bytes;
  bool is_given = !bytes.empty();

  Good add(const std::string& path) {
    const auto more = read_small_file(path);
    if (!more) return std::unexpected(more.error());
    name = is_given ? name + " with " + path : path;
    bytes += is_given ? "\n" + *more : *more;
    is_given = true;
    return {};
  }

  std::expected<KeyStore, std::string> parse(const std::string& password) const {
    if (!is_given) return {};
    auto store = parse_store(bytes, password);
    if (store && !store->certificates.empty()) return store;
    return std::unexpected(name + " " + (store ? "has no certificate" : store.error()));
  }
};

bool is_folder(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_directory(path, ignored);
}

Good read_own(const config::TlsSettings& from, Source& to) {
  const bool in_folder = is_folder(from.keystore);
  for (const std::string& path : {in_folder ? from.keystore + "/tls.crt" : from.keystore,
                                  in_folder ? from.keystore + "/tls.key" : from.key_file}) {
    if (auto read = path.empty() ? Good() : to.add(path); !read) return read;
  }
  return {};
}

// Only a client falls back to the system's authorities: they would sign anybody's user.
Good read_trust(const config::TlsSettings& from, Side side, Source& to) {
  if (to.is_given || (side == Side::kServer && from.client_auth == "none")) return {};
  if (!from.truststore.empty())
    return to.add(from.truststore + (is_folder(from.truststore) ? "/ca.crt" : ""));
  Good read = std::unexpected("ssl.client.auth needs ssl.truststore.location");
  if (is_folder(from.keystore)) read = to.add(from.keystore + "/ca.crt");
  return side == Side::kClient ? Good() : read;
}

Good allow(SSL_CTX* context, const config::TlsSettings& settings) {
  std::string old_suites;
  std::string new_suites;
  for (const std::string& each : settings.cipher_suites) {
    const std::string known = OPENSSL_cipher_name(each.c_str());
    if (known == "(NONE)") return std::unexpected("ssl.cipher.suites: " + each + " is not known");
    std::string& list = each.contains("_WITH_") ? old_suites : new_suites;
    list += (list.empty() ? "" : ":") + known;
  }
  if (settings.cipher_suites.empty()) {  // the cheapest first
    old_suites = "ECDHE+AESGCM+AES128:ECDHE+AESGCM:ECDHE+CHACHA20";
    new_suites = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
  }
  const auto is_wanted = [&](const char* version) {
    return settings.protocols.empty() || std::ranges::count(settings.protocols, version) > 0;
  };
  const bool has_old = is_wanted("TLSv1.2") && !old_suites.empty() &&
                       SSL_CTX_set_cipher_list(context, old_suites.c_str()) == 1;
  const bool has_new = is_wanted("TLSv1.3") && !new_suites.empty() &&
                       SSL_CTX_set_ciphersuites(context, new_suites.c_str()) == 1;
  if (!has_old && !has_new)
    return std::unexpected("ssl.cipher.suites has none for ssl.enabled.protocols");
  SSL_CTX_set_min_proto_version(context, has_old ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context, has_new ? TLS1_3_VERSION : TLS1_2_VERSION);
  // No session is resumed: it would outlive the trust that let it in.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(context, 32 << 10);
  return {};
}

void trust(SSL_CTX* context, const KeyStore& authorities, Side side,
           const std::string& client_auth) {
  X509_STORE* store = SSL_CTX_get_cert_store(context);
  // As in Java, whatever is listed is trusted, a root or not.
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  for (const Certificate& each : authorities.certificates) {
    X509_STORE_add_cert(store, each.get());
    // Java picks among its keys by these names, and refuses a long list.
    if (side == Side::kServer && authorities.certificates.size() <= 32)
      SSL_CTX_add_client_CA(context, each.get());
  }
  if (side == Side::kClient && authorities.certificates.empty())
    SSL_CTX_set_default_verify_paths(context);
  const bool must = side != Side::kServer || client_auth == "required";
  if (must || client_auth == "requested") {
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | (must ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                       nullptr);
  }
}

Good show(SSL_CTX* context, const KeyStore& own, Side side) {
  bool taken = SSL_CTX_use_certificate(context, own.certificates.front().get()) == 1 &&
               SSL_CTX_use_PrivateKey(context, own.key.get()) == 1;
  for (std::size_t i = 1; taken && i < own.certificates.size(); ++i)
    taken = SSL_CTX_add1_chain_cert(context, own.certificates[i].get()) == 1;
  if (!taken) return std::unexpected("cannot be used: " + openssl_error());
  if (side != Side::kNode) return {};
  // The other nodes will ask the same.
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  for (const char* purpose : {"ssl_server", "ssl_client"}) {
    const auto trial = auth::owned(X509_STORE_CTX_new(), X509_STORE_CTX_free);
    X509_STORE_CTX_init(trial.get(), SSL_CTX_get_cert_store(context),
                        own.certificates.front().get(), chain);
    X509_STORE_CTX_set_default(trial.get(), purpose);
    X509_STORE_CTX_set_flags(trial.get(), X509_V_FLAG_NO_CHECK_TIME);
    if (X509_verify_cert(trial.get()) == 1) continue;
    return std::unexpected(std::string("is not good as server and client under its ca.crt: ") +
                           X509_verify_cert_error_string(X509_STORE_CTX_get_error(trial.get())));
  }
  return {};
}

// The descriptor keeps its number, and so its path.
bool replace_in_memory(Descriptor& file, const std::string& text) {
  Descriptor fresh(memfd_create("tls", MFD_CLOEXEC));
  if (::write(fresh.get(), text.data(), text.size()) != std::ssize(text)) return false;
  if (file.is_open()) return dup3(fresh.get(), file.get(), O_CLOEXEC) >= 0;
  file = std::move(fresh);
  return true;
}

}  // namespace

TlsContext::Made TlsContext::make(config::TlsSettings settings, Side side) {
  std::shared_ptr<TlsContext> made(new TlsContext(std::move(settings), side));
  if (const auto read = made->refresh(); !read) return std::unexpected(read.error());
  return made;
}

TlsContext::Made TlsContext::of_node(const std::string& folder) {
  if (!is_folder(folder))
    return std::unexpected(folder + " is no folder with tls.crt, tls.key and ca.crt");
  return make({.keystore = folder}, Side::kNode);
}

std::expected<bool, std::string> TlsContext::refresh() {
  Source own_files{"ssl.keystore.key", settings_.key_pem + settings_.chain_pem};
  Source trust_files{"ssl.truststore.certificates", settings_.trust_pem};
  Good good = read_own(settings_, own_files);
  if (good) good = read_trust(settings_, side_, trust_files);
  if (!good) return std::unexpected(good.error());
  const std::string files = auth::hmac(auth::Hash::kSha256, own_files.bytes, trust_files.bytes);
  if (files == in_force_) return false;

  const bool by_key_password =
      own_files.bytes.contains("-----BEGIN ") && !settings_.key_password.empty();
  const auto own =
      own_files.parse(by_key_password ? settings_.key_password : settings_.keystore_password);
  if (!own) return std::unexpected(own.error());
  const auto authorities = trust_files.parse(settings_.truststore_password);
  if (!authorities) return std::unexpected(authorities.error());
  const std::shared_ptr<SSL_CTX> next(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  if (good = allow(next.get(), settings_); !good) return std::unexpected(good.error());
  trust(next.get(), *authorities, side_, settings_.client_auth);
  if (side_ == Side::kServer) SSL_CTX_set_client_hello_cb(next.get(), TlsStream::on_hello, nullptr);
  if (own_files.is_given || side_ != Side::kClient) {
    good = check(*own);
    if (good) good = show(next.get(), *own, side_);
    if (!good) return std::unexpected(own_files.name + " " + good.error());
    valid_until_ = host::valid_until(*own->certificates.front());
  }
  if (side_ == Side::kNode) {
    if (!node_) node_ = node_of(*own->certificates.front());
    if (!replace_in_memory(identity_file_, to_pem(*own)) ||
        !replace_in_memory(trust_file_, to_pem(*authorities))) {
      return std::unexpected("no memory or descriptor is left for " + own_files.name);
    }
  }
  current_ = next;
  in_force_ = files;
  fingerprint_ = auth::word_from(to_pem({nullptr, own->certificates}) +
                                 to_pem({nullptr, authorities->certificates}));
  return true;
}

std::expected<void, std::string> TlsContext::check(const KeyStore& own) const {
  if (own.key == nullptr) return std::unexpected("has no private key");
  const X509& certificate = *own.certificates.front();
  if (side_ == Side::kNode) {
    const auto named = node_of(certificate);
    if (!named)
      return std::unexpected("has no alternative name like URI:moldau://CLUSTER/broker/1");
    if (node_ && node_->uri() != named->uri())
      return std::unexpected("is of " + named->uri() + ", not " + node_->uri());
  }
  // A node starts even with an expired one, so that it is there when the next comes.
  if (in_force_.empty()) return {};
  const base::WallMs now = SystemClock().wall_ms();
  if (now < valid_from(certificate)) return std::unexpected("is not valid yet");
  if (now > host::valid_until(certificate)) return std::unexpected("has expired");
  return {};
}

std::string TlsContext::checked_identity_file() const {
  return "/proc/self/fd/" + std::to_string(identity_file_.get());
}
std::string TlsContext::checked_trust_file() const {
  return "/proc/self/fd/" + std::to_string(trust_file_.get());
}

}  // namespace host
