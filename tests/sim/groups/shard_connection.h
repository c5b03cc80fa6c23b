// A simulated member's connection to the ShardServer, with one request at a time. While there are
// faults, messages are delayed and responses are lost.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "common/base/random.h"
#include "common/base/time.h"
#include "tests/sim/groups/shard_server.h"
#include "tests/sim/world.h"

namespace sim {

class ShardConnection {
 public:
  // `random` and `faulty` belong to the member. `on_timeout` is called after the connection has
  // been closed because a response did not come.
  ShardConnection(World& world, ShardServer& server, base::Random& random, const bool& faulty,
                  std::string client_id, std::function<void()> on_timeout)
      : world_(world),
        server_(server),
        random_(random),
        faulty_(faulty),
        client_id_(std::move(client_id)),
        on_timeout_(std::move(on_timeout)) {}

  void send(std::int16_t version, GroupRequest request, GroupDone next, base::Duration timeout);
  // Drops whatever is on its way.
  void hang_up();

 private:
  World& world_;
  ShardServer& server_;
  base::Random& random_;
  const bool& faulty_;
  const std::string client_id_;
  const std::function<void()> on_timeout_;
  std::uint64_t connection_ = 0;  // This grows when the member hangs up.
  std::uint64_t request_ = 0;     // The member waits for the response to this one.
};

}  // namespace sim
