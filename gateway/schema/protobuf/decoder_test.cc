// Tests the encoder and the decoder together. libprotobuf's own JSON conversion and serializer are
// the oracle for valid values.
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include "common/base/base64.h"
#include "common/base/random.h"
#include "gateway/json/json.h"
#include "gateway/schema/protobuf/builtins.h"
#include "gateway/schema/protobuf/test_protos.h"
#include "gateway/schema/protobuf/wire.h"

namespace schema::protobuf {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

const Schema& all_types() {
  static const Parsed schema = proto(proto3(R"(package t;
    import "google/protobuf/any.proto"; import "google/protobuf/duration.proto";
    import "google/protobuf/field_mask.proto"; import "google/protobuf/struct.proto";
    import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
    message All {
      optional int32 i32 = 1; optional int64 i64 = 2; optional uint32 u32 = 3;
      optional uint64 u64 = 4; optional sint32 s32 = 5; optional sint64 s64 = 6;
      optional fixed32 f32 = 7; optional sfixed64 f64 = 8; optional float real = 9;
      optional double wide = 10; optional bool flag = 11; optional string user_name = 12;
      optional bytes raw = 13; optional Color color = 14; All next = 15; Lists lists = 16;
      oneof choice { string left = 17; int32 right = 18; }
      google.protobuf.Timestamp at = 19; google.protobuf.Duration span = 20;
      google.protobuf.Value value = 21; google.protobuf.Int64Value boxed = 22;
      google.protobuf.FieldMask mask = 23; google.protobuf.Any any = 24;
    }
    message Lists { repeated sint32 numbers = 1; repeated string words = 2;
      map<bool, Color> colors = 3; int32 plain = 4; message Inner { string text = 1; } }
    enum Color { RED = 0; BLUE = -1; })"));
  return *schema;
}

std::string error_of(const Try<std::string>& result) { return result ? "" : result.error(); }

const char* const kValues[] = {
    R"({})",
    R"({"i32":-2147483648,"i64":"-9223372036854775808","u32":4294967295,"u64":"18446744073709551615"})",
    R"({"i32":0,"s32":-1,"s64":"-2","f32":7,"f64":"-8","real":0.1,"wide":1e+300,"flag":false})",
    R"({"real":"-Infinity","wide":"Infinity","userName":"é\n\"","raw":"/+8=","color":"BLUE"})",
    R"({"color":7,"next":{"next":{}},"right":0})",
    R"({"lists":{"numbers":[1,-1],"words":["","a"],"colors":{"true":"BLUE"},"plain":0}})",
    R"({"at":"0001-01-01T00:00:00Z","span":"-0.000001s","boxed":"0","mask":"a.userName,b"})",
    R"({"at":"2024-02-29T23:59:59.120Z","span":"315576000000.000000001s","value":null})",
    R"({"value":{"a":[1.5,"x",true,null,{}]}})",
    R"({"any":{"@type":"type.googleapis.com/t.All","i32":1}})",
    R"({"any":{"@type":"type.googleapis.com/google.protobuf.Duration","value":"1.500s"}})",
};

TEST(ProtobufCodec, AgreesWithLibprotobuf) {
  pb::FileDescriptorProto file;
  file.ParseFromString(base::from_base64(all_types().formatted("serialized")).value());
  pb::DescriptorPool pool(&builtin_pool());
  const pb::Descriptor* type = pool.BuildFile(file)->message_type(0);
  pb::DynamicMessageFactory factory;
  for (const char* json : kValues) {
    const std::unique_ptr<pb::Message> message(factory.GetPrototype(type)->New());
    ASSERT_TRUE(pb::util::JsonStringToMessage(json, message.get()).ok()) << json;
    const std::string payload = '\0' + message->SerializeAsString();
    EXPECT_EQ(all_types().encode(json, {}), payload) << json;
    EXPECT_EQ(all_types().decode(payload, {}), json);
  }
}

TEST(ProtobufCodec, AcceptsTheOtherSpellingsOfTheJsonMapping) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"user_name":"a","i64":5,"i32":"6","u32":1e2,"next":null})",
       R"({"i32":6,"i64":"5","u32":100,"userName":"a"})"},
      {R"({"raw":"_-8","color":-1,"wide":"NaN"})", R"({"wide":"NaN","raw":"/+8=","color":"BLUE"})"},
      {R"({"at":"1970-01-01T01:30:00.5+01:30"})", R"({"at":"1970-01-01T00:00:00.500Z"})"},
      {R"({"any":{"@type":"x/Unknown","value":"CAE="}})",
       R"({"any":{"@type":"x/Unknown","value":"CAE="}})"},
  };
  for (const auto& [given, printed] : cases)
    EXPECT_EQ(all_types().decode(all_types().encode(given, {}).value(), {}), printed);
}

TEST(ProtobufCodec, RefusesJsonThatDoesNotFitAndNamesTheField) {
  const std::pair<const char*, const char*> cases[] = {
      {"{", "not JSON"},
      {"[]", "must be an object"},
      {R"({"next":{"typo":1}})", "'next' of t.All has the unknown field \"typo\""},
      {R"({"i32":2147483648})", "'i32' of t.All must be a value of type int32"},
      {R"({"u64":-1})", "uint64"},
      {R"({"i64":1.5})", "int64"},
      {R"({"real":1e39})", "float"},
      {R"({"color":"GREEN"})", "enum t.Color"},
      {R"({"raw":"!"})", "base64"},
      {R"({"lists":{"numbers":[1,null]}})", "'lists.numbers[1]'"},
      {R"({"lists":{"colors":{"maybe":0}}})", "'lists.colors[\"maybe\"]'"},
      {R"({"left":"","right":1})", "oneof 'choice'"},
      {R"({"userName":"","user_name":""})", "twice"},
      {R"({"at":"2023-02-29T00:00:00Z"})", "a time"},
      {R"({"span":"1"})", "a duration"},
      {R"({"any":{"@type":"x/Unknown","a":1}})", "which the schema lacks"},
  };
  for (const auto& [json, cause] : cases)
    EXPECT_THAT(error_of(all_types().encode(json, {})), HasSubstr(cause));
}

TEST(ProtobufCodec, ChoosesTheMessageByNameAndByIndexes) {
  EXPECT_EQ(all_types().encode("{}", {.message_name = "t.Lists"}), "\2\2");
  EXPECT_EQ(all_types().encode(R"({"text":"a"})", {.message_name = "Lists.Inner"}), "\4\2\0\n\1a"s);
  EXPECT_THAT(all_types().encode("{}", {.message_name = "Color"}).error(), HasSubstr("no message"));
  EXPECT_EQ(all_types().decode("\4\2\0\n\1a"s, {}), R"({"text":"a"})");
  EXPECT_EQ(all_types().decode("\n\1a", {.message_indexes = "\4\2\0"s}), R"({"text":"a"})");
  EXPECT_EQ(all_types().decode("\2\0\x08\1"s, {}), R"({"i32":1})");
}

TEST(ProtobufCodec, MergesRepeatedOccurrencesAndSkipsUnknownFields) {
  // i32 twice, next in two parts, left and then right, and the unknown field 100.
  EXPECT_EQ(
      all_types().decode("\0\x08\1\x08\2\x7a\2\x08\3\x7a\2\x18\4\x8a\1\0\x90\1\5\xa0\6\1"s, {}),
      R"({"i32":2,"next":{"i32":3,"u32":4},"right":5})");
}

TEST(ProtobufCodec, HandlesGroupsExtensionsAndRequiredFields) {
  const Parsed old = proto(R"(message M { required int32 id = 1; extensions 9;
      repeated group Part = 2 { optional int32 n = 1; } } extend M { optional bool x = 9; })");
  const std::string json = R"({"id":0,"part":[{"n":1}],"[x]":true})";
  EXPECT_EQ(old->encode(json, {}), "\0\x08\0\x13\x08\1\x14\x48\1"s);
  EXPECT_EQ(old->decode(old->encode(json, {}).value(), {}), json);
  EXPECT_THAT(old->encode("{}", {}).error(), HasSubstr("required field 'id'"));
  EXPECT_THAT(old->decode("\0"s, {}).error(), HasSubstr("required field 'id'"));
}

TEST(ProtobufCodec, RefusesBadPayloadsWithTheCause) {
  std::string deep;
  for (int i = 0; i < 200; ++i) put_bytes(deep, 15, std::exchange(deep, ""));
  std::string in_parts;
  put_bytes(in_parts, 13, std::string(400'000, 'a'));
  for (int i = 0; i < 50; ++i) {
    const std::string inner = std::exchange(in_parts, "\x7a\0"s);
    put_bytes(in_parts, 15, inner);
  }
  const std::pair<std::string, const char*> cases[] = {
      {'\0' + in_parts, "bytes to merge"},
      {"", "message indexes"},
      {"\2\x10", "no message with the index 8"},
      {"\0\x62\5a"s, "truncated"},
      {"\0\x0a\0"s, "wrong wire type for the field 'i32'"},
      {"\0\x7a\3\x62\1\xff"s, "'next.user_name' of type string is not UTF-8"},
      {"\0\x9a\1\6\x10\x80\x94\xeb\xdc\3"s, "out of range"},
      {'\0' + deep, "deeper"},
      {'\0' + std::string(5000, '\x0b'), "invalid"},
  };
  for (const auto& [payload, cause] : cases)
    EXPECT_THAT(error_of(all_types().decode(payload, {})), HasSubstr(cause));

  const Parsed wide =
      proto(proto3("message W { repeated W w = 999;" +
                   repeated_text("bool f#" + std::string(400, 'x') + "=#;", 50) + "}"));
  EXPECT_THAT(wide->decode('\0' + repeated_text("\xba\x3e\0"s, 1000), {}).error(),
              HasSubstr("decodes to more than"));
}

// Changes single bytes at random. What still decodes must be JSON that encodes again.
TEST(ProtobufCodec, DamagedPayloadsAreRefusedOrSurviveARoundTrip) {
  base::Random random(3);
  int round_trips = 0;
  for (int round = 0; round < 3000; ++round) {
    std::string payload = all_types().encode(kValues[random.below(std::size(kValues))], {}).value();
    payload[random.below(payload.size())] = static_cast<char>(random.below(256));
    const auto json = all_types().decode(payload, {});
    if (!json || payload[0] != '\0') continue;
    ASSERT_TRUE(gateway::parse_json(*json).has_value()) << *json;
    const auto again = all_types().encode(*json, {});
    ASSERT_TRUE(again.has_value()) << *json << again.error();
    ASSERT_EQ(all_types().decode(*again, {}), *json);
    ++round_trips;
  }
  EXPECT_GT(round_trips, 500);
}

}  // namespace
}  // namespace schema::protobuf
