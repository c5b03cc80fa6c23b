// Seam: where code runs. One Executor is one thread (a reactor) in production, and the one event
// loop in the simulator. Everything that is not said to be thread-safe is called on it only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "common/base/bytes.h"
#include "common/base/time.h"
#include "common/base/timer_wheel.h"
#include "common/io/error.h"

namespace io {

class File;

class Executor {
 public:
  using Work = std::move_only_function<void()>;
  virtual ~Executor() = default;

  // Runs `work` on this executor's thread later, in order of posting. Any thread.
  virtual void post(Work work) = 0;
  // Runs `work` (which may block: fsync, cold read, delete) away from this thread, then `done` on
  // it. `work` must touch nothing that the reactor also touches without a lock. Any thread.
  virtual void blocking(Work work, Work done) = 0;
  // Does what File::write_through() does without blocking this thread, and then calls `done` on it.
  // An executor may hand the write to the kernel instead of another thread. This thread only.
  using Written = std::move_only_function<void(IoResult<void>)>;
  virtual void write_through(std::shared_ptr<File> file, base::Bytes blocks, std::uint64_t position,
                             Written done);
  // Returns the executor of the calling thread if it has one, and otherwise this one. Work that may
  // run anywhere is posted there, which wakes no other thread. Any thread.
  virtual Executor& nearest() { return *this; }
  // The instant at which the current turn began: stands still within a turn. This thread only.
  virtual base::Instant now() const = 0;
  // This thread only.
  virtual base::TimerWheel& timers() = 0;
  // True on this executor's own thread.
  virtual bool here() const = 0;
};

}  // namespace io
