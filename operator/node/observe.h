// Takes together what a plan is made from: objects from the caches, answers from the controllers.
// One executor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/io/executor.h"
#include "operator/node/caches.h"
#include "operator/node/cluster/machines.h"
#include "operator/node/control.h"
#include "operator/node/kube_checks.h"
#include "operator/node/secrets.h"
#include "operator/plan/cluster/cluster.h"
#include "operator/plan/observed.h"
#include "operator/plan/secret.h"

namespace kube {

// A client of the controllers of that cluster, who answer there. Null: none can be made.
using ConnectControl = std::function<std::shared_ptr<io::RpcClient>(
    const std::string& ns, const std::string& cluster,
    const std::vector<ControllerAddress>& addresses, const SecretData& identity)>;

class Observer {
 public:
  Observer(io::Executor& executor, Api& api, Caches& caches, Secrets& secrets,
           ConnectControl connect, OperatorSettings settings);

  struct ClusterView {
    ClusterHave have;
    std::shared_ptr<Control> control;  // null: nobody to ask
  };
  // `resource` is in the caches. `have` has it, and what else the caller knows already.
  io::Task<ClusterView> cluster(JsonPtr resource, ClusterHave have);

  // It is null if there is nobody to ask, and while the Cluster awaits its restore.
  std::shared_ptr<Control> control(const std::string& ns, const std::string& cluster);
  std::string why_no_control(const std::string& ns, const std::string& cluster) const;

  // Returns the value of `label` for each Node of those Pods that need their rack.
  io::Task<std::map<std::string, std::string>> node_racks(std::string label,
                                                          std::vector<Json> pods);

  // A Pod of that cluster changed: its controllers may answer elsewhere.
  void pods_changed(const std::string& ns, const std::string& cluster);
  void forget(const std::string& ns, const std::string& cluster);

 private:
  struct Known {
    bool stale = true;  // the addresses are to be looked at again
    std::vector<ControllerAddress> addresses;
    SecretData identity;  // of the operator, in a locked cluster
    std::shared_ptr<Control> control;
    std::string cluster_id;      // empty: not seen yet
    std::set<std::string> pods;  // These controller Pods, by UID, last answered with that ID.
  };
  Known& known(const std::string& ns, const std::string& cluster);
  io::Task<void> identify(JsonPtr cluster);
  std::vector<Json> objects_of(const Json& cluster) const;
  io::Task<void> look_up(ClusterHave& have);
  void check_cluster_id(const Json& resource, ClusterView& view);

  io::Executor& executor_;
  Api& api_;
  Caches& caches_;
  Secrets& secrets_;
  const ConnectControl connect_;
  const OperatorSettings settings_;
  ApiChecks checks_{executor_, api_};
  std::map<std::string, Known> known_;  // by cluster_index
  Machines machines_{executor_, api_};
};

}  // namespace kube
