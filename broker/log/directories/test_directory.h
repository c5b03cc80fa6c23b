// A test fixture with a log directory on a simulated disk, and logs in it.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/log/compaction/cleaning.h"
#include "broker/log/directories/log_directory.h"
#include "common/io/clock.h"
#include "common/io/executor.h"
#include "common/record/builder.h"
#include "tests/sim/disk/sim_disk.h"

namespace broker::test {

// This executor runs all work in order on one thread. Time moves only when the test advances it.
class TurnExecutor final : public io::Executor {
 public:
  void post(Work work) override { queue_.push_back(std::move(work)); }
  void blocking(Work work, Work done) override {
    queue_.push_back(std::move(work));
    queue_.push_back(std::move(done));
  }
  base::Instant now() const override { return now_; }
  base::TimerWheel& timers() override { return timers_; }
  bool here() const override { return true; }

  void run() {
    while (!queue_.empty()) {
      Work work = std::move(queue_.front());
      queue_.pop_front();
      work();
    }
  }
  void advance(base::Duration by) {
    for (const base::Instant end = now_ + by; now_ < end;) {
      now_ += std::min<base::Duration>(std::chrono::milliseconds(100), end - now_);
      timers_.advance(now_);
      run();
    }
  }

 private:
  std::deque<Work> queue_;
  base::TimerWheel timers_;
  base::Instant now_{};
};

struct StillClock final : io::Clock {
  base::Instant now() const override { return {}; }
  base::WallMs wall_ms() const override { return 1'000'000; }
};

class TestLog final : public CleanableLog {
 public:
  TestLog(PartitionName name, std::unique_ptr<Log> log)
      : log(std::move(log)), name_(std::move(name)) {}
  PartitionName name() const override { return name_; }
  Policy policy() override {
    return {.compacts = compacts, .delete_retention_ms = delete_retention_ms};
  }
  base::Offset stable_end() override { return log->durable_end(); }
  bool keeps_tombstones(bool /*waits_for_offline*/) override { return waits; }
  void with_log(const std::function<void(Log&)>& use) override { use(*log); }

  std::unique_ptr<Log> log;
  bool compacts = true;
  bool waits = false;
  std::int64_t delete_retention_ms = 86'400'000;

 private:
  const PartitionName name_;
};

class DirectoryTest : public ::testing::Test {
 protected:
  DirectoryTest() {
    base::Random random(1);
    auto opened = LogDirectory::open(disk, "data", "cluster", base::BrokerId(1), random, diag, {});
    EXPECT_TRUE(opened);
    directory = std::move(*opened);
  }

  // Creates a flushed log of one-record batches over three keys, with a few batches per segment.
  std::shared_ptr<TestLog> make_log(const std::string& topic, int batches) {
    LogConfig config;
    config.segment_bytes = 600;
    config.compacted = true;
    const PartitionName name{topic, 0};
    auto made = directory->create_partition(name, {1, 2}, config, 0);
    EXPECT_TRUE(made);
    auto log = std::make_shared<TestLog>(name, std::move(*made));
    add(*log, batches);
    logs.push_back(log);
    return log;
  }
  void add(TestLog& log, int batches) {
    for (int i = 0; i < batches; ++i) {
      record::BatchBuilder builder;
      const std::string key = "key-" + std::to_string(i % 3);
      builder.add(1000 + i, base::as_bytes(key), base::as_bytes(std::string(50, 'v')));
      base::Bytes batch = builder.build();
      const base::MutableBytes one(batch);
      EXPECT_TRUE(log.log->append({&one, 1}, base::LeaderEpoch(0), 0));
    }
    const FlushBatch flush = log.log->take_unflushed();
    EXPECT_TRUE(flush.sync(disk));
    log.log->mark_flushed(flush);
    if (flush.upkeep) EXPECT_TRUE(flush.upkeep->run(disk));
  }
  std::vector<std::shared_ptr<CleanableLog>> all() const { return {logs.begin(), logs.end()}; }

  sim::SimDisk disk{1};
  base::SilentDiag diag;
  StillClock clock;
  TurnExecutor executor;
  std::unique_ptr<LogDirectory> directory;
  std::vector<std::shared_ptr<TestLog>> logs;
};

}  // namespace broker::test
