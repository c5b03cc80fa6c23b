// Defines a mutex that the compiler checks (-Wthread-safety). Members name their mutex with
// MOLDAU_GUARDED_BY, and functions name what their caller must hold with MOLDAU_REQUIRES. Only
// nodes and shells have locks.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>

#define MOLDAU_GUARDED_BY(mutex) __attribute__((guarded_by(mutex)))
#define MOLDAU_REQUIRES(...) __attribute__((requires_capability(__VA_ARGS__)))
#define MOLDAU_EXCLUDES(...) __attribute__((locks_excluded(__VA_ARGS__)))
// This is for the few places that no annotation can describe. Each needs a comment that says why it
// is correct.
#define MOLDAU_UNCHECKED_LOCKS __attribute__((no_thread_safety_analysis))

namespace base {

// The simulator has one thread. It uses this hook to run other work just before a Lock is taken.
class LockWatcher {
 public:
  virtual ~LockWatcher() = default;
  virtual void before_lock() = 0;
  virtual void after_lock() = 0;
};
inline LockWatcher* lock_watcher = nullptr;  // is null outside the simulator

class __attribute__((capability("mutex"))) Mutex {
 public:
  void lock() __attribute__((acquire_capability())) { mutex_.lock(); }
  void unlock() __attribute__((release_capability())) { mutex_.unlock(); }

 private:
  friend class Lock;
  std::mutex mutex_;
};

// Holds a mutex until it is destroyed.
class __attribute__((scoped_lockable)) Lock {
 public:
  explicit Lock(Mutex& mutex) __attribute__((acquire_capability(mutex)))
      : lock_(mutex.mutex_, std::defer_lock) {
    if (lock_watcher != nullptr) [[unlikely]]
      lock_watcher->before_lock();
    lock_.lock();
  }
  ~Lock() __attribute__((release_capability())) {
    if (lock_watcher != nullptr) [[unlikely]]
      lock_watcher->after_lock();
  }
  Lock(const Lock&) = delete;
  Lock& operator=(const Lock&) = delete;

  // These release the mutex temporarily and take it again.
  void unlock() __attribute__((release_capability())) { lock_.unlock(); }
  void lock() __attribute__((acquire_capability())) { lock_.lock(); }

 private:
  friend class Condition;
  std::unique_lock<std::mutex> lock_;
};

// Waits with a Lock until another thread has made something true.
class Condition {
 public:
  void wait(Lock& lock) { condition_.wait(lock.lock_); }
  template <class Done>
  void wait(Lock& lock, Done done) {
    condition_.wait(lock.lock_, done);
  }
  // Returns false if the timeout passes first.
  template <class Done>
  bool wait_for(Lock& lock, std::chrono::nanoseconds patience, Done done) {
    return condition_.wait_for(lock.lock_, patience, done);
  }
  void notify_one() { condition_.notify_one(); }
  void notify_all() { condition_.notify_all(); }

 private:
  std::condition_variable condition_;
};

}  // namespace base
