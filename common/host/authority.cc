#include "common/host/authority.h"

#include <openssl/ec.h>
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

}  // namespace

PrivateKey new_key() { return {EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free}; }

KeyStore issue(const CertificateOrder& order, const KeyStore* authority, const PrivateKey& key) {
  KeyStore made{key, {Certificate(X509_new(), X509_free)}};
  if (authority == nullptr) authority = &made;
  X509* own = made.certificates.front().get();
  X509* issuer = authority->certificates.front().get();
  X509_set_version(own, X509_VERSION_3);
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(own), system_seed() | 1);
  ASN1_TIME_set(X509_getm_notBefore(own), order.from / 1000);
  ASN1_TIME_set(X509_getm_notAfter(own), order.until / 1000);
  X509_NAME_add_entry_by_NID(X509_get_subject_name(own), NID_commonName, V_ASN1_UTF8STRING,
                             reinterpret_cast<const unsigned char*>(order.common_name.c_str()), -1,
                             -1, 0);
  X509_set_issuer_name(own, X509_get_subject_name(issuer));
  X509_set_pubkey(own, key.get());
  const auto extend = [&](int kind, const char* value) {
    X509V3_CTX context{};
    X509V3_set_ctx(&context, issuer, own, nullptr, nullptr, 0);
    const auto extension =
        auth::owned(X509V3_EXT_conf_nid(nullptr, &context, kind, value), X509_EXTENSION_free);
    CHECK(extension != nullptr && X509_add_ext(own, extension.get(), -1) == 1);
  };
  extend(NID_basic_constraints, order.is_authority ? "critical,CA:TRUE" : "critical,CA:FALSE");
  extend(NID_key_usage,
         order.is_authority ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature");
  if (!order.is_authority) extend(NID_ext_key_usage, "serverAuth,clientAuth");
  extend(NID_subject_key_identifier, "hash");
  if (issuer != own) extend(NID_authority_key_identifier, "keyid,issuer");
  add_names(own, order.names);
  const bool hashes_itself = EVP_PKEY_is_a(authority->key.get(), "ED25519") == 1;
  CHECK(X509_sign(own, authority->key.get(), hashes_itself ? nullptr : EVP_sha256()) > 0);
  return made;
}

}  // namespace host
