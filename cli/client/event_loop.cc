#include "cli/client/event_loop.h"

#include <netdb.h>

#include <array>
#include <cstring>

#include "common/client/limits.h"
#include "common/host/reactor/tcp_connection.h"
#include "common/wire/frame.h"

namespace cli {
namespace {

// A command has few connections, and none has to yield to the others.
constexpr host::ReactorOptions kCommandReactor{
    .receive_bytes_per_turn = client::kResponseBytesMax,
    .send_bytes_per_turn = client::kResponseBytesMax,
    .receive_buffer_bytes_max = 16ULL * client::kResponseBytesMax,
    .frame_bytes_max = client::kResponseBytesMax + wire::kFrameSizeBytes};

// It blocks, which is harmless because the command is waiting for this connection.
io::IoResult<std::vector<std::string>> numeric_hosts_of(const std::string& host) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (const int code = getaddrinfo(host.c_str(), nullptr, &wanted, &first); code != 0)
    return io::io_failure(EINVAL, gai_strerror(code));
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(first, &freeaddrinfo);
  std::vector<std::string> hosts;
  for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0,
                    NI_NUMERICHOST) == 0) {
      hosts.emplace_back(text.data());
    }
  }
  if (hosts.empty()) return io::io_failure(EINVAL, "the host name has no address");
  return hosts;
}

}  // namespace

// A pool without a queue runs its work on the caller's thread. The process thus has no other
// thread, and every signal interrupts the wait of this one.
EventLoop::EventLoop(std::shared_ptr<const host::TlsContext> tls)
    : tls_(std::move(tls)), pool_({.queued_max = 0}), reactor_(pool_, kCommandReactor) {}

void EventLoop::connect(const io::Address& address, Connected done) {
  auto hosts = numeric_hosts_of(address.host);
  if (hosts) return connect_next(address, std::move(*hosts), std::move(done));
  done(std::unexpected(hosts.error()));
}

void EventLoop::connect_next(io::Address address, std::vector<std::string> numeric_hosts,
                             Connected done) {
  const io::Address next{.host = numeric_hosts.front(), .port = address.port};
  numeric_hosts.erase(numeric_hosts.begin());
  reactor_.connect(
      next,
      [this, address = std::move(address), rest = std::move(numeric_hosts),
       done = std::move(done)](io::IoResult<std::shared_ptr<io::Connection>> made) mutable
          -> std::shared_ptr<io::ConnectionHandler> {
        if (!made && !rest.empty()) {
          connect_next(std::move(address), std::move(rest), std::move(done));
          return nullptr;
        }
        if (!made) {
          made.error().what = std::strerror(made.error().code);  // The client names the address.
        } else if (tls_ != nullptr) {
          static_cast<host::TcpConnection&>(**made).begin_tls(*tls_, address.host);
        }
        return done(std::move(made));
      });
}

}  // namespace cli
