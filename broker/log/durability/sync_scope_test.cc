// A log directory where syncfs does nothing, or leaves a partition's folder out.
#include "broker/log/durability/sync_scope.h"

#include <gtest/gtest.h>

#include "broker/log/directories/test_directory.h"
#include "broker/log/durability/test_journal.h"

namespace broker {
namespace {

class UncoveredTest : public test::DirectoryTest, public testing::WithParamInterface<bool> {
 protected:
  static constexpr const char* kSegment = "data/t-0/00000000000000000000.log";

  // The process is killed, and the next one finds a file system of the kind under test.
  void restart() {
    logs.clear();
    directory.reset();
    disk.kill_process();
    disk.traits.honours_syncfs = GetParam();
    if (GetParam()) disk.traits.elsewhere = {"data/t-0"};
    base::Random random(2);
    directory =
        LogDirectory::open(disk, "data", "cluster", base::BrokerId(1), random, diag, {}).value();
  }
  // One more record in t-0, which is not synced.
  Log& log_with_unsynced_record() {
    Log& log = *make_log("t", 1)->log;
    record::BatchBuilder builder;
    builder.add(1000, base::as_bytes("key"), base::as_bytes("value"));
    base::Bytes batch = builder.build();
    const base::MutableBytes one(batch);
    EXPECT_TRUE(log.append({&one, 1}, base::LeaderEpoch(0), 0));
    return log;
  }
  bool is_durable(const std::string& path) {
    return disk.clone(1)->read_file(path).value_or("") == disk.read_file(path).value();
  }
};

// Goal: a journal, which an earlier release may have left, goes only when the files are durable.
TEST_P(UncoveredTest, ReplaySyncsTheFiles) {
  Log& log = log_with_unsynced_record();
  Journal& journal = directory->journal();
  journal.allow(16 << 10);
  ASSERT_TRUE(journal.maintain());
  const FlushBatch batch = log.take_unjournaled().value();
  ASSERT_EQ(test::write_to(journal, {&batch, 1}), true);
  ASSERT_FALSE(is_durable(kSegment));
  restart();
  EXPECT_TRUE(is_durable(kSegment));
}

// Goal: what recovery finds after kill -9, and shows to consumers, survives a loss of power.
TEST_P(UncoveredTest, RecoverySyncsTheFiles) {
  log_with_unsynced_record();
  restart();
  ASSERT_EQ(directory->open_partition({"t", 0}, {}, 0).value().log->durable_end(), base::Offset(2));
  EXPECT_TRUE(is_durable(kSegment));
  EXPECT_FALSE(directory->sync_scope().covers("data/t-0"));
  EXPECT_EQ(directory->sync_scope().covers("data/other-0"), GetParam());
}

// Goal: partitions that are created together are durable afterwards.
TEST_P(UncoveredTest, NewPartitionsAreDurable) {
  restart();
  ASSERT_TRUE(directory->create_partition({"u", 0}, {1, 2}, {}, 0, LogDirectory::Durable::kLater));
  ASSERT_TRUE(directory->sync_created());
  EXPECT_TRUE(is_durable("data/u-0/partition.metadata"));
}

INSTANTIATE_TEST_SUITE_P(Syncfs, UncoveredTest, testing::Bool(), [](const auto& linked) {
  return linked.param ? "LeavesALinkedFolderOut" : "DoesNothing";
});

}  // namespace
}  // namespace broker
