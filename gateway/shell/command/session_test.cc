// Plays requests of `moldau` through a socket pair, against a registry that is a table of replies.
// It has the answers that a real gateway does not give: those of older registries, and failures.
#include "gateway/shell/command/session.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "common/cli/frame_pipe.h"
#include "common/host/descriptor.h"

namespace gateway::command {
namespace {

using namespace std::string_literals;
using cli::Frame;
using testing::_;
using testing::ElementsAre;
using testing::HasSubstr;

// A request is "METHOD /path" without the query. Its replies are used in order, and the last stays.
using Replies = std::map<std::string, std::vector<io::HttpResponse>>;

struct TableRegistry final : io::HttpClient {
  explicit TableRegistry(Replies table) : replies(std::move(table)) {}
  io::HttpResult send(const io::HttpRequest& request) override {
    if (request.url.starts_with("http://down"))
      return std::unexpected(io::HttpError{.kind = io::HttpError::Kind::kConnect});
    const std::string target = request.url.substr(request.url.find('/', 8));
    auto& left = replies[request.method + " " + target.substr(0, target.find('?'))];
    if (left.empty()) return io::HttpResponse{404, {}, R"({"error_code":40403,"message":"No."})"};
    io::HttpResponse reply = left.front();
    if (left.size() > 1) left.erase(left.begin());
    return reply;
  }
  void cancel() override {}
  Replies replies;
};

io::HttpResponse ok(std::string body) { return {200, {}, std::move(body)}; }

const Frame kConnect{"connect", "schema.registry.url", "http://down.example,http://up.example",
                     "timeout.ms", "600000"};

// Returns all replies but the one to a connect that succeeds.
std::vector<Frame> play(const Replies& replies, const std::vector<Frame>& requests,
                        const Frame& connect = kConnect) {
  int ends[2];
  EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
  const host::Descriptor ours(ends[0]);
  cli::FramePipe pipe(ours.get());
  pipe.put(connect);
  for (const Frame& request : requests) pipe.put(request);
  pipe.flush();
  shutdown(ours.get(), SHUT_WR);
  serve_session(host::Descriptor(ends[1]).get(),
                [&](const auto&) { return std::make_unique<TableRegistry>(replies); });
  std::vector<Frame> answers;
  while (auto frame = pipe.take()) answers.push_back(*frame);
  if (answers.at(0)[0] == "ok") answers.erase(answers.begin());
  return answers;
}

TEST(Session, DecodesByIdAndGuidAndGoesOnAfterABadRecord) {
  const io::HttpResponse schema = ok(R"({"schema":"\"int\""})");
  const std::string guid = "\1" + std::string(16, '\xab');
  const auto replies =
      play({{"GET /schemas/ids/7", {schema, {500, {}, "{}"}}},
            {"GET /schemas/guids/abababab-abab-abab-abab-abababababab", {schema}}},
           {{"decode", "t-value", "", "\0\0\0\0\7\2"s, "t-value", "", "\0\0\0\0\x08\2"s, "t-value",
             "", "\0\0\0\0\7"s, "t-value", "\1short", "", "t-value", guid, "\4"}});
  EXPECT_THAT(replies,
              ElementsAre(ElementsAre("ok", "1", HasSubstr(R"({"id":7,"type":"AVRO")")),
                          ElementsAre("invalid", "No.", "\"No.\""), ElementsAre("invalid", _, _),
                          ElementsAre("invalid", HasSubstr("GUID"), _), ElementsAre("ok", "2", _)));
}

TEST(Session, AFailureOfTheRegistryEndsTheBatch) {
  for (const io::HttpResponse& reply :
       {io::HttpResponse{401, {}, "<html>"}, ok("<html>"), io::HttpResponse{404, {}, "<html>"}}) {
    EXPECT_THAT(play({{"GET /schemas/ids/7", {reply}}},
                     {{"decode", "s", "", "\0\0\0\0\7\2"s, "s", "", "\0\0\0\0\7\2"s}}),
                ElementsAre(ElementsAre("error", _, _, "1")));
  }
}

TEST(Session, RefusesReferencesThatFormACycle) {
  const io::HttpResponse loop =
      ok(R"({"schema":"\"A\"","references":[{"name":"A","subject":"a","version":1}]})");
  EXPECT_THAT(play({{"GET /schemas/ids/7", {loop}}, {"GET /subjects/a/versions/1", {loop}}},
                   {{"decode", "s", "", "\0\0\0\0\7\2"s}}),
              ElementsAre(ElementsAre("invalid", HasSubstr("cycle"), _)));
}

TEST(Session, EncodesAKeyThatIsPlainText) {
  const auto replies = play({{"GET /subjects/k/versions/latest",
                              {{503, {}, "{}"}, ok(R"({"id":258,"schema":"\"string\""})")}}},
                            {{"choose", "part", "key", "subject", "k"},
                             {"choose", "part", "value", "subject", "k"},
                             {"encode", "key", "\"a\"", "key", "12", "value", "12"}});
  EXPECT_THAT(replies, ElementsAre(_, _, ElementsAre("ok", "\0\0\0\1\2\2a"s),
                                   ElementsAre("ok", "\0\0\0\1\2\00412"s),
                                   ElementsAre("invalid", HasSubstr("the value does not fit"), _)));
}

TEST(Session, RefusesAGuessedRegistryOfAnotherCluster) {
  const Replies table{
      {"GET /v1/metadata/id", {ok(R"({"scope":{"clusters":{"kafka-cluster":"theirs"}}})")}}};
  const auto connect = [&](const char* id) {
    return play(table, {},
                {"connect", "broker.host", "up.example", "timeout.ms", "600000", "cluster.id", id});
  };
  EXPECT_THAT(connect("ours"),
              ElementsAre(ElementsAre("error", HasSubstr("another cluster"), _, _)));
  EXPECT_THAT(connect("theirs"), ElementsAre());
}

TEST(Session, WorksWithAnOlderRegistry) {
  const Replies table{
      {"POST /subjects/s", {{404, {}, "{}"}, ok(R"({"id":9,"version":2})")}},
      {"POST /subjects/s/versions", {ok(R"({"id":9})")}},
      {"POST /compatibility/subjects/s/versions", {{404, {}, R"({"error_code":40401})"}}},
      {"GET /schemas", {ok(R"([{"subject":"s","version":2,"id":9}])")}}};  // It ignores the offset.
  const auto run = [](const char* command) {
    return Frame{"run", "command", command, "SUBJECT", "s", "text", "\"int\""};
  };
  EXPECT_THAT(play(table, {run("register"), run("check"), run("list")}),
              ElementsAre(ElementsAre("ok", "registered version 2 of s with ID 9\n", "", "0"),
                          ElementsAre("ok", "the schema is compatible with s\n", "", "0"),
                          ElementsAre("ok", HasSubstr("AVRO"), "", "0")));
}

}  // namespace
}  // namespace gateway::command
