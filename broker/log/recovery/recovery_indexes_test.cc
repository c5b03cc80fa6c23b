// No record is exposed, skipped or deleted, whatever happens to an index. The log is that of
// test_gaps.h, in which only the segment at offset 3 has a transaction index.
#include <gtest/gtest.h>

#include <cerrno>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/log/retention/retention.h"
#include "broker/log/test_gaps.h"

namespace broker {
namespace {

using base::Offset;

class IndexCheckTest : public GapTest {
 protected:
  std::string path(std::int64_t base, std::string_view suffix) const {
    return segment_path(directory, Offset(base), suffix);
  }
  void remove(std::int64_t base, std::string_view suffix) {
    ASSERT_TRUE(disk.remove(path(base, suffix)));
  }
  void write_index(const std::string& content) {
    ASSERT_TRUE(disk.replace_file(path(3, ".txnindex"), content));
  }
  void remove_summaries() {
    for (std::int64_t base = 0; base < 15; base += 3) remove(base, kSummarySuffix);
  }
  io::IoResult<Log::Opened> try_open(OpenHints hints) {
    log.reset();
    hints.recovery_point = Offset(15);
    hints.was_complete = true;
    return Log::open(services, directory, config, hints);
  }
  // Returns whether the log was scanned.
  bool reopen(const OpenHints& hints = {.clean_shutdown = true}) {
    auto opened = try_open(hints).value();
    log = std::move(opened.log);
    return opened.report.scanned;
  }

  const std::string index = disk.read_file(path(3, ".txnindex")).value();
  const std::vector<std::function<void()>> damages = {
      [this] { remove(3, ".txnindex"); },
      [this] { remove(3, ".txnindex"), remove(3, kSummarySuffix); },
      [this] { remove(3, ".txnindex"), remove_summaries(); },
      [this] { write_index(""); },
      [this] { write_index(std::string(index.size(), '\0')); },
      [this] { write_index(std::string(index).replace(9, 1, "\x08")); },  // another producer
  };
};

// Goal: the index is written again, once, after a clean shutdown and after a crash.
TEST_F(IndexCheckTest, ALostOrChangedIndexIsWrittenAgain) {
  for (const bool is_clean : {true, false}) {
    for (const auto& damage : damages) {
      damage();
      reopen({.clean_shutdown = is_clean});
      EXPECT_EQ(aborted(0, 15), "7:1-4 ");
      ASSERT_TRUE(log->close());
      EXPECT_EQ(disk.read_file(path(3, ".txnindex")), index);
      EXPECT_FALSE(reopen());
    }
  }
}

// Goal: an open log neither answers from such an index nor keeps leading.
TEST_F(IndexCheckTest, AnOpenLogNoticesItToo) {
  std::map<std::string, std::string> files_before;
  for (const std::string& name : names()) files_before[name] = text(name);
  for (const auto& damage : damages) {
    reopen();
    damage();
    EXPECT_EQ(aborted(0, 3), "fails");
    EXPECT_FALSE(log->note_lost_files());
    EXPECT_TRUE(health.failed());
    reopen({.clean_shutdown = true, .may_lack_summaries = true});
    EXPECT_EQ(aborted(0, 3), "7:1-4 ");
    log.reset();
    for (const auto& [name, content] : files_before)
      ASSERT_TRUE(disk.replace_file(directory + "/" + name, content));
  }
}

// Goal: an index that belongs to another segment does not hide committed records.
TEST_F(IndexCheckTest, AnIndexThatShouldNotExistIsRemoved) {
  ASSERT_TRUE(disk.replace_file(path(6, ".txnindex"), index));
  EXPECT_TRUE(reopen());
  EXPECT_EQ(aborted(0, 15), "7:1-4 ");
  ASSERT_TRUE(log->close());
  EXPECT_FALSE(reopen());
}

// Goal: a time index of zeros neither expires its segment nor hides it from a search. Method: it
// is overwritten before the log is opened, and afterwards.
TEST_F(IndexCheckTest, AWrongTimeIndexIsNotBelieved) {
  config.retention_ms = 100;
  const std::string zeros(TimeEntry::kSize, '\0');
  for (const bool is_open : {false, true}) {
    if (is_open) EXPECT_FALSE(reopen());
    ASSERT_TRUE(disk.replace_file(path(0, ".timeindex"), zeros));
    if (!is_open) EXPECT_TRUE(reopen());
    EXPECT_EQ(retention_start(*log, 2000, Offset(15)), Offset(0));
    EXPECT_EQ(log->prepare_lookup(2000, Offset(15)).run()->value().offset, Offset(2));
    ASSERT_TRUE(log->close());
  }
}

// Goal: an upgrade and a takeover scan nothing, and their indexes are checked from then on.
TEST_F(IndexCheckTest, IndexesOfOtherWritersGetSummaries) {
  remove_summaries();
  EXPECT_FALSE(reopen({.clean_shutdown = true, .may_lack_summaries = true}));
  EXPECT_FALSE(reopen());
  remove_summaries();
  ASSERT_TRUE(disk.rename(directory + "/partition.metadata", directory + "/aside"));
  EXPECT_FALSE(reopen());
  EXPECT_EQ(aborted(0, 15), "7:1-4 ");
  remove(3, ".txnindex");
  EXPECT_TRUE(reopen());
  EXPECT_EQ(aborted(0, 15), "7:1-4 ");
}

// Goal: before the upgrade is finalized, a loss is noticed if no earlier release explains it.
TEST_F(IndexCheckTest, AnEarlierReleaseExplainsOnlyTheNewestSegments) {
  const OpenHints upgrading{.clean_shutdown = true, .may_lack_summaries = true};
  remove(12, kSummarySuffix);
  EXPECT_FALSE(reopen(upgrading));
  remove(3, ".txnindex");
  remove(3, kSummarySuffix);
  EXPECT_TRUE(reopen(upgrading));
  ASSERT_TRUE(log->close());
  remove_summaries();
  remove(3, ".txnindex");
  remove(3, ".index");
  EXPECT_TRUE(reopen(upgrading));
  EXPECT_EQ(aborted(0, 15), "7:1-4 ");
}

// Goal: the summary follows a truncation, so the next start scans nothing.
TEST_F(IndexCheckTest, TheSummaryFollowsATruncation) {
  reopen();
  ASSERT_TRUE(log->truncate_to(Offset(4), 0));
  append_marker(8, /*commit=*/false);
  EXPECT_EQ(aborted(0, 5), "8:2-4 ");
  ASSERT_TRUE(log->close());
  const auto opened =
      Log::open(services, directory, config, {.recovery_point = Offset(5), .clean_shutdown = true});
  EXPECT_FALSE(opened->report.scanned);
}

// Goal: older copies of both files are not taken for those of a segment that has grown since.
TEST_F(IndexCheckTest, ASummaryMustReachTheTrustedSnapshot) {
  const std::string older = text("00000000000000000012.summary");
  reopen();
  append({{.producer_id = 9, .sequence = 0, .transactional = true}});
  append_marker(9, /*commit=*/false);
  ASSERT_TRUE(log->close());
  remove(12, ".txnindex");
  ASSERT_TRUE(disk.replace_file(path(12, kSummarySuffix), older));
  open({.recovery_point = Offset(17)});
  EXPECT_EQ(aborted(15, 17), "9:15-16 ");
}

// Goal: a segment that an earlier release has extended after a rollback is not scanned.
TEST_F(IndexCheckTest, AnEarlierReleaseMayHaveAppended) {
  const std::string older = text("00000000000000000012.summary");
  reopen();
  append({{}});
  ASSERT_TRUE(log->close());
  ASSERT_TRUE(disk.replace_file(path(12, kSummarySuffix), older));
  EXPECT_FALSE(reopen({.clean_shutdown = true, .may_lack_summaries = true}));
}

// Goal: the scan neither reopens a transaction whose marker compaction has removed, nor ends the
// log at an old batch with a wrong checksum. Method: a plain batch replaces the commit marker.
TEST_F(IndexCheckTest, TheScanChangesNothingButIndexes) {
  config.compacted = true;
  const std::string plain = text("00000000000000000009.log");
  std::string without_marker = plain;
  const std::size_t size = plain.size() / 3;
  for (std::size_t i = 0; i < 3; ++i) without_marker[i * size + 7] = static_cast<char>(6 + i);
  without_marker.back() ^= 1;
  ASSERT_TRUE(disk.replace_file(path(6, ".log"), without_marker));
  remove(3, kSummarySuffix);
  EXPECT_TRUE(reopen());
  EXPECT_EQ(log->end_offset(), Offset(15));
  EXPECT_TRUE(log->producers().with_open_transactions().empty());
}

// Goal: a scan keeps a copied log that begins without a snapshot, and reports a damaged one.
TEST_F(IndexCheckTest, ACopiedLogIsNotCutSilently) {
  ASSERT_TRUE(disk.remove(directory + "/partition.metadata"));
  remove(0, ".log");
  remove(3, ".snapshot");
  open();
  EXPECT_EQ(log->start_offset(), Offset(3));
  EXPECT_EQ(offsets_of(read(3)).size(), 3U);
  log.reset();
  ASSERT_TRUE(disk.replace_file(path(6, ".log"), text("00000000000000000006.log").substr(1)));
  EXPECT_EQ(Log::open(services, directory, config, {}).error().code, EBADMSG);
}

// Goal: a copied log starts where the copied checkpoint says, also behind whole segments.
TEST_F(IndexCheckTest, ACopiedLogKeepsItsStart) {
  ASSERT_TRUE(disk.remove(directory + "/partition.metadata"));
  ASSERT_TRUE(disk.replace_file(directory + "/log-start-offset-checkpoint",
                                "0\n2\nother 0 2\ntopic 0 7\n"));
  reopen();
  EXPECT_EQ(log->start_offset(), Offset(7));
}

// Goal: a wrong entry in the middle of an index makes no read or search skip records.
TEST_F(LogTest, AWrongIndexEntryIsNotBelieved) {
  config.index_interval_bytes = 1;
  open();
  for (base::WallMs time = 0; time < 8; ++time) append({{.timestamp = time}});
  log->roll_for_removal(0);
  append({{.timestamp = 8}});
  flush();
  ASSERT_TRUE(log->close());
  for (const auto& [suffix, at] : {std::pair{".index", 27U}, {".timeindex", 43U}}) {
    std::string content = text(std::string("00000000000000000000") + suffix);
    ASSERT_EQ(content.at(at), 4);
    content[at] = 2;
    ASSERT_TRUE(disk.replace_file(segment_path(directory, Offset(0), suffix), content));
  }
  EXPECT_FALSE(open({.recovery_point = Offset(9), .clean_shutdown = true}).scanned);
  for (std::int64_t at = 0; at < 8; ++at) {
    EXPECT_EQ(offsets_of(read(at)).front(), at);
    EXPECT_EQ(log->prepare_lookup(at, Offset(8)).run()->value().offset, Offset(at));
  }
}

// Goal: an index is not rebuilt from a part of the batches. Method: the marker is damaged, or the
// segment with the start of the transaction is lost with the snapshot behind it.
TEST_F(IndexCheckTest, ALogWhoseIndexCannotBeRebuiltIsDamaged) {
  remove(3, ".txnindex");
  const std::string data = disk.read_file(path(3, ".log")).value();
  ASSERT_TRUE(disk.replace_file(path(3, ".log"), std::string(data).replace(90, 60, 60, '\xff')));
  EXPECT_EQ(try_open({.clean_shutdown = true}).error().code, EBADMSG);
  ASSERT_TRUE(disk.replace_file(path(3, ".log"), data));
  remove(0, ".log");
  remove(3, ".snapshot");
  EXPECT_EQ(try_open({.clean_shutdown = true}).error().code, EBADMSG);
}

}  // namespace
}  // namespace broker
