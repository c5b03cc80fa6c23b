#include "cli/text/json_members.h"

#include <gmock/gmock.h>

namespace cli {
namespace {

// Goal: numbers keep their digits, and delimiters within strings and nested values split nothing.
TEST(JsonMembers, KeepValuesAsTheyWereTyped) {
  const auto members = json_members(
      R"( {"n": 19999999999999999.99, "s": "a\",}: \u00e9", "o": {"k": [1, "] "]}, "z": null})");
  const JsonMembers expected{{"n", "19999999999999999.99"},
                             {"s", "a\",}: é"},
                             {"o", R"({"k":[1,"] "]})"},
                             {"z", std::nullopt}};
  EXPECT_EQ(members, expected);
  EXPECT_EQ(json_members("{}"), JsonMembers());
}

// Goal: only a complete object is read.
TEST(JsonMembers, AreReadOnlyFromAnObject) {
  for (const char* text : {"", " ", "[1]", "1", R"({"a": 1)", R"({"a": 1} 2)", R"({"a": "\)"})
    EXPECT_FALSE(json_members(text)) << text;
  EXPECT_FALSE(json_members(std::string_view("{}\0{", 4)));
}

// Goal: a name with a dot wins over a path, the last duplicate wins, and null differs from absent.
TEST(JsonMembers, AreFoundByPath) {
  const JsonMembers members =
      json_members(R"({"a": {"b": 1, "c": {"d": 2}, "e": null}, "a.b": 3, "x": 4, "x": 5})")
          .value();
  EXPECT_EQ(member_at(members, "a.b").value(), "3");
  EXPECT_EQ(member_at(members, "a.c.d").value(), "2");
  EXPECT_EQ(member_at(members, "x").value(), "5");
  EXPECT_FALSE(member_at(members, "a.e").value().has_value());
  EXPECT_FALSE(member_at(members, "a.f").has_value());
  EXPECT_FALSE(member_at(members, "x.y").has_value());
}

}  // namespace
}  // namespace cli
