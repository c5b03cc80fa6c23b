// Checks the parser's limits and the accessors on small documents.
#include "gateway/json/json.h"

#include <gmock/gmock.h>

namespace gateway {
namespace {

using testing::HasSubstr;

TEST(GatewayJson, KeepsTheOrderOfMembersAndTheLastOfTwoValues) {
  const auto parsed = parse_json("\xEF\xBB\xBF{\"b\": 1, \"a\": [true, null, {}], \"b\": \"x\"}");
  EXPECT_EQ(to_text(parsed.value()), R"({"b":"x","a":[true,null,{}]})");
}

TEST(GatewayJson, NamesWhatIsWrong) {
  EXPECT_THAT(parse_json("{\n\"a\": }").error(), HasSubstr("line 2, column 6"));
  EXPECT_THAT(parse_json(std::string("1\0x", 3)).error(), HasSubstr("zero byte"));
  EXPECT_FALSE(parse_json(""));
  EXPECT_LE(parse_json("\"" + std::string(100'000, 'a')).error().size(), 200U);
}

TEST(GatewayJson, BoundsDepthAndSize) {
  const auto nested = [](std::size_t n) { return std::string(n, '[') + std::string(n, ']'); };
  EXPECT_TRUE(parse_json(nested(kJsonDepthMax)));
  EXPECT_THAT(parse_json(nested(kJsonDepthMax + 1)).error(), HasSubstr("nested"));
  std::string many = "[0";
  for (std::size_t count = 1; count < kJsonValuesMax; ++count) many += ",0";
  EXPECT_THAT(parse_json(many + "]").error(), HasSubstr("values"));
}

TEST(GatewayJson, AccessorsReturnNothingForAnotherType) {
  const Json object = parse_json(R"({"s":"x","n":-3,"big":9223372036854775808,"z":null})").value();
  EXPECT_EQ(string_member(object, "s"), "x");
  EXPECT_EQ(integer_member(object, "n"), -3);
  EXPECT_FALSE(integer_member(object, "big"));
  EXPECT_FALSE(boolean_member(object, "s"));
  EXPECT_EQ(member(object, "z"), nullptr);
  EXPECT_EQ(member(Json::array(), "s"), nullptr);
  EXPECT_EQ(to_text(Json("a\xFF")), "\"a\xEF\xBF\xBD\"");
}

}  // namespace
}  // namespace gateway
