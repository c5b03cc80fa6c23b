// Lets a limited number of tasks in at a time, in the order of their arrival. It lives on one
// executor, and outlives its passes.
#pragma once

#include <cstddef>
#include <list>
#include <memory>

#include "common/client/client.h"

namespace gateway {

class Gate {
  struct Leave {
    void operator()(Gate* gate) const { gate->leave(); }
  };

 public:
  using Pass = std::unique_ptr<Gate, Leave>;

  Gate(io::Executor& executor, std::size_t capacity) : executor_(executor), free_count_(capacity) {}

  // Returns null if `until` passes or the client is shut down first.
  io::Task<Pass> enter(client::Client& kafka, base::Instant until) {
    if (free_count_ > 0) {
      --free_count_;
      co_return Pass(this);
    }
    Waiter waiter;
    const auto place = waiters_.insert(waiters_.end(), &waiter);
    while (!waiter.is_admitted && kafka.now() < until &&
           co_await kafka.wait(waiter.signal, until)) {
    }
    if (!waiter.is_admitted) waiters_.erase(place);
    co_return Pass(waiter.is_admitted ? this : nullptr);
  }

 private:
  struct Waiter {
    std::shared_ptr<client::Signal> signal = std::make_shared<client::Signal>();
    bool is_admitted = false;
  };

  // The next task resumes from the executor's loop, so a long queue does not nest on the stack.
  void leave() {
    if (waiters_.empty()) {
      ++free_count_;
      return;
    }
    waiters_.front()->is_admitted = true;
    executor_.post([signal = waiters_.front()->signal] { signal->notify(); });
    waiters_.pop_front();
  }

  io::Executor& executor_;
  std::size_t free_count_;
  std::list<Waiter*> waiters_;
};

}  // namespace gateway
