#include "broker/replication/peer_connection.h"

#include "broker/replication/peer_versions.h"
#include "broker/replication/test_leader.h"

namespace broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class Peer : public testing::Test {
 protected:
  Peer() { connection->set_address({"leader", TestLeader::kPort}); }
  ~Peer() override { executor.kill(); }

  void call() {
    connection->call<wire::FetchResponse>(
        wire::FetchRequest{}, [this](wire::FetchResponse* response, const io::IoError& error) {
          outcomes.push_back(response ? std::to_string(response->session_id) : error.what);
          codes.push_back(response ? 0 : error.code);
        });
  }
  void ask_again() {
    connection->call<wire::FetchResponse>(
        wire::FetchRequest{}, [this](wire::FetchResponse* response, const io::IoError&) {
          codes.push_back(response ? 0 : 1);
          ask_again();
        });
  }
  void answer(std::int32_t session) {
    wire::FetchResponse response;
    response.session_id = session;
    leader->answer(response);
    world.run_for(milliseconds(10));
  }

  sim::World world{5};
  sim::SimNetwork network{world};
  base::SilentDiag diag;
  sim::SimExecutor executor{world, "follower"};
  std::unique_ptr<io::Net> net = network.join("follower", executor);
  std::unique_ptr<TestLeader> leader = std::make_unique<TestLeader>(world, network, "leader");
  std::unique_ptr<PeerConnection> connection = std::make_unique<PeerConnection>(
      executor, *net, diag, base::Random(1),
      PeerConnection::Options{
          .client_id = "me", .frame_bytes_max = 1 << 20, .request_timeout = seconds(2)});
  std::vector<std::string> outcomes;
  std::vector<int> codes;
};

// Goal: calls share one connection, and answers reach them in order. Method: two at once.
TEST_F(Peer, AnswersInOrderOverOneConnection) {
  call();
  call();
  EXPECT_TRUE(outcomes.empty());
  world.run_for(milliseconds(10));
  ASSERT_EQ(leader->asked.size(), 2u);
  EXPECT_EQ(leader->asked[0].client_id, "me");
  answer(1);
  answer(2);
  EXPECT_EQ(outcomes, (std::vector<std::string>{"1", "2"}));
  EXPECT_EQ(leader->connections, 1);
}

// Goal: a break, a timeout, an absurd frame and garbage each end the call with an error, and the
// next call works on a new connection. Method: one after the other.
TEST_F(Peer, SurvivesWhatGoesWrong) {
  const auto ask = [this] {
    call();
    world.run_for(milliseconds(50));
    ASSERT_EQ(leader->asked.size(), 1u);
  };
  ask();
  leader->break_connection();
  world.run_for(milliseconds(50));
  ask();
  world.run_for(seconds(3));  // no answer
  ask();
  leader->send_raw(base::Bytes(8, std::byte{0x7f}));
  world.run_for(milliseconds(50));
  ask();
  leader->asked.front().correlation_id += 5;
  answer(1);
  ask();
  leader->send_raw(
      base::Bytes{std::byte{0}, std::byte{0}, std::byte{0}, std::byte{1}, std::byte{9}});
  world.run_for(milliseconds(50));
  EXPECT_EQ(codes, (std::vector<int>{ECONNRESET, ETIMEDOUT, EBADMSG, EBADMSG, EBADMSG}));
  ask();
  answer(7);
  EXPECT_EQ(outcomes.back(), "7");
  EXPECT_EQ(connection->failures(), 0u);
}

// Goal: large responses get more time after one has timed out, until one arrives quickly. A silent
// peer never does.
TEST_F(Peer, WaitsLongerAfterAnIncompleteLargeResponse) {
  const auto ask = [this] {
    connection->forget_failures();
    call();
    world.run_for(milliseconds(50));
  };
  const auto seconds_to_timeout = [&](bool begins_response) {
    const base::Instant began = world.now();
    codes.clear();
    ask();
    base::Bytes beginning(100);
    base::store_be(beginning.data(), std::int32_t{100'000});
    if (begins_response) leader->send_raw(beginning);
    world.run_until([this] { return !codes.empty(); }, seconds(60));
    EXPECT_EQ(codes, std::vector<int>{ETIMEDOUT});
    return (world.now() - began) / seconds(1);
  };
  EXPECT_EQ(seconds_to_timeout(true), 2);
  EXPECT_EQ(seconds_to_timeout(true), 4);
  EXPECT_EQ(seconds_to_timeout(false), 2);
  ask();
  answer(1);
  EXPECT_EQ(seconds_to_timeout(true), 8);

  ask();
  const base::Bytes records(100'000);
  wire::FetchResponse large;
  large.responses.emplace_back().partitions.emplace_back().records = wire::Records::of(records);
  leader->answer(large);
  world.run_for(milliseconds(50));
  EXPECT_EQ(seconds_to_timeout(true), 2);
}

// Goal: a peer that is away is not hammered, and is found again at once when it is known to be
// back. Method: count the refusals of two seconds; then let it return.
TEST_F(Peer, BacksOffUntilThePeerIsKnownToBeBack) {
  leader = nullptr;
  ask_again();
  world.run_for(seconds(2));
  EXPECT_GE(codes.size(), 5u);
  EXPECT_LE(codes.size(), 14u);
  leader = std::make_unique<TestLeader>(world, network, "leader");
  connection->forget_failures();
  world.run_for(milliseconds(10));
  EXPECT_EQ(leader->asked.size(), 1u);
}

// Goal: abort ends the calls without a word, and the next call connects anew.
TEST_F(Peer, AbortIsSilent) {
  call();
  world.run_for(milliseconds(10));
  connection->abort();
  call();
  world.run_for(milliseconds(10));
  EXPECT_EQ(leader->connections, 2);
  answer(4);
  EXPECT_EQ(outcomes, std::vector<std::string>{"4"});
  call();
  connection = nullptr;
  world.run_for(seconds(3));
  EXPECT_EQ(outcomes.size(), 1u);
}

// Goal: when the peer's address changes, even twice, the calls under way fail in order and outside
// set_address(), and a call that was not sent yet goes to the new address.
TEST_F(Peer, AnswersItsCallsWhenThePeerMoves) {
  call();
  call();
  world.run_for(milliseconds(10));
  TestLeader moved(world, network, "moved");
  connection->set_address({"elsewhere", TestLeader::kPort});
  call();
  connection->set_address({"moved", TestLeader::kPort});
  EXPECT_TRUE(codes.empty());
  world.run_for(milliseconds(10));
  ASSERT_EQ(moved.asked.size(), 1u);
  moved.answer(wire::FetchResponse{});
  world.run_for(seconds(3));
  EXPECT_EQ(codes, (std::vector<int>{ECONNRESET, ECONNRESET, 0}));
}

// Goal: a peer is sent nothing that it does not serve, and is asked anew with each connection.
TEST_F(Peer, AsksWhatThePeerServes) {
  leader->serves.api_keys = {{1, 4, 12}};
  call();
  world.run_for(milliseconds(50));
  EXPECT_EQ(leader->requests, 0);
  EXPECT_EQ(outcomes, std::vector<std::string>{"leader:9091 serves API 1 in no version that this "
                                               "release supports at feature version 1"});
  leader->serves.api_keys = {{1, 4, 30}};
  call();
  world.run_for(milliseconds(50));
  EXPECT_EQ(leader->requests, 1);
}

// Goal: the version is the newest that both the level and the peer allow.
TEST(PeerVersions, FollowLevelAndPeer) {
  const PeerVersion ours[] = {{1, 17, 1}, {1, 19, 3}};
  EXPECT_EQ(agree(1, 2, {.api_keys = {{1, 4, 19}}}, ours), 17);
  EXPECT_EQ(agree(1, 3, {.api_keys = {{1, 4, 19}}}, ours), 19);
  EXPECT_EQ(agree(1, 3, {.api_keys = {{1, 4, 18}}}, ours), 17);
  EXPECT_EQ(agree(20001, 1, {}), std::nullopt);
}

}  // namespace
}  // namespace broker
