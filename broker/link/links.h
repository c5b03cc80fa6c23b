// Runs this broker's part of all cluster links: it follows the metadata, loads the credentials,
// starts and stops each link's parts, and reports to the controller. It lives on the home executor.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/link/core/first_offset_waits.h"
#include "broker/link/first_offset_lookup.h"
#include "broker/link/forward/forwarder.h"
#include "broker/link/source_security.h"
#include "broker/node/node.h"
#include "common/base/timer_wheel.h"
#include "common/io/task_scope.h"
#include "common/meta/delta.h"

namespace broker {

class FetchLoop;
class InProcessNet;
class LinkChecks;
class RepeatLookup;

class Links {
 public:
  // `node` outlives it. `load` may be empty, as Seams says. `accept` makes a session of the
  // inter-broker listener on the home executor.
  Links(Node& node, LoadSourceSecurity load, io::Net::Accept accept, base::Random random);
  ~Links();
  Links(const Links&) = delete;
  Links& operator=(const Links&) = delete;

  // The partitions have taken the roles that the image gives them.
  void on_change(meta::ImagePtr after, const meta::Delta& delta);
  // Nothing is copied any more once every reactor has run what was posted to it before.
  void stop();
  // The executors were killed (simulated kill -9): allows destruction as it stands.
  void abandon();
  // Returns the network through which links reach this cluster.
  io::Net& local_net();
  io::Net* in_process_net();  // It is null unless the broker runs alone.
  // Returns the clients of the link's forwarder, or null unless the link runs on this broker.
  std::shared_ptr<LinkClients> shared_clients(const std::string& link) const;

  // Any thread may call the rest. The callbacks come on the home executor. Writes from one thread
  // keep their order.
  void forward(std::string link, ForwardedWrite write);
  void check(std::string method, std::string request,
             std::move_only_function<void(std::string)> done);
  // This callback comes on `back` instead.
  void look_up_first_offset(FirstOffsetQuery query, io::Executor& back,
                            std::move_only_function<void(FirstOffset)> done);
  RepeatLookup& repeats() { return *repeats_; }

  struct Traffic {
    std::atomic<std::uint64_t> mirrored_bytes{0};
    std::atomic<std::uint64_t> forwarded_bytes{0};
  };
  using TrafficByLink = std::map<std::string, std::shared_ptr<const Traffic>>;
  TrafficByLink traffic() const { return *traffic_.load(); }

 private:
  struct Running;

  io::Executor& home() { return node_.reactors[0]->executor; }
  void follow_settings();
  io::Task<void> load(Running& running);
  void start_parts(Running& running);
  void start_mirrors(Running& running);
  void ask_for_first_offset(FirstOffsetQuery query, FirstOffsetLookup::Done done);
  void report_soon();
  void report();

  Node& node_;
  const LoadSourceSecurity load_;
  base::Random random_;
  std::unique_ptr<InProcessNet> in_process_net_;  // It is null unless the broker runs alone.
  std::uint64_t starts_ = 0;
  meta::ImagePtr image_;
  std::map<std::string, std::unique_ptr<Running>> running_;
  std::shared_ptr<LinkChecks> checks_;
  std::unique_ptr<RepeatLookup> repeats_;
  std::vector<std::weak_ptr<FetchLoop>> loops_;
  FirstOffsetWaits first_offset_waits_;
  bool is_reporting_ = false;
  bool has_news_ = false;
  base::Instant reported_at_{};
  base::Timer report_timer_{[this] { report(); }};
  std::atomic<std::shared_ptr<const TrafficByLink>> traffic_{std::make_shared<TrafficByLink>()};
  io::TaskScope scope_;
};

}  // namespace broker
