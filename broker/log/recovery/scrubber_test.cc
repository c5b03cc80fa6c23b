#include "broker/log/recovery/scrubber.h"

#include <gtest/gtest.h>

#include "broker/log/directories/test_directory.h"

namespace broker {
namespace {

class ScrubberTest : public test::DirectoryTest {
 protected:
  void start() {
    scrubber = std::make_unique<Scrubber>(
        *directory, executor, base::Random(1), [this] { return all(); },
        [this](const PartitionName& name) -> std::shared_ptr<CleanableLog> {
          for (const auto& log : logs) {
            if (log->name() == name) return log;
          }
          return nullptr;
        },
        [this](const PartitionName& name, const SegmentFacts&, const std::string& why) {
          found.emplace_back(name.topic, why);
        },
        Scrubber::Options{.every = std::chrono::seconds(100), .step_bytes = 1000});
    scrubber->start();
  }
  std::uint64_t closed_bytes() const {
    std::uint64_t bytes = 0;
    for (const auto& log : logs) {
      for (const auto& facts : log->log->compaction_view(false)->facts) bytes += facts.size;
    }
    return bytes;
  }

  std::vector<std::pair<std::string, std::string>> found;
  std::unique_ptr<Scrubber> scrubber;
};

// Goal: everything is read once in the time that it has, not sooner, and again after that; nothing
// is found where nothing is wrong. Method: bytes read after one pass and after two.
TEST_F(ScrubberTest, ReadsAllInItsTime) {
  make_log("a", 40);
  make_log("b", 60);
  start();
  const std::uint64_t all = closed_bytes();
  executor.advance(std::chrono::seconds(150));
  EXPECT_LT(scrubber->stats().bytes_read, all);
  executor.advance(std::chrono::seconds(60));
  EXPECT_GE(scrubber->stats().bytes_read, all);
  EXPECT_LE(scrubber->stats().bytes_read, all + all / 5);
  executor.advance(std::chrono::seconds(100));
  EXPECT_GE(scrubber->stats().bytes_read, 2 * all);
  EXPECT_EQ(scrubber->stats().damaged, 0u);
  EXPECT_TRUE(found.empty());
}

// Goal: a flipped bit is told with its place, and the other logs are read all the same.
TEST_F(ScrubberTest, FindsFlippedBit) {
  make_log("bad", 40);
  make_log("good", 40);
  disk.flip_bit("data/bad-0/00000000000000000000.log", 100, 3);
  start();
  executor.advance(std::chrono::seconds(210));
  ASSERT_GE(found.size(), 1u);  // once in each pass
  EXPECT_EQ(found[0].first, "bad");
  EXPECT_EQ(
      found[0].second,
      "data/bad-0/00000000000000000000.log: at 0: the checksum of the batch at offset 0 is wrong");
  EXPECT_EQ(scrubber->stats().damaged, found.size());
  EXPECT_GE(scrubber->stats().bytes_read, closed_bytes() / 2);
}

// Goal: damage that stays does not hide the segments behind it.
TEST_F(ScrubberTest, GoesOnBehindADamagedSegment) {
  const auto log = make_log("bad", 40);
  const auto view = log->log->compaction_view(false);
  disk.flip_bit(view->segments[0]->path(".log"), 100, 3);
  disk.flip_bit(view->segments[2]->path(".log"), 100, 3);
  start();
  executor.advance(std::chrono::seconds(210));
  ASSERT_GE(found.size(), 2u);
  EXPECT_TRUE(found[1].second.starts_with(view->segments[2]->path(".log"))) << found[1].second;
}

// Goal: what was removed or cut meanwhile is no damage. Method: a segment's file goes away before
// it is read.
TEST_F(ScrubberTest, LeavesAloneWhatIsGone) {
  const auto log = make_log("cut", 40);
  disk.flip_bit("data/cut-0/00000000000000000000.log", 100, 3);
  start();
  log->log->stop_compaction();  // as when its partition is deleted
  executor.advance(std::chrono::seconds(210));
  EXPECT_TRUE(found.empty());
}

// Goal: a log that grows faster than it is read does not keep a pass from ending. Method: it gets
// longer between any two steps; damage behind what was read comes to light.
TEST_F(ScrubberTest, EndsThoughLogsGrow) {
  const auto log = make_log("busy", 40);
  start();
  executor.advance(std::chrono::seconds(110));
  disk.flip_bit("data/busy-0/00000000000000000000.log", 100, 3);
  for (int i = 0; i < 50 && found.empty(); ++i) {
    add(*log, 40);
    executor.advance(std::chrono::seconds(10));
  }
  EXPECT_EQ(found.size(), 1u);
}

// Goal: a log that is deleted in the middle of a pass is let go at once. Method: who else holds it.
TEST_F(ScrubberTest, HoldsNoLogBetweenSteps) {
  const std::weak_ptr<test::TestLog> log = make_log("deleted", 40);
  start();
  executor.advance(std::chrono::seconds(150));
  EXPECT_GT(scrubber->stats().bytes_read, 0u);
  logs.clear();
  EXPECT_TRUE(log.expired());
  executor.advance(std::chrono::seconds(300));
  EXPECT_TRUE(found.empty());
}

// Goal: it ends when it is told to, and then reads nothing.
TEST_F(ScrubberTest, Stops) {
  make_log("a", 40);
  start();
  bool stopped = false;
  scrubber->stop([&] { stopped = true; });
  executor.run();
  EXPECT_TRUE(stopped);
  executor.advance(std::chrono::seconds(300));
  EXPECT_EQ(scrubber->stats().bytes_read, 0u);
}

// Goal: a flipped bit is found in the two fields that no checksum covers.
TEST_F(ScrubberTest, FindsFlippedOffsetAndEpoch) {
  make_log("epoch", 40);
  make_log("offset", 40);
  disk.flip_bit("data/epoch-0/00000000000000000000.log", 15, 2);
  disk.flip_bit("data/offset-0/00000000000000000000.log", 6, 0);
  start();
  executor.advance(std::chrono::seconds(210));
  std::map<std::string, std::string> said(found.begin(), found.end());
  EXPECT_TRUE(said["epoch"].ends_with("at 0: the batch at offset 0 has a wrong leader epoch"))
      << said["epoch"];
  EXPECT_TRUE(said["offset"].ends_with("at 0: the batch at offset 256 is out of order"))
      << said["offset"];
}

}  // namespace
}  // namespace broker
