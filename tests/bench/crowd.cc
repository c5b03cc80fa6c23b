// Many TLS clients that come at once, and then are idle.
#include <arpa/inet.h>
#include <openssl/ssl.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <fstream>

#include "tests/bench/commands.h"
#include "tests/bench/measure.h"

namespace bench {
namespace {

// ApiVersions 0, without a client id.
constexpr std::array<char, 14> kQuestion{0, 0, 0, 10, 0, 18};
// Connections that wait for their answer: the listen backlog holds them.
constexpr int kUnderWayMax = 2000;

void dial(SSL_CTX* context, std::uint16_t port, int epoll) {
  const sockaddr_in to{
      .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  if (connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0 &&
      errno != EINPROGRESS)
    fail("cannot connect");
  SSL* ssl = SSL_new(context);
  SSL_set_fd(ssl, socket);
  epoll_event event{.events = EPOLLIN | EPOLLOUT | EPOLLET, .data = {.ptr = ssl}};
  epoll_ctl(epoll, EPOLL_CTL_ADD, socket, &event);
}

bool is_answered(SSL* ssl) {
  int result = 1;
  if (SSL_get_app_data(ssl) == nullptr && (result = SSL_connect(ssl)) == 1) {
    SSL_set_app_data(ssl, ssl);
    SSL_write(ssl, kQuestion.data(), kQuestion.size());
  }
  std::array<char, 4096> answer{};
  if (result == 1) result = SSL_read(ssl, answer.data(), answer.size());
  if (result <= 0 && SSL_get_error(ssl, result) != SSL_ERROR_WANT_READ)
    fail("a connection was refused");
  return result > 0;
}

}  // namespace

// The connections end with the program.
nlohmann::json crowd(const ClientOptions& client, const CrowdOptions& options) {
  const auto port = static_cast<std::uint16_t>(
      std::stoi(client.bootstrap.substr(client.bootstrap.rfind(':') + 1)));
  SSL_CTX* context = SSL_CTX_new(TLS_client_method());
  if (SSL_CTX_set1_groups_list(context, options.group.c_str()) != 1) fail("no such group");
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_cert_verify_callback(context, [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
  const int epoll = epoll_create1(0);
  const Measurement measurement(client.broker_pid);
  for (int begun = 0, answered = 0; answered < options.connections;) {
    for (; begun < std::min(options.connections, answered + kUnderWayMax); ++begun)
      dial(context, port, epoll);
    epoll_event event{};
    if (epoll_wait(epoll, &event, 1, 60'000) != 1) fail("no answer in a minute");
    auto* ssl = static_cast<SSL*>(event.data.ptr);
    if (!is_answered(ssl)) continue;
    epoll_ctl(epoll, EPOLL_CTL_DEL, SSL_get_fd(ssl), nullptr);
    ++answered;
  }
  auto result = measurement.stop();
  sleep(12);  // allocators give back what the handshakes took
  double pages = 0;
  std::ifstream("/proc/" + std::to_string(client.broker_pid) + "/statm") >> pages >> pages;
  result["rss_mb"] = pages * getpagesize() / 1e6;
  return result;
}

}  // namespace bench
