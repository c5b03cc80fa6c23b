#include "operator/shell/real_issuer.h"

#include <openssl/x509v3.h>

#include <utility>

#include "common/auth/scram.h"
#include "common/host/entropy.h"
#include "common/host/tls/ca.h"

namespace kube {
namespace {

host::KeyStore store_of(const std::string& pem) {
  return host::parse_store(pem, "").value_or(host::KeyStore());
}
host::KeyStore store_of(const KeyPair& pair) {
  return store_of(pair.key + "\n" + pair.certificate);
}
std::string pem_of(const host::Certificate& certificate) {
  return host::to_pem({nullptr, {certificate}});
}
KeyPair pair_of(const host::KeyStore& store) {
  return {host::to_pem({store.key}), pem_of(store.certificates.front())};
}

bool can_sign(const host::KeyStore& store) {
  const auto is = [&](const char* kind) { return EVP_PKEY_is_a(store.key.get(), kind) == 1; };
  return store.key != nullptr && !store.certificates.empty() &&
         (is("RSA") || is("EC") || is("ED25519")) &&
         EVP_PKEY_get_security_bits(store.key.get()) >= 112;
}

class RealIssuer final : public CertificateIssuer {
 public:
  Signer create_ca(const Request& request) const override {
    const auto made = host::issue({.common_name = request.common_name,
                                   .from = request.from,
                                   .until = request.until,
                                   .is_ca = true},
                                  nullptr);
    return {.pair = pair_of(made),
            .trust = pem_of(made.certificates.front()),
            .until = host::valid_until(*made.certificates.front())};
  }

  std::expected<Signer, std::string> adopt(const KeyPair& pair, const std::string& roots,
                                           base::WallMs now) const override {
    if (pair.key.empty() || pair.certificate.empty())
      return std::unexpected("must contain tls.crt and tls.key");
    const auto store = host::parse_store(pair.key + "\n" + pair.certificate + "\n" + roots, "");
    if (!store) return std::unexpected(store.error());
    if (!can_sign(*store))
      return std::unexpected(
          "must contain an RSA key of at least 2048 bits, an EC key or an Ed25519 key");
    if (X509_check_ca(store->certificates.front().get()) != 1)
      return std::unexpected("contains a certificate that is not a CA certificate");
    Signer out{.pair = pair_of(*store), .until = INT64_MAX};
    for (const host::Certificate& each : store->certificates) {
      if (out.trust.contains(pem_of(each))) continue;
      out.trust += pem_of(each);
      if (X509_self_signed(each.get(), 1) != 1) out.chain += pem_of(each);
      if (host::valid_until(*each) > now) out.until = std::min(out.until, host::valid_until(*each));
    }
    if (!is_trusted_by(out.trust, out, out.chain, now))
      return std::unexpected(
          "contains a CA certificate that has expired or is not valid yet, may not sign client "
          "certificates, or lacks its root certificate in ca.crt");
    return out;
  }

  KeyPair issue(const Request& request, const Signer& signer) const override {
    const host::KeyStore ca = store_of(signer.pair);
    return pair_of(host::issue({.common_name = request.common_name,
                                .names = request.names,
                                .from = request.from,
                                .until = request.until,
                                .is_client = request.names.empty()},
                               &ca));
  }

  CrossSignature cross_sign(const Signer& next, const Signer& former,
                            base::WallMs now) const override {
    if (is_trusted_by(former.trust, next, next.chain, now))
      return {.kind = CrossSignature::Kind::kNotNeeded};
    std::string cross =
        pem_of(host::cross_sign(*store_of(next.pair).certificates.front(), store_of(former.pair)));
    if (is_trusted_by(former.trust, next, cross + former.chain, now) &&
        is_trusted_by(next.trust, next, cross + former.chain, now))
      return {.kind = CrossSignature::Kind::kIssued, .certificate = std::move(cross)};
    return {.kind = CrossSignature::Kind::kImpossible};
  }

  std::optional<base::WallMs> not_after(const KeyPair& pair) const override {
    const host::KeyStore store = store_of(pair);
    return can_sign(store) ? std::optional(host::valid_until(*store.certificates.front()))
                           : std::nullopt;
  }

  std::string pkcs12(const KeyPair& pair, const std::string& password) const override {
    return host::to_pkcs12(store_of(pair), password);
  }
  std::string random_password() const override {
    return auth::base36_digest(host::system_secret());
  }

 private:
  // It issues a trial certificate, because many constraints decide what a CA may sign.
  bool is_trusted_by(const std::string& trust, const Signer& signer, const std::string& chain,
                     base::WallMs now) const {
    return host::is_trusted(
        store_of(issue({"trial", {}, now - 1000, now + 60'000}, signer).certificate + chain),
        store_of(trust), now);
  }
};

}  // namespace

const CertificateIssuer& real_issuer() {
  static const RealIssuer kIssuer;
  return kIssuer;
}

}  // namespace kube
