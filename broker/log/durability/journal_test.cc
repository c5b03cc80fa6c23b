// The journal with logs on a simulated disk. tests/sim has it in whole nodes and clusters.
#include "broker/log/journal.h"

#include <gtest/gtest.h>

#include "broker/log/cleaner.h"
#include "broker/log/test_directory.h"

namespace broker {
namespace {

constexpr std::uint64_t kSize = 16 << 10;
constexpr const char* kPath = "data/.moldau-journal";

class JournalTest : public test::DirectoryTest {
 protected:
  Journal& journal() { return directory->journal(); }
  void begin(int count) {
    for (int i = 0; i < count; ++i) make_log("t" + std::to_string(i), 1)->log->set_config({});
    journal().allow(kSize);
    ASSERT_TRUE(journal().tend());
  }
  // One more record in each log.
  std::vector<FlushBatch> append_all() {
    std::vector<FlushBatch> batches;
    for (const auto& each : logs) {
      record::BatchBuilder builder;
      builder.add(1000, base::as_bytes("key-0"), base::as_bytes(std::string(150, 'j')));
      base::Bytes batch = builder.build();
      const base::MutableBytes one(batch);
      if (!each->log->append({&one, 1}, base::LeaderEpoch(0), 0)) return {};
      batches.push_back(each->log->take_unjournaled().value());
    }
    return batches;
  }
  bool round() {
    const auto batches = append_all();
    if (batches.empty() || journal().write(batches, journal().era()) != true) return false;
    for (std::size_t i = 0; i < logs.size(); ++i) logs[i]->log->mark_flushed(batches[i]);
    return true;
  }
  void start_again(bool power_lost = true) {
    logs.clear();
    directory.reset();
    disk.faults = {};
    power_lost ? disk.crash() : disk.kill_process();
    base::Random random(disk.operations());
    directory =
        LogDirectory::open(disk, "data", "cluster", base::BrokerId(1), random, diag, {}).value();
  }
  std::int64_t end_of(const std::string& topic) {
    return directory->open_partition({topic, 0}, {}, 0).value().log->end_offset().value();
  }
  std::string first_segment() {
    return disk.read_file("data/t0-0/00000000000000000000.log").value();
  }
  // Three logs, both halves filled twice, until something fails; then nothing acknowledged is lost.
  // False: nothing failed.
  bool survives(const std::function<void()>& set_fault, bool killed_first) {
    begin(3);
    set_fault();
    int acknowledged = 1;
    while (acknowledged < 50 && journal().tend() && round()) ++acknowledged;
    if (killed_first) start_again(false);
    start_again();
    for (const std::string topic : {"t0", "t1", "t2"}) {
      EXPECT_GE(end_of(topic), acknowledged);
      EXPECT_TRUE(disk.remove_all("data/" + topic + "-0"));
    }
    return acknowledged < 50;
  }
};

TEST_F(JournalTest, OneSyncServesAnyNumberOfLogs) {
  begin(30);
  const auto before = disk.syncs();
  ASSERT_TRUE(round());
  EXPECT_EQ(disk.syncs(), before + 1);
  start_again();
  for (int i = 0; i < 30; ++i) EXPECT_EQ(end_of("t" + std::to_string(i)), 2);
  EXPECT_FALSE(disk.exists(kPath));
}

TEST_F(JournalTest, SurvivesAStopAtEveryOperation) {
  std::uint64_t at = 0;
  while (survives([&] { disk.stop_at(disk.operations() + at); }, false)) ++at;
  EXPECT_GT(at, 200u);
}

// The page cache outlives the process, and shows what the medium never got.
TEST_F(JournalTest, SurvivesEverySyncFailing) {
  std::uint64_t at = 0;
  while (survives([&] { disk.faults.fail_sync = disk.syncs() + at / 2; }, at % 2 == 0)) ++at;
  EXPECT_GT(at, 100u);
}

TEST_F(JournalTest, DeclinesWhenFullUntilAHalfIsRetired) {
  begin(1);
  int rounds = 0;
  while (round()) ++rounds;
  EXPECT_GT(rounds, 50);
  EXPECT_TRUE(journal().wants_tending());
  ASSERT_TRUE(journal().tend());
  EXPECT_TRUE(round());
  start_again();
  EXPECT_EQ(end_of("t0"), rounds + 3);
}

TEST_F(JournalTest, IsNotMadeOnADiskThatIsNearlyFull) {
  disk.faults.capacity_bytes = 8 * kSize;
  begin(1);
  EXPECT_FALSE(round());
  EXPECT_FALSE(journal().wants_tending() || directory->failed());
  disk.faults = {};
  ASSERT_TRUE(journal().recycle() && journal().tend());
  EXPECT_TRUE(round());
}

// As on file systems that need space to overwrite.
TEST_F(JournalTest, GivesWayWhenItsOwnWritesFindNoSpace) {
  begin(1);
  ASSERT_TRUE(round());
  const auto batches = append_all();
  disk.faults = {.fail_operation = disk.operations(), .fail_code = ENOSPC};
  EXPECT_EQ(journal().write(batches, journal().era()), false);
  ASSERT_TRUE(round());
  disk.faults.fail_operation = disk.operations() + 1;  // the write that marks a half empty
  ASSERT_TRUE(journal().tend());
  EXPECT_FALSE(disk.exists(kPath) || directory->failed());
  start_again();
  EXPECT_EQ(end_of("t0"), 4);
}

TEST_F(JournalTest, StaysWhenThereIsNoSpaceToReplayIt) {
  begin(1);
  const std::uint64_t synced = first_segment().size();
  ASSERT_TRUE(round());
  const auto file = disk.open("data/t0-0/00000000000000000000.log", io::OpenMode::kReadWrite);
  ASSERT_TRUE(file.value()->truncate(synced));
  disk.faults.capacity_bytes = 1;
  const auto replayed = replay_journal(disk, "data", diag);
  ASSERT_FALSE(replayed);
  EXPECT_EQ(replayed.error().code, ENOSPC);
  EXPECT_TRUE(replayed.error().what.contains("data/t0-0/"));
  start_again();
  EXPECT_EQ(end_of("t0"), 2);
}

TEST_F(JournalTest, ACleanEndLeavesNone) {
  begin(1);
  ASSERT_TRUE(round() && disk.exists(kPath));
  ASSERT_TRUE(logs[0]->log->close() && directory->close_clean(base::BrokerEpoch(1)));
  EXPECT_FALSE(disk.exists(kPath));
}

TEST_F(JournalTest, GivesNothingToANewPartitionOfTheSameName) {
  begin(1);
  ASSERT_TRUE(round());
  const auto era = journal().era();
  const auto late = append_all();
  base::Random random(1);
  ASSERT_TRUE(directory->delete_partition({"t0", 0}, random));
  EXPECT_EQ(journal().write(late, era), false);
  make_log("t0", 1);
  start_again();
  EXPECT_EQ(end_of("t0"), 1);
}

TEST_F(JournalTest, BringsNothingBackThatWasCut) {
  begin(1);
  ASSERT_TRUE(round());
  ASSERT_TRUE(logs[0]->log->truncate_to(base::Offset(1), 0));
  start_again();
  EXPECT_EQ(end_of("t0"), 1);
}

TEST_F(JournalTest, LeavesACompactedSegmentAlone) {
  begin(0);
  const auto log = make_log("t0", 1);
  ASSERT_TRUE(round());
  add(*log, 40);
  {
    Cleaner cleaner(*directory, disk, clock, diag, executor, base::Random(1),
                    [this] { return all(); }, {});
    cleaner.start();
    executor.advance(std::chrono::seconds(16));
    ASSERT_EQ(cleaner.stats().rounds, 1u);
  }
  const std::string compacted = first_segment();
  log->log.reset();
  start_again();
  EXPECT_EQ(first_segment(), compacted);
}

TEST(JournalFormat, TellsDamageFromATornEndAndFromOldFrames) {
  const JournalEntry entry{"t-0", base::Offset(7), 100, base::as_bytes("bytes")};
  base::Bytes half;
  for (const std::uint64_t generation : {9u, 9u, 9u, 7u})
    append_journal_frame(half, generation, {&entry, 1});
  const std::size_t frame = half.size() / 4;
  EXPECT_EQ(
      base::as_text(half).substr(4, frame - 4),
      std::string_view(
          "\0\0\0\x1a\0\0\0\0\0\0\0\x09\0\0\0\0\0\0\0\x07\0\0\0\x64\0\0\0\x05\0\x03t-0bytes", 38));
  EXPECT_EQ(read_journal_half(half).entries.size(), 3u);
  for (std::size_t at = 0; at < 3 * frame; ++at) {
    base::Bytes damaged = half;
    damaged[at] ^= std::byte{0x10};
    const JournalHalf read = read_journal_half(damaged);
    EXPECT_LT(read.entries.size(), 3u);
    for (const auto& each : read.entries) EXPECT_EQ(base::as_text(each.bytes), "bytes");
    if (at % frame >= 16) EXPECT_EQ(read.damaged_frames, at < 2 * frame ? 1u : 0u);
    EXPECT_EQ(read_journal_half(base::BytesView(half).first(at)).entries.size(), at / frame);
  }
}

}  // namespace
}  // namespace broker
