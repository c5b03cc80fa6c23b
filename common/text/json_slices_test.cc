#include "common/text/json_slices.h"

#include <gtest/gtest.h>

#include "common/base/random.h"
#include "common/text/json_error.h"

namespace text {
namespace {

// Goal: exactly the grammar of JSON is accepted. Method: the edges of each rule.
TEST(JsonSlices, FollowTheGrammar) {
  for (const char* good : {"0", " -0.5e+3 ", "[]", "{}", R"([[],{"a":[null,true]} , false])",
                           R"("\ud83d\ude00\/")", "\"\xC3\xA9\"", "1e999"}) {
    EXPECT_TRUE(is_json(good)) << good;
  }
  for (const char* bad : {"",
                          "01",
                          "1.",
                          "-",
                          "+1",
                          "[1,]",
                          "[1 2]",
                          "[}",
                          R"({"a"})",
                          "{1:2}",
                          R"({"a":1,})",
                          R"("\ud83d")",
                          R"("\ude00")",
                          R"("\u-123")",
                          R"("\x")",
                          "\"\n\"",
                          "\"\xE9\"",
                          "\"a",
                          "nul",
                          "1 2",
                          "[[1]"}) {
    EXPECT_FALSE(is_json(bad)) << bad;
  }
  EXPECT_TRUE(is_json(std::string(1'000'000, '[') + std::string(1'000'000, ']')));
}

// Goal: the scanner agrees with a full parser. Method: random changes of an object, which
// why_no_json_object() judges with nlohmann's parser.
TEST(JsonSlices, AgreeWithAParser) {
  base::Random random(1);
  constexpr std::string_view kAlphabet = "{}[]\",:\\ 0-.un";
  for (int round = 0; round < 3000; ++round) {
    std::string json = R"({"a":[1,-2.5,{"b":null}],"c":"\u0041\n","d":{}})";
    for (int i = 0; i < 2; ++i)
      json[1 + random.below(json.size() - 1)] = kAlphabet[random.below(kAlphabet.size())];
    const bool is_valid = why_no_json_object(json) == "the line is JSON, but not an object";
    EXPECT_EQ(is_json(json), is_valid) << json;
    EXPECT_EQ(json_object_slices(json).has_value(), is_valid) << json;
  }
}

// Goal: members and elements keep their digits and spacing.
TEST(JsonSlices, KeepTheText) {
  EXPECT_EQ(json_object_slices(R"( {"\u00e9": 19999999999999999.99 , "o":{ "k": "}" }} )"),
            (JsonSlices{{"é", "19999999999999999.99"}, {"o", R"({ "k": "}" })"}}));
  EXPECT_EQ(json_array_slices("[1, [ 2 ], 3]", 2), (std::vector<std::string_view>{"1", "[ 2 ]"}));
  EXPECT_EQ(json_array_slices("{}"), std::nullopt);
  EXPECT_EQ(compact_json(R"({ "a \\" : [1, " \" "] })"), R"({"a \\":[1," \" "]})");
}

// Goal: a path reaches nested members and elements, and a name with a dot wins.
TEST(JsonSlices, AreFoundByPath) {
  constexpr std::string_view kJson = R"({"a":{"b":1,"c":[5,{"d":null}]},"a.b":3,"x":4,"x":5})";
  EXPECT_EQ(json_slice_at(kJson, "a.b"), "3");
  EXPECT_EQ(json_slice_at(kJson, "a.c.1.d"), "null");
  EXPECT_EQ(json_slice_at(kJson, "x"), "5");
  for (const char* path : {"a.c.2", "a.c.d", "x.y", "ab", ""})
    EXPECT_EQ(json_slice_at(kJson, path), std::nullopt) << path;
}

// Goal: a string that was written is read back. Method: every ASCII character, and longer ones.
TEST(JsonSlices, StringsMakeARoundTrip) {
  std::string content = "é😀";
  for (int c = 0; c < 128; ++c) content += static_cast<char>(c);
  std::string json;
  append_json_string(content, json);
  EXPECT_TRUE(is_json(json));
  EXPECT_EQ(json_content(json), content);
  EXPECT_EQ(json_content(R"("\ud83d\ude00")"), "😀");
}

}  // namespace
}  // namespace text
