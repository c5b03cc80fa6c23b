#include "common/io/task_scope.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "tests/sim/sim_executor.h"

namespace io {
namespace {

using namespace std::chrono_literals;

class ScopedTasks : public ::testing::Test {
 protected:
  // The use count of `token` tells how many frames still exist.
  Task<> note_after(base::Duration span, std::string note,
                    [[maybe_unused]] std::shared_ptr<void> held) {
    co_await pause_for(executor, span);
    notes += note;
  }
  Task<> note_after_children() {
    TaskScope children;
    children.spawn(note_after(2s, "b", token));
    children.spawn(note_after(1s, "a", token));
    co_await children.join();
    notes += "c";
  }
  Task<> note_answer() {
    const auto text = co_await wait_for<std::string>([&](auto done) { answer = std::move(done); });
    notes += text;
  }
  Task<> note_count() {
    const int count = co_await run_blocking(executor, [held = token] { return ++*held; });
    notes += std::to_string(count);
  }
  Task<> note_without_waiting() {
    co_await wait_for<void>([](auto done) { done(); });
    co_await TaskScope().join();
    notes += "a";
  }
  Task<> note_after_join() {
    co_await scope->join();
    notes += "j";
  }

  sim::World world{1};
  sim::SimExecutor executor{world, "home"};
  std::string notes;
  std::move_only_function<void(std::string)> answer;
  const std::shared_ptr<int> token = std::make_shared<int>(0);
  std::shared_ptr<TaskScope> scope = std::make_shared<TaskScope>();
};

// Goal: each kind of wait delivers its result, and a finished task frees its frames.
TEST_F(ScopedTasks, RunToTheirEnd) {
  scope->spawn(note_after_children());
  scope->spawn(note_count());
  scope->spawn(note_answer());
  world.run_for(1500ms);
  answer("x");
  world.run_for(1s);
  EXPECT_EQ(notes, "1axbc");
  EXPECT_EQ(token.use_count(), 1);
}

// Goal: a task whose waits are over at once ends within spawn().
TEST_F(ScopedTasks, MayEndAtOnce) {
  scope->spawn(note_without_waiting());
  spawn(note_after_join());
  EXPECT_EQ(notes, "aj");
}

// Goal: cancelling frees the frames and timers of tasks and their children, and ends a join.
TEST_F(ScopedTasks, EndWhereTheyWait) {
  scope->spawn(note_after_children());
  spawn(note_after_join());
  world.run_for(1500ms);
  scope->cancel();
  scope->spawn(note_without_waiting());
  EXPECT_EQ(token.use_count(), 1);
  EXPECT_EQ(executor.timers().size(), 0U);
  world.run_for(5s);
  EXPECT_EQ(notes, "aj");
}

// Goal: an answer and blocking work may outlive the task that waited for them.
TEST_F(ScopedTasks, IgnoreLateResults) {
  scope->spawn(note_answer());
  scope->spawn(note_count());
  scope = nullptr;
  answer("x");
  world.run_for(1s);
  EXPECT_EQ(notes, "");
  EXPECT_EQ(*token, 1);
}

// Goal: a task is not resumed if its scope goes between its timer and its turn.
TEST_F(ScopedTasks, IgnoreAPauseThatHasJustEnded) {
  scope->spawn(note_after(1s, "a", token));
  base::Timer end([this] { scope = nullptr; });
  executor.timers().set(end, executor.now() + 1s);
  world.run_for(2s);
  EXPECT_EQ(notes, "");
}

// Goal: a guarded callback may destroy its scope, and the later ones then do nothing.
TEST_F(ScopedTasks, CallbacksEndWithTheScope) {
  scope->spawn(note_after(1s, "c", token));
  executor.post(scope->guard([this] {
    scope = nullptr;
    notes += "a";
  }));
  executor.post(scope->guard([this] { notes += "b"; }));
  world.run_for(2s);
  EXPECT_EQ(notes, "a");
}

// Goal: an argument of a task may be the last owner of its scope.
TEST_F(ScopedTasks, MayHoldTheirOwner) {
  scope->spawn(note_after(1s, "a", scope));
  const std::weak_ptr<TaskScope> weak = std::exchange(scope, nullptr);
  world.run_for(2s);
  EXPECT_EQ(notes, "a");
  EXPECT_TRUE(weak.expired());
}

}  // namespace
}  // namespace io
