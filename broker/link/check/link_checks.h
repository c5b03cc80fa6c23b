// Answers the methods of proto/link_check.proto. It lives on the home executor and is held by a
// std::shared_ptr.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "broker/link/source_security.h"
#include "broker/node/node.h"
#include "common/base/random.h"
#include "common/base/timer_wheel.h"

namespace broker {

class LinkClients;

class LinkChecks : public std::enable_shared_from_this<LinkChecks> {
 public:
  LinkChecks(Node& node, LoadSourceSecurity load, base::Random random);

  // Calls `done` exactly once with the serialized reply, at the latest in stop().
  void answer(std::string_view method, std::string request,
              std::move_only_function<void(std::string)> done);
  void stop();

 private:
  struct Call;
  using Loaded = std::expected<SourceSecurityPtr, std::string>;

  io::Executor& home() { return node_.reactors[0]->executor; }
  void run(std::uint64_t id, const Loaded& security);
  void finish(std::uint64_t id, std::string reply);
  void give_up(std::uint64_t id);
  void close_idle_clients();

  Node& node_;
  const LoadSourceSecurity load_;
  base::Random random_;
  bool is_stopped_ = false;
  std::uint64_t last_call_ = 0;
  std::map<std::uint64_t, std::shared_ptr<Call>> calls_;
  // A verification is many calls, and opening connections to a distant source takes a second. So
  // the last call's clients stay for a while.
  std::shared_ptr<LinkClients> idle_clients_;
  meta::Link idle_link_;
  base::Timer idle_timer_{[this] { close_idle_clients(); }};
};

}  // namespace broker
