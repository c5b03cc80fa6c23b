// What a Reply tells its connection.
#include "broker/api/handler.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/wire/msg/find_coordinator_response.h"

namespace broker::api {
namespace {

class RecordingTarget final : public ReplyTarget {
 public:
  void finish(std::uint64_t slot, wire::Writer frame, std::vector<io::FileSlice>) override {
    outcomes.push_back(std::to_string(slot) + " sent");
    sent = frame.take();
  }
  std::int32_t throttle(std::uint64_t, base::Duration) override { return wait_ms; }
  void hold(std::uint64_t, std::size_t, std::function<void()>) override {}
  void finish_silently(std::uint64_t slot) override {
    outcomes.push_back(std::to_string(slot) + " silent");
  }
  void abandon(std::uint64_t slot, const std::string& why) override {
    outcomes.push_back(std::to_string(slot) + " closed: " + why);
  }

  std::int32_t wait_ms = 0;
  std::vector<std::string> outcomes;
  base::Bytes sent;
};

class PendingReplyTest : public testing::Test {
 protected:
  using Response = wire::FindCoordinatorResponse;
  static constexpr std::int32_t kCorrelationId = 77;
  static constexpr std::int16_t kApiVersion = 2;

  Reply<Response> pending(std::uint64_t slot) const {
    return {target, slot, kCorrelationId, kApiVersion};
  }
  Response received() const {
    wire::Reader in(wire::parse_frame(target->sent, 1000).payload);
    EXPECT_EQ(wire::decode_response_header(in, Response::kApiKey, kApiVersion), kCorrelationId);
    Response response;
    EXPECT_TRUE(response.decode(in, kApiVersion));
    return response;
  }

  std::shared_ptr<RecordingTarget> target = std::make_shared<RecordingTarget>();
};

// Goal: a reply reports at most one outcome, and a client never waits for one that was dropped.
TEST_F(PendingReplyTest, ReportsOneOutcome) {
  pending(1)(Response{});
  pending(2).silently();
  pending(3).close_connection("the session expired");
  pending(4).forget();
  {
    auto first = pending(5);
    const auto dropped = std::move(first);
  }
  EXPECT_EQ(target->outcomes,
            (std::vector<std::string>{"1 sent", "2 silent", "3 closed: the session expired",
                                      "5 closed: a handler dropped its reply"}));
}

// Goal: the changes of ACL guards reach the client, even if the handler moves the reply.
TEST_F(PendingReplyTest, AppliesAmendmentsInOrderAfterAMove) {
  auto guarded = pending(1);
  guarded.amend([](Response& response) { response.host = "first"; });
  guarded.amend([](Response& response) { response.host += ",second"; });
  auto moved = std::move(guarded);
  moved(Response{.host = "secret", .port = 9092});
  EXPECT_EQ(received(), (Response{.host = "first,second", .port = 9092}));
}

// Goal: a client that is over its quota learns how long to wait.
TEST_F(PendingReplyTest, SetsTheThrottleTime) {
  target->wait_ms = 250;
  pending(1)(Response{.port = 9092});
  EXPECT_EQ(received(), (Response{.throttle_time_ms = 250, .port = 9092}));
}

// Goal: no part of a response that cannot be encoded is sent, and the error names the field.
TEST_F(PendingReplyTest, ClosesTheConnectionIfEncodingFails) {
  pending(1)(Response{.host = std::string(40'000, 'h')});
  ASSERT_EQ(target->outcomes.size(), 1U);
  EXPECT_TRUE(target->outcomes[0].starts_with(
      "1 closed: a response that cannot be encoded: FindCoordinatorResponse.Host"))
      << target->outcomes[0];
}

}  // namespace
}  // namespace broker::api
