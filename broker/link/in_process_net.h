// A network whose connections all lead to this broker, and never leave the process. A broker that
// runs alone need not be able to reach or authenticate to its own listeners, so its cluster links
// use this instead. The broker's side learns that the peer is the broker itself.
//
// It lives on one executor. It has no flow control, so its clients must bound their requests.
#pragma once

#include <memory>
#include <vector>

#include "common/base/node_identity.h"
#include "common/io/executor.h"
#include "common/io/net.h"

namespace broker {

class InProcessNet final : public io::Net {
 public:
  // `accept` makes the broker's side of each connection.
  InProcessNet(io::Executor& executor, base::NodeIdentity self, Accept accept);
  ~InProcessNet() override { stop_listening(); }
  InProcessNet(const InProcessNet&) = delete;
  InProcessNet& operator=(const InProcessNet&) = delete;

  // It always fails, because the constructor names the only listener.
  io::IoResult<io::Address> listen(const io::Address& address, Accept accept) override;
  // Drops all connections without calling their handlers, and refuses new ones.
  void stop_listening() override;
  // The address does not matter.
  void connect(const io::Address& address, Connected done) override;

 private:
  class End;

  io::Executor& executor_;
  const base::NodeIdentity self_;
  Accept accept_;
  std::vector<std::weak_ptr<End>> ends_;
};

}  // namespace broker
