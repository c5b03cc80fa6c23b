#include "broker/log/compaction/compaction_state.h"

#include <gtest/gtest.h>

#include "broker/log/compaction/cleaner.h"
#include "broker/log/directories/test_directory.h"

namespace broker {
namespace {

using CompactionStateTest = test::DirectoryTest;

// Goal: the marks are read as they were written, and a change of any byte is noticed.
TEST_F(CompactionStateTest, RoundTripAndDamage) {
  const CompactionMarks marks{base::Offset(70), base::Offset(12), 3 << 20, INT64_MAX};
  ASSERT_TRUE(write_compaction_marks(disk, "data", marks));
  EXPECT_EQ(read_compaction_marks(disk, "data").value(), marks);
  const std::string text = disk.read_file("data/.moldau-compaction").value();
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string damaged = text;
    damaged[at] ^= 1;
    ASSERT_TRUE(disk.replace_file("data/.moldau-compaction", damaged));
    EXPECT_FALSE(read_compaction_marks(disk, "data")) << at;
  }
}

// Goal: the checkpoint of an earlier replica with the same name does not count, and a truncation
// lowers on disk what does count.
TEST_F(CompactionStateTest, OnlyTheLogItselfSaysHowFarItIsClean) {
  Log& log = *make_log("t", 40)->log;
  const std::uint64_t size = log.size_bytes();
  const base::Offset end = log.compaction_view(false)->facts.back().end;
  ASSERT_TRUE(disk.replace_file("data/cleaner-offset-checkpoint",
                                "0\n1\nt 0 " + std::to_string(end.value()) + "\n"));
  Cleaner cleaner(*directory, disk, clock, diag, executor, base::Random(1),
                  [this] { return all(); }, {});
  cleaner.start();
  executor.advance(std::chrono::seconds(16));
  EXPECT_LT(log.size_bytes(), size / 2);
  EXPECT_EQ(read_compaction_marks(disk, log.directory()).value(),
            CompactionMarks{.clean_end = end});
  ASSERT_TRUE(log.truncate_to(end - 1, 0));
  EXPECT_EQ(read_compaction_marks(disk, log.directory())->clean_end, end - 1);
  ASSERT_TRUE(log.truncate_fully_and_start_at(base::Offset(0), 0));
  EXPECT_EQ(read_compaction_marks(disk, log.directory())->clean_end, base::Offset(0));
}

// Goal: what an earlier release has compacted counts as removed, also after a rollback.
TEST_F(CompactionStateTest, ACheckpointBeyondTheMarksMeansRemovals) {
  make_log("old", 40);
  ASSERT_TRUE(make_log("back", 40)->log->store_compaction_marks({.clean_end = base::Offset(10)}));
  ASSERT_TRUE(make_log("new", 40)->log->store_compaction_marks({.clean_end = base::Offset(30)}));
  ASSERT_TRUE(
      disk.replace_file("data/cleaner-offset-checkpoint", "0\n3\nback 0 30\nnew 0 30\nold 0 90\n"));
  logs.clear();
  directory.reset();
  base::Random random(1);
  directory =
      LogDirectory::open(disk, "data", "cluster", base::BrokerId(1), random, diag, {}).value();
  for (const auto& [topic, end] : {std::pair("old", 40), {"back", 30}, {"new", 0}}) {
    const auto opened = directory->open_partition({topic, 0}, {}, 0);
    EXPECT_EQ(opened.value().log->compaction().marks.removed_end, base::Offset(end)) << topic;
  }
}

// Goal: a log that is emptied into a stray can be opened there with all its records.
TEST_F(CompactionStateTest, AnOutdatedLogIsKeptAsAStray) {
  Log& log = *make_log("t", 40)->log;
  const std::uint64_t size = log.size_bytes();
  const std::string stray = directory->make_stray({"t", 0}, {1, 2}, 5).value();
  EXPECT_TRUE(stray.ends_with("-at5-stray"));
  EXPECT_TRUE(directory->take_new_strays());
  EXPECT_FALSE(directory->take_new_strays());
  ASSERT_TRUE(log.truncate_fully_and_start_at(base::Offset(0), 0, stray));
  EXPECT_EQ(log.size_bytes(), 0U);
  EXPECT_EQ(Log::open(directory->services(), stray, {}, {}).value().log->size_bytes(), size);
}

}  // namespace
}  // namespace broker
