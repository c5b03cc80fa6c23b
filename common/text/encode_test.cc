#include "common/text/encode.h"

#include <gtest/gtest.h>

namespace text {
namespace {

// Goal: exactly well-formed UTF-8 counts as text. Method: the edges of Unicode's table 3-7.
TEST(Encode, Utf8IsCheckedAsUnicodeSays) {
  for (const char* text :
       {"", "abc", "\xC3\xA9", "\xE2\x82\xAC", "\xF0\x9F\x98\x80", "\xF4\x8F\xBF\xBF"}) {
    EXPECT_TRUE(is_utf8(text));
  }
  for (const char* text : {"\xFF", "\x80", "\xC3", "\xC0\x80", "\xE0\x80\x80", "\xED\xA0\x80",
                           "\xF4\x90\x80\x80", "\xF0\x9F\x98", "a\xE2\x82"}) {
    EXPECT_FALSE(is_utf8(text));
  }
}

}  // namespace
}  // namespace text
