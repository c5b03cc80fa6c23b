// A log whose older records are elsewhere: exports, the local start offset, and their recovery.
#include <algorithm>
#include <functional>

#include "broker/log/retention/retention.h"
#include "broker/log/segments/local_start.h"
#include "broker/log/segments/log_base.h"
#include "broker/log/segments/segment_export.h"
#include "broker/log/test_log.h"

namespace broker {
namespace {

using base::Offset;

// Each segment has two batches of one record. Offsets 0 to 3 have epoch 0, and 4 to 8 have epoch 2.
// Producer 7 wrote offset 0. Producer 9 began a transaction at 3 and aborted it at 6.
class TieredLogTest : public LogTest {
 protected:
  TieredLogTest() { fill(); }
  void fill() {
    log.reset();
    (void)disk.remove_all(directory);
    make_directory();
    ASSERT_TRUE(disk.replace_file(directory + "/partition.metadata",
                                  "version: 0\ntopic_id: AAAAAAAAAAEAAAAAAAAAAQ\n"));
    config = {.segment_bytes = 170, .index_interval_bytes = 1, .tiered = true};
    open();
    leader_epoch = base::LeaderEpoch(0);
    append({{.producer_id = 7, .sequence = 0}, {}, {.timestamp = 1500}});
    append({{.producer_id = 9, .sequence = 0, .transactional = true}});
    leader_epoch = base::LeaderEpoch(2);
    append({{}, {}});
    append_marker(9, false);
    append({{}, {}});
    flush();
    ASSERT_EQ(log->segment_count(), 5u);
  }
  io::IoResult<void> free_below(std::int64_t offset) {
    if (const auto write = log->prepare_local_start(Offset(offset))) {
      if (auto wrote = write->run(disk); !wrote) return wrote;
    }
    const Removal removal = log->take_removals();
    if (auto renamed = removal.rename_all(disk); !renamed) return renamed;
    return removal.remove_all(disk);
  }
  io::IoResult<SegmentExport> exported(std::int64_t from, std::int64_t bound = 9,
                                       std::int64_t until = INT64_MAX) {
    SegmentExporter exporter;
    if (!log->prepare_export(Offset(from), Offset(bound), exporter).value()) {
      return io::io_failure(ENOENT, "there is nothing to export");
    }
    return std::move(exporter).run(Offset(until));
  }
  void crash_and_open(std::int64_t recovery_point) {
    log.reset();
    disk.crash();
    EXPECT_EQ(open({.recovery_point = Offset(recovery_point)}).gap, std::nullopt);
  }
  // Loses power before each disk operation of `work` in turn, and then once after it.
  void crash_in(const std::function<void()>& prepare,
                const std::function<io::IoResult<void>()>& work,
                const std::function<void(bool is_done)>& check) {
    for (std::uint64_t step = 0;; ++step) {
      SCOPED_TRACE(step);
      fill();
      prepare();
      LogHealth own_health;  // A failed write would keep the shared one offline.
      const OpenHints before = hints();
      log.reset();
      log = std::move(Log::open({disk, files, own_health, diag}, directory, config, before)->log);
      log->set_copied(Offset(8));
      disk.stop_at(disk.operations() + step);
      const bool is_done = work().has_value();
      ASSERT_GE(log->segment_count(), 1u);
      crash_and_open(0);
      disk.stop_at(std::nullopt);
      check(is_done);
      if (is_done || HasFailure()) return;
    }
  }
  void expect_history_is_known() {
    EXPECT_EQ(log->epochs().encode(), "0\n2\n0 0\n2 4\n");
    EXPECT_NE(log->producers().find(base::ProducerId(7)), nullptr);
  }
};

// Goal: an export stands alone. Method: ranges from a segment's base and from its middle.
TEST_F(TieredLogTest, ExportsARangeWithItsIndexesAndHistory) {
  const SegmentExport whole = exported(2).value();
  EXPECT_EQ(std::pair(whole.start, whole.end), std::pair(Offset(2), Offset(4)));
  EXPECT_EQ(offsets_of({.bytes = whole.bytes}), (std::vector<std::int64_t>{2, 3}));
  EXPECT_EQ(base::as_text(whole.offset_index), text("00000000000000000002.index"));
  EXPECT_EQ(base::as_text(whole.time_index), text("00000000000000000002.timeindex"));
  EXPECT_EQ(base::as_text(whole.producers), text("00000000000000000004.snapshot"));
  EXPECT_EQ(whole.epochs.encode(), "0\n1\n0 0\n");
  EXPECT_EQ(whole.largest_timestamp, 1500);
  ASSERT_EQ(whole.aborted.size(), 1u);
  EXPECT_EQ(whole.aborted[0].last_offset, Offset(6));

  const SegmentExport half = exported(3).value();
  EXPECT_EQ(half.start, Offset(3));
  EXPECT_EQ(offsets_of({.bytes = half.bytes}), (std::vector<std::int64_t>{3}));
  EXPECT_EQ(TimeEntry::decode(half.time_index.data()), (TimeEntry{1000, 0}));

  EXPECT_EQ(exported(2, 3).error().code, ENOENT) << "the segment ends above the bound";
  EXPECT_EQ(exported(8).error().code, ENOENT) << "the segment is active";
}

// Goal: an export that only fills a gap ends with it, and claims no producer state for that offset.
TEST_F(TieredLogTest, ShortensAnExport) {
  const SegmentExport half = exported(2, 9, 3).value();
  EXPECT_EQ(std::pair(half.start, half.end), std::pair(Offset(2), Offset(3)));
  EXPECT_EQ(offsets_of({.bytes = half.bytes}), (std::vector<std::int64_t>{2}));
  EXPECT_TRUE(half.producers.empty());
  EXPECT_TRUE(half.aborted.empty()) << "the transaction begins at offset 3";
  EXPECT_FALSE(exported(2, 9, 4).value().producers.empty());
}

// Goal: damage never reaches the bucket. Method: flip a bit of an offset, a length and a value.
TEST_F(TieredLogTest, RefusesToExportDamage) {
  const std::string path = directory + "/00000000000000000000.log";
  const std::string intact = disk.read_file(path).value();
  const auto file = disk.open(path, io::OpenMode::kReadWrite).value();
  const std::size_t second = intact.size() / 2;
  for (const std::size_t position : {second + 6, second + 10, intact.size() - 3}) {
    std::string damaged = intact;
    damaged[position] ^= 1;
    ASSERT_TRUE(file->write_at(base::as_bytes(damaged), 0));
    EXPECT_EQ(exported(0).error().code, EBADMSG) << position;
  }
}

// Goal: local retention frees only what is copied, and leaves the log start offset alone. Method:
// everything has expired, and the copied offset grows.
TEST_F(TieredLogTest, LocalRetentionStopsAtTheCopiedOffset) {
  config.local_retention_ms = 10;
  log->set_config(config);
  EXPECT_EQ(local_retention_start(*log, 9000), Offset(0));
  log->set_copied(Offset(5));
  EXPECT_EQ(local_retention_start(*log, 1005), Offset(0));
  EXPECT_EQ(local_retention_start(*log, 9000), Offset(4));
  ASSERT_TRUE(free_below(9));
  EXPECT_EQ(log->start_offset(), Offset(0));
  EXPECT_EQ(log->local_start_offset(), Offset(4));
  EXPECT_EQ(text("00000000000000000002.log"), "missing");
  EXPECT_EQ(log->read({.from = Offset(3), .upper_bound = Offset(9)}).error().code, ERANGE);
  EXPECT_EQ(log->aborted_transactions(Offset(2), Offset(4)).value().size(), 1u);
  const Uncopied uncopied = log->uncopied(Offset(7));
  EXPECT_EQ(uncopied.segment_count, 2u);
  EXPECT_EQ(uncopied.bytes, log->size_bytes());
  EXPECT_EQ(uncopied.copyable_end, Offset(6));
}

// Goal: the active segment is closed when its records are due, and an empty one never is. Method: a
// table of roles, copied offsets and times.
TEST_F(TieredLogTest, RollsForTheCopier) {
  struct Case {
    bool leads;
    std::int64_t copied, upload_max_ms, local_retention_ms, now;
    bool rolls;
  };
  for (const Case& each :
       {Case{true, 8, 500, -1, 1499, false}, Case{true, 8, 500, -1, 1500, true},
        Case{false, 8, 500, -1, 9000, false}, Case{true, 8, -1, -1, 9000, false},
        Case{true, 8, -1, 500, 1501, true}, Case{false, 9, -1, -1, 1000, true}}) {
    fill();
    config.upload_max_ms = each.upload_max_ms;
    config.local_retention_ms = each.local_retention_ms;
    log->set_config(config);
    log->set_copied(Offset(each.copied));
    EXPECT_EQ(log->roll_for_copy(each.now, each.leads), each.rolls) << each.now;
    EXPECT_FALSE(log->roll_for_copy(each.now, each.leads));
  }
  fill();
  log->set_copied(Offset(6));
  EXPECT_FALSE(log->roll_for_copy(1000, true, /*wants_space=*/true)) << "an upload is pending";
  log->set_copied(Offset(8));
  EXPECT_TRUE(log->roll_for_copy(1000, true, /*wants_space=*/true));
}

// Goal: a crash while segments are freed never looks like a loss. Method: crash at each step.
TEST_F(TieredLogTest, SurvivesACrashWhileFreeing) {
  crash_in([] {}, [&] { return free_below(6); },
           [&](bool is_done) {
             EXPECT_EQ(log->start_offset(), Offset(0));
             EXPECT_EQ(log->end_offset(), Offset(9));
             const std::int64_t local = log->local_start_offset().value();
             EXPECT_TRUE(local == 6 || (local == 0 && !is_done)) << local;
             EXPECT_EQ(offsets_of(read(local)).front(), local);
             expect_history_is_known();
           });
}

// The disk need not make the renames of freed segments durable in their order.
TEST_F(TieredLogTest, KeepsItsEpochsIfOnlyAnOldSegmentComesBack) {
  const std::string first = segment_path(directory, Offset(0), ".log");
  const std::string content = disk.read_file(first).value();
  log->roll_for_removal(0);
  flush();
  log->set_copied(Offset(9));
  ASSERT_TRUE(free_below(9));
  ASSERT_EQ(log->local_start_offset(), Offset(9));
  for (const std::string& file : disk.files()) {
    if (file.ends_with(".log")) ASSERT_TRUE(disk.remove(file));
  }
  ASSERT_TRUE(disk.replace_file(first, content));
  crash_and_open(9);
  EXPECT_EQ(std::pair(log->local_start_offset(), log->end_offset()),
            std::pair(Offset(9), Offset(9)));
  expect_history_is_known();
}

// Goal: a log is empty or has its whole base after a crash. Method: crash at each step of emptying
// a log that has remote records, and of starting it again at a base.
TEST_F(TieredLogTest, SurvivesACrashWhileStartingAtABase) {
  log->set_copied(Offset(8));
  ASSERT_TRUE(free_below(8));
  const LogBase later = log->log_base().value();
  const auto prepare = [&] {
    log->set_copied(Offset(2));
    ASSERT_TRUE(free_below(2));
  };
  const auto work = [&] {
    const auto emptied = log->truncate_fully_and_start_at(Offset(0), 0);
    return emptied ? log->start_at(later, 0) : emptied;
  };
  crash_in(prepare, work, [&](bool is_done) {
    EXPECT_EQ(log->start_offset(), Offset(0));
    const std::int64_t local = log->local_start_offset().value();
    EXPECT_TRUE(local == 8 || !is_done);
    if (local == 8) expect_history_is_known();
    if (local != 2) EXPECT_EQ(log->end_offset(), Offset(local));
    EXPECT_EQ(log->producers().size() > 0, local > 0);
  });
}

// Goal: a truncation undoes a local start offset that was written but not applied. Method: truncate
// below it, append again and crash.
TEST_F(TieredLogTest, TruncationCancelsAPendingLocalStart) {
  for (const bool has_run : {true, false}) {
    fill();
    log->set_copied(Offset(8));
    const auto write = log->prepare_local_start(Offset(8));
    if (has_run) ASSERT_TRUE(write->run(disk));
    ASSERT_TRUE(log->truncate_to(Offset(3), 0));
    ASSERT_TRUE(write->run(disk));
    EXPECT_EQ(log->copied_offset(), Offset(3));
    EXPECT_TRUE(log->take_removals().empty());
    crash_and_open(3);
    EXPECT_EQ(log->local_start_offset(), Offset(0));
    EXPECT_EQ(log->end_offset(), Offset(3));
  }
}

// Goal: lost files are not mistaken for freed ones. Method: remove the first local segment, and
// then damage the file with the local start offset.
TEST_F(TieredLogTest, ReportsAMissingSegmentAndADamagedLocalStart) {
  log->set_copied(Offset(4));
  ASSERT_TRUE(free_below(4));
  log.reset();
  ASSERT_TRUE(disk.remove(directory + "/00000000000000000004.log"));
  EXPECT_NE(open({.recovery_point = Offset(9)}).gap, std::nullopt);
  EXPECT_EQ(log->start_offset(), Offset(0));
  EXPECT_EQ(log->local_start_offset(), Offset(6));
  log.reset();
  ASSERT_TRUE(disk.replace_file(directory + "/.moldau-local-start", "0\n0\n"));
  EXPECT_EQ(Log::open(services, directory, config, {}).error().code, EBADMSG);
  open({.recovery_point = Offset(9), .tolerate_loss = true});
  EXPECT_EQ(log->local_start_offset(), Offset(6));
}

// Goal: DeleteRecords works in both tiers. Method: move the start into the remote records and then
// past them, with a restart after each.
TEST_F(TieredLogTest, StartMovesThroughBothTiers) {
  log->set_copied(Offset(4));
  ASSERT_TRUE(free_below(4));
  for (const std::int64_t start : {3, 7}) {
    ASSERT_TRUE(log->advance_start(Offset(start)));
    log->mark_start_durable(Offset(start));
    ASSERT_TRUE(free_below(0));
    EXPECT_EQ(open(hints()).gap, std::nullopt);
    EXPECT_EQ(log->start_offset(), Offset(start));
    EXPECT_EQ(log->local_start_offset(), Offset(std::max<std::int64_t>(start, 4)));
    EXPECT_EQ(log->epochs().entries().front().start, Offset(start));
  }
}

// Goal: the loss of a file never moves the start past the records in the bucket. Method: remove the
// file with the local start offset, and open the log after a clean end and after a crash.
TEST_F(TieredLogTest, KeepsItsStartWithoutTheLocalStartFile) {
  for (const bool is_clean : {true, false}) {
    fill();
    log->set_copied(Offset(4));
    ASSERT_TRUE(free_below(4));
    if (is_clean) ASSERT_TRUE(log->close());
    log.reset();
    ASSERT_TRUE(disk.remove(directory + "/.moldau-local-start"));
    const OpenHints known{
        .recovery_point = Offset(9), .clean_shutdown = is_clean, .log_start = Offset(1)};
    EXPECT_NE(open(known).gap, std::nullopt);
    EXPECT_EQ(log->start_offset(), Offset(1));
    EXPECT_EQ(log->local_start_offset(), Offset(4));
    EXPECT_EQ(log->end_offset(), Offset(9));
    EXPECT_EQ(log->epochs().epoch_at(Offset(1)), base::LeaderEpoch(0));
    EXPECT_NE(log->producers().find(base::ProducerId(7)), nullptr);
  }
}

// Goal: a log that was emptied to start later claims no remote records. Method: crash before the
// checkpoint has its new start.
TEST_F(TieredLogTest, AnEmptiedLogHasNoRemoteRecords) {
  ASSERT_TRUE(log->truncate_fully_and_start_at(Offset(20), 0));
  append({{}});
  flush();
  log.reset();
  disk.crash();
  open({.recovery_point = Offset(21)});
  EXPECT_EQ(log->start_offset(), Offset(20));
  EXPECT_EQ(log->end_offset(), Offset(21));
}

}  // namespace
}  // namespace broker
