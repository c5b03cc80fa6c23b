// Seam: the keys that sign tokens. Any thread. Real: broker/shell/fetched_keys.h.
#pragma once

#include <memory>

#include "common/auth/token.h"

namespace broker {

class KeySource {
 public:
  virtual ~KeySource() = default;
  // Null until they were fetched once.
  virtual std::shared_ptr<const auth::KeySet> keys() const = 0;
  // Asks for a fetch. It is over, well or badly, when fetches() has reached what this returns.
  virtual std::uint64_t fetch_soon() = 0;
  virtual std::uint64_t fetches() const = 0;
};

}  // namespace broker
