#include "common/host/reactor/shared_port.h"

#include <netdb.h>
#include <sys/socket.h>

#include <climits>
#include <cstring>
#include <string>
#include <vector>

#include "common/host/reactor/socket_address.h"
#include "common/host/tls/tls_hello.h"
#include "common/host/tls/tls_stream.h"

namespace host {
namespace {

// When this many connections are pending, a new one closes the oldest.
constexpr std::size_t kPendingMax = 256;

std::vector<std::string> hosts_of(const std::string& name) {
  if (name.empty() || name == "0.0.0.0" || name == "::") return {"::", "0.0.0.0"};
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  // listen() will fail and report the cause.
  if (getaddrinfo(name.c_str(), nullptr, &hints, &list) != 0) return {name};
  std::vector<std::string> hosts;
  for (const addrinfo* each = list; each != nullptr; each = each->ai_next) {
    sockaddr_storage storage{};
    std::memcpy(&storage, each->ai_addr, each->ai_addrlen);
    hosts.push_back(to_address(storage).host);
  }
  freeaddrinfo(list);
  return hosts;
}

// Sets the low-water mark and returns the previous one. A socket is readable once it holds that
// many bytes, or when its peer has closed it.
int exchange_low_mark(int socket, int bytes) {
  int before = 1;
  socklen_t size = sizeof before;
  getsockopt(socket, SOL_SOCKET, SO_RCVLOWAT, &before, &size);
  return setsockopt(socket, SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof bytes) == 0 ? before : INT_MAX;
}

// Returns true if the socket will become readable again with more of its hello.
bool awaits_rest_of_hello(int socket) {
  const Hello hello = peek_hello(socket);
  const int size = static_cast<int>(hello.size);
  // If the socket has fewer bytes than the mark, it was readable because the peer has closed it.
  if (hello.kind == Hello::Kind::kIncomplete && size >= exchange_low_mark(socket, size + 1))
    return true;
  exchange_low_mark(socket, 1);
  return false;
}

}  // namespace

// One address is enough: a machine may lack IPv6, and "::" mostly covers "0.0.0.0".
io::IoResult<io::Address> SharedPort::listen(const io::Address& address) {
  io::IoResult<io::Address> bound = io::io_failure(EADDRNOTAVAIL, "no address");
  for (const std::string& host : hosts_of(address.host)) {
    auto one = reactor_.listen({host, bound ? bound->port : address.port},
                               Reactor::Distribute([this](int socket) { on_accepted(socket); }));
    if (!bound) bound = std::move(one);
  }
  if (bound) bound->host = address.host;
  return bound;
}

void SharedPort::on_accepted(int socket) {
  if (pending_.size() == kPendingMax) release(pending_.begin());
  reactor_.watch(socket,
                 [this, at = pending_.emplace(pending_.end(), socket)] { on_readable(at); });
}

void SharedPort::on_readable(Pending::iterator socket) {
  std::byte first{};
  const ssize_t count = recv(socket->get(), &first, 1, MSG_PEEK);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (count == 1 && first == kTlsHello && awaits_rest_of_hello(socket->get())) return;
  Descriptor released = release(socket);
  if (count == 1) take_(std::move(released), first);
}

Descriptor SharedPort::release(Pending::iterator socket) {
  reactor_.unwatch(socket->get());
  Descriptor released = std::move(*socket);
  pending_.erase(socket);
  return released;
}

}  // namespace host
