// The interface through which plans get keys, certificates and random values, which pure code
// cannot create. Keys and certificates are PEM. operator/shell/real_issuer.h implements it.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace kube {

struct KeyPair {
  std::string key;
  std::string certificate;
};

// A CA that can sign certificates.
struct Signer {
  KeyPair pair;
  std::string chain;  // It is sent after each certificate that the CA signs. A root has none.
  std::string trust;  // It has this CA's certificate and all above it.
  base::WallMs until = 0;
};

// The result of asking a CA to cross-sign its successor.
struct CrossSignature {
  enum class Kind : std::uint8_t {
    kImpossible,  // No cross certificate would make clients of the former CA accept the next one.
    kNotNeeded,   // These clients accept it already, for example because both have one root.
    kIssued,
  };
  Kind kind = Kind::kImpossible;
  std::string certificate;  // It is set only with kIssued.
};

class CertificateIssuer {
 public:
  virtual ~CertificateIssuer() = default;

  struct Request {
    std::string common_name;
    std::vector<std::string> names;  // Without names, the certificate is only for a client.
    base::WallMs from = 0;
    base::WallMs until = 0;
  };
  virtual Signer create_ca(const Request& request) const = 0;
  // Checks a CA that a user provides. The caller puts the Secret's name before the error text.
  virtual std::expected<Signer, std::string> adopt(const KeyPair& pair, const std::string& roots,
                                                   base::WallMs now) const = 0;
  // not_after() must have accepted the pair of `signer`.
  virtual KeyPair issue(const Request& request, const Signer& signer) const = 0;
  // Lets clients that trust only `former` accept the certificates that `next` signs.
  virtual CrossSignature cross_sign(const Signer& next, const Signer& former,
                                    base::WallMs now) const = 0;
  // Returns nothing if the key or the certificate is corrupt, or if they do not match.
  virtual std::optional<base::WallMs> not_after(const KeyPair& pair) const = 0;
  // A pair without a key gives a trust store.
  virtual std::string pkcs12(const KeyPair& pair, const std::string& password) const = 0;
  // Returns letters and digits that nobody can guess.
  virtual std::string random_password() const = 0;
};

}  // namespace kube
