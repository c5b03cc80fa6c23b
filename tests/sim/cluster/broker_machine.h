// One simulated machine with one broker of a cluster on it. start() boots the process; crash() ends
// it, with or without the power; stop() is SIGTERM.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/node/broker_process.h"
#include "tests/sim/sim_diag.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/sim_rpc.h"
#include "tests/sim/world.h"

namespace sim {

class SimBucket;
class SimObjectStore;

inline constexpr const char* kBucketPrefix = "sim/";

class BrokerMachine final : public BrokerProcess {
 public:
  BrokerMachine(World& world, SimNetwork& network, SimRpc& rpc, std::int32_t id,
                std::vector<std::int32_t> controllers, std::string rack, std::string site);
  ~BrokerMachine() override;

  void start();
  void crash(bool power);
  // SIGSTOP and SIGCONT.
  void freeze();
  void thaw();
  bool frozen() const { return executor_ && executor_->frozen(); }
  // Its disks take this long and longer for what blocks, and fail at nothing; 0: as before.
  void stall_disks(base::Duration span);
  // The machine comes back with an empty disk: after a loss of power.
  void wipe();
  // One of its two log directories cannot be read or written, until the disk's faults are cleared.
  void lose_directory(bool first);
  // Its wall clock jumps: so far ahead of the world's from now on.
  void skew(base::WallMs ahead) { clock_.wall_offset = ahead; }
  // As SIGTERM: leaders are moved away first.
  void stop();
  // The same, but also while the broker is still starting.
  void interrupt();

  // Gives its next processes this bucket, with intervals and graces of a few seconds at most. The
  // bucket must outlive the machine. Values in `given` that are set later replace these.
  void use_bucket(SimBucket& bucket);

  // Its life, and what ran in it so far: equal ones, and nothing has happened in its process.
  std::pair<int, std::uint64_t> progress() const {
    return {life_, executor_ ? executor_->ran() : 0};
  }

  bool stopping() const { return stopping_; }
  // The process is there but must be restarted: it could not start, or its disk failed.
  bool broken() const;

  const std::string& host() const { return host_; }
  std::int32_t id() const { return id_; }

  // Of its next process.
  std::int16_t level_max = base::kLevelMax;
  std::int32_t coordinator_partitions = 2;
  std::string place = "first";  // A change says that its disk was attached to another machine.

 private:
  void on_disk_stopped() override { crash(true); }
  void forget();

  const std::int32_t id_;
  const std::vector<std::int32_t> controllers_;
  const std::string site_;
  const std::string host_;
  const std::string rack_;  // empty: none

  SimDiag diag_;
  SimBucket* bucket_ = nullptr;
  std::unique_ptr<SimObjectStore> store_;
};

}  // namespace sim
