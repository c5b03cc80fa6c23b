// What those may take who have not logged in: places, memory, and threads for their passwords.
#pragma once

#include <deque>
#include <functional>
#include <list>

#include "common/base/mutex.h"
#include "common/io/executor.h"

namespace broker {

// Of one reactor. The oldest gives way, so that who holds places keeps nobody out.
class PendingLogins {
 public:
  // Up to here, what a connection holds is bounded by their number.
  static constexpr std::size_t kFreeBytes = 16 << 10;
  // Of all that hold more.
  static constexpr std::size_t kBytesMax = 8 << 20;

  struct Entry {
    std::function<void()> give_way;  // calls remove()
    std::size_t bytes = 0;
  };
  using Place = std::list<Entry>::iterator;

  explicit PendingLogins(std::size_t most) : most_(most) {}
  Place add(std::function<void()> give_way);
  void remove(Place place);
  // False when there is no room for so much.
  bool hold(Place place, std::size_t bytes);

 private:
  std::size_t most_;
  std::size_t bytes_ = 0;
  std::list<Entry> entries_;
};

// Runs few at a time: syncs need the same threads. Any thread.
class PasswordChecks {
 public:
  // As Executor::blocking. False when too many wait: both are dropped.
  bool run(io::Executor& executor, io::Executor::Work work, io::Executor::Work done);

 private:
  static constexpr int kRunningMax = 2;
  static constexpr std::size_t kWaitingMax = 2048;  // some seconds of work
  struct Check {
    io::Executor* executor = nullptr;
    io::Executor::Work work;
    io::Executor::Work done;
  };
  void go_on(int ended);

  base::Mutex mutex_;
  int running_ MOLDAU_GUARDED_BY(mutex_) = 0;
  std::deque<Check> waiting_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker
