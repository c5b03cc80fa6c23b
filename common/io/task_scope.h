// Ties tasks and callbacks to the life of their owner. When a scope is cancelled or destroyed, it
// destroys its tasks where they wait, and its guarded callbacks do nothing any more. Both may
// therefore use `this` without a check. The owner declares the scope as its last member, and uses
// it on one executor. docs/decisions/0002-task-type.md has the reasons.
//
// A task of a scope has to keep two rules:
//   - It waits only where its frame may be destroyed: in the functions below, in those of
//     object_store.h, or in a client::Client. A bare Callback would resume the destroyed frame.
//   - Nothing that it calls cancels or destroys its scope. It posts a guarded callback for that.
#pragma once

#include <coroutine>
#include <list>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "common/base/time.h"
#include "common/io/executor.h"
#include "common/io/task.h"

namespace io {

class TaskScope {
 public:
  TaskScope() = default;
  ~TaskScope() { cancel(); }
  TaskScope(const TaskScope&) = delete;
  TaskScope& operator=(const TaskScope&) = delete;

  // Runs the task until its first wait. A cancelled scope drops it instead.
  void spawn(Task<void> task);
  // Waits until the scope has no tasks. One task at a time may do so, and may then destroy it.
  Task<void> join();

  // Returns a function that calls `callback` unless the scope is cancelled. Any thread may copy or
  // drop it, but only the owner's may call it. The callback may destroy the scope.
  template <class Function>
  auto guard(Function callback) const {
    return [is_cancelled = is_cancelled_,
            callback = std::move(callback)]<class... Values>(Values&&... values) mutable -> void {
      if (!*is_cancelled) callback(std::forward<Values>(values)...);
    };
  }

  // Destroys the tasks, the newest first, before it returns. It needs no running executor.
  void cancel();
  bool is_cancelled() const { return *is_cancelled_; }

 private:
  struct Root;
  using Frames = std::list<std::coroutine_handle<>>;

  Root run(Task<void> task, Frames::iterator place);
  void end_join();

  const std::shared_ptr<bool> is_cancelled_ = std::make_shared<bool>(false);
  Frames frames_;
  Executor::Work joined_;
};

// Gives `start` a callback, and returns the value with which that is called. The call comes at most
// once, on the task's executor, and is ignored if the task has been destroyed.
template <class T, class Start>
Task<T> wait_for(Start start) {
  const TaskScope frame;
  if constexpr (std::is_void_v<T>) {
    co_await Callback<bool>([&](Callback<bool>::Resume resume) {
      start(frame.guard([resume = std::move(resume)]() mutable { resume(true); }));
    });
  } else {
    co_return co_await Callback<T>(
        [&](Callback<T>::Resume resume) { start(frame.guard(std::move(resume))); });
  }
}

// The task goes on in a turn of its own, even if the time has already passed.
Task<void> pause_until(Executor& executor, base::Instant time);
inline Task<void> pause_for(Executor& executor, base::Duration span) {
  return pause_until(executor, executor.now() + span);
}

// Returns the result of `work`, which runs on another thread. It runs to its end even if the task
// is destroyed, so it must own everything that it uses.
template <class Work, class Result = std::invoke_result_t<Work&>>
Task<Result> run_blocking(Executor& executor, Work work) {
  const auto result = std::make_shared<std::optional<Result>>();
  co_await wait_for<void>([&](Executor::Work done) {
    executor.blocking([result, work = std::move(work)]() mutable { result->emplace(work()); },
                      std::move(done));
  });
  co_return std::move(**result);
}

}  // namespace io
