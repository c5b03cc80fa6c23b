#include "broker/log/compaction/cleaner.h"

#include <gtest/gtest.h>

#include "broker/log/directories/test_directory.h"
#include "broker/log/segments/batch_scanner.h"

namespace broker {
namespace {

using test::TestLog;

class CleanerTest : public test::DirectoryTest {
 protected:
  void start(Cleaner::Options options = {}) {
    cleaner = std::make_unique<Cleaner>(
        *directory, disk, clock, diag, executor, base::Random(1), [this] { return all(); },
        options);
    cleaner->start();
  }
  std::string checkpoint() {
    return disk.read_file("data/cleaner-offset-checkpoint").value_or("missing");
  }

  std::unique_ptr<Cleaner> cleaner;
};

// Goal: compacted topics are compacted after the backoff, others never, and how far is written in
// Kafka's format. Method: one log of each kind; sizes, checkpoint and counts after one backoff.
TEST_F(CleanerTest, CompactsWhatIsDirty) {
  const auto yes = make_log("yes", 40);
  const auto no = make_log("no", 40);
  no->compacts = false;
  const std::uint64_t before = no->log->size_bytes();
  ASSERT_EQ(yes->log->size_bytes(), before);
  start();
  executor.advance(std::chrono::seconds(14));
  EXPECT_EQ(yes->log->size_bytes(), before);
  executor.advance(std::chrono::seconds(2));
  EXPECT_LT(yes->log->size_bytes(), before / 2);
  EXPECT_EQ(no->log->size_bytes(), before);
  const auto view = yes->log->compaction_view(false);
  ASSERT_TRUE(view);
  EXPECT_EQ(checkpoint(), "0\n1\nyes 0 " + std::to_string(view->facts.back().end.value()) + "\n");
  EXPECT_EQ(cleaner->stats().rounds, 1u);
  EXPECT_EQ(cleaner->stats().running, 0u);
  // Nothing is dirty now: nothing happens.
  executor.advance(std::chrono::seconds(60));
  EXPECT_EQ(cleaner->stats().rounds, 1u);
  EXPECT_EQ(cleaner->stats().dirty_ratio_max, 0.0);
}

// Goal: expired tombstones are counted while a replica needs them, and then go without new writes.
TEST_F(CleanerTest, FreesHeldTombstonesWhenTheWaitEnds) {
  const auto held = make_log("t", 0);
  held->waits = true;
  held->delete_retention_ms = 0;
  for (int i = 0; i < 40; ++i) {
    record::BatchBuilder builder;
    builder.add(1000, base::as_bytes(std::to_string(i)), std::nullopt);
    base::Bytes bytes = builder.build();
    const base::MutableBytes batch = bytes;
    ASSERT_TRUE(held->log->append({&batch, 1}, base::LeaderEpoch(0), 0));
  }
  start();
  for (int round = 0; round < 2; ++round) {
    add(*held, 60);
    executor.advance(std::chrono::seconds(16));
  }
  const std::uint64_t size = held->log->size_bytes();
  EXPECT_GT(cleaner->stats().bytes_held, size / 2);
  held->waits = false;
  executor.advance(std::chrono::seconds(60));
  EXPECT_LT(held->log->size_bytes(), size / 2);
  EXPECT_EQ(cleaner->stats().bytes_held, 0U);
  EXPECT_EQ(cleaner->stats().rounds, 3U);
}

// Goal: a copy of a compacted log can tell where an epoch began, or it would let a former leader
// keep uncommitted records. Method: all records of the new epoch have one key.
TEST_F(CleanerTest, KeepsTheFirstHeaderOfEachEpoch) {
  Log& log = *make_log("t", 10)->log;
  const base::Offset first = log.end_offset();
  for (int i = 0; i < 40; ++i) {
    record::BatchBuilder builder;
    builder.add(1000, base::as_bytes("key"), base::as_bytes("value"));
    base::Bytes bytes = builder.build();
    const base::MutableBytes batch = bytes;
    ASSERT_TRUE(log.append({&batch, 1}, base::LeaderEpoch(7), 1000));
  }
  const FlushBatch flush = log.take_unflushed();
  ASSERT_TRUE(flush.sync(disk));
  log.mark_flushed(flush);
  ASSERT_TRUE(flush.upkeep && flush.upkeep->run(disk));
  start();
  executor.advance(std::chrono::seconds(16));
  const auto next_batch = [&](base::Offset from) {
    return log.read({.from = from, .upper_bound = log.end_offset(), .may_block = true})
        ->base_offset;
  };
  EXPECT_EQ(next_batch(first), first);
  EXPECT_GT(next_batch(first + 1), first + 1);
}

// Goal: a batch that does not fit into memory leaves its log whole and is named, and is compacted
// in its place once it fits. Method: a record of 2 MiB between small ones, with two limits.
TEST_F(CleanerTest, WaitsForMemoryForALargeBatch) {
  const auto held = make_log("t", 10);
  const base::Offset large = held->log->end_offset();
  record::BatchBuilder builder;
  builder.add(1000, base::as_bytes("large"), base::as_bytes(std::string(2 << 20, 'x')));
  base::Bytes bytes = builder.build();
  const base::MutableBytes batch = bytes;
  const LogConfig small_segments = held->log->config();
  LogConfig large_segments = small_segments;
  large_segments.segment_bytes = 4 << 20;
  held->log->set_config(large_segments);
  ASSERT_TRUE(held->log->append({&batch, 1}, base::LeaderEpoch(0), 1000));
  held->log->set_config(small_segments);
  add(*held, 40);
  const std::uint64_t before = held->log->size_bytes();
  start({.batch_bytes_max = 1 << 20});
  executor.advance(std::chrono::seconds(16));
  ASSERT_EQ(cleaner->stats().uncleanable.size(), 1U);
  EXPECT_TRUE(cleaner->stats().uncleanable[0].why.contains("moldau.memory.bytes"));
  EXPECT_EQ(held->log->size_bytes(), before);
  cleaner->set_options({});
  executor.advance(std::chrono::seconds(60));
  EXPECT_TRUE(cleaner->stats().uncleanable.empty());
  EXPECT_LT(held->log->size_bytes(), before);
  const auto read =
      held->log->read({.from = large, .upper_bound = held->log->end_offset(), .may_block = true});
  ASSERT_TRUE(read);
  EXPECT_EQ(read->base_offset, large);
}

// Goal: a log that cannot be compacted is named, tried again ever more rarely, and holds up no
// other; once it can be, it is forgotten. Method: damage a byte of one of two logs; then take it
// away.
TEST_F(CleanerTest, DamageHoldsUpNobody) {
  const auto bad = make_log("bad", 60);  // the dirtier one comes first
  const auto good = make_log("good", 40);
  disk.flip_bit("data/bad-0/00000000000000000000.log", 100, 3);
  disk.kill_process();  // what is cached goes
  const std::uint64_t before = good->log->size_bytes();
  // What is below the recovery point nobody looks at.
  for (const auto& log : logs) {
    (void)log->log->take_unflushed();
    directory->note_recovery_point(log->name(), log->log->recovery_point());
  }
  ASSERT_TRUE(directory->write_recovery_points());
  for (const auto& log : logs) log->log.reset();
  logs.clear();
  directory.reset();
  base::Random random(1);
  auto opened = LogDirectory::open(disk, "data", "cluster", base::BrokerId(1), random, diag, {});
  ASSERT_TRUE(opened) << opened.error().what;
  directory = std::move(*opened);
  LogConfig config;
  config.compacted = true;
  config.segment_bytes = 600;
  for (const char* topic : {"bad", "good"}) {
    auto log = directory->open_partition({topic, 0}, config, 0);
    ASSERT_TRUE(log) << log.error().what;
    logs.push_back(std::make_shared<TestLog>(PartitionName{topic, 0}, std::move(log->log)));
  }
  ASSERT_EQ(logs[0]->log->end_offset(), base::Offset(60));
  start();
  executor.advance(std::chrono::seconds(16));
  EXPECT_LT(logs[1]->log->size_bytes(), before / 2);
  auto stats = cleaner->stats();
  ASSERT_EQ(stats.uncleanable.size(), 1u);
  EXPECT_EQ(stats.uncleanable[0].name.topic, "bad");
  EXPECT_NE(stats.uncleanable[0].why.find("damaged"), std::string::npos);
  EXPECT_FALSE(directory->failed());
  executor.advance(std::chrono::minutes(60));
  stats = cleaner->stats();
  EXPECT_GT(stats.failures, 4u);
  EXPECT_LT(stats.failures, 16u);
  logs.erase(logs.begin());
  executor.advance(std::chrono::minutes(10));
  EXPECT_TRUE(cleaner->stats().uncleanable.empty());
}

// Goal: the throttle bounds bytes per second. Method: a bound of 1 kB/s over some 8 kB.
TEST_F(CleanerTest, IsThrottled) {
  const auto log = make_log("slow", 60);
  start({.io_bytes_per_second = 1000, .step_bytes = 500});
  executor.advance(std::chrono::seconds(18));
  EXPECT_EQ(cleaner->stats().rounds, 0u);
  EXPECT_EQ(cleaner->stats().running, 1u);
  executor.advance(std::chrono::seconds(60));
  EXPECT_EQ(cleaner->stats().rounds, 1u);
}

// Goal: stopping ends a round where it is and leaves nothing behind. Method: stop while one pauses.
TEST_F(CleanerTest, StopsOnTheWay) {
  const auto log = make_log("slow", 60);
  const std::uint64_t before = log->log->size_bytes();
  start({.io_bytes_per_second = 1000, .step_bytes = 500});
  executor.advance(std::chrono::seconds(16));
  ASSERT_EQ(cleaner->stats().running, 1u);
  bool stopped = false;
  cleaner->stop([&] { stopped = true; });
  executor.run();
  EXPECT_TRUE(stopped);
  EXPECT_EQ(log->log->size_bytes(), before);
  for (const std::string& name : disk.files()) {
    EXPECT_FALSE(name.ends_with(".cleaned") || name.ends_with(".swap")) << name;
  }
}

// Goal: readers that hold the old segments go on while they are replaced. Method: a search by time
// is prepared before a round and run after it.
TEST_F(CleanerTest, ReadersKeepWhatTheyHold) {
  const auto log = make_log("read", 40);
  const auto lookup = log->log->prepare_lookup(1000, log->log->end_offset());
  const auto slice = log->log->read(
      {.from = base::Offset(0), .upper_bound = log->log->end_offset(), .bytes_max = 10'000});
  ASSERT_TRUE(slice);
  start();
  executor.advance(std::chrono::seconds(16));
  ASSERT_EQ(cleaner->stats().rounds, 1u);
  const auto found = lookup.run();
  ASSERT_TRUE(found) << found.error().what;
  ASSERT_TRUE(*found);
  EXPECT_EQ((*found)->offset, base::Offset(0));
  base::Bytes bytes(slice->bytes.length);
  ASSERT_EQ(slice->bytes.file->read_at(bytes, slice->bytes.position), bytes.size());
  EXPECT_TRUE(record::BatchView::parse(bytes)->crc_ok());
}

}  // namespace
}  // namespace broker
