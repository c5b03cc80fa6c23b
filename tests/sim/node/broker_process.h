// What the simulated machines with a broker share: a disk that outlives the process, and the start
// and end of each of the process's lives. A subclass creates the broker and its link to the
// controllers, and must end a running process in its destructor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/broker.h"
#include "tests/sim/disk/sim_disk.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/sim_rpc.h"
#include "tests/sim/world.h"

namespace sim {

inline constexpr std::uint16_t kNodePort = 9092;
inline constexpr const char* kBrokerDataDirectory = "/data";
inline constexpr const char* kBrokerLogDirectory = "/data/logs";

class BrokerProcess {
 public:
  virtual ~BrokerProcess();

  bool up() const { return executor_ != nullptr; }
  bool serving() const { return serving_; }
  // Returns whether the broker has taken a log directory offline.
  bool out_of_service() const;
  broker::Broker* broker() { return broker_.get(); }

  SimDisk disk;
  // These settings apply to the next start.
  config::GivenValues given;
  std::size_t reactor_count = 1;  // The reactors share one executor and one network.
  // Set this while the disk has faults that may fail a start.
  bool may_fail_to_start = false;

 protected:
  // `disk_name` selects the disk's random numbers.
  BrokerProcess(World& world, SimNetwork& network, SimRpc& rpc, const std::string& disk_name);

  // The disk has reached the operation of SimDisk::stop_at, so the process must crash.
  virtual void on_disk_stopped() = 0;

  // Creates the executor and the network of a new life.
  void begin_life(const std::string& name, const std::string& host);
  std::vector<broker::Seams::Reactor> reactors() const;
  // The connections go to the reactors in turn.
  void begin_serving(const std::string& host);
  // Fails the run unless the failure was expected. `who` names the process in the message.
  void on_failed_start(const std::string& who, const std::string& why);
  // Kills the executor and destroys the broker. The caller then destroys the executor.
  void destroy_broker();
  void crash_disk(bool power);
  // Runs `exit` outside the current call, unless the process has ended by then.
  void exit_soon(std::function<void()> exit);

  World& world_;
  SimNetwork& network_;
  SimRpc& rpc_;
  SimClock clock_;
  std::unique_ptr<SimExecutor> executor_;
  std::unique_ptr<io::Net> net_;
  std::unique_ptr<io::RpcClient> controller_client_;
  std::unique_ptr<broker::Broker> broker_;
  int life_ = 0;
  bool serving_ = false;
  bool stopping_ = false;
  bool start_failed_ = false;

 private:
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace sim
