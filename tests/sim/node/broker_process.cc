#include "tests/sim/node/broker_process.h"

#include <optional>
#include <utility>

#include "broker/log/directories/log_directories.h"

namespace sim {

BrokerProcess::BrokerProcess(World& world, SimNetwork& network, SimRpc& rpc,
                             const std::string& disk_name)
    : disk(world.random(disk_name).next()),
      world_(world),
      network_(network),
      rpc_(rpc),
      clock_(world) {
  [[maybe_unused]] auto made = disk.make_directories(kBrokerLogDirectory);
  [[maybe_unused]] auto synced = disk.sync_filesystem("/");
  // A machine that has stopped does not even send a response that was ready.
  disk.on_stopped = [this] {
    world_.after_this([this, alive = alive_] {
      if (*alive && executor_ && disk.stopped()) on_disk_stopped();
    });
  };
}

BrokerProcess::~BrokerProcess() { *alive_ = false; }

bool BrokerProcess::out_of_service() const {
  return broker_ && broker_->node().directories != nullptr &&
         broker_->node().directories->failed_count() > 0;
}

void BrokerProcess::begin_life(const std::string& name, const std::string& host) {
  world_.trace("start", name);
  serving_ = stopping_ = start_failed_ = false;
  executor_ = std::make_unique<SimExecutor>(world_, name);
  net_ = network_.join(host, *executor_);
}

std::vector<broker::Seams::Reactor> BrokerProcess::reactors() const {
  return {reactor_count, {*executor_, *net_}};
}

void BrokerProcess::begin_serving(const std::string& host) {
  serving_ = true;
  auto bound = net_->listen({host, kNodePort}, [this, count = 0U](auto connection) mutable {
    return broker_->accept_on(broker_->node().reactor_for(count++).index,
                              "PLAINTEXT")(std::move(connection));
  });
  if (!bound) world_.fail(Verdict::kIncorrect, bound.error().what);
}

void BrokerProcess::on_failed_start(const std::string& who, const std::string& why) {
  world_.trace("failed to start", why);
  start_failed_ = true;
  if (!may_fail_to_start && !disk.stopped()) {
    world_.fail(Verdict::kIncorrect, who + " does not start: " + why);
  }
}

void BrokerProcess::destroy_broker() {
  executor_->kill();
  net_ = nullptr;
  if (broker_) broker_->abandon();
  // Replies that wait for the controller refer to sessions, which refer to the broker.
  controller_client_ = nullptr;
  broker_ = nullptr;
  serving_ = false;
}

void BrokerProcess::crash_disk(bool power) {
  if (power) {
    disk.crash();
  } else {
    disk.kill_process();
  }
  disk.stop_at(std::nullopt);
}

void BrokerProcess::exit_soon(std::function<void()> exit) {
  world_.after({}, [this, exit = std::move(exit), alive = alive_, life = life_] {
    if (*alive && life == life_ && executor_) exit();
  });
}

}  // namespace sim
