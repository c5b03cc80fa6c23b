#include "common/host/shared_port.h"

#include <netdb.h>
#include <sys/socket.h>

#include <cstring>
#include <string>
#include <vector>

#include "common/host/socket_address.h"

namespace host {
namespace {

// One more closes the oldest.
constexpr std::size_t kSilentMax = 256;

std::vector<std::string> hosts_of(const std::string& name) {
  if (name.empty() || name == "0.0.0.0" || name == "::") return {"::", "0.0.0.0"};
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  if (getaddrinfo(name.c_str(), nullptr, &hints, &list) != 0) return {name};  // listening says why
  std::vector<std::string> hosts;
  for (const addrinfo* each = list; each != nullptr; each = each->ai_next) {
    sockaddr_storage storage{};
    std::memcpy(&storage, each->ai_addr, each->ai_addrlen);
    hosts.push_back(to_address(storage).host);
  }
  freeaddrinfo(list);
  return hosts;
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
  if (silent_.size() == kSilentMax) release(silent_.begin());
  reactor_.watch(socket, [this, at = silent_.emplace(silent_.end(), socket)] { on_readable(at); });
}

void SharedPort::on_readable(Silent::iterator socket) {
  std::byte first{};
  const ssize_t count = recv(socket->get(), &first, 1, MSG_PEEK);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
  Descriptor released = release(socket);
  if (count == 1) take_(std::move(released), first);
}

Descriptor SharedPort::release(Silent::iterator socket) {
  reactor_.unwatch(socket->get());
  Descriptor released = std::move(*socket);
  silent_.erase(socket);
  return released;
}

}  // namespace host
