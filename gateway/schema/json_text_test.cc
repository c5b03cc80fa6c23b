// Compares the printed numbers and strings with the layouts that Java documents.
#include "gateway/schema/json_text.h"

#include <gtest/gtest.h>

#include <limits>

namespace schema {
namespace {

TEST(JsonText, PrintsDoublesAsJavaDoes) {
  const std::pair<double, std::string> cases[] = {
      {0.0, "0.0"},
      {-0.0, "-0.0"},
      {100, "100.0"},
      {0.001, "0.001"},
      {0.00012, "1.2E-4"},
      {9999999.5, "9999999.5"},
      {1e7, "1.0E7"},
      {-1.25e300, "-1.25E300"},
      {std::numeric_limits<double>::quiet_NaN(), "\"NaN\""},
      {-std::numeric_limits<double>::infinity(), "\"-Infinity\""}};
  for (const auto& [number, expected] : cases) {
    std::string text;
    append_number(text, number);
    EXPECT_EQ(text, expected);
  }
}

TEST(JsonText, CompactingKeepsEveryDigit) {
  EXPECT_EQ(compact_exactly("[1.50, 1e3, -0.0, 0.0000001, 0.000001, 12.5e1, 100, true, false, "
                            "123456789012345678901234567890]",
                            KeyOrder::kAsWritten),
            "[1.50,1E+3,0.0,1E-7,0.000001,125,100,true,false,123456789012345678901234567890]");
  EXPECT_EQ(compact_exactly(R"({"b": "\u001f\/\"1", "a": {"z": null, "": ""}})", KeyOrder::kSorted),
            R"({"a":{"":"","z":null},"b":"\u001F/\"1"})");
}

TEST(JsonText, RemovesCommentsOutsideStrings) {
  EXPECT_EQ(without_comments("/*a\n*/\"\\\"//\"//b\n1/*"), "   \n  \"\\\"//\"   \n1/*");
}

TEST(JsonText, ShorteningKeepsCharactersWhole) {
  EXPECT_EQ(shortened(std::string(199, 'a') + "éé"), std::string(199, 'a') + "...");
}

}  // namespace
}  // namespace schema
