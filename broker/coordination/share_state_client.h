// Calls the share coordinator of a share partition, wherever it is. It finds the coordinator from
// the metadata, and skips the wire if that is on this broker. Calls for one group and one other
// broker leave in one request if they are made in one turn of a reactor, or wait for a connection
// together. Broker owns it.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/node/node.h"
#include "broker/share_state/requests.h"
#include "common/base/random.h"
#include "common/io/executor.h"

namespace proto {
class HeartbeatRequest;
}

namespace broker {

class ShareStateClient {
 public:
  using Done = std::move_only_function<void(share_state::Result)>;
  using AllDone = std::move_only_function<void(std::vector<share_state::Result>)>;
  using IsWanted = std::function<bool()>;

  ShareStateClient(Node& node, base::Random random);
  ~ShareStateClient();
  ShareStateClient(const ShareStateClient&) = delete;
  ShareStateClient& operator=(const ShareStateClient&) = delete;

  // Call this on `here`, which is the executor of a reactor. `done` runs once on `here`, never from
  // within this call, and only after the result is committed. If __share_group_state is missing, a
  // summary or a deletion finds no state, and the other operations create the topic.
  //
  // While the coordinator is loading, moving or unreachable, the call is repeated for
  // share.coordinator.write.timeout.ms. It then fails with COORDINATOR_NOT_AVAILABLE and a message
  // that names the cause, and may have taken effect or not. Calls for one share partition may
  // overtake each other, so wait for one before making the next.
  void call(io::Executor& here, share_state::Request request, Done done);
  // Does the same for several requests. The results are in their order. Once `is_wanted` returns
  // false on `here`, nothing more is sent, and the remaining calls fail with NOT_COORDINATOR.
  void call_all(io::Executor& here, std::vector<share_state::Request> requests, AllDone done,
                const IsWanted& is_wanted = {});

  // Adds the partitions whose leader epoch is below the one that a coordinator has stored, as after
  // the controllers were restored. The controller raises those. Call it on the home executor.
  void describe(proto::HeartbeatRequest& request);

 private:
  class OnReactor;
  struct Shared;

  OnReactor& on_reactor(io::Executor& here);

  std::shared_ptr<Shared> shared_;
  std::vector<std::shared_ptr<OnReactor>> reactors_;
};

}  // namespace broker
