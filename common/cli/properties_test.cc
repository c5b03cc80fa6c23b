// Files of properties.
#include "common/cli/properties.h"

#include <gtest/gtest.h>

namespace cli {
namespace {

// Goal: files as editors and other tools leave them. Method: one with all of that.
TEST(Properties, AreReadAsPeopleSaveThem) {
  const auto read = parse_properties(
      "\xEF\xBB\xBF# note\r\na = b \\\r\n   c\r\n[ prod ]\r\nd: h\\:1\r\nsasl.password=x\\\r\ne=" +
      as_property("ž€\\"));
  EXPECT_EQ(read.value(),
            (Sections{{"", {{"a", "b c"}}},
                      {"prod", {{"d", "h:1"}, {"sasl.password", "x\\"}, {"e", "ž€\\"}}}}));
  EXPECT_EQ(parse_properties("a=b\nsecret").error(), "line 2 is not key=value");
  EXPECT_FALSE(parse_properties(std::string("a\0=\0", 4)));
}

}  // namespace
}  // namespace cli
