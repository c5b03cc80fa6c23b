#include "gateway/queue/queue_request.h"

#include <gmock/gmock.h>

#include "common/base/text.h"

namespace gateway {
namespace {

using enum client::Acknowledgement;

http::Request queue_request_with(const std::string& query, std::string body) {
  http::Request request{.body = std::move(body)};
  EXPECT_TRUE(http::parse_target("/?" + query, request));
  return request;
}

// Goal: the parameters of a receive are read, and each mistake is named.
TEST(QueueRequest, ReadsAReceive) {
  const auto query =
      parse_receive_query(queue_request_with("limit=7&max_bytes=9&wait=2s&lock=1m", "{}"));
  EXPECT_EQ(std::tuple(query->count_max, query->size_max, query->wait.count(), query->lock.count()),
            std::tuple(7, 9, 2000, 60'000));
  const char* const mistakes[][3] = {
      {"limit=0", "", "from 1 to 1000"},   {"limit=1001", "", "from 1 to 1000"},
      {"max_bytes=0", "", "max_bytes"},    {"wait=61s", "", "at most 60s"},
      {"lock=10ms", "", "from 1s to 24h"}, {"lock=25h", "", "from 1s to 24h"},
      {"to=latest", "", "is unknown"},     {"from=1h", "", "only be earliest"},
      {"", R"({"limit":5})", "in the URL"}};
  for (const auto& [parameters, body, words] : mistakes) {
    EXPECT_THAT(parse_receive_query(queue_request_with(parameters, body)).error().message,
                testing::HasSubstr(words));
  }
}

// Goal: receipts come from the URL, from JSON or from plain text, and their number is bounded.
TEST(QueueRequest, ReadsReceipts) {
  std::string too_many;
  for (int i = 0; i <= kQueueRecordsMax; ++i) too_many += "a ";
  const std::string cases[][3] = {{"receipt=a&receipt=b", "", "<a,b>"},
                                  {"receipt=a", R"( {"receipts":["b","c"]})", "<a,b,c>"},
                                  {"", "a\r\n b\n", "<a,b>"},
                                  {"", R"({"receipts":[]})", "<>"},
                                  {"", "\n", "needs the parameter receipt"},
                                  {"", R"({"receipts":[1]})", "must have the form"},
                                  {"", R"(["a"])", "must have the form"},
                                  {"", "{", "not valid JSON"},
                                  {"receipt=a&lock=5s", "", "is unknown"},
                                  {"", too_many, "at most 1000"}};
  for (const auto& [parameters, body, expected] : cases) {
    const auto query = parse_receipts_query(queue_request_with(parameters, body), kAccept);
    EXPECT_THAT(query ? "<" + base::join(query->receipts, ",") + ">" : query.error().message,
                testing::HasSubstr(expected));
  }
  EXPECT_EQ(parse_receipts_query(queue_request_with("receipt=a&lock=5s", ""), kRenew)
                ->details.lock.count(),
            5000);
}

// Goal: a delay and a reason come from the URL or the body, within bounds and only at their routes.
TEST(QueueRequest, ReadsADelayAndAReason) {
  const auto parse = [](client::Acknowledgement route, const std::string& query,
                        const char* body = "a") {
    return parse_receipts_query(queue_request_with(query, body), route);
  };
  EXPECT_EQ(parse(kRelease, "").value().type, kRelease);
  EXPECT_EQ(parse(kRelease, "delay=0s").value().type, kReleaseAfterDelay);
  EXPECT_EQ(parse(kRelease, "delay=7d").value().details.delay, kQueueDelayMax);
  EXPECT_EQ(parse(kReject, "", R"({"receipts":[],"reason":"bad"})").value().details.reason, "bad");
  EXPECT_EQ(parse(kRenew, "", R"({"receipts":[],"lock":"2m"})").value().details.lock.count(),
            120'000);
  EXPECT_EQ(parse(kRenew, "", R"({"receipts":[],"lock":"25h"})").value().details.lock.count(), 0);
  EXPECT_FALSE(parse(kRelease, "delay=8d"));
  EXPECT_FALSE(parse(kRelease, "reason=bad"));
  EXPECT_FALSE(parse(kReject, "reason=" + std::string(kQueueReasonSizeMax + 1, 'x')));
}

// Goal: a body that earlier releases accept is no error, and the worker learns what became of it.
TEST(QueueRequest, WarnsOfUnusableMembers) {
  const auto parse = [](client::Acknowledgement route, const std::string& text) {
    return parse_receipts_query(queue_request_with("", R"({"receipts":[],)" + text + "}"), route)
        .value();
  };
  for (const auto& [route, text] :
       {std::pair(kRelease, R"("delay":5)"), std::pair(kRelease, R"("delay":"8d")"),
        std::pair(kReject, R"("reason":{})"), std::pair(kRenew, R"("lock":"25h")")}) {
    EXPECT_EQ(parse(route, text).type, route);
    EXPECT_THAT(parse(route, text).warning, testing::HasSubstr("was not applied"));
  }
  const std::string start(kQueueReasonSizeMax - 1, 'x');
  const ReceiptsQuery cut = parse(kReject, R"("reason":")" + start + R"(\u20ac")");
  EXPECT_EQ(cut.details.reason, start);
  EXPECT_EQ(cut.warning, "The reason was cut to 1023 bytes.");
}

}  // namespace
}  // namespace gateway
