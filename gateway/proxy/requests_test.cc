// Tests the pure parts: the parsers of bodies, the splitter, formats and links.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/proxy/consumer_request.h"
#include "gateway/proxy/json_splitter.h"
#include "gateway/proxy/limits.h"
#include "gateway/proxy/links.h"
#include "gateway/proxy/members.h"
#include "gateway/proxy/produce_request.h"

namespace gateway::proxy {
namespace {

struct Refusal {
  std::string body;
  int code;
  std::string words;
};

template <class Parse>
void expect_refusals(Parse parse, const std::vector<Refusal>& refusals) {
  for (const Refusal& refusal : refusals) {
    const auto parsed = parse(refusal.body);
    ASSERT_FALSE(parsed) << refusal.body;
    EXPECT_EQ(parsed.error().code, refusal.code) << refusal.body;
    EXPECT_THAT(parsed.error().message, testing::HasSubstr(refusal.words));
  }
}

std::string repeated(std::string_view element, std::size_t count) {
  std::string list(element);
  while (--count > 0) list.append(",").append(element);
  return list;
}

// Goal: a refused request causes no work for the rest of its elements.
TEST(Members, StopAtTheFirstRefusal) {
  Verdict verdict(422);
  const Members body = Members::of_body(R"({"a":[{},0,0,0],"b":[{}]})", verdict);
  EXPECT_EQ(body.objects("a", 10).size(), 2U);
  EXPECT_TRUE(body.objects("b", 10).empty());
  EXPECT_EQ(verdict.on(0).error().message, "The member a[1] must be a JSON object.");
}

// Goal: a configuration is read in the spellings of Confluent's and Strimzi's clients.
TEST(ConsumerRequest, ReadsAConfig) {
  const ConsumerConfig defaults = parse_consumer_config("").value();
  EXPECT_EQ(std::tuple(defaults.format, defaults.reset, defaults.commits_automatically),
            std::tuple(Format::kBinary, OffsetReset::kLatest, true));
  const ConsumerConfig config =
      parse_consumer_config(R"({"id":"a","name":null,"format":"AVRO","auto.offset.reset":"smallest",
        "enable.auto.commit":"False","consumer.request.timeout.ms":"7","fetch.min.bytes":1,
        "isolation.level":"read_committed"})")
          .value();
  EXPECT_EQ(std::tuple(config.name, config.format, config.reset, config.commits_automatically,
                       config.reads_committed, config.poll_timeout->count()),
            std::tuple("a", Format::kAvro, OffsetReset::kEarliest, false, true, 7));
  expect_refusals(parse_consumer_config,
                  {{"{", 400, "not valid JSON"},
                   {"[]", 42204, "JSON object"},
                   {R"({"name":".."})", 42204, "name"},
                   {R"({"name":7})", 42204, "must be a string"},
                   {R"({"format":"xml"})", 42204, "jsonschema"},
                   {R"({"isolation.level":"x"})", 42204, "read_committed"},
                   {R"({"auto.commit.enable":1})", 42204, "true or false"},
                   {"{" + repeated(R"("a":1)", kMembersMax + 1) + "}", 42204, "more than 64"}});
}

// Goal: a pattern matches whole names, and a wrong subscription is refused.
TEST(ConsumerRequest, ReadsASubscription) {
  const Subscription subscription = parse_subscription(R"({"topic_pattern":"a.c"})").value();
  EXPECT_TRUE(subscription.pattern("abc"));
  EXPECT_FALSE(subscription.pattern("abcd"));
  expect_refusals(
      parse_subscription,
      {{"", 422, "needs a JSON object"},
       {"{}", 422, "topics or topic_pattern"},
       {R"({"topics":"a"})", 422, "array"},
       {R"({"topics":["a b"]})", 422, "name of a topic"},
       {R"({"topics":["a"],"topic_pattern":"a"})", 40903, "not both"},
       {R"({"topic_pattern":"(?=a"})", 422, "RE2"},
       {R"({"topic_pattern":")" + std::string(kPatternBytesMax + 1, 'a') + "\"}", 422, "longer"},
       {R"({"topics":[)" + repeated("\"a\"", kSubscribedTopicsMax + 1) + "]}", 422, "1000"}});
}

// Goal: a commit stores the offset after the highest one, and a misspelt one commits nothing.
TEST(ConsumerRequest, ReadsOffsets) {
  EXPECT_EQ(parse_commit(" ").value(), std::nullopt);
  EXPECT_EQ(parse_commit("{}").value(), std::nullopt);
  const auto offsets = parse_commit(R"({"offsets":[{"topic":"t","partition":1,"offset":20},
                                                   {"topic":"t","partition":"1","offset":7}]})");
  EXPECT_EQ(offsets.value()->at({"t", 1}).offset, 21);
  const auto entry = [](const std::string& rest) {
    return R"({"offsets":[{"topic":"t","partition":0)" + rest + "}]}";
  };
  expect_refusals(parse_commit, {{R"({"partitions":[]})", 422, "partitions is unknown"},
                                 {entry(""), 422, "offsets[0].offset is missing"},
                                 {entry(R"(,"offset":9223372036854775807)"), 422, "integer"},
                                 {entry(R"(,"offset":1.5)"), 422, "integer"}});
  expect_refusals(parse_seek, {{entry(R"(,"offset":-1)"), 422, "from 0"}, {"{}", 422, "missing"}});
  expect_refusals(parse_partitions, {{R"({"partitions":[{"topic":"t"}]})", 422, "partition"}});
}

// Goal: values stay as they were typed, and every mistake names its member.
TEST(ProduceRequest, ReadsVersion2) {
  const std::string body = R"({"value_schema":{"type": "int"},
    "records":[{"value":1.10,"key":null,"partition":2,"timestamp":1700000000123}]})";
  const V2Request request = parse_v2_request(body, Format::kAvro).value();
  const RecordToEncode& first = request.records.at(0);
  EXPECT_EQ(request.value.schema_text, R"({"type": "int"})");
  EXPECT_EQ(std::tuple(first.key, first.value, first.record.partition, first.record.timestamp),
            std::tuple(std::nullopt, "1.10", 2, 1700000000123));
  expect_refusals(
      [](std::string_view text) { return parse_v2_request(text, Format::kAvro); },
      {{"{}", 422, "records is missing"},
       {R"({"records":[1]})", 422, "records[0] must be a JSON object"},
       {R"({"records":[{"key":1}]})", 42201, "key_schema"},
       {R"({"records":[{},{"value":1}]})", 42202, "value_schema"},
       {R"({"records":[{"vaule":1}]})", 422, "records[0].vaule is unknown"},
       {R"({"records":[{"partition":-1}]})", 422, "records[0].partition"},
       {R"({"records":[{"headers":[{"key":"h","value":"!"}]}]})", 422, "headers[0].value"},
       {R"({"records":[)" + repeated("{}", kRecordsPerRequestMax + 1) + "]}", 422, "10000"}});
}

// Goal: options that contradict each other are refused.
TEST(ProduceRequest, RefusesWrongRecordsOfVersion3) {
  expect_refusals(
      parse_v3_record,
      {{R"({"value":"text"})", 400, "value must be a JSON object"},
       {R"({"records":[]})", 400, "records is unknown"},
       {R"({"timestamp":"15m"})", 400, "timestamp"},
       {R"({"headers":[{"value":""}]})", 400, "headers[0].name is missing"},
       {R"({"key":{"type":"JSON","schema_id":1}})", 400, "neither a schema"},
       {R"({"key":{"schema":"\"int\""}})", 400, "needs a type"},
       {R"({"key":{"schema_id":1,"schema_version":1}})", 400, "combined"},
       {R"({"key":{"type":"AVRO","schema":"x","schema_version":1}})", 400, "combined"},
       {R"({"key":{"subject":"s","subject_name_strategy":"TOPIC_NAME"}})", 400, "combined"},
       {R"({"key":{"subject_name_strategy":"x"}})", 400, "RECORD_NAME"}});
  expect_refusals(parse_v3_batch, {{R"({"entries":[]})", 400, "empty"},
                                   {R"({"entries":[{}]})", 400, "entries[0].id"}});
}

// Goal: the objects do not depend on where the parts end. Method: feed parts of every size.
TEST(JsonSplitter, FindsTheSameObjectsInAnyParts) {
  const std::vector<std::string> objects{"{}", R"({"a":"}\"{\\","b":[{},[]]})", "{x}"};
  const std::string stream = " " + objects[0] + objects[1] + "\r\n" + objects[2] + " {\"";
  for (std::size_t size = 1; size <= stream.size(); ++size) {
    JsonSplitter splitter(objects[1].size());
    std::vector<std::string> found;
    for (std::size_t at = 0; at < stream.size(); at += size) {
      splitter.feed(std::string_view(stream).substr(at, size));
      while (const auto object = splitter.next().value()) found.emplace_back(*object);
    }
    EXPECT_EQ(found, objects) << size;
    EXPECT_TRUE(splitter.is_in_object());
  }
  expect_refusals(
      [](std::string_view text) {
        JsonSplitter splitter(4);
        splitter.feed(text);
        return splitter.next();
      },
      {{"[{}]", 400, "JSON objects"}, {"{123}", 413, "4 bytes"}});
}

// Goal: only an Accept header that excludes the instance's format is refused.
TEST(Format, FollowsTheAcceptHeader) {
  const std::string avro = media_type_of(Format::kAvro);
  for (const std::string& header : std::vector<std::string>{
           "", "*/*", "application/json", avro + ", application/vnd.kafka.json.v2+json;q=0.5"})
    EXPECT_TRUE(accepts(header, Format::kJson)) << header;
  EXPECT_FALSE(accepts(avro + "; charset=utf-8", Format::kJson));
}

// Goal: the URL is the one that the client has used. Method: the headers of common proxies.
TEST(Links, FollowReverseProxies) {
  const std::vector<std::pair<http::Fields, std::string>> cases{
      {{}, "http://inner:8081"},
      {{{"x-forwarded-proto", "HTTPS, http"}}, "https://inner:8081"},
      {{{"x-forwarded-host", "a.example"}, {"x-forwarded-port", "8443"}}, "http://a.example:8443"},
      {{{"x-forwarded-host", "[::1]"}, {"x-forwarded-port", "80"}}, "http://[::1]"},
      {{{"forwarded", R"(for=x;Host="a.example:1";proto=https, host=b)"}}, "https://a.example:1"},
      {{{"x-forwarded-prefix", "/kafka/"}}, "http://inner:8081/kafka"},
      {{{"x-forwarded-host", "a/b"}, {"x-forwarded-proto", "ftp"}, {"x-forwarded-prefix", "@b"}},
       "http://inner:8081"}};
  for (const auto& [headers, url] : cases) {
    http::Request request{.headers = headers};
    request.headers.emplace_back("host", "inner:8081");
    EXPECT_EQ(base_url(request, false), url);
  }
  EXPECT_EQ(base_url({.headers = {{"host", "a"}}}, true), "https://a");
}

}  // namespace
}  // namespace gateway::proxy
