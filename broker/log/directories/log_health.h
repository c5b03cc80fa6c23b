// Whether a log directory may still be written. The first failed write (except for a full disk) or
// sync puts it out of service for good: what the medium holds is then unknown, and only a restart,
// with its recovery, finds out. A full disk passes, and is told apart: full(). Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <vector>

#include "common/base/mutex.h"
#include "common/io/error.h"

namespace io {
class ReserveDisk;
}

namespace broker {

class LogHealth {
 public:
  bool failed() const { return failed_.load(std::memory_order_acquire); }
  // The first failure; nothing while healthy.
  std::optional<io::IoError> reason() const;
  // Only the first call counts; it runs the listeners, on the caller's thread.
  void fail(const io::IoError& error);
  // To be told once. Register before the logs are in use. Must not block or take a lock that a
  // caller of Log or Flusher may hold: post to an executor.
  void on_failure(std::function<void(const io::IoError&)> listener);

  // A write found no space, and it is not known yet that there is some.
  bool full() const { return full_.load(std::memory_order_acquire); }
  void note_full();
  void note_space() { full_.store(false, std::memory_order_release); }
  // To be told each time that it becomes full; otherwise as on_failure().
  void on_full(std::function<void()> listener);

  // The directory has a reserve, which outlives this. Call it before the logs are in use.
  void protect(io::ReserveDisk& reserve) { reserve_ = &reserve; }
  // Records and new partitions would use up the space that the reserve releases.
  bool refuses_growth() const { return reserve_ != nullptr && full(); }
  // Runs a write that a full disk must not stop: ReserveDisk::with_reserve(). Blocks.
  io::IoResult<void> with_reserve(const std::function<io::IoResult<void>()>& work);

 private:
  io::ReserveDisk* reserve_ = nullptr;
  std::atomic<bool> failed_{false};
  std::atomic<bool> full_{false};
  mutable base::Mutex mutex_;
  std::optional<io::IoError> reason_ MOLDAU_GUARDED_BY(mutex_);
  std::vector<std::function<void(const io::IoError&)>> listeners_ MOLDAU_GUARDED_BY(mutex_);
  std::vector<std::function<void()>> full_listeners_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker
