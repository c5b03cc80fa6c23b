// Calls the share coordinator of a share partition, wherever it is. It finds the coordinator from
// the metadata, creates __share_group_state if that is missing, and skips the wire if the
// coordinator is on this broker. The calls that one turn of a reactor makes for one group and one
// other broker leave in one request. Broker owns it.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/node/node.h"
#include "broker/share_state/requests.h"
#include "common/base/random.h"
#include "common/io/executor.h"

namespace broker {

class ShareStateClient {
 public:
  using Done = std::move_only_function<void(share_state::Result)>;
  using AllDone = std::move_only_function<void(std::vector<share_state::Result>)>;

  ShareStateClient(Node& node, base::Random random);
  ~ShareStateClient();
  ShareStateClient(const ShareStateClient&) = delete;
  ShareStateClient& operator=(const ShareStateClient&) = delete;

  // Call this on `here`, which is the executor of a reactor. `done` runs once on `here`, never from
  // within this call, and only after the result is committed.
  //
  // While the coordinator is loading, moving or unreachable, the call is repeated. After about ten
  // seconds it fails with COORDINATOR_NOT_AVAILABLE and a message that names the cause; it may then
  // have taken effect or not. Calls for one share partition may overtake each other, so wait for
  // one before making the next.
  void call(io::Executor& here, share_state::Request request, Done done);
  // Does the same for several requests. The results are in their order.
  void call_all(io::Executor& here, std::vector<share_state::Request> requests, AllDone done);

  // Fails all calls, also later ones. Any thread may call this.
  void stop();

 private:
  class OnReactor;

  std::vector<std::shared_ptr<OnReactor>> reactors_;
};

}  // namespace broker
