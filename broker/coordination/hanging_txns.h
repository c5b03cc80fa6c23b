// Reports each transaction that stays open in a led partition for longer than any coordinator
// allows. Such a transaction has lost its marker, or its coordinator has forgotten it, and its
// producer may have been told that it is committed. It lives on the home executor.
#pragma once

#include <cstdint>
#include <set>
#include <tuple>

#include "broker/node/node.h"
#include "common/base/timer_wheel.h"

namespace broker {

class HangingTxns {
 public:
  explicit HangingTxns(Node& node) : node_(node) {}

  // It starts only once, and not after stop().
  void start();
  void stop();

 private:
  // A transaction is identified by its topic, its partition and its first offset.
  using Key = std::tuple<base::Uuid, std::int32_t, base::Offset>;

  void check_later();
  void check();

  Node& node_;
  bool may_start_ = true;
  std::set<Key> open_;  // These were open at the last check.
  base::Timer timer_{[this] { check(); }};
};

}  // namespace broker
