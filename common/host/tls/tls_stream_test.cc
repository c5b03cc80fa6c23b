// Handshakes between two streams over a socket pair.
#include "common/host/tls/tls_stream.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <tuple>

#include "common/host/system_clock.h"
#include "common/host/tls/ca.h"
#include "common/host/tls/tls_context.h"
#include "common/host/tls/tls_hello.h"

namespace host {
namespace {

class TlsStreamTest : public testing::Test {
 protected:
  static std::array<Descriptor, 2> socket_pair() {
    std::array<int, 2> ends{};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    return {Descriptor(ends[0]), Descriptor(ends[1])};
  }
  static KeyStore issued(const std::string& name, const KeyStore* by) {
    const base::WallMs now = SystemClock().wall_ms();
    return issue({name, {"localhost"}, now - 3'600'000, now + 3'600'000, by == nullptr}, by);
  }
  std::shared_ptr<TlsContext> context(const KeyStore& own, TlsContext::Side side) const {
    return TlsContext::make({.key_pem = to_pem(own),
                             .trust_pem = to_pem({nullptr, ca_.certificates}),
                             .client_auth = "required"},
                            side)
        .value();
  }
  // "secured", or the subject that the server refused.
  std::string outcome_for(const KeyStore& own) const {
    const auto ends = socket_pair();
    const auto server_context = context(issued("server", &ca_), TlsContext::Side::kServer);
    const auto client_context = context(own, TlsContext::Side::kClient);
    TlsStream server(ends[0].get(), {.clients = server_context.get()});
    TlsStream client(ends[1].get(), *client_context, "localhost");
    for (int round = 0; round < 2; ++round) {
      EXPECT_TRUE(client.handshake() && client.flush());
      if (!server.handshake()) return "refused " + server.refused_subject();
      EXPECT_TRUE(server.flush());
    }
    return server.is_secured() ? "secured" : "unfinished";
  }

  // Returns why a client with the certificate `own` fails to talk to a server that it calls `name`.
  io::TlsError::Kind client_error(const KeyStore& own, const KeyStore& servers,
                                  const std::string& name) const {
    const auto ends = socket_pair();
    const auto server_context = context(servers, TlsContext::Side::kServer);
    const auto client_context = context(own, TlsContext::Side::kClient);
    TlsStream server(ends[0].get(), {.clients = server_context.get()});
    TlsStream client(ends[1].get(), *client_context, name);
    for (int round = 0; round < 2; ++round) {
      if (const auto shaken = client.handshake(); !shaken) return shaken.error().kind;
      EXPECT_TRUE(client.flush());
      std::ignore = server.handshake();
      EXPECT_TRUE(server.flush());
    }
    std::array<std::byte, 1> byte{};
    return client.read(byte).error_kind;
  }

  const KeyStore ca_ = issued("ca", nullptr);
};

// Goal: the log can say who was refused. Method: clients of the trusted CA, another CA and none.
TEST_F(TlsStreamTest, KeepsTheSubjectOfARefusedCertificate) {
  const KeyStore other = issued("other", nullptr);
  EXPECT_EQ(outcome_for(issued("alice", &ca_)), "secured");
  EXPECT_EQ(outcome_for(issued("eve", &other)), "refused CN=eve");
  EXPECT_EQ(outcome_for({}), "refused ");
}

// Goal: a client can tell the failures apart that need different repairs. Method: cause each.
TEST_F(TlsStreamTest, FailuresHaveAKind) {
  using enum io::TlsError::Kind;
  const KeyStore other = issued("other", nullptr);
  const KeyStore alice = issued("alice", &ca_);
  const KeyStore server = issued("server", &ca_);
  EXPECT_EQ(client_error(alice, issued("server", &other), "localhost"), kUntrusted);
  EXPECT_EQ(client_error(alice, server, "elsewhere"), kWrongHost);
  EXPECT_EQ(client_error(alice, server, "127.0.0.1"), kWrongHost);
  EXPECT_EQ(client_error({}, server, "localhost"), kAlert);

  const auto client_context = context(alice, TlsContext::Side::kClient);
  for (const std::string answer : {"", "HTTP/1.1 400 Bad Request"}) {
    const auto ends = socket_pair();
    TlsStream client(ends[1].get(), *client_context, "localhost");
    ASSERT_EQ(send(ends[0].get(), answer.data(), answer.size(), 0), std::ssize(answer));
    shutdown(ends[0].get(), SHUT_WR);
    EXPECT_EQ(client.handshake().error().kind, answer.empty() ? kClosed : kProtocol);
  }
}

// Goal: a hello is judged only when it is whole, and stays in the socket. Method: send each
// prefix of one.
TEST_F(TlsStreamTest, AHelloIsIncompleteUntilItsLastByte) {
  const auto from = socket_pair();
  const auto client_context = context({}, TlsContext::Side::kClient);
  TlsStream client(from[0].get(), *client_context, "localhost");
  ASSERT_TRUE(client.handshake() && client.flush());
  std::array<char, 4096> hello{};
  const auto size = static_cast<std::size_t>(recv(from[1].get(), hello.data(), hello.size(), 0));
  for (std::size_t sent = 1; sent <= size; ++sent) {
    const auto to = socket_pair();
    ASSERT_EQ(send(to[0].get(), hello.data(), sent, 0), static_cast<ssize_t>(sent));
    EXPECT_EQ(peek_hello(to[1].get()).kind,
              sent < size ? Hello::Kind::kIncomplete : Hello::Kind::kWithoutAlpn);
    EXPECT_EQ(peek_hello(to[1].get()).size, sent);
  }
  ASSERT_EQ(send(from[0].get(), "\x16 is no hello", 13, 0), 13);
  EXPECT_EQ(peek_hello(from[1].get()).kind, Hello::Kind::kInvalid);
}

}  // namespace
}  // namespace host
