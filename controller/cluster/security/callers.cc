#include "controller/cluster/security/callers.h"

#include <algorithm>

#include "proto/controller.pb.h"
#include "proto/methods.h"
#include "proto/quorum.pb.h"

namespace controller::cluster {

bool may_call(const base::NodeIdentity& caller, const std::string& method,
              const std::string& request) {
  namespace methods = proto::methods;
  if (method == methods::kQuorumMembers || method == methods::kDescribeQuorum) return true;
  switch (caller.role) {
    case base::NodeRole::kOperator:
      return method.starts_with("Admin/");
    case base::NodeRole::kBroker: {
      if (!method.starts_with("Broker/")) return method.starts_with("Admin/");
      proto::BrokerRequestHead head;
      return head.ParseFromString(request) && head.broker_id() == caller.id;
    }
    case base::NodeRole::kController: {
      if (method != methods::kQuorumStep) return method.starts_with("Quorum/");
      proto::QuorumStepRequest step;
      return step.ParseFromString(request) &&
             std::all_of(step.messages().begin(), step.messages().end(),
                         [&](const auto& each) { return each.from() == caller.id; });
    }
  }
  return false;
}

}  // namespace controller::cluster
