// Serves several protocols on one port. It accepts connections, and hands each over with the first
// byte that it has sent. A TLS hello has arrived completely by then, for peek_hello(). The object
// runs on its reactor, and is destroyed after the reactor has stopped.
#pragma once

#include <cstddef>
#include <functional>
#include <list>

#include "common/host/descriptor.h"
#include "common/host/reactor/reactor.h"

namespace host {

class SharedPort {
 public:
  using Take = std::function<void(Descriptor socket, std::byte first)>;
  SharedPort(Reactor& reactor, Take take) : reactor_(reactor), take_(std::move(take)) {}

  // Listens as gRPC does: on every address of a name, and on both IPv4 and IPv6 for a wildcard.
  io::IoResult<io::Address> listen(const io::Address& address);

 private:
  using Pending = std::list<Descriptor>;
  void on_accepted(int socket);
  void on_readable(Pending::iterator socket);
  Descriptor release(Pending::iterator socket);

  Reactor& reactor_;
  const Take take_;
  // These connections have sent nothing yet, or part of a hello. The oldest is first.
  Pending pending_;
};

}  // namespace host
