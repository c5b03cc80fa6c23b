// The journal with logs on a simulated disk. tests/sim has it in whole nodes and clusters.
#include "broker/log/durability/journal.h"

#include <gtest/gtest.h>

#include "broker/log/compaction/cleaner.h"
#include "broker/log/directories/test_directory.h"
#include "broker/log/durability/journal_halves.h"
#include "broker/log/durability/test_journal.h"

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
    ASSERT_TRUE(journal().maintain());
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
    if (batches.empty() || test::write_to(journal(), batches) != true) return false;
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
  std::string stored() { return disk.read_file(kPath).value(); }
  // Whether a start would report damage, were these the journal's bytes.
  bool is_reported(const std::string& bytes) {
    sim::SimDisk other(1);
    EXPECT_TRUE(other.make_directory("data") && other.replace_file(kPath, bytes));
    EXPECT_TRUE(replay_journal(other, "data", diag));
    return other.exists("data/.moldau-journal-damaged");
  }
  // Three logs, both halves filled twice, until something fails; then nothing acknowledged is lost.
  // False: nothing failed.
  bool survives(const std::function<void()>& set_fault, bool killed_first) {
    begin(3);
    set_fault();
    int acknowledged = 1;
    while (acknowledged < 50 && journal().maintain() && round()) ++acknowledged;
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

// The page cache outlives the process, and shows what the disk never got.
TEST_F(JournalTest, SurvivesEverySyncFailing) {
  std::uint64_t at = 0;
  while (survives([&] { disk.faults.fail_sync = disk.syncs() + at / 2; }, at % 2 == 0)) ++at;
  EXPECT_GT(at, 100u);
}

// Goal: no failure breaks an invariant, even if callers go on using the journal. Method: each disk
// operation fails in turn, as on a full and on a broken disk, while all methods are called.
TEST_F(JournalTest, KeepsItsInvariantsAfterEveryFailure) {
  for (const int code : {ENOSPC, EIO}) {
    bool has_failed = true;
    for (std::uint64_t at = 0; has_failed; ++at) {
      make_log("t0", 1)->log->set_config({});
      const auto batches = append_all();
      const std::uint64_t failing = disk.operations() + at;
      disk.faults = {.fail_operation = failing, .fail_code = code};
      bool is_acknowledged = false;
      for (const std::uint64_t size : {kSize / 2, kSize}) {
        journal().allow(size);
        for (int step = 0; step < 48; ++step) {
          if (step % 20 == 0) (void)journal().maintain();
          if (step == 44) (void)journal().release("data/t0-0");
          if (test::write_to(journal(), batches) == true) is_acknowledged = true;
        }
        (void)journal().close();
      }
      has_failed = disk.operations() > failing;
      if (code == EIO && has_failed) EXPECT_TRUE(directory->failed()) << at;
      start_again();
      if (is_acknowledged) EXPECT_EQ(end_of("t0"), 2) << code << " " << at;
      ASSERT_TRUE(disk.remove_all("data/t0-0"));
    }
  }
}

TEST_F(JournalTest, DeclinesWhenFullUntilAHalfIsRetired) {
  begin(1);
  int rounds = 0;
  while (round()) ++rounds;
  EXPECT_GT(rounds, 50);
  EXPECT_TRUE(journal().needs_maintenance());
  ASSERT_TRUE(journal().maintain());
  EXPECT_TRUE(round());
  start_again();
  EXPECT_EQ(end_of("t0"), rounds + 3);
}

TEST_F(JournalTest, IsNotMadeOnADiskThatIsNearlyFull) {
  disk.faults.capacity_bytes = 8 * kSize;
  begin(1);
  EXPECT_FALSE(round());
  EXPECT_FALSE(journal().needs_maintenance() || directory->failed());
  disk.faults = {};
  ASSERT_TRUE(journal().recycle() && journal().maintain());
  EXPECT_TRUE(round());
}

// As on file systems that need space to overwrite.
TEST_F(JournalTest, GivesWayWhenItsOwnWritesFindNoSpace) {
  begin(1);
  ASSERT_TRUE(round());
  const auto batches = append_all();
  disk.faults = {.fail_operation = disk.operations(), .fail_code = ENOSPC};
  EXPECT_EQ(test::write_to(journal(), batches), false);
  ASSERT_TRUE(round());
  disk.faults.fail_operation = disk.operations() + 1;  // the write that marks a half empty
  ASSERT_TRUE(journal().maintain());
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
  const auto release_count = journal().release_count();
  const auto late = append_all();
  base::Random random(1);
  ASSERT_TRUE(directory->delete_partition({"t0", 0}, random));
  EXPECT_FALSE(journal().prepare(late, release_count));
  make_log("t0", 1);
  start_again();
  EXPECT_EQ(end_of("t0"), 1);
}

// Goal: a frame that is written after its half was retired brings nothing back, and is no damage.
// Method: a partition is replaced between the two steps of a write, at each position in the half.
TEST_F(JournalTest, ALateFrameGivesNothingToANewPartitionOfTheSameName) {
  base::Random random(1);
  for (int earlier_rounds = 0; earlier_rounds < 20; ++earlier_rounds) {
    begin(1);
    for (int i = 0; i < earlier_rounds; ++i) ASSERT_TRUE(round());
    const auto frame = journal().prepare(append_all(), journal().release_count()).value();
    ASSERT_TRUE(directory->delete_partition({"t0", 0}, random));
    make_log("t0", 1);
    EXPECT_EQ(test::write_frame(journal(), frame), true);
    EXPECT_FALSE(is_reported(stored())) << earlier_rounds;
    start_again();
    EXPECT_EQ(end_of("t0"), 1) << earlier_rounds;
    ASSERT_TRUE(disk.remove_all("data/t0-0"));
  }
}

TEST_F(JournalTest, WritesOnlyTheSectorsThatAFrameTouches) {
  for (const std::size_t sector_size : {512U, 4096U}) {
    disk.traits.sector_size = sector_size;
    begin(1);
    for (int i = 0; i < 20; ++i) {
      const auto batches = append_all();
      const auto frame = journal().prepare(batches, journal().release_count()).value();
      EXPECT_TRUE(frame.sectors.size() == sector_size || frame.sectors.size() == 2 * sector_size);
      ASSERT_EQ(test::write_frame(journal(), frame), true);
      logs[0]->log->mark_flushed(batches[0]);
    }
    start_again();
    EXPECT_EQ(end_of("t0"), 21);
    ASSERT_TRUE(disk.remove_all("data/t0-0"));
  }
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

// Goal: a first block or sector that was zeroed, garbled or never written is reported, whatever the
// other half holds. Method: the first half in its first use, and in its second beside a full half.
TEST_F(JournalTest, ReportsADestroyedFirstBlock) {
  begin(1);
  for (const int rounds : {20, 0}) {
    const std::string empty = stored();
    for (int i = 0; i < rounds; ++i) ASSERT_TRUE(round());
    while (rounds == 0 && round()) continue;
    const std::string good = stored();
    EXPECT_FALSE(is_reported(good));
    for (const std::size_t size : {512u, 4096u}) {
      EXPECT_TRUE(is_reported(std::string(size, '\0') + good.substr(size)));
      EXPECT_TRUE(is_reported(std::string(size, 'x') + good.substr(size)));
      EXPECT_TRUE(is_reported(empty.substr(0, size) + good.substr(size)));
    }
    ASSERT_TRUE(journal().recycle());
  }
}

// Goal: any flipped bit of the last frame is reported. Method: one of each byte, in a frame that is
// the only one and in one that is the second.
TEST_F(JournalTest, ReportsAFlippedBitInTheLastFrame) {
  begin(1);
  std::size_t start = 0;
  for (int frame = 0; frame < 2; ++frame) {
    ASSERT_TRUE(round());
    const std::string good = stored();
    const std::size_t end =
        start + 16 + base::load_be<std::uint32_t>(&base::as_bytes(good)[start + 4]);
    for (; start < end; ++start) {
      std::string bytes = good;
      bytes[start] = static_cast<char>(bytes[start] ^ (1 << (start % 8)));
      EXPECT_TRUE(is_reported(bytes)) << start;
    }
  }
}

// Goal: no interrupted write is taken for damage. Method: of each write in two laps, the first
// sector, all but the first, and every other one reach the disk.
TEST_F(JournalTest, ReportsNoInterruptedWrite) {
  begin(4);
  for (int step = 0; step < 30; ++step) {
    const std::string before = stored();
    ASSERT_TRUE(journal().needs_maintenance() ? journal().maintain().has_value() : round());
    const std::string after = stored();
    for (const unsigned reached : {1u, ~1u, 0x5555u, 0xaaaau}) {
      std::string torn = before;
      for (std::size_t at = 0, changed = 0; at < torn.size(); at += 512) {
        if (before.compare(at, 512, after, at, 512) == 0) continue;
        if (((reached >> changed++) & 1) != 0) torn.replace(at, 512, after, at, 512);
      }
      EXPECT_FALSE(is_reported(torn)) << step << " " << reached;
    }
  }
}

// Goal: release f734dc8 and this one read each other's empty halves. That release writes zeros over
// the first block, and takes generation 0 for an empty half.
TEST_F(JournalTest, SharesEmptyHalvesWithTheReleaseBefore) {
  const JournalEntry entry{"t-0", base::Offset(7), 100, base::as_bytes("bytes")};
  base::Bytes old(4096);
  append_journal_frame(old, 8, {&entry, 1});
  old.resize(kSize / 2);
  append_journal_frame(old, 9, {&entry, 1});
  old.resize(kSize);
  const auto halves = read_journal(old);
  EXPECT_EQ(halves[0].entries.size() + halves[0].damaged_frames + halves[1].damaged_frames, 0u);
  EXPECT_EQ(halves[1].entries.size(), 1u);
  begin(1);
  ASSERT_TRUE(round() && journal().recycle());
  for (const std::size_t half : {0u, 8192u})
    EXPECT_EQ(stored().substr(half + 8, 8), std::string(8, '\0'));
}

// Goal: a last sector that was not written is no damage, although it lacks only one set bit.
TEST(JournalFormat, TakesAnUnwrittenLastSectorForNoDamage) {
  for (const std::size_t overhang : {1u, 100u}) {
    std::string bytes = std::string(475, 'j') + std::string(overhang, '\0');
    bytes.back() = '\x04';
    const JournalEntry entry{"t-0", base::Offset(7), 100, base::as_bytes(bytes)};
    base::Bytes journal;
    append_journal_frame(journal, 9, {&entry, 1});
    ASSERT_EQ(journal.size(), 512 + overhang);
    journal.back() = std::byte{0};
    journal.resize(kSize);
    EXPECT_EQ(read_journal(journal)[0].damaged_frames, 0u) << overhang;
  }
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
    EXPECT_EQ(read.damaged_frames, at < 2 * frame ? 1u : 0u) << at;
    EXPECT_EQ(read_journal_half(base::BytesView(half).first(at)).entries.size(), at / frame);
  }
}

}  // namespace
}  // namespace broker
