// Chooses the SCRAM credential that a PLAIN password is checked against if the user has both.
#pragma once

#include <algorithm>

#include "common/config/security_config.h"

namespace broker {

// The credential that the listener offers for SCRAM is the one that an administrator keeps current.
inline auth::Mechanism credential_for_plain(const config::ListenerSecurity& listener) {
  using enum auth::Mechanism;
  const auto offers = [&](auth::Mechanism mechanism) {
    return std::ranges::count(listener.offers, mechanism,
                              &config::ListenerSecurity::Offer::mechanism) > 0;
  };
  return offers(kScramSha256) && !offers(kScramSha512) ? kScramSha256 : kScramSha512;
}

}  // namespace broker
