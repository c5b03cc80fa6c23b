#include "tests/sim/groups/shard_connection.h"

#include <chrono>
#include <memory>

namespace sim {

using std::chrono::milliseconds;

void ShardConnection::send(std::int16_t version, GroupRequest request, GroupDone next,
                           base::Duration timeout) {
  const std::uint64_t number = ++request_;
  const std::uint64_t connection = connection_;
  auto shared_next = std::make_shared<GroupDone>(std::move(next));
  auto travel = [this] {
    const bool slow = faulty_ && random_.chance(1, 30);
    return milliseconds(slow ? random_.between(100, 8'000) : random_.between(0, 10));
  };
  world_.after(travel(), [this, connection, number, version, request = std::move(request), travel,
                          shared_next] {
    if (connection != connection_) return;
    server_.ask(version, client_id_, request,
                [this, connection, number, travel, shared_next](GroupAnswer answer) {
                  if (faulty_ && random_.chance(1, 50)) return;  // lost with the connection
                  world_.after(travel(), [this, connection, number, shared_next,
                                          answer = std::move(answer)]() mutable {
                    if (connection != connection_ || number != request_) return;
                    ++request_;
                    (*shared_next)(std::move(answer));
                  });
                });
  });
  world_.after(timeout, [this, connection, number] {
    if (connection != connection_ || number != request_) return;
    hang_up();
    on_timeout_();
  });
}

void ShardConnection::hang_up() {
  ++connection_;
  ++request_;
}

}  // namespace sim
