#include "common/base/encoding/percent.h"

#include <gtest/gtest.h>

namespace base {
namespace {

// Goal: only unreserved characters stay, and every byte comes back. Method: all 256 of them.
TEST(Percent, RoundTripsEveryByte) {
  EXPECT_EQ(percent_encode("aZ9-._~ /+\xff"), "aZ9-._~%20%2F%2B%FF");
  EXPECT_EQ(percent_encode("-~", "-"), "-%7E");
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
  const PercentDecoded decoded = percent_decode(percent_encode(bytes), true);
  EXPECT_EQ(decoded.text, bytes);
  EXPECT_TRUE(decoded.is_valid);
}

// Goal: a broken escape is kept and reported, and a plus sign is a space only in a query.
TEST(Percent, KeepsWhatIsNoEscape) {
  for (const char* text : {"%", "a%4", "%4g", "%-1", "%+1"}) {
    EXPECT_EQ(percent_decode(text, false).text, text);
    EXPECT_FALSE(percent_decode(text, false).is_valid);
  }
  EXPECT_EQ(percent_decode("a+%2b", true).text, "a +");
}

}  // namespace
}  // namespace base
