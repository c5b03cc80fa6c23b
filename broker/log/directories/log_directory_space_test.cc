// A log directory on a disk that is full to the last byte, with its reserve (io::ReserveDisk).
#include <gtest/gtest.h>

#include "broker/log/directories/test_directory.h"
#include "broker/log/durability/test_journal.h"
#include "broker/log/retention/retention.h"

namespace broker {
namespace {

constexpr std::uint64_t kHeadroom = 32 << 10;
constexpr const char* kReserve = "data/.moldau-reserve";

class FullDirectoryTest : public test::DirectoryTest {
 protected:
  FullDirectoryTest() {
    disk.traits.headroom_bytes = kHeadroom;
    EXPECT_TRUE(restart());
  }
  io::IoResult<void> restart() {
    logs.clear();
    directory.reset();
    disk.kill_process();
    base::Random random(2);
    auto opened = LogDirectory::open(disk, "data", "cluster", base::BrokerId(1), random, diag, {});
    if (!opened) return std::unexpected(opened.error());
    directory = std::move(*opened);
    return {};
  }
  void leave_free(std::uint64_t bytes) {
    disk.faults.capacity_bytes.reset();
    const io::Space space = disk.space("/").value();
    disk.faults.capacity_bytes = space.total_bytes - space.free_bytes + bytes;
  }
  std::uint64_t reserved() { return disk.read_file(kReserve).value_or("").size(); }
  io::IoResult<void> write_start(std::int64_t offset) {
    directory->note_start({"t", 0}, base::Offset(offset));
    return directory->write_starts();
  }
  static io::IoResult<AppendResult> append(Log& log) {
    record::BatchBuilder builder;
    builder.add(1000, base::as_bytes("key"), base::as_bytes("value"));
    base::Bytes batch = builder.build();
    const base::MutableBytes one(batch);
    return log.append({&one, 1}, base::LeaderEpoch(0), 0);
  }
  // The log t-0 with two records, of which the second is durable in the journal alone.
  void journal_a_record() {
    Log& log = *make_log("t", 1)->log;
    Journal& journal = directory->journal();
    journal.allow(16 << 10);
    ASSERT_TRUE(journal.maintain() && append(log));
    const FlushBatch batch = log.take_unjournaled().value();
    ASSERT_EQ(test::write_to(journal, {&batch, 1}), true);
  }
  std::int64_t recovered_end() {
    return directory->open_partition({"t", 0}, {}, 0).value().log->end_offset().value();
  }
};

// Goal: a checkpoint is written on a full disk, and records do not take the space that it was
// given. Method: far more rounds than the reserve has pieces.
TEST_F(FullDirectoryTest, WritesCheckpointsAgainAndAgain) {
  Log& log = *make_log("t", 1)->log;
  for (int round = 1; round <= 100; ++round) {
    ASSERT_EQ(reserved(), kHeadroom);
    leave_free(0);
    ASSERT_TRUE(write_start(round));
    EXPECT_TRUE(directory->health().full());
    EXPECT_EQ(append(log).error().code, ENOSPC);
    EXPECT_EQ(directory->create_partition({"new", 0}, {1, 2}, {}, 0).error().code, ENOSPC);
    EXPECT_FALSE(directory->try_space());
    leave_free(2 * kHeadroom);
    ASSERT_TRUE(directory->try_space() && append(log));
  }
}

// Goal: another process that takes all free space gets the reserve piece by piece, and its end is
// a full disk, not a failed one.
TEST_F(FullDirectoryTest, ReleasesOnlyWhatAWriteNeeds) {
  int written = 0;
  for (leave_free(0); write_start(written + 1); leave_free(0)) ++written;
  EXPECT_EQ(written, 32);
  EXPECT_FALSE(directory->failed());
}

// Goal: a new reserve on a disk that is nearly full leaves space for other directories.
TEST_F(FullDirectoryTest, NeverTakesTheLastSpace) {
  ASSERT_TRUE(disk.remove(kReserve));
  leave_free(kHeadroom / 2);
  ASSERT_TRUE(restart());
  EXPECT_GT(reserved(), kHeadroom / 4);
  EXPECT_GT(disk.space("/")->free_bytes, 0u);
}

// Goal: a disk that another process filled is noticed without a write of records.
TEST_F(FullDirectoryTest, IsNoticedWhileIdle) {
  directory->measure_space();
  EXPECT_FALSE(directory->is_short_of_space());
  leave_free(0);
  directory->measure_space();
  EXPECT_TRUE(directory->health().full());
}

// Goal: after kill -9 the start needs no space to overwrite what the files have, even without a
// reserve.
TEST_F(FullDirectoryTest, ReplaysTheJournalWhereOverwritingNeedsSpace) {
  journal_a_record();
  disk.traits.copies_on_write = true;
  ASSERT_TRUE(disk.remove(kReserve));
  leave_free(0);
  ASSERT_TRUE(restart());
  disk.crash();
  ASSERT_TRUE(restart());
  EXPECT_EQ(recovered_end(), 2);
}

// Goal: what only the journal has gets the space of deleted files. A start that finds no space at
// all keeps the journal and is no failed sync, which would make the next one need more.
TEST_F(FullDirectoryTest, ReplaysTheJournalIntoTheSpaceOfDeletedFiles) {
  journal_a_record();
  const auto durable = disk.clone(1)->read_file("data/t-0/00000000000000000000.log");
  ASSERT_TRUE(disk.replace_file("data/t-0/00000000000000000000.log", durable.value()));
  ASSERT_TRUE(disk.remove(kReserve));
  leave_free(0);
  EXPECT_EQ(restart().error().code, ENOSPC);
  EXPECT_FALSE(disk.exists("data/.moldau-failed-sync"));
  leave_free(200);
  ASSERT_TRUE(disk.make_directory("data/old-0.1234-delete"));
  ASSERT_TRUE(disk.replace_file("data/old-0.1234-delete/records", std::string(200, 'r')));
  ASSERT_TRUE(restart());
  EXPECT_EQ(recovered_end(), 2);
}

// Goal: on a full disk the active segment goes too once all its records are deleted.
TEST_F(FullDirectoryTest, RemovesTheActiveSegmentAfterDeleteRecords) {
  Log& log = *make_log("t", 2)->log;
  log.set_config({});
  ASSERT_TRUE(log.advance_start(log.end_offset()));
  log.mark_start_durable(log.end_offset());
  retention_start(log, 0, log.end_offset());
  EXPECT_TRUE(log.take_removals().empty());
  directory->health().note_full();
  retention_start(log, 0, log.end_offset());
  EXPECT_FALSE(log.take_removals().empty());
}

// Goal: a reserve that somebody removed or emptied is there again before the disk is next full.
TEST_F(FullDirectoryTest, ReplacesAReserveThatWasTakenAway) {
  ASSERT_TRUE(disk.remove(kReserve));
  directory->measure_space();
  EXPECT_EQ(reserved(), kHeadroom);
  ASSERT_TRUE(disk.replace_file(kReserve, "") && directory->try_space());
  EXPECT_EQ(reserved(), kHeadroom);
}

// Goal: once a disk is known to be full, a start after a power loss needs no space for the journal.
TEST_F(FullDirectoryTest, EmptiesTheJournalWhenItIsFull) {
  journal_a_record();
  leave_free(0);
  ASSERT_FALSE(directory->try_space());
  const auto durable = disk.clone(1)->read_file("data/t-0/00000000000000000000.log");
  ASSERT_TRUE(disk.remove(kReserve));
  ASSERT_TRUE(disk.replace_file("data/t-0/00000000000000000000.log", durable.value()));
  leave_free(0);
  ASSERT_TRUE(restart());
  EXPECT_EQ(recovered_end(), 2);
}

}  // namespace
}  // namespace broker
