// The bound on requests and responses in flight (broker/api/in_flight.h), in a whole simulated
// node.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "broker/access/access_control.h"
#include "broker/limits.h"
#include "broker/test_node.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"
#include "common/wire/msg/heartbeat_request.h"
#include "common/wire/msg/metadata_request.h"
#include "common/wire/msg/produce_request.h"

namespace broker::test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t kLimit = 2 << 20;
// A request asks for its turn once this much has arrived.
constexpr std::ptrdiff_t kBeginning = limits::kInFlightStepBytes / 2;

wire::FetchRequest fetch_of(const std::string& topic, std::int32_t partitions) {
  wire::FetchRequest request{.max_bytes = 1 << 20};
  request.topics.emplace_back().topic = topic;
  for (std::int32_t i = 0; i < partitions; ++i)
    request.topics[0].partitions.push_back({.partition = i});
  return request;
}

class InFlightLimit : public NodeTest {
 protected:
  InFlightLimit() { start({{"moldau.inflight.max.bytes", {std::to_string(kLimit)}}}); }

  std::size_t held() { return node.broker()->in_flight_bytes(); }

  // Its response is as long as its request: 30,000 bytes for each name.
  Client ask_metadata(int names, bool reads) {
    wire::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    for (int i = 0; i < names; ++i)
      request.topics->push_back({.name = std::to_string(i) + std::string(30'000, 'x')});
    const Client client = connect();
    client->reads = reads;
    client->write(sim::framed(request, 9, 1));
    return client;
  }

  // The broker never delays a Produce that it has received, and answers it without the topic too.
  static base::Bytes produce_of(std::size_t bytes) {
    const base::Bytes records(bytes);
    wire::ProduceRequest request{.acks = 1, .timeout_ms = 30'000};
    request.topic_data.push_back(
        {.name = "t", .partition_data = {{.records = wire::Records::of(records)}}});
    return sim::framed(request, 8, 1);
  }

  // A new client sends a long request in two pieces, so that it needs a turn.
  bool is_fast_sender_answered(milliseconds within) {
    const base::Bytes frame = produce_of(200'000);
    const Client client = connect();
    client->write({frame.begin(), frame.begin() + kBeginning});
    world.run_for(milliseconds(1));
    client->write({frame.begin() + kBeginning, frame.end()});
    return is_answered(client, within);
  }

  template <class Request>
  bool is_answered_at_once(const Request& request, std::int16_t version) {
    const Client client = connect();
    client->write(sim::framed(request, version, 1));
    return is_answered(client, milliseconds(5));
  }
};

// Goal: clients that do not read cannot hold more than the limit, and do not keep others from being
// served. Method: they arrive one by one; after each, a heartbeat and a long follower fetch must be
// answered at once, and a client that reads must get a large response.
TEST_F(InFlightLimit, HoldsAgainstClientsThatDoNotRead) {
  const Client follower = connect();
  auto fetch = fetch_of("t", 1);
  fetch.replica_id = 2;
  follower->write(sim::framed(fetch, 12, 1));
  ASSERT_TRUE(is_answered(follower));
  fetch.topics = fetch_of("t", 1'000).topics;
  std::vector<Client> stuck;
  for (int i = 0; i < 12; ++i) {
    ASSERT_TRUE(is_answered(stuck.emplace_back(ask_metadata(12, false)), seconds(2)));
    world.run_for(milliseconds(1));
    EXPECT_LE(held(), kLimit);
    EXPECT_TRUE(is_answered_at_once(wire::HeartbeatRequest{.group_id = "g"}, 4));
    follower->received.clear();
    follower->write(sim::framed(fetch, 12, 1));
    EXPECT_TRUE(is_answered(follower, milliseconds(5)));
    const Client reader = ask_metadata(6, true);
    EXPECT_TRUE(is_answered(reader, seconds(2)));
    EXPECT_FALSE(reader->is_closed);
  }
  EXPECT_TRUE(stuck.front()->is_closed);
  EXPECT_FALSE(stuck.back()->is_closed);
  disconnect_all();
  EXPECT_EQ(held(), 0u);
}

// Goal: above half of the limit a large request waits for room, and a client that does not make
// room is closed in the end. Method: one client holds three quarters.
TEST_F(InFlightLimit, DelaysLargeRequestsUntilThereIsRoom) {
  const Client stuck = ask_metadata(52, false);
  ASSERT_TRUE(is_answered(stuck));
  EXPECT_FALSE(is_answered_at_once(wire::MetadataRequest{}, 9));
  world.run_for(limits::kInFlightHoldMax - seconds(1));
  EXPECT_FALSE(stuck->is_closed);
  world.run_for(seconds(2));
  EXPECT_TRUE(stuck->is_closed);
  EXPECT_TRUE(is_answered_at_once(wire::MetadataRequest{}, 9));
}

// Goal: the limit does not make a request impossible. Method: one of twice its size.
TEST_F(InFlightLimit, LetsOneLargerRequestPass) {
  const Client client = ask_metadata(140, false);
  EXPECT_TRUE(is_answered(client));
  world.run_for(seconds(5));
  EXPECT_FALSE(client->is_closed);
}

// Goal: a request does not wait for the memory of its own frame. Method: one of twice the limit
// arrives in two pieces.
TEST_F(InFlightLimit, DoesNotDelayARequestForItsOwnFrame) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->resize(140, {.name = std::string(30'000, 'x')});
  const base::Bytes frame = sim::framed(request, 9, 1);
  const Client client = connect();
  client->write({frame.begin(), frame.end() - 1});
  world.run_for(milliseconds(1));
  EXPECT_GT(held(), kLimit);
  client->write({frame.back()});
  EXPECT_TRUE(is_answered(client, milliseconds(5)));
}

// Goal: another broker is not delayed from its first request on. Method: while a client holds three
// quarters, new connections send the same long fetch under different client IDs.
TEST_F(InFlightLimit, KnowsBrokersByTheirFirstRequest) {
  ASSERT_TRUE(is_answered(ask_metadata(52, false)));
  for (const std::string_view id : {"broker-2-fetcher", "broker-2-txn", "consumer"}) {
    wire::Writer out;
    const auto frame = wire::begin_frame(out);
    wire::encode_request_header(
        out, {.api_key = wire::FetchRequest::kApiKey, .api_version = 12, .client_id = id});
    fetch_of("t", 1'000).encode(out, 12);
    ASSERT_TRUE(wire::end_frame(out, frame));
    const Client client = connect();
    client->write(out.take());
    EXPECT_EQ(is_answered(client, milliseconds(5)), id != "consumer") << id;
  }
}

// Goal: a fetch cannot keep a connection from being read for more than a minute.
TEST_F(InFlightLimit, EndsTheWaitOfAFetchAfterAMinute) {
  create_topic("t", 1);
  auto fetch = fetch_of("t", 1);
  fetch.min_bytes = 1;
  fetch.max_wait_ms = INT32_MAX;
  const Client client = connect();
  client->write(sim::framed(fetch, 12, 1));
  EXPECT_FALSE(is_answered(client, seconds(59)));
  EXPECT_TRUE(is_answered(client, seconds(3)));
}

// Goal: frames that never end are counted too. Method: ten clients slowly begin one of 1 MB.
TEST_F(InFlightLimit, CountsIncompleteRequests) {
  std::vector<Client> clients;
  for (int i = 0; i < 10; ++i) {
    base::Bytes start(100);
    base::store_be<std::int32_t>(start.data(), 1'000'000);
    clients.emplace_back(connect())->write(start);
    world.run_for(milliseconds(60));
    clients.back()->write(base::Bytes(kBeginning));
    world.run_for(milliseconds(1));
  }
  EXPECT_LE(held(), kLimit);
  world.run_for(limits::kTurnWaitMax);
  EXPECT_EQ(std::ranges::count(clients, false, &DirectConnection::is_closed), 2);
}

// Goal: clients whose requests together exceed the limit are slowed down, and none is closed.
// Method: ten begin one of 900 KB each, and then send the rest one after the other.
TEST_F(InFlightLimit, ReceivesLongRequestsInTurn) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->resize(30, {.name = std::string(30'000, 'x')});
  const base::Bytes frame = sim::framed(request, 9, 1);
  std::vector<Client> clients;
  for (int i = 0; i < 10; ++i) {
    clients.emplace_back(connect())->write({frame.begin(), frame.begin() + kBeginning});
    world.run_for(milliseconds(1));
  }
  EXPECT_TRUE(is_answered_at_once(wire::HeartbeatRequest{.group_id = "g"}, 4));
  for (const Client& client : clients) {
    EXPECT_LE(held(), kLimit);
    client->write({frame.begin() + kBeginning, frame.end()});
    EXPECT_TRUE(is_answered(client, milliseconds(100)));
    EXPECT_FALSE(client->is_closed);
  }
}

// Goal: fast senders do not wait behind slow ones, which complete their requests too. Method:
// twelve send 200 KB at 100 KB/s, which is more than there is room for, and a fast one follows each
// piece.
TEST_F(InFlightLimit, ServesFastSendersBesideSlowOnes) {
  constexpr std::ptrdiff_t kPiece = 20'000;
  const base::Bytes frame = produce_of(200'000);
  std::vector<Client> slow(12);
  for (Client& client : slow) client = connect();
  for (auto from = frame.begin(); from != frame.end();) {
    const auto to = from + std::min(kPiece, frame.end() - from);
    for (const Client& client : slow) client->write({from, to});
    from = to;
    world.run_for(milliseconds(200));
    EXPECT_TRUE(is_fast_sender_answered(milliseconds(5)));
    EXPECT_LE(held(), kLimit);
  }
  for (const Client& client : slow) {
    EXPECT_TRUE(is_answered(client));
    EXPECT_FALSE(client->is_closed);
  }
}

// Goal: slow senders that begin with a burst are not let in together and then closed. Method: five
// begin 600 KB each with a piece of 64 KB every 200 ms, and a fast one follows each piece.
TEST_F(InFlightLimit, FindsSlowSendersThatBeginWithABurst) {
  constexpr std::ptrdiff_t kPiece = 64'000;
  const base::Bytes frame = produce_of(600'000);
  std::vector<Client> slow(5);
  for (Client& client : slow) client = connect();
  for (auto from = frame.begin(); from != frame.begin() + 4 * kPiece; from += kPiece) {
    for (const Client& client : slow) client->write({from, from + kPiece});
    world.run_for(milliseconds(200));
    EXPECT_TRUE(is_fast_sender_answered(milliseconds(100)));
    EXPECT_EQ(std::ranges::count(slow, true, &DirectConnection::is_closed), 0);
  }
}

// Goal: stalled senders hold up a fast one briefly at most. Method: forty stall at the beginning of
// their requests, and then ten that seemed fast stall in the middle.
TEST_F(InFlightLimit, ServesFastSendersBesideStalledOnes) {
  const base::Bytes frame = produce_of(200'000);
  for (int i = 0; i < 40; ++i) connect()->write({frame.begin(), frame.begin() + 20'000});
  EXPECT_TRUE(is_fast_sender_answered(milliseconds(5)));
  EXPECT_EQ(held(), 0u);
  for (int i = 0; i < 10; ++i) connect()->write({frame.begin(), frame.begin() + kBeginning});
  EXPECT_TRUE(is_fast_sender_answered(milliseconds(400)));
}

// Goal: a fetch that waits is counted, and ends with its connection however long it wanted to wait.
TEST_F(InFlightLimit, CountsAWaitingFetchUntilItsConnectionEnds) {
  create_topic("t", 200);
  auto fetch = fetch_of("t", 200);
  fetch.min_bytes = 1;
  fetch.max_wait_ms = INT32_MAX;
  const Client client = connect();
  const std::weak_ptr<io::ConnectionHandler> session = client->handler;
  client->write(sim::framed(fetch, 12, 1));
  EXPECT_FALSE(is_answered(client, seconds(1)));
  EXPECT_GT(held(), 0u);
  disconnect_all();
  EXPECT_EQ(held(), 0u);
  EXPECT_TRUE(session.expired());
}

using FetchOfManyPartitions = NodeTest;

// Goal: the audit log gets one denial for each topic, although each partition gets the error.
TEST_F(FetchOfManyPartitions, IsDeniedOnceForEachTopic) {
  start({{"authorizer.class.name", {"moldau"}}});
  auto fetch = fetch_of("a", 100);
  for (const char* name : {"b", "a"}) fetch.topics.push_back(fetch_of(name, 100).topics[0]);
  for (const auto& topic : call<wire::FetchResponse>(fetch, 12).responses) {
    EXPECT_EQ(topic.partitions.at(99).error_code, wire::ErrorCode::kTopicAuthorizationFailed);
  }
  EXPECT_EQ(node.broker()->node().access_control->listener("PLAINTEXT").denials.load(), 2);
}

// Goal: as in Kafka, a partition is answered once, in its first place and with its last offset.
TEST_F(FetchOfManyPartitions, AnswersARepeatedOneOnce) {
  start({});
  create_topic("t", 2);
  auto fetch = fetch_of("t", 2);
  fetch.topics[0].partitions.push_back({.partition = 0});
  fetch.topics[0].partitions.push_back({.partition = 0, .fetch_offset = 5});
  const auto partitions = call<wire::FetchResponse>(fetch, 12).responses.at(0).partitions;
  ASSERT_EQ(partitions.size(), 2u);
  EXPECT_EQ(partitions[0].partition_index, 0);
  EXPECT_EQ(partitions[0].error_code, wire::ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(partitions[1].error_code, wire::ErrorCode::kNone);
}

}  // namespace
}  // namespace broker::test
