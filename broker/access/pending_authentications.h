// Limits the number, the memory and the password checks of connections that have not authenticated.
#pragma once

#include <deque>
#include <functional>
#include <list>

#include "common/base/mutex.h"
#include "common/io/executor.h"

namespace broker {

// Each reactor has one. When it is full, the oldest connection is evicted, so idle connections
// cannot keep new clients out.
class PendingAuthentications {
 public:
  // A connection that holds no more than this is bounded only by the number of connections.
  static constexpr std::size_t kUncountedBytes = 16 << 10;
  // All connections that hold more share this limit.
  static constexpr std::size_t kBytesMax = 8 << 20;

  struct Entry {
    std::function<void()> evict;  // It must call remove().
    std::size_t bytes = 0;
  };
  using Place = std::list<Entry>::iterator;

  explicit PendingAuthentications(std::size_t entries_max) : entries_max_(entries_max) {}
  Place add(std::function<void()> evict);
  void remove(Place place);
  // Returns false if there is no room for that many bytes.
  bool hold(Place place, std::size_t bytes);

 private:
  std::size_t entries_max_;
  std::size_t bytes_ = 0;
  std::list<Entry> entries_;
};

// Runs only a few password checks at a time, because disk syncs need the same threads. Any thread
// may use it.
class PasswordChecks {
 public:
  // Works like Executor::blocking. If too many checks wait, it drops both functions and returns
  // false.
  bool run(io::Executor& executor, io::Executor::Work work, io::Executor::Work done);

 private:
  static constexpr int kRunningMax = 2;
  static constexpr std::size_t kWaitingMax = 2048;  // That is a few seconds of work.
  struct Check {
    io::Executor* executor = nullptr;
    io::Executor::Work work;
    io::Executor::Work done;
  };
  void start_next(int finished_count);

  base::Mutex mutex_;
  int running_ MOLDAU_GUARDED_BY(mutex_) = 0;
  std::deque<Check> waiting_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker
