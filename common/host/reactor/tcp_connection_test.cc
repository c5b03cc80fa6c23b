// A TLS connection over a socket pair. The test runs each turn of the reactor, and is the peer.
#include "common/host/reactor/tcp_connection.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>

#include "common/host/reactor/reactor.h"
#include "common/host/reactor/socket_client_test.h"
#include "common/host/system_clock.h"
#include "common/host/tls/ca.h"
#include "common/host/tls/tls_context.h"
#include "common/host/tls/tls_net.h"

namespace host {
namespace {

struct IgnoringHandler final : io::ConnectionHandler {
  std::size_t on_data(base::MutableBytes in) override { return in.size(); }
  void on_closed(const std::string&) override {}
};

class TcpConnectionTest : public testing::Test {
 protected:
  // The connection's socket takes only a few KiB at a time.
  void SetUp() override {
    std::array<int, 2> ends{};
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    peer_socket_ = Descriptor(ends[0]);
    peer_.emplace(ends[0], TlsOffer{.clients = server_context_.get()});
    const int buffer_size = 4096;
    ASSERT_EQ(setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &buffer_size, sizeof buffer_size), 0);
    reactor_.adopt(ends[1], [this](std::shared_ptr<io::Connection> made) {
      connection_ = std::move(made);
      static_cast<TcpConnection&>(*connection_).begin_tls(*client_context_, "localhost");
      return std::make_shared<IgnoringHandler>();
    });
    for (int round = 0; round < 4; ++round) {
      run_turn([] {});
      ASSERT_TRUE((peer_->is_secured() || peer_->handshake()) && peer_->flush());
    }
    ASSERT_TRUE(peer_->is_secured());
  }
  ~TcpConnectionTest() override {
    reactor_.stop();
    reactor_.run();
  }

  // Like a timer, `work` runs after the turn's socket events and before its sends.
  void run_turn(io::Executor::Work work) {
    reactor_.post(std::move(work));
    reactor_.run_once();
  }
  io::Connection& connection() { return *connection_; }
  TlsStream& peer() { return *peer_; }

  // A new client sends the beginning of a long frame. Returns how many bytes then wake the server.
  int low_water_within_a_frame(bool uses_tls) {
    std::array<int, 2> ends{};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    const Descriptor client_socket(ends[0]);
    reactor_.adopt(ends[1], offering({.clients = server_context_.get()}, frames(echo)));
    const std::string beginning = frame(std::string(100 << 10, 'x')).substr(0, 1000);
    TlsStream client(ends[0], *client_context_, "localhost");
    if (uses_tls) {
      for (int round = 0; round < 4; ++round) {
        EXPECT_TRUE((client.is_secured() || client.handshake()) && client.flush());
        run_turn([] {});
      }
      EXPECT_TRUE(client.write(std::as_bytes(std::span(beginning))) && client.flush());
    } else {
      EXPECT_EQ(send(ends[0], beginning.data(), beginning.size(), 0), std::ssize(beginning));
    }
    for (int turn = 0; turn < 2; ++turn) run_turn([] {});
    int bytes = 0;
    socklen_t size = sizeof bytes;
    EXPECT_EQ(getsockopt(ends[1], SOL_SOCKET, SO_RCVLOWAT, &bytes, &size), 0);
    return bytes;
  }

 private:
  static KeyStore issued(const std::string& name, const KeyStore* by) {
    const base::WallMs now = SystemClock().wall_ms();
    return issue({name, {"localhost"}, now - 3'600'000, now + 3'600'000, by == nullptr}, by);
  }
  std::shared_ptr<TlsContext> context(TlsContext::Side side) const {
    return TlsContext::make({.key_pem = to_pem(issued("own", &ca_)),
                             .trust_pem = to_pem({nullptr, ca_.certificates}),
                             .client_auth = "required"},
                            side)
        .value();
  }

  const KeyStore ca_ = issued("ca", nullptr);
  const std::shared_ptr<TlsContext> server_context_ = context(TlsContext::Side::kServer);
  const std::shared_ptr<TlsContext> client_context_ = context(TlsContext::Side::kClient);
  Descriptor peer_socket_;
  std::optional<TlsStream> peer_;
  BlockingPool pool_;
  Reactor reactor_{pool_};
  std::shared_ptr<io::Connection> connection_;
};

// Goal: whoever closes once nothing is queued loses nothing, as a producer with acks=0 expects.
// Method: send so much that TLS encrypts it in one step, but the socket takes it in many.
TEST_F(TcpConnectionTest, CountsUnsentCiphertextAsQueued) {
  constexpr std::size_t kMessageSize = 100 << 10;
  run_turn([&] { connection().send(base::Bytes(kMessageSize)); });
  EXPECT_GT(connection().queued_bytes(), 0U);
  base::Bytes buffer(2 * kMessageSize);
  std::size_t received_size = 0;
  bool is_closed = false;
  for (int turn = 0; turn < 1000 && !is_closed; ++turn) {
    run_turn([&] {
      is_closed = connection().queued_bytes() == 0;
      if (is_closed) connection().close();
    });
    received_size += peer().read(buffer).bytes;
  }
  EXPECT_TRUE(is_closed);
  EXPECT_EQ(received_size, kMessageSize);
}

// Goal: the server reads, and so acknowledges, every small TLS record. Other frames wake it once.
TEST_F(TcpConnectionTest, WakesForEachPieceOnlyOfATlsClient) {
  EXPECT_EQ(low_water_within_a_frame(/*uses_tls=*/true), 1);
  EXPECT_GT(low_water_within_a_frame(/*uses_tls=*/false), 90 << 10);
}

// Goal: epoll forgets a closed connection, although a forked child may have a copy of its socket.
// Method: keep a copy, and adopt it under the same number, which epoll refuses while it knows it.
TEST(TcpConnection, LeavesEpollAlthoughItsSocketHasACopy) {
  BlockingPool pool;
  Reactor reactor(pool);
  std::array<int, 2> ends{};
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  const Descriptor peer(ends[0]);
  const Descriptor copy(dup(ends[1]));
  for (int round = 0; round < 2; ++round) {
    ASSERT_EQ(dup2(copy.get(), ends[1]), ends[1]);
    reactor.adopt(ends[1], [](const std::shared_ptr<io::Connection>& made) {
      made->close();
      return std::make_shared<IgnoringHandler>();
    });
    reactor.run_once();
    EXPECT_EQ(reactor.connection_count(), 0U);
  }
  reactor.stop();
  reactor.run();
}

// Goal: a client with Nagle's algorithm does not wait for a delayed acknowledgement within a frame.
// Method: make the socket delay acknowledgements, and read that option after each part arrives.
TEST(TcpConnection, AcknowledgesAnIncompleteFrameAtOnce) {
  const Descriptor listener(socket(AF_INET, SOCK_STREAM, 0));
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t length = sizeof address;
  ASSERT_EQ(bind(listener.get(), reinterpret_cast<sockaddr*>(&address), length), 0);
  ASSERT_EQ(listen(listener.get(), 1), 0);
  ASSERT_EQ(getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &length), 0);
  SocketClient client({"127.0.0.1", ntohs(address.sin_port)});
  const int server = accept4(listener.get(), nullptr, nullptr, SOCK_NONBLOCK);
  BlockingPool pool;
  Reactor reactor(pool);
  reactor.adopt(server, frames(echo));
  reactor.run_once();
  const auto acknowledges_at_once = [&](std::string_view part) {
    int value = 0;
    socklen_t size = sizeof value;
    EXPECT_EQ(setsockopt(server, IPPROTO_TCP, TCP_QUICKACK, &value, size), 0);
    EXPECT_TRUE(client.send(part));
    reactor.run_once();
    EXPECT_EQ(getsockopt(server, IPPROTO_TCP, TCP_QUICKACK, &value, &size), 0);
    return value != 0;
  };
  const std::string whole = frame("a request");
  EXPECT_FALSE(acknowledges_at_once(whole));
  EXPECT_TRUE(acknowledges_at_once(std::string_view(whole).substr(0, 6)));
  reactor.stop();
  reactor.run();
}

}  // namespace
}  // namespace host
