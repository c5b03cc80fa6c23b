// Checks that a salted password has the form on which the revocation of credentials relies.
#include "common/admin/users.h"

#include <gtest/gtest.h>

#include "common/auth/shared_password.h"

namespace admin {
namespace {

TEST(AdminUsers, BothMechanismsAcceptPasswordAndHaveSaltsOfTheirOwn) {
  auto salted = salt_password("secret", auth::kIterationsMin, "seed");
  ASSERT_EQ(salted.size(), 2U);
  EXPECT_EQ(salted[0].credential.mechanism, auth::Mechanism::kScramSha512);
  EXPECT_NE(salted[0].credential.salt, salted[1].credential.salt);
  for (auto& [credential, bytes] : salted) {
    credential.set_keys(bytes);
    EXPECT_TRUE(credential.accepts("secret"));
    EXPECT_TRUE(auth::is_own_salt(credential.salt));
  }
}

}  // namespace
}  // namespace admin
