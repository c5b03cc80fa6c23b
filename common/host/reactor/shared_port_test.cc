#include "common/host/reactor/shared_port.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <array>
#include <deque>
#include <semaphore>
#include <string>

#include "common/auth/owned.h"
#include "common/host/reactor/socket_client_test.h"
#include "common/host/tls/tls_hello.h"

namespace host {
namespace {

std::string client_hello_with_alpn() {
  const auto context = auth::owned(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  const auto session = auth::owned(SSL_new(context.get()), SSL_free);
  const std::array<unsigned char, 3> protocols = {2, 'h', '2'};
  SSL_set_alpn_protos(session.get(), protocols.data(), protocols.size());
  BIO* output = BIO_new(BIO_s_mem());
  SSL_set_bio(session.get(), BIO_new(BIO_s_mem()), output);
  SSL_connect(session.get());
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(output, &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

class SharedPortTest : public testing::Test {
 protected:
  SharedPortTest() {
    address = port_.listen({"127.0.0.1", 0}).value();
    thread_.start();
  }
  ~SharedPortTest() override { thread_.stop(); }

  // Waits for the next connection that the port hands over, and returns what was unread in it.
  std::string next_taken() {
    if (!has_taken_.try_acquire_for(std::chrono::seconds(20))) return "nothing";
    std::string bytes;
    thread_.on_reactor([&] {
      bytes = taken_.front();
      taken_.pop_front();
    });
    return bytes;
  }
  // A later connection overtakes all that the port is still holding.
  void expect_all_are_held() {
    SocketClient other(address);
    other.send("other");
    EXPECT_EQ(next_taken(), "other");
  }

  io::Address address;

 private:
  void take(const Descriptor& socket) {
    std::string bytes(4096, '\0');
    const bool has_alpn = peek_hello(socket.get()).kind == Hello::Kind::kWithAlpn;
    const ssize_t size = recv(socket.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    bytes.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
    taken_.push_back((has_alpn ? "ALPN " : "") + bytes);
    has_taken_.release();
  }

  ReactorThread thread_;
  std::deque<std::string> taken_;
  std::counting_semaphore<> has_taken_{0};
  SharedPort port_{thread_.reactor,
                   [this](Descriptor socket, std::byte /*first*/) { take(socket); }};
};

// Goal: a TLS hello is handed over whole and unread. Method: its last byte comes late.
TEST_F(SharedPortTest, WaitsForTheWholeHello) {
  const std::string hello = client_hello_with_alpn();
  SocketClient client(address);
  client.send(hello.substr(0, hello.size() - 1));
  expect_all_are_held();
  client.send(hello.substr(hello.size() - 1));
  EXPECT_EQ(next_taken(), "ALPN " + hello);
}

// Goal: a client that leaves in its hello is not held forever. Method: it stops sending.
TEST_F(SharedPortTest, ReleasesAnUnfinishedHello) {
  SocketClient client(address);
  client.send("\x16\x03");
  expect_all_are_held();
  client.end_sending();
  EXPECT_EQ(next_taken(), "\x16\x03");
}

// Goal: silent clients cannot use up the descriptors. Method: one more than the limit connects.
TEST_F(SharedPortTest, ClosesTheOldestSilentConnection) {
  std::deque<SocketClient> silent;
  for (int i = 0; i < 257; ++i) silent.emplace_back(address);
  EXPECT_TRUE(silent[0].ended());
  silent[1].send("late");
  EXPECT_EQ(next_taken(), "late");
}

}  // namespace
}  // namespace host
