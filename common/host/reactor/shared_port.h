// One port for two protocols: accepts connections, and gives each away by the first byte that it
// sends. Lives on its reactor, and ends after it has stopped.
#pragma once

#include <cstddef>
#include <functional>
#include <list>

#include "common/host/descriptor.h"
#include "common/host/reactor.h"

namespace host {

class SharedPort {
 public:
  using Take = std::function<void(Descriptor socket, std::byte first)>;
  SharedPort(Reactor& reactor, Take take) : reactor_(reactor), take_(std::move(take)) {}

  // As gRPC listens: on every address of a name, and with a wildcard on IPv4 and IPv6.
  io::IoResult<io::Address> listen(const io::Address& address);

 private:
  using Silent = std::list<Descriptor>;
  void on_accepted(int socket);
  void on_readable(Silent::iterator socket);
  Descriptor release(Silent::iterator socket);

  Reactor& reactor_;
  const Take take_;
  Silent silent_;  // have sent nothing yet; the oldest first
};

}  // namespace host
