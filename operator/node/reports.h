// What nodes say at /security. They are asked beside the plans, so that a dead one holds none up.
// One executor.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "common/io/executor.h"
#include "operator/node/kube.h"
#include "operator/plan/observed.h"

namespace kube {

// Fetches the page of the Pod with that address. `then` comes once, on the executor; empty: no
// answer.
using AskNode =
    std::function<void(const std::string& pod_ip, std::function<void(std::string)> then)>;

class Reports {
 public:
  Reports(io::Executor& executor, AskNode ask) : executor_(executor), ask_(std::move(ask)) {}

  void ask(const Json& pod);
  // By the Pod's uid.
  std::map<std::string, NodeReport> recent();

 private:
  struct Asked {
    base::Instant at;
    bool is_under_way = false;
    std::optional<NodeReport> report;
  };
  io::Executor& executor_;
  const AskNode ask_;
  std::map<std::string, std::shared_ptr<Asked>> asked_;
};

}  // namespace kube
