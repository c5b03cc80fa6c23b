// An issuer for tests, without cryptography. A certificate is a line of text that names its subject
// and its signer, and its key is the time at which it expires.
#pragma once

#include <string>

#include "common/base/text.h"
#include "operator/plan/security/certificate_issuer.h"

namespace kube::test {

class TextIssuer final : public CertificateIssuer {
 public:
  Signer create_ca(const Request& request) const override {
    const std::string certificate = "-----BEGIN ca" + std::to_string(++cas_) + "\n";
    return {.pair = {std::to_string(request.until), certificate},
            .trust = certificate,
            .until = request.until};
  }
  std::expected<Signer, std::string> adopt(const KeyPair&, const std::string&,
                                           base::WallMs) const override {
    return std::unexpected("is not a CA");
  }
  KeyPair issue(const Request& request, const Signer& signer) const override {
    return {std::to_string(request.until), "-----BEGIN " + request.common_name + " (" +
                                               base::join(request.names, " ") + ") by " +
                                               name_in(signer)};
  }
  CrossSignature cross_sign(const Signer&, const Signer& former, base::WallMs) const override {
    if (cross != CrossSignature::Kind::kIssued) return {.kind = cross};
    return {.kind = cross, .certificate = "-----BEGIN cross by " + name_in(former)};
  }
  std::optional<base::WallMs> not_after(const KeyPair& pair) const override {
    if (pair.key.empty() || pair.certificate.empty()) return std::nullopt;
    return std::stoll(pair.key);
  }
  std::string pkcs12(const KeyPair& pair, const std::string& password) const override {
    return pair.certificate + password;
  }
  std::string random_password() const override { return "password" + std::to_string(++passwords_); }

  CrossSignature::Kind cross = CrossSignature::Kind::kIssued;

 private:
  static std::string name_in(const Signer& signer) {
    return signer.pair.certificate.substr(signer.pair.certificate.find(' ') + 1);
  }

  mutable int cas_ = 0;
  mutable int passwords_ = 0;
};

}  // namespace kube::test
