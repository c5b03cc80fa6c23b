// Runs the queries of sync/first_offsets.h for one link, and bounds their number and their time. It
// lives on the home executor.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "broker/link/sync/first_offsets.h"
#include "broker/node/node.h"
#include "common/io/task_scope.h"

namespace broker {

class FirstOffsetLookup {
 public:
  using Done = std::move_only_function<void(bool is_expected)>;

  // Both outlive it.
  FirstOffsetLookup(Node& node, SyncHost& host) : node_(node), host_(host) {}

  // It calls `done` within kFirstOffsetTimeout, even if it is destroyed meanwhile.
  void run(FirstOffsetQuery query, Done done);

 private:
  struct Round;
  io::Task<void> ask(FirstOffsetQuery query, std::shared_ptr<Round> round);

  Node& node_;
  SyncHost& host_;
  std::size_t running_count_ = 0;
  base::Instant next_warning_{};
  io::TaskScope scope_;
};

}  // namespace broker
