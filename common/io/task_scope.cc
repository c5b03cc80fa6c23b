#include "common/io/task_scope.h"

#include <exception>

#include "common/base/check.h"
#include "common/base/timer_wheel.h"

namespace io {

// The outermost frame of a task. It owns the others, and frees itself when the task ends.
struct TaskScope::Root {
  struct promise_type {
    Root get_return_object() { return {std::coroutine_handle<promise_type>::from_promise(*this)}; }
    std::suspend_always initial_suspend() noexcept { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() noexcept { std::terminate(); }
  };
  std::coroutine_handle<> frame;
};

void TaskScope::spawn(Task<void> task) {
  if (is_cancelled()) return;
  const auto place = frames_.emplace(frames_.end());
  const std::coroutine_handle<> frame = *place = run(std::move(task), place).frame;
  frame.resume();
}

// The task's arguments are destroyed last, so they may hold the last reference to the owner.
TaskScope::Root TaskScope::run(Task<void> task, Frames::iterator place) {
  co_await std::move(task);
  frames_.erase(place);
  if (frames_.empty()) end_join();
}

Task<void> TaskScope::join() {
  if (frames_.empty()) co_return;
  CHECK(joined_ == nullptr);
  co_await wait_for<void>([this](Executor::Work done) { joined_ = std::move(done); });
}

void TaskScope::end_join() {
  if (joined_ != nullptr) std::exchange(joined_, nullptr)();
}

void TaskScope::cancel() {
  // An owner that has stopped may be destroyed on another thread, which must not write the flag.
  if (is_cancelled()) return;
  *is_cancelled_ = true;
  while (!frames_.empty()) {
    const std::coroutine_handle<> frame = frames_.back();
    frames_.pop_back();
    frame.destroy();
  }
  end_join();
}

Task<void> pause_until(Executor& executor, base::Instant time) {
  Executor::Work wake;
  base::Timer timer([&] { executor.post(std::move(wake)); });
  executor.timers().set(timer, time);
  co_await wait_for<void>([&](Executor::Work done) { wake = std::move(done); });
}

}  // namespace io
