// The I/O interface to the keys that sign tokens. Any thread may use it. The real implementation is
// broker/shell/security/fetched_keys.h.
#pragma once

#include <memory>

#include "common/auth/token.h"

namespace broker {

class KeySource {
 public:
  virtual ~KeySource() = default;
  // Returns null until a fetch has succeeded.
  virtual std::shared_ptr<const auth::KeySet> keys() const = 0;
  // Requests a fetch. It has succeeded or failed once fetches() has reached the returned value.
  virtual std::uint64_t fetch_soon() = 0;
  virtual std::uint64_t fetches() const = 0;
};

}  // namespace broker
