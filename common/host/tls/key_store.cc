#include "common/host/tls/key_store.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "common/host/tls/java_store.h"

namespace host {
namespace {

// Longer chains are truncated. Java's clients refuse more than 10 certificates.
constexpr std::size_t kChainLengthMax = 16;

std::expected<JavaStore, std::string> parse_java_store(const std::string& bytes,
                                                       const StoreOptions& options) {
  if (bytes.starts_with("\xCE\xCE\xCE\xCE")) {
    return std::unexpected(
        "is a JCEKS file, which is not supported. Convert it: keytool -importkeystore "
        "-srckeystore OLD -destkeystore NEW -deststoretype PKCS12");
  }
  auto store = is_jks(bytes) ? parse_jks(bytes, options) : parse_pkcs12(bytes, options);
  ERR_clear_error();
  return store;
}

// Finds the issuer by name. If both certificates have key identifiers, those must match as well,
// and such a match is preferred.
Certificate issuer_among(const std::vector<Certificate>& pool, X509* certificate) {
  const ASN1_OCTET_STRING* wanted = X509_get0_authority_key_id(certificate);
  Certificate by_name;
  for (const Certificate& each : pool) {
    if (X509_NAME_cmp(X509_get_subject_name(each.get()), X509_get_issuer_name(certificate)) != 0)
      continue;
    const ASN1_OCTET_STRING* id = X509_get0_subject_key_id(each.get());
    if (wanted == nullptr || (id != nullptr && ASN1_OCTET_STRING_cmp(id, wanted) == 0)) return each;
    if (id == nullptr) by_name = each;
  }
  return by_name;
}

void complete_chain(std::vector<Certificate>& chain, const std::vector<Certificate>& pool) {
  while (chain.size() < kChainLengthMax && X509_self_signed(chain.back().get(), 0) != 1) {
    const Certificate issuer = issuer_among(pool, chain.back().get());
    const auto is_issuer = [&](const Certificate& each) {
      return X509_cmp(each.get(), issuer.get()) == 0;
    };
    if (issuer == nullptr || std::ranges::any_of(chain, is_issuer)) return;
    chain.push_back(issuer);
  }
}

const JavaStore::Key& key_to_present(const JavaStore& store) {
  const auto found = std::ranges::find_if(store.keys, [](const JavaStore::Key& each) {
    return !each.chain.empty() && X509_check_ca(each.chain.front().get()) != 1;
  });
  return found == store.keys.end() ? store.keys.front() : *found;
}

std::expected<KeyStore, std::string> open_key(const JavaStore& store, const StoreOptions& options) {
  const JavaStore::Key& entry = key_to_present(store);
  std::expected<PrivateKey, std::string> key;
  if (!options.key_password.empty()) key = entry.decrypt(options.key_password);
  // keytool ignores -keypass for PKCS12, so the key may have the store's password after all.
  if (key && *key == nullptr) key = entry.decrypt(options.password);
  if (!key) return std::unexpected(key.error());
  if (*key == nullptr)
    return std::unexpected(
        "has a key that neither ssl.key.password nor ssl.keystore.password decrypts");
  const auto matches = [&](const Certificate& each) {
    return X509_check_private_key(each.get(), key->get()) == 1;
  };
  KeyStore own{*key, entry.chain};
  if (own.certificates.empty() || !matches(own.certificates.front())) {
    const auto found = std::ranges::find_if(store.pool, matches);
    if (found == store.pool.end())
      return std::unexpected("has no certificate that matches its key");
    own.certificates = {*found};
  }
  complete_chain(own.certificates, store.pool);
  return own;
}

bool is_java_store(const std::string& bytes) { return is_jks(bytes) || !is_pem_or_der(bytes); }

constexpr const char* kNeedsPassword = "is encrypted and cannot be opened without a password";

}  // namespace

std::expected<KeyStore, std::string> parse_keystore(const std::string& bytes,
                                                    const StoreOptions& options) {
  if (!is_java_store(bytes)) {
    auto store =
        parse_store(bytes, options.key_password.empty() ? options.password : options.key_password);
    if (store && store->certificates.empty()) return std::unexpected("has no certificate");
    return store;
  }
  const auto store = parse_java_store(bytes, options);
  if (!store) return std::unexpected(store.error());
  if (store->has_unread_part) return std::unexpected(kNeedsPassword);
  if (store->keys.empty()) return KeyStore();
  auto own = open_key(*store, options);
  ERR_clear_error();
  return own;
}

std::expected<KeyStore, std::string> parse_truststore(const std::string& bytes,
                                                      const StoreOptions& options) {
  KeyStore trusted;
  if (is_java_store(bytes)) {
    const auto store = parse_java_store(bytes, options);
    if (!store) return std::unexpected(store.error());
    trusted.certificates = store->trusted;
    for (const JavaStore::Key& each : store->keys) {
      if (!each.chain.empty()) trusted.certificates.push_back(each.chain.front());
    }
    if (trusted.certificates.empty() && store->has_unread_part)
      return std::unexpected(kNeedsPassword);
    if (trusted.certificates.empty() && store->keys.empty()) trusted.certificates = store->pool;
  } else {
    const auto store = parse_store(bytes, options.password);
    if (!store) return std::unexpected(store.error());
    trusted.certificates = store->certificates;
  }
  if (trusted.certificates.empty()) return std::unexpected("has no certificate");
  return trusted;
}

}  // namespace host
