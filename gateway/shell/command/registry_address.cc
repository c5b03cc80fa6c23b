#include "gateway/shell/command/registry_address.h"

#include <arpa/inet.h>
#include <openssl/ssl.h>

#include <algorithm>

#include "common/base/text.h"
#include "common/cli/failure.h"
#include "common/config/client_tls.h"
#include "common/host/secret_file.h"
#include "common/host/tls/certificate.h"
#include "common/host/tls/tls_context.h"
#include "common/io/http_redirect.h"

namespace gateway::command {
namespace {

bool is_loopback(const std::string& host) {
  in_addr address{};
  if (inet_pton(AF_INET, host.c_str(), &address) == 1) return ntohl(address.s_addr) >> 24 == 127;
  return host == "localhost" || host == "::1";
}

std::string checked_url(std::string_view given) {
  std::string url(base::trim_end(base::trim(given), "/"));
  if (!url.contains("://")) url = "http://" + url;
  const io::HttpUrl parts = io::HttpUrl::split(url);
  if (url.contains('@')) {
    throw cli::usage_failure("the URL of the schema registry must not contain credentials",
                             "put basic.auth.user.info=USER:PASSWORD into a profile");
  }
  if (!parts.server() || url.find_first_of("?# ") != std::string::npos) {
    throw cli::usage_failure("the schema registry " + std::string(given) + " is not a URL",
                             "write it as https://registry.example:8081");
  }
  return url;
}

// `moldau dev` writes the addresses of its brokers and the URL of its gateway into this file.
std::string dev_gateway_url(const std::string& directory, const std::string& broker_port) {
  const auto text = host::read_small_file(directory + "/gateway.url");
  if (!text) return "";
  const auto words = base::split(base::trim(*text), ' ');
  if (words.size() != 2) return "";
  const bool has_broker = std::ranges::any_of(
      base::split(words[0], ','), [&](auto broker) { return broker.ends_with(":" + broker_port); });
  return has_broker ? std::string(words[1]) : "";
}

std::string guessed_url(const Properties& settings) {
  const std::string& host = value_in(settings, "broker.host");
  for (const char* key : {"dev.node.directory", "dev.cluster.directory"}) {
    if (!is_loopback(host) || value_in(settings, key).empty()) continue;
    std::string url = dev_gateway_url(value_in(settings, key), value_in(settings, "broker.port"));
    if (!url.empty()) return url;
  }
  const bool has_tls = !value_in(settings, "broker.tls").empty() && !is_loopback(host);
  return io::HttpEndpoint{.has_tls = has_tls, .host = host, .port = 8081}.origin();
}

host::Certificate shared(X509* certificate) {
  X509_up_ref(certificate);
  return {certificate, X509_free};
}

std::string pem_of(STACK_OF(X509) * stack, X509* first = nullptr) {
  host::KeyStore store;
  if (first != nullptr) store.certificates.push_back(shared(first));
  for (int i = 0; i < sk_X509_num(stack); ++i)
    store.certificates.push_back(shared(sk_X509_value(stack, i)));
  return host::to_pem(store);
}

}  // namespace

const std::string& value_in(const Properties& values, std::string_view key) {
  static const std::string kNone;
  const auto found = values.find(key);
  return found == values.end() ? kNone : found->second;
}

RegistryAddress registry_address(const Properties& settings) {
  const std::string& given = value_in(settings, "schema.registry.url");
  RegistryAddress address{.is_guessed = given.empty()};
  const std::string urls = address.is_guessed ? guessed_url(settings) : given;
  for (const std::string_view url : base::split(urls, ','))
    address.urls.push_back(checked_url(url));

  for (const char* key : {"basic.auth.user.info", "schema.registry.basic.auth.user.info"}) {
    if (!value_in(settings, key).empty()) address.basic_credentials = value_in(settings, key);
  }
  if (address.basic_credentials.empty()) {
    address.token_file = value_in(settings, "token.file");
    if (const std::string& user = value_in(settings, "user"); !user.empty())
      address.basic_credentials = user + ":" + value_in(settings, "password");
  }
  // SCRAM never sends the password, but HTTP does. Nobody has said that this server may see it.
  const bool is_exposed = std::ranges::any_of(address.urls, [](const std::string& url) {
    const io::HttpEndpoint server = io::HttpUrl::split(url).server().value();
    return !server.has_tls && !is_loopback(server.host);
  });
  if (address.is_guessed && is_exposed) {
    address.withholds_credentials = !(address.basic_credentials + address.token_file).empty();
    address.basic_credentials.clear();
    address.token_file.clear();
  }
  return address;
}

// TlsContext reads every format of keystore, whereas the HTTP client takes only PEM.
host::HttpTlsOptions registry_tls(const Properties& settings) {
  const bool has_own = std::ranges::any_of(
      settings, [](const auto& each) { return each.first.starts_with("schema.registry.ssl."); });
  config::TlsSettings tls;
  for (const auto& [key, member] : config::kClientTlsKeys) {
    const auto found = settings.find((has_own ? "schema.registry." : "") + std::string(key));
    if (found != settings.end()) tls.*member = found->second;
  }
  const bool has_ca = !(tls.truststore + tls.trust_pem).empty();
  if (!has_ca && (tls.keystore + tls.chain_pem).empty()) return {};
  const auto made = host::TlsContext::make(std::move(tls), host::TlsContext::Side::kClient);
  if (!made) throw cli::usage_failure(made.error());
  const std::shared_ptr<SSL_CTX> context = (*made)->current();
  host::HttpTlsOptions options;
  if (has_ca) {
    STACK_OF(X509)* trusted = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context.get()));
    options.ca_pem = pem_of(trusted);
    sk_X509_pop_free(trusted, X509_free);
  }
  if (EVP_PKEY* key = SSL_CTX_get0_privatekey(context.get())) {
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(context.get(), &chain);
    options.certificate_pem = pem_of(chain, SSL_CTX_get0_certificate(context.get()));
    options.key_pem = host::to_pem({.key = host::PrivateKey(context, key)});
  }
  return options;
}

}  // namespace gateway::command
