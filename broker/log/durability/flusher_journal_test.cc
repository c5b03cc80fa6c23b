#include "broker/log/durability/sync_scope.h"
#include "broker/log/durability/test_flusher.h"

namespace broker {
namespace {

class FlusherWithJournalTest : public FlusherTest {
 protected:
  void SetUp() override {
    FlusherTest::SetUp();
    journal.emplace(disk, directory, health, 1);
    journal->allow(8 << 10);
    make_flusher({.journal = &*journal});
    append_small();  // the first one is synced, and has the journal made
    executor.run_all();
  }
  void append_small() {
    append({{}});
    flusher->request_small(partition, true);
  }

  std::optional<Journal> journal;
};

TEST_F(FlusherWithJournalTest, SmallAppendsDoNotWaitForASync) {
  flusher->request_sync(partition);
  auto slow_sync = std::exchange(executor.workers, {});
  append_small();
  executor.run_all();
  EXPECT_EQ(log->durable_end(), base::Offset(2));
  EXPECT_EQ(flusher->stats().journal_rounds.load(), 1u);
  executor.workers = std::move(slow_sync);
}

// Goal: however slow the disk is, one write is in flight, and the next has all that came meanwhile.
TEST_F(FlusherWithJournalTest, AppendsDuringAWriteShareTheNext) {
  append_small();
  for (int i = 0; i < 10; ++i) {
    while (executor.run_posted()) {
    }
    EXPECT_EQ(executor.workers.size(), 1u);
    append_small();
  }
  EXPECT_EQ(log->durable_end(), base::Offset(1));
  executor.run_all();
  EXPECT_EQ(log->durable_end(), base::Offset(12));
  EXPECT_EQ(flusher->stats().journal_rounds.load(), 2u);
}

TEST_F(FlusherWithJournalTest, WritesStayWithinTheirLimit) {
  flusher->limit_journal_writes(50);
  for (int i = 0; i < 200; ++i) {
    append_small();
    executor.pass(std::chrono::milliseconds(5));
  }
  executor.pass(std::chrono::milliseconds(20));
  EXPECT_EQ(log->durable_end(), log->end_offset());
  EXPECT_GE(flusher->stats().journal_rounds.load(), 50u);
  EXPECT_LE(flusher->stats().journal_rounds.load(), 52u);
}

TEST_F(FlusherWithJournalTest, TheLimitDoesNotDelayAnInterval) {
  flusher->limit_journal_writes(1);
  for (int i = 0; i < 3; ++i) {
    append({{}});
    flusher->schedule(partition, 100, true);
    executor.pass(std::chrono::milliseconds(110));
    EXPECT_EQ(log->durable_end(), log->end_offset());
  }
}

// Goal: an executor that has not appended leaves the disk to a worker, as it may be frozen.
TEST_F(FlusherWithJournalTest, ReadersAndTimersDoNotWrite) {
  for (const bool is_reader : {true, false}) {
    append({{}});
    const int takes = partition->journal_takes;
    is_reader ? flusher->request_small(partition, false) : flusher->schedule(partition, 0, true);
    executor.holds_workers = true;
    executor.pass(std::chrono::milliseconds(110));
    EXPECT_EQ(partition->journal_takes, takes);
    executor.holds_workers = false;
    executor.run_all();
    EXPECT_EQ(partition->journal_takes, takes + 1);
    EXPECT_EQ(log->durable_end(), log->end_offset());
  }
}

TEST_F(FlusherWithJournalTest, ScheduledAppendsUseTheJournalIfAllFit) {
  for (const bool fits : {true, false}) {
    append({{}});
    flusher->schedule(partition, 0, fits);
    flusher->schedule(partition, 0, true);
    executor.pass(std::chrono::milliseconds(110));
    EXPECT_EQ(log->durable_end(), log->end_offset());
    EXPECT_EQ(flusher->stats().journal_rounds.load(), 1u);
  }
}

TEST_F(FlusherWithJournalTest, TheJournalIsRecycledByItself) {
  for (int i = 0; i < 300; ++i) {
    append_small();
    executor.run_all();
  }
  EXPECT_EQ(flusher->stats().journal_rounds.load(), 300u);
}

TEST_F(FlusherWithJournalTest, WhatTheJournalDeclinesIsSynced) {
  for (int i = 0; i < 100; ++i) append_small();
  executor.run_all();
  EXPECT_EQ(log->durable_end(), log->end_offset());
  EXPECT_EQ(flusher->stats().journal_rounds.load(), 0u);
}

TEST_F(FlusherWithJournalTest, AFailedWriteFailsWhoWaits) {
  disk.faults.fail_sync = disk.syncs();
  append_small();
  executor.run_all();
  EXPECT_FALSE(partition->last);
  EXPECT_TRUE(health.failed());
  EXPECT_EQ(log->durable_end(), base::Offset(1));
}

TEST_F(FlusherWithJournalTest, WriteBackIsInSmallStepsWhileTheJournalIsInUse) {
  const std::uint64_t large = flusher->write_back_bytes();
  append_small();
  executor.run_all();
  const std::uint64_t small = flusher->write_back_bytes();
  EXPECT_LT(small, large);
  std::optional<WrittenRange> range;
  for (; !range; range = log->take_written(small)) append({{}});
  EXPECT_EQ(range->position + range->length, log->size_bytes() / 4096 * 4096);
  EXPECT_FALSE(log->take_written(1));
  flusher->write_back({.length = 4 * large});
  EXPECT_EQ(executor.workers.size(), 1u);
  EXPECT_EQ(flusher->write_back_bytes(), large);
}

// Goal: a log on another file system is neither journaled nor left to a sync of this one.
TEST_F(FlusherWithJournalTest, SyncsTheFilesOfALogThatSyncfsDoesNotCover) {
  disk.traits.elsewhere = {directory};
  SyncScope scope(disk, "/");
  ASSERT_FALSE(scope.examine(directory));
  make_flusher({.whole_filesystem_from = 1, .journal = &*journal, .scope = &scope});
  append_small();
  executor.run_all();
  EXPECT_EQ(log->durable_end(), base::Offset(2));
  EXPECT_EQ(flusher->stats().journal_rounds.load(), 0u);
  const std::string path = segment_path(directory, base::Offset(0), ".log");
  EXPECT_EQ(disk.clone(1)->read_file(path).value().size(), log->size_bytes());
}

}  // namespace
}  // namespace broker
