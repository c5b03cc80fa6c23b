#include "common/host/entropy.h"

#include <unistd.h>

#include "common/base/check.h"

namespace host {

std::uint64_t system_seed() {
  std::uint64_t seed = 0;
  CHECK(getentropy(&seed, sizeof seed) == 0);
  return seed;
}

std::string system_secret() {
  std::string secret(32, '\0');
  CHECK(getentropy(secret.data(), secret.size()) == 0);
  return secret;
}

}  // namespace host
