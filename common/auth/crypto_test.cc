#include "common/auth/crypto.h"

#include <gtest/gtest.h>

#include <string>

#include "common/auth/shared_password.h"
#include "common/base/base64.h"

namespace auth {
namespace {

// Goal: each hash is the one that its name says. Method: the results of Python's hashlib.
TEST(Crypto, AgreesWithAnotherImplementation) {
  EXPECT_EQ(base::to_base64(digest(Hash::kSha256, "abc")),
            "ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0=");
  EXPECT_EQ(base::to_base64(hmac(Hash::kSha384, "key", "text")),
            "V8EyPvlbU7xzcddwzTFBnRBMtbzbXKY3I2QkbxiEGAZX1UKYYKxyzhn5EJ04rVS2");
  EXPECT_EQ(base::to_base64(pbkdf2(Hash::kSha512, "password", "salt", 2)).substr(0, 32),
            "4dnBaqaBcIpF9cfE4hXOtm4BGi6fAEBx");
}

// Goal: neither a prefix nor a zero byte makes secrets equal. Method: a table.
TEST(Crypto, ComparesWholeSecrets) {
  EXPECT_TRUE(constant_time_equal("secret", "secret"));
  EXPECT_FALSE(constant_time_equal("secret", "secre"));
  EXPECT_FALSE(constant_time_equal("", "secret"));
  EXPECT_FALSE(constant_time_equal(std::string("a\0b", 3), std::string("a\0c", 3)));
}

// Goal: weak or impossible keys of a JWKS are not used. Method: a short modulus, and a point that
// is not on its curve.
TEST(Crypto, RejectsUnusablePublicKeys) {
  const std::string exponent("\1\0\1", 3);
  EXPECT_TRUE(PublicKey::rsa(std::string(256, '\xff'), exponent));
  EXPECT_FALSE(PublicKey::rsa(std::string(255, '\xff'), exponent));
  EXPECT_FALSE(PublicKey::elliptic("P-256", std::string(32, '\1'), std::string(32, '\1')));
}

// Goal: our salts differ from those of Java, which are below 2^130. Method: both sides of that.
TEST(SharedPassword, TellsOwnSaltsFromJavas) {
  const std::string rest(24, 'z');
  EXPECT_FALSE(is_own_salt("1o" + rest));
  EXPECT_TRUE(is_own_salt("1p" + rest));
  EXPECT_FALSE(is_own_salt("z" + rest));
}

}  // namespace
}  // namespace auth
