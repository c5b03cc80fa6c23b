#include "common/host/rpc/grpc_tls.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>

#include "common/host/reactor/socket_client_test.h"
#include "common/host/rpc/grpc_rpc.h"
#include "common/host/tls/ca.h"

namespace host {
namespace {

std::shared_ptr<TlsContext> node_context() {
  const KeyStore ca = issue({.common_name = "ca", .is_ca = true}, nullptr);
  config::TlsSettings settings;
  settings.key_pem = to_pem(issue({.common_name = "node", .names = {"moldau://c/broker/1"}}, &ca));
  settings.trust_pem = to_pem({.certificates = ca.certificates});
  return TlsContext::make(settings, TlsContext::Side::kNode).value();
}

// Goal: the files that gRPC watches stay open for as long as it has the credentials, and no longer.
// Method: drop the context first, for each kind of credentials.
TEST(GrpcTls, CredentialsKeepTheirContext) {
  const auto check = [&](auto credentials_of) {
    auto context = node_context();
    const std::weak_ptr<TlsContext> watched = context;
    auto credentials = credentials_of(*context);
    context.reset();
    EXPECT_FALSE(watched.expired());
    credentials.reset();
    EXPECT_TRUE(watched.expired());
  };
  check(channel_credentials);
  check(server_credentials);
}

// Goal: a handshake may take longer than the pause between attempts. Method: the peer never
// answers, so the call must reach its own deadline instead of failing with the connection.
TEST(GrpcTls, WaitsForASlowHandshake) {
  using namespace std::chrono_literals;
  const int silent = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  ASSERT_GE(silent, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  ASSERT_EQ(::bind(silent, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::getsockname(silent, reinterpret_cast<sockaddr*>(&address), &size), 0);
  ASSERT_EQ(::listen(silent, 8), 0);

  const auto context = node_context();
  std::promise<std::string> failure;
  std::unique_ptr<io::RpcClient> client;
  ReactorThread thread;
  thread.start();
  thread.on_reactor([&] {
    client = grpc_client(thread.reactor, {"127.0.0.1", ntohs(address.sin_port)},
                         {.reconnect_max = 100ms, .tls_connect_timeout = 10min}, context.get());
    client->call("A/Echo", "", 500ms, [&](const io::IoResult<std::string>& result) {
      failure.set_value(result ? "" : result.error().what);
    });
  });
  const std::string why = failure.get_future().get();
  EXPECT_TRUE(why.contains("Deadline Exceeded")) << why;
  thread.on_reactor([&] { client.reset(); });
  ::close(silent);
}

}  // namespace
}  // namespace host
