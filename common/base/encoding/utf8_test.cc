#include "common/base/encoding/utf8.h"

#include <gtest/gtest.h>

#include <string>

namespace base {
namespace {

// Goal: exactly well-formed UTF-8 counts as text. Method: the edges of Unicode's table 3-7.
TEST(Utf8, IsCheckedAsUnicodeSays) {
  for (const char* text :
       {"", "abc", "\xC3\xA9", "\xE2\x82\xAC", "\xF0\x9F\x98\x80", "\xF4\x8F\xBF\xBF"}) {
    EXPECT_TRUE(is_utf8(text));
  }
  for (const char* text : {"\xFF", "\x80", "\xC3", "\xC0\x80", "\xE0\x80\x80", "\xED\xA0\x80",
                           "\xF4\x90\x80\x80", "\xF0\x9F\x98", "a\xE2\x82"}) {
    EXPECT_FALSE(is_utf8(text));
  }
}

// Goal: skipping ASCII misses nothing. Method: a valid and an invalid sequence at every place.
TEST(Utf8, LooksAtEveryByteOfLongText) {
  for (std::size_t at = 0; at <= 20; ++at) {
    EXPECT_TRUE(is_utf8(std::string(20, 'a').insert(at, "\xE2\x82\xAC")));
    EXPECT_FALSE(is_utf8(std::string(20, 'a').insert(at, "\x80")));
  }
}

}  // namespace
}  // namespace base
