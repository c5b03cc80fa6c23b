// Reports caches the /security pages of nodes. It fetches them in the background, so that a dead
// node delays no reconcile. It runs on one executor.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "common/io/executor.h"
#include "operator/node/kube.h"
#include "operator/plan/observed.h"

namespace kube {

// Fetches the page of the Pod with that address. `then` is called once, on the executor. It gets an
// empty page if the node did not respond.
using AskNode =
    std::function<void(const std::string& pod_ip, std::function<void(std::string)> then)>;

class Reports {
 public:
  Reports(io::Executor& executor, AskNode ask) : executor_(executor), ask_(std::move(ask)) {}

  void ask(const Json& pod);
  // Returns the reports that have not expired, by the Pod's UID.
  std::map<std::string, NodeReport> recent();

 private:
  struct Request {
    base::Instant at;
    bool is_in_flight = false;
    std::optional<NodeReport> report;
  };
  io::Executor& executor_;
  const AskNode ask_;
  std::map<std::string, std::shared_ptr<Request>> requests_;
};

}  // namespace kube
