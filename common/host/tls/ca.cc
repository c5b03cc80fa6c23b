#include "common/host/tls/ca.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>

#include "common/auth/acl.h"
#include "common/auth/owned.h"
#include "common/base/check.h"
#include "common/host/entropy.h"

namespace host {
namespace {

void add_names(X509* to, const std::vector<std::string>& names) {
  const auto all = auth::owned(GENERAL_NAMES_new(), GENERAL_NAMES_free);
  for (const std::string& each : names) {
    const auto address = auth::canonical_address(each);
    const int type = address ? GEN_IPADD : each.contains("://") ? GEN_URI : GEN_DNS;
    GENERAL_NAME* name =
        a2i_GENERAL_NAME(nullptr, nullptr, nullptr, type, address.value_or(each).c_str(), 0);
    CHECK(name != nullptr);
    sk_GENERAL_NAME_push(all.get(), name);
  }
  if (!names.empty()) X509_add1_ext_i2d(to, NID_subject_alt_name, all.get(), 0, 0);
}

void add_extension(X509* to, X509* issuer, int kind, const char* value) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, to, nullptr, nullptr, 0);
  const auto extension =
      auth::owned(X509V3_EXT_conf_nid(nullptr, &context, kind, value), X509_EXTENSION_free);
  CHECK(extension != nullptr && X509_add_ext(to, extension.get(), -1) == 1);
}

void sign_with(X509* certificate, const PrivateKey& key) {
  const bool hashes_itself = EVP_PKEY_is_a(key.get(), "ED25519") == 1;
  CHECK(X509_sign(certificate, key.get(), hashes_itself ? nullptr : EVP_sha256()) > 0);
}

// Returns all certificates but the first. The store keeps owning them.
std::shared_ptr<STACK_OF(X509)> rest_of(const KeyStore& store) {
  std::shared_ptr<STACK_OF(X509)> rest(sk_X509_new_null(),
                                       [](STACK_OF(X509) * each) { sk_X509_free(each); });
  for (std::size_t i = 1; i < store.certificates.size(); ++i)
    sk_X509_push(rest.get(), store.certificates[i].get());
  return rest;
}

// Java ignores certificates that lack its attribute "trusted key usage".
PKCS12* trust_store_of(const KeyStore& store, const std::string& password) {
  STACK_OF(PKCS12_SAFEBAG)* bags = nullptr;
  for (std::size_t i = 0; i < store.certificates.size(); ++i) {
    PKCS12_SAFEBAG* bag = PKCS12_add_cert(&bags, store.certificates[i].get());
    PKCS12_add_friendlyname_asc(bag, ("ca-" + std::to_string(i)).c_str(), -1);
    PKCS12_add1_attr_by_txt(
        bag, "2.16.840.1.113894.746875.1.1", V_ASN1_OBJECT,
        reinterpret_cast<const unsigned char*>(OBJ_nid2obj(NID_anyExtendedKeyUsage)), -1);
  }
  STACK_OF(PKCS7)* safes = nullptr;
  PKCS12_add_safe(&safes, bags, -1, 0, nullptr);
  PKCS12* made = PKCS12_add_safes(safes, 0);
  PKCS12_set_mac(made, password.c_str(), -1, nullptr, 0, PKCS12_DEFAULT_ITER, nullptr);
  sk_PKCS7_pop_free(safes, PKCS7_free);
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
  return made;
}

}  // namespace

PrivateKey new_key() { return {EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free}; }

KeyStore issue(const CertificateRequest& request, const KeyStore* ca, const PrivateKey& key) {
  KeyStore made{key, {Certificate(X509_new(), X509_free)}};
  if (ca == nullptr) ca = &made;
  X509* own = made.certificates.front().get();
  X509* issuer = ca->certificates.front().get();
  X509_set_version(own, X509_VERSION_3);
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(own), system_seed() | 1);
  ASN1_TIME_set(X509_getm_notBefore(own), request.from / 1000);
  ASN1_TIME_set(X509_getm_notAfter(own), request.until / 1000);
  X509_NAME_add_entry_by_NID(X509_get_subject_name(own), NID_commonName, V_ASN1_UTF8STRING,
                             reinterpret_cast<const unsigned char*>(request.common_name.c_str()),
                             -1, -1, 0);
  X509_set_issuer_name(own, X509_get_subject_name(issuer));
  X509_set_pubkey(own, key.get());
  const auto extend = [&](int kind, const char* value) { add_extension(own, issuer, kind, value); };
  extend(NID_basic_constraints, request.is_ca ? "critical,CA:TRUE" : "critical,CA:FALSE");
  extend(NID_key_usage,
         request.is_ca ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature");
  if (!request.is_ca)
    extend(NID_ext_key_usage, request.is_client ? "clientAuth" : "serverAuth,clientAuth");
  extend(NID_subject_key_identifier, "hash");
  if (issuer != own) extend(NID_authority_key_identifier, "keyid,issuer");
  add_names(own, request.names);
  sign_with(own, ca->key);
  return made;
}

Certificate cross_sign(const X509& next, const KeyStore& former) {
  Certificate cross(X509_dup(&next), X509_free);
  X509* issuer = former.certificates.front().get();
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(cross.get()), system_seed() | 1);
  X509_set_issuer_name(cross.get(), X509_get_subject_name(issuer));
  X509_EXTENSION_free(X509_delete_ext(
      cross.get(), X509_get_ext_by_NID(cross.get(), NID_authority_key_identifier, -1)));
  add_extension(cross.get(), issuer, NID_authority_key_identifier, "keyid,issuer");
  sign_with(cross.get(), former.key);
  return cross;
}

bool is_trusted(const KeyStore& chain, const KeyStore& roots, base::WallMs at) {
  if (chain.certificates.empty()) return false;
  const auto store = auth::owned(X509_STORE_new(), X509_STORE_free);
  for (const Certificate& each : roots.certificates) X509_STORE_add_cert(store.get(), each.get());
  const auto rest = rest_of(chain);
  const auto trial = auth::owned(X509_STORE_CTX_new(), X509_STORE_CTX_free);
  X509_STORE_CTX_init(trial.get(), store.get(), chain.certificates.front().get(), rest.get());
  X509_STORE_CTX_set_default(trial.get(), "ssl_client");
  X509_STORE_CTX_set_time(trial.get(), 0, at / 1000);
  const bool good = X509_verify_cert(trial.get()) == 1;
  ERR_clear_error();
  return good;
}

std::string to_pkcs12(const KeyStore& store, const std::string& password) {
  const auto made =
      auth::owned(store.key == nullptr ? trust_store_of(store, password)
                                       : PKCS12_create(password.c_str(), "user", store.key.get(),
                                                       store.certificates.front().get(),
                                                       rest_of(store).get(), 0, 0, 0, 0, 0),
                  PKCS12_free);
  std::string bytes(static_cast<std::size_t>(std::max(0, i2d_PKCS12(made.get(), nullptr))), '\0');
  auto* to = reinterpret_cast<unsigned char*>(bytes.data());
  i2d_PKCS12(made.get(), &to);
  return bytes;
}

}  // namespace host
