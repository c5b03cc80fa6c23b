// io::Executor in the world: one process of the simulation. Posted work is an event at the same
// instant, behind what is there; blocking work takes a while of virtual time. kill() is kill -9:
// what was posted never runs. There is one thread, so here() is always true.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/base/timer_wheel.h"
#include "common/io/executor.h"
#include "tests/sim/world.h"

namespace sim {

class SimExecutor;

// While it lives, blocking work may happen in the middle of an event of its process, as another
// thread's does: wherever that event is about to take a lock and holds none.
class Interleaving final : private base::LockWatcher {
 public:
  explicit Interleaving(World& world);
  ~Interleaving() override;
  std::uint64_t switches() const { return switches_; }

 private:
  friend class SimExecutor;
  static Interleaving* active() { return static_cast<Interleaving*>(base::lock_watcher); }
  void before_lock() override;
  void after_lock() override { --held_; }

  base::Random random_;
  SimExecutor* running_ = nullptr;  // whose event this is; null within blocking work
  int held_ = 0;
  std::uint64_t switches_ = 0;
};

class SimExecutor final : public io::Executor, private Actor {
 public:
  SimExecutor(World& world, std::string_view name);
  ~SimExecutor() override;
  SimExecutor(const SimExecutor&) = delete;
  SimExecutor& operator=(const SimExecutor&) = delete;

  void post(Work work) override;
  void blocking(Work work, Work done) override;
  base::Instant now() const override { return world_.now(); }
  base::TimerWheel& timers() override {
    touch();
    return timers_;
  }
  bool here() const override { return true; }

  // As post(), at that time: what the network brings.
  void at(base::Instant when, Work work);
  // Whether what comes now is done now: neither killed nor frozen.
  bool runs() const { return !killed_ && !frozen_; }
  // How often anything ran here: as long as it stays, nothing has changed in this process.
  std::uint64_t ran() const { return ran_; }
  // Its name in the world, which outlives it.
  World::ActorId id() const { return id_; }

  // Drops all that waits, and everything that is posted from now on. Destroy what lives on this
  // executor between kill() and the destruction of the executor.
  void kill();
  bool killed() const { return killed_; }
  // SIGSTOP: nothing runs until thaw(); what comes due meanwhile runs then, in its order.
  void freeze() { frozen_ = true; }
  void thaw();
  bool frozen() const { return frozen_; }

  // How long blocking work takes.
  static constexpr base::Duration kBlockingMin = std::chrono::microseconds(50);
  static constexpr base::Duration kBlockingMax = std::chrono::milliseconds(3);
  base::Duration blocking_min = kBlockingMin;
  base::Duration blocking_max = kBlockingMax;
  // A disk that hangs: from now on blocking work takes this long, up to twice; 0: as before.
  void stall_blocking(base::Duration span) {
    blocking_min = std::max(span, kBlockingMin);
    blocking_max = std::max(2 * span, kBlockingMax);
  }

 private:
  friend class Interleaving;
  static constexpr std::uint32_t kTurn = UINT32_MAX;  // of the timers; else a place in waiting_

  void run(std::uint32_t what) override;
  void settle() override;
  void turn();
  void run_event(std::uint32_t what);
  void run_blocking(std::uint64_t number);
  // A timer may have been set: the next turn is looked for after this event.
  void touch() {
    if (!std::exchange(touched_, true)) world_.settle_soon(id_);
  }

  World& world_;
  const World::ActorId id_;
  base::Random random_;
  base::TimerWheel timers_;
  std::vector<Work> waiting_;
  std::map<std::uint64_t, Work> blocked_;  // under Interleaving: blocking work that has not run
  std::uint64_t last_blocked_ = 0;
  std::vector<std::uint32_t> free_;  // places in waiting_
  std::optional<base::Instant> armed_;
  std::uint64_t ran_ = 0;
  bool touched_ = false;
  bool killed_ = false;
  bool frozen_ = false;
  std::vector<std::uint32_t> due_;  // while frozen
};

}  // namespace sim
