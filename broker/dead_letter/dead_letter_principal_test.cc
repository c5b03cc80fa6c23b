// tests/gateway/test_dead_letters.py checks the permissions with real ACLs.
#include "broker/dead_letter/dead_letter_principal.h"

#include <gtest/gtest.h>

namespace broker {
namespace {

// Goal: a user's name cannot pass for another user or host.
TEST(DeadLetterPrincipal, SurvivesItsConfig) {
  const DeadLetterPrincipal user{"User:admin from 10.0.0.1", "::1"};
  const auto read =
      DeadLetterPrincipal::of({{std::string(config::kDeadLetterPrincipalKey), user.to_string()}});
  EXPECT_EQ(read.value().principal, user.principal);
  EXPECT_EQ(read.value().host, user.host);
  EXPECT_FALSE(DeadLetterPrincipal::of({}));
}

}  // namespace
}  // namespace broker
