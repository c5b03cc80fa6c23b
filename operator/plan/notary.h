// Seam: keys, certificates and chance, which plans cannot make themselves. All texts are PEM. Real:
// operator/shell/real_notary.h.
#pragma once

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

// One authority.
struct Signer {
  KeyPair pair;
  std::string chain;  // to be sent behind what it signs: empty of a root
  std::string trust;  // itself and all above it
  base::WallMs until = 0;
};

class Notary {
 public:
  virtual ~Notary() = default;

  struct Order {
    std::string common_name;
    std::vector<std::string> names;  // none: for a client only
    base::WallMs from = 0;
    base::WallMs until = 0;
  };
  virtual Signer make_authority(const Order& order) const = 0;
  // The error goes on from the name of the Secret.
  virtual std::expected<Signer, std::string> adopt(const KeyPair& pair, const std::string& roots,
                                                   base::WallMs now) const = 0;
  // `signer` has passed end_of().
  virtual KeyPair issue(const Order& order, const Signer& signer) const = 0;
  // The cross certificate by which who trusts `former` takes what `next` signs. Empty: none is
  // needed. Nothing: none would help.
  virtual std::optional<std::string> bridge(const Signer& next, const Signer& former,
                                            base::WallMs now) const = 0;
  // Nothing when the two are damaged or do not belong together.
  virtual std::optional<base::WallMs> end_of(const KeyPair& pair) const = 0;
  // Without a key: a trust store.
  virtual std::string pkcs12(const KeyPair& pair, const std::string& password) const = 0;
  // Letters and digits that nobody can guess.
  virtual std::string word() const = 0;
};

}  // namespace kube
