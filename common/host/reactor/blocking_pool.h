// Threads for what blocks: fsync, cold reads, deletes. Shared by the reactors of a process. They
// start when first needed and stay. A full queue runs the work on the caller's thread: the reactor
// slows down instead of memory growing. Costs of a hop: docs/decisions/0003-reactor.md.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <thread>
#include <vector>

#include "common/base/diag.h"
#include "common/base/mutex.h"
#include "common/io/executor.h"

namespace host {

class BlockingPool {
 public:
  struct Options {
    std::size_t threads_max = 4;
    std::size_t queued_max = 4096;
    // A thread stays on the CPU that last gave it work, as long as that work is short: waking a
    // thread on one's own CPU takes a few microseconds, on an idle other one tens.
    bool follow_caller = true;
    // The threads get their fair share of the CPUs, but do not preempt others when they wake.
    bool is_batch = false;
    base::Diag* diag = nullptr;  // is told when the system gives no more threads
  };
  BlockingPool() : BlockingPool(Options{}) {}
  explicit BlockingPool(Options options);
  ~BlockingPool();  // stop()

  // Runs `work` on one of the threads. Any thread.
  void run(io::Executor::Work work);
  // Finishes what runs, drops what only waits, joins. run() afterwards drops its work.
  void stop();
  std::size_t thread_count() const;

  // Threads that there are already stay.
  void allow_threads(std::size_t most) { threads_max_ = most; }

 private:
  struct Item {
    io::Executor::Work work;
    int cpu;  // where it was given
  };
  class Place;
  void serve();
  bool add_thread() MOLDAU_REQUIRES(mutex_);

  const Options options_;
  std::atomic<std::size_t> threads_max_{options_.threads_max};
  mutable base::Mutex mutex_;
  base::Condition wake_;
  std::deque<Item> queue_ MOLDAU_GUARDED_BY(mutex_);
  std::vector<std::thread> threads_ MOLDAU_GUARDED_BY(mutex_);
  std::size_t idle_ MOLDAU_GUARDED_BY(mutex_) = 0;
  bool stopping_ MOLDAU_GUARDED_BY(mutex_) = false;
  bool told_lack_ MOLDAU_GUARDED_BY(mutex_) = false;
};

}  // namespace host
