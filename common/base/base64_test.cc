#include "common/base/base64.h"

#include <gtest/gtest.h>

#include "common/base/random.h"

namespace base {
namespace {

// Goal: the encoders write what other programs read. Method: the vectors of RFC 4648, and bytes
// that need the two digits in which the forms differ.
TEST(Base64, EncodesKnownVectors) {
  EXPECT_EQ(to_base64(""), "");
  EXPECT_EQ(to_base64("f"), "Zg==");
  EXPECT_EQ(to_base64("fo"), "Zm8=");
  EXPECT_EQ(to_base64("foobar"), "Zm9vYmFy");
  EXPECT_EQ(to_base64("\xfb\xff"), "+/8=");
  EXPECT_EQ(to_base64_url("\xfb\xff"), "-_8");
}

// Goal: all bytes survive. Method: random bytes of every length up to 100.
TEST(Base64, RoundTrips) {
  Random random(1);
  for (std::string bytes; bytes.size() < 100; bytes += static_cast<char>(random.below(256))) {
    EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
    EXPECT_EQ(from_base64_url(to_base64_url(bytes)), bytes);
    EXPECT_EQ(from_any_base64(to_base64(bytes)), bytes);
    EXPECT_EQ(from_any_base64(to_base64_url(bytes)), bytes);
  }
}

// Goal: each decoder accepts only its form. Method: wrong lengths, digits and padding.
TEST(Base64, RejectsMalformedText) {
  for (const char* text : {"Z", "Zg=", "Zg", "Z!==", "Z===", "====", "Zg==Zg==", "-_8="})
    EXPECT_FALSE(from_base64(text)) << text;
  for (const char* text : {"Z", "Zg==", "+/8", "Zg\n"}) EXPECT_FALSE(from_base64_url(text)) << text;
  for (const char* text : {"A", " AAA", "A=AA", "AA\xff"})
    EXPECT_FALSE(from_any_base64(text)) << text;
}

// Goal: only the decoder for signatures checks unused bits. Method: "Zh" is "Zg" with one of them.
TEST(Base64, ChecksUnusedBitsOnlyWherePromised) {
  EXPECT_EQ(from_base64("Zh=="), "f");
  EXPECT_EQ(from_base64_url("Zh"), "f");
  EXPECT_FALSE(from_any_base64("Zh"));
}

}  // namespace
}  // namespace base
