// The tests of the flusher share this executor, partition and fixture.
#pragma once

#include <deque>

#include "broker/log/durability/flusher.h"
#include "broker/log/test_log.h"

namespace broker {

// Runs work when the test says so: posts in order, blocking work one piece at a time.
class StepExecutor final : public io::Executor {
 public:
  void post(Work work) override { posted.push_back(std::move(work)); }
  void blocking(Work work, Work done) override {
    workers.push_back([this, work = std::move(work), done = std::move(done)]() mutable {
      work();
      post(std::move(done));
    });
  }
  base::Instant now() const override { return now_; }
  base::TimerWheel& timers() override { return timers_; }
  bool here() const override { return true; }

  bool run_posted() {
    if (posted.empty()) return false;
    Work work = std::move(posted.front());
    posted.pop_front();
    work();
    return true;
  }
  bool run_worker() {
    if (workers.empty() || holds_workers) return false;
    Work work = std::move(workers.front());
    workers.pop_front();
    work();
    return true;
  }
  void run_all() {
    while (run_posted() || run_worker()) {
    }
  }
  void pass(base::Duration time) {
    run_all();
    now_ += time;
    timers_.advance(now_);
    run_all();
  }

  std::deque<Work> posted;
  std::deque<Work> workers;
  bool holds_workers = false;

 private:
  base::Instant now_{};
  base::TimerWheel timers_;
};

class CountingPartition final : public Flushable {
 public:
  explicit CountingPartition(Log& log) : log_(log) {}
  FlushBatch take_unflushed(const Flusher&) override {
    if (on_take) on_take();
    return log_.take_unflushed();
  }
  std::optional<FlushBatch> take_unjournaled(const Flusher&) override {
    ++journal_takes;
    return log_.take_unjournaled();
  }
  void refused(const io::IoError& why) override { flushed({}, std::unexpected(why)); }
  void flushed(const FlushBatch& batch, const io::IoResult<void>& result) override {
    ++rounds;
    last = result;
    if (result) log_.mark_flushed(batch);
  }
  std::function<void()> on_take;
  int rounds = 0;
  int journal_takes = 0;
  io::IoResult<void> last;

 private:
  Log& log_;
};

class FlusherTest : public LogTest {
 protected:
  void SetUp() override {
    open();
    partition = std::make_shared<CountingPartition>(*log);
    make_flusher({});
  }
  void TearDown() override {
    bool stopped = false;
    flusher->stop([&] { stopped = true; });
    executor.run_all();
    EXPECT_TRUE(stopped);
  }
  void make_flusher(FlusherOptions options) {
    flusher = std::make_unique<Flusher>(disk, directory, health, executor, options);
  }

  StepExecutor executor;
  std::shared_ptr<CountingPartition> partition;
  std::unique_ptr<Flusher> flusher;
};

}  // namespace broker
