// The reactor of a command, and the network that its Kafka client uses. It has no thread of its
// own: it runs on the command's thread while the command waits for the client.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "common/host/reactor/blocking_pool.h"
#include "common/host/reactor/reactor.h"
#include "common/io/net.h"

namespace host {
class TlsContext;
}  // namespace host

namespace cli {

class EventLoop final : public io::Net {
 public:
  // Connections use TLS unless `tls` is null.
  explicit EventLoop(std::shared_ptr<const host::TlsContext> tls);

  host::Reactor& reactor() { return reactor_; }

  // Tries each address of the host in turn, because "localhost" can mean ::1 before 127.0.0.1.
  void connect(const io::Address& address, Connected done) override;
  io::IoResult<io::Address> listen(const io::Address& address, Accept accept) override {
    return reactor_.listen(address, std::move(accept));
  }
  void stop_listening() override { reactor_.stop_listening(); }

 private:
  void connect_next(io::Address address, std::vector<std::string> numeric_hosts, Connected done);

  const std::shared_ptr<const host::TlsContext> tls_;
  host::BlockingPool pool_;
  host::Reactor reactor_;
};

}  // namespace cli
