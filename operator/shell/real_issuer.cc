#include "operator/shell/real_notary.h"

#include <openssl/x509v3.h>

#include "common/auth/scram.h"
#include "common/host/authority.h"
#include "common/host/entropy.h"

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

class RealNotary final : public Notary {
 public:
  Signer make_authority(const Order& order) const override {
    const auto made = host::issue({order.common_name, {}, order.from, order.until, true}, nullptr);
    return {pair_of(made), "", pem_of(made.certificates.front()),
            host::valid_until(*made.certificates.front())};
  }

  std::expected<Signer, std::string> adopt(const KeyPair& pair, const std::string& roots,
                                           base::WallMs now) const override {
    if (pair.key.empty() || pair.certificate.empty())
      return std::unexpected("needs tls.crt and tls.key");
    const auto store = host::parse_store(pair.key + "\n" + pair.certificate + "\n" + roots, "");
    if (!store) return std::unexpected(store.error());
    if (!can_sign(*store))
      return std::unexpected("needs a key of RSA with 2048 bits or more, EC or Ed25519");
    if (X509_check_ca(store->certificates.front().get()) != 1)
      return std::unexpected("has a certificate that is no authority's");
    Signer out{pair_of(*store), "", "", INT64_MAX};
    for (const host::Certificate& each : store->certificates) {
      if (out.trust.contains(pem_of(each))) continue;
      out.trust += pem_of(each);
      if (X509_self_signed(each.get(), 1) != 1) out.chain += pem_of(each);
      if (host::valid_until(*each) > now) out.until = std::min(out.until, host::valid_until(*each));
    }
    if (!takes(out.trust, out, out.chain, now))
      return std::unexpected(
          "has an authority that is outside its dates, may not sign for clients, or lacks its root "
          "in ca.crt");
    return out;
  }

  KeyPair issue(const Order& order, const Signer& signer) const override {
    const host::KeyStore authority = store_of(signer.pair);
    return pair_of(host::issue(
        {order.common_name, order.names, order.from, order.until, false, order.names.empty()},
        &authority));
  }

  std::optional<std::string> bridge(const Signer& next, const Signer& former,
                                    base::WallMs now) const override {
    if (takes(former.trust, next, next.chain, now)) return "";
    std::string cross =
        pem_of(host::cross_sign(*store_of(next.pair).certificates.front(), store_of(former.pair)));
    if (takes(former.trust, next, cross + former.chain, now) &&
        takes(next.trust, next, cross + former.chain, now))
      return cross;
    return std::nullopt;
  }

  std::optional<base::WallMs> end_of(const KeyPair& pair) const override {
    const host::KeyStore store = store_of(pair);
    return can_sign(store) ? std::optional(host::valid_until(*store.certificates.front()))
                           : std::nullopt;
  }

  std::string pkcs12(const KeyPair& pair, const std::string& password) const override {
    return host::to_pkcs12(store_of(pair), password);
  }
  std::string word() const override { return auth::word_from(host::system_secret()); }

 private:
  // By a trial: what an authority may sign depends on much.
  bool takes(const std::string& trust, const Signer& signer, const std::string& chain,
             base::WallMs now) const {
    return host::is_trusted(
        store_of(issue({"trial", {}, now - 1000, now + 60'000}, signer).certificate + chain),
        store_of(trust), now);
  }
};

}  // namespace

const Notary& real_notary() {
  static const RealNotary kNotary;
  return kNotary;
}

}  // namespace kube
