#include "common/base/text.h"

#include <gtest/gtest.h>

namespace base {
namespace {

// Goal: split() keeps empty parts, and join() reverses it. Method: separators at every position.
TEST(Text, JoinReversesSplit) {
  EXPECT_EQ(split(",a,,b", ','), (std::vector<std::string_view>{"", "a", "", "b"}));
  for (const char* text : {"", ",", "a", "a,", ",a", "a,,b"})
    EXPECT_EQ(join(split(text, ','), ","), text);
  EXPECT_EQ(join(std::vector<std::string>{}, ", "), "");
}

// Goal: only blanks at the ends are removed. Method: a table.
TEST(Text, TrimsTheEnds) {
  EXPECT_EQ(trim(" \t a b\r\n"), "a b");
  EXPECT_EQ(trim(" \n"), "");
  EXPECT_EQ(trim(""), "");
  EXPECT_EQ(trim(" a\n", " "), "a\n");
  EXPECT_EQ(trim_end(" a "), " a");
}

// Goal: case applies to ASCII letters only. Method: the neighbours of the letters, and UTF-8.
TEST(Text, ChangesOnlyAsciiLetters) {
  EXPECT_EQ(to_lower("@AZ[\u00c4"), "@az[\u00c4");
  EXPECT_EQ(to_upper("`az{\u00e4"), "`AZ{\u00e4");
  EXPECT_TRUE(equals_ignoring_case("Stable", "sTABLE"));
  EXPECT_FALSE(equals_ignoring_case("Stable", "Stabl"));
  EXPECT_FALSE(equals_ignoring_case("[", "{"));
}

}  // namespace
}  // namespace base
