// Segments with messages of the formats 0 and 1 (testdata/kafka-old-formats: 51 records that the
// library of Apache Kafka 4.3.1 wrote, in every codec that those formats have, then a batch).
#include "broker/log/segments/old_segments.h"

#include <array>
#include <fstream>
#include <map>
#include <sstream>

#include "broker/log/test_log.h"
#include "common/record/compress.h"

namespace broker {
namespace {

constexpr std::int64_t kEnd = 54;
constexpr std::int64_t kBatchesFrom = 50;

// As the records were given to Kafka's library.
struct Want {
  explicit Want(std::int64_t offset)
      : key(offset % 5 == 3 ? "null" : "k" + std::to_string(offset)),
        value(offset % 7 == 6 ? "null" : "value " + std::to_string(offset) + " value"),
        appended(offset >= 32 && offset < 40),
        timestamp(offset < 16 ? -1
                  : appended  ? 1'600'000'000'000
                              : 1'500'000'000'000 + (offset * 1000)) {}
  std::string key;
  std::string value;
  bool appended;
  base::WallMs timestamp;
};

std::string text_of(const std::optional<base::BytesView>& bytes) {
  return bytes ? std::string(base::as_text(*bytes)) : "null";
}

class OldSegmentsTest : public LogTest {
 protected:
  void SetUp() override {
    config.index_interval_bytes = 100;
    for (const char* name :
         {"00000000000000000000.log", "00000000000000000016.log", "00000000000000000046.log"}) {
      std::ifstream in(std::string("testdata/kafka-old-formats/") + name, std::ios::binary);
      std::ostringstream content;
      content << in.rdbuf();
      kafkas[name] = content.str();
      ASSERT_FALSE(kafkas[name].empty());
    }
    put_all();
  }
  void put_all() {
    for (const auto& [name, content] : kafkas) {
      ASSERT_TRUE(disk.replace_file(directory + "/" + name, content));
    }
  }
  // Each record from `from` on, and which offsets there are.
  std::vector<std::int64_t> check_records(std::int64_t from = 0) {
    std::vector<std::int64_t> offsets;
    while (from < log->end_offset().value()) {
      const base::Bytes bytes = bytes_of(read(from));
      record::BatchReader reader(bytes);
      while (const auto batch = reader.next()) {
        EXPECT_TRUE(batch->crc_ok());
        check_batch(*batch, offsets);
        from = batch->next_offset().value();
      }
      if (reader.error() || bytes.empty()) break;
    }
    return offsets;
  }
  static void check_batch(const record::BatchView& batch, std::vector<std::int64_t>& offsets) {
    const auto section = record::decompress(*batch.codec(), batch.records(), 1 << 20);
    ASSERT_TRUE(section);
    record::RecordReader records(*section, batch.count());
    record::RecordView record;
    while (records.next(record)) {
      const std::int64_t offset = (batch.base_offset() + record.offset_delta).value();
      const Want want(offset);
      EXPECT_EQ(text_of(record.key), want.key) << offset;
      EXPECT_EQ(text_of(record.value), want.value) << offset;
      EXPECT_EQ(batch.base_timestamp() + record.timestamp_delta, want.timestamp) << offset;
      EXPECT_EQ(batch.timestamp_type() == record::TimestampType::kLogAppendTime, want.appended);
      offsets.push_back(offset);
    }
    EXPECT_EQ(records.error(), "");
  }
  static std::vector<std::int64_t> all_offsets() {
    std::vector<std::int64_t> offsets;
    for (std::int64_t offset = 0; offset < kEnd; ++offset) {
      // A compaction had taken three.
      if (offset != 41 && offset != 43 && offset != 44) offsets.push_back(offset);
    }
    return offsets;
  }

  std::map<std::string, std::string> kafkas;
};

// Goal: all records of old formats are served. Method: opened as Kafka leaves a directory at a
// clean end, after a crash, and without any checkpoint; then once more, when nothing is left to do.
TEST_F(OldSegmentsTest, AllIsServed) {
  const std::array<OpenHints, 3> ways = {
      OpenHints{.recovery_point = base::Offset(kEnd), .clean_shutdown = true},
      OpenHints{.recovery_point = base::Offset(46)}, OpenHints{}};
  for (const OpenHints& way : ways) {
    config.compacted = true;  // there is a gap
    put_all();
    const RecoveryReport report = open(way);
    EXPECT_EQ(report.why, "");
    EXPECT_EQ(log->end_offset(), base::Offset(kEnd));
    EXPECT_EQ(log->segment_count(), 3u);
    EXPECT_EQ(check_records(), all_offsets());
    EXPECT_EQ(log->epochs().encode(), "0\n1\n3 " + std::to_string(kBatchesFrom) + "\n");
    const auto found = log->prepare_lookup(1'500'000'021'500, log->end_offset()).run();
    ASSERT_TRUE(found && *found);
    EXPECT_EQ((*found)->offset, base::Offset(22));
    const std::string written = text("00000000000000000016.log");
    open(way);
    EXPECT_EQ(check_records(), all_offsets());
    EXPECT_EQ(text("00000000000000000016.log"), written);
  }
}

// Goal: the power may fail at any time. Method: it does, before each operation of the disk.
TEST_F(OldSegmentsTest, MayBeStoppedAnywhere) {
  const OpenHints hints{.recovery_point = base::Offset(kEnd), .clean_shutdown = true};
  ASSERT_TRUE(disk.sync_filesystem(directory));
  bool stopped = true;
  for (std::uint64_t step = 0; stopped; ++step) {
    const auto other = disk.clone(step);
    FileCache cache(*other, 64);
    const LogServices there{*other, cache, health, diag};
    other->stop_at(other->operations() + step);
    static_cast<void>(Log::open(there, directory, config, hints));
    stopped = other->stopped();
    other->stop_at(std::nullopt);
    other->crash();
    FileCache fresh(*other, 64);
    const LogServices after{*other, fresh, health, diag};
    auto opened = Log::open(after, directory, config, {.recovery_point = base::Offset(kEnd)});
    ASSERT_TRUE(opened) << step << ": " << opened.error().what;
    log = std::move(opened->log);
    EXPECT_EQ(check_records(), all_offsets()) << step;
    log.reset();
  }
}

// Goal: a damaged message is told of and nothing is changed, until somebody decides. Method: a bit
// flips in the first segment.
TEST_F(OldSegmentsTest, DamageIsTold) {
  const std::string name = "00000000000000000000.log";
  kafkas[name][300] ^= 1;
  put_all();
  OpenHints hints{.recovery_point = base::Offset(kEnd), .clean_shutdown = true};
  const auto refused = Log::open(services, directory, config, hints);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, EBADMSG);
  EXPECT_NE(refused.error().what.find(name + ": the message at "), std::string::npos)
      << refused.error().what;
  EXPECT_EQ(text(name), kafkas[name]);
  hints.tolerate_loss = true;
  open(hints);
  EXPECT_EQ(text("damaged-old-" + name), kafkas[name]);
  EXPECT_EQ(check_records(), (std::vector<std::int64_t>{0, 1, 2, 3, 4, 5, 6, 7}));
  // No snapshot vouches for what is behind the gap.
  EXPECT_NE(text("damaged-00000000000000000046.log"), "missing");
}

// Goal: the torn end of a log of old messages is cut off, and only that. Method: half a message.
TEST_F(OldSegmentsTest, TornEndIsCut) {
  const std::string name = "00000000000000000016.log";
  ASSERT_TRUE(disk.remove(directory + "/00000000000000000046.log"));
  ASSERT_TRUE(disk.replace_file(directory + "/" + name, kafkas[name] + kafkas[name].substr(0, 30)));
  const RecoveryReport report = open({.recovery_point = base::Offset(16)});
  EXPECT_EQ(report.truncated_bytes, 30u);
  EXPECT_EQ(log->end_offset(), base::Offset(46));
  EXPECT_EQ(check_records().size(), 43u);
}

// Goal: where no Kafka has them, old messages are refused and not taken for a torn end. Method: one
// behind a batch.
TEST_F(OldSegmentsTest, BehindBatchesTheyStay) {
  for (const auto& [name, content] : kafkas) ASSERT_TRUE(disk.remove(directory + "/" + name));
  const std::string path = directory + "/00000000000000000000.log";
  const std::string content =
      std::string(base::as_text(make_batch({}))) + kafkas["00000000000000000046.log"];
  ASSERT_TRUE(disk.replace_file(path, content));
  const auto refused = Log::open(services, directory, config, {});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, EBADMSG);
  EXPECT_NE(refused.error().what.find("before Kafka 0.11"), std::string::npos);
  EXPECT_EQ(disk.read_file(path), content);
}

// Goal: a segment that would become too large is no failure of the disk, which would take all of
// its partitions out of service, and stays as it is. Method: a bound that is too small.
TEST_F(OldSegmentsTest, TooLargeIsTold) {
  const auto refused =
      convert_old_segment(disk, directory, base::Offset(0), Unreadable::kRefuse, 100);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, EBADMSG);
  EXPECT_NE(refused.error().what.find("00000000000000000000.log: "), std::string::npos);
  EXPECT_EQ(names().size(), 3u);
  open();
  EXPECT_EQ(check_records(), all_offsets());
}

// Goal: a full disk changes nothing, and leaves no half of a segment. Method: hardly any room.
TEST_F(OldSegmentsTest, FullDiskIsTold) {
  const io::Space space = disk.space(directory).value();
  const std::uint64_t used = space.total_bytes - space.free_bytes;
  disk.faults.capacity_bytes = used + 10;
  const auto refused = Log::open(services, directory, config, {});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ENOSPC);
  EXPECT_EQ(names().size(), 3u);
  disk.faults.capacity_bytes.reset();
  open();
  EXPECT_EQ(check_records(), all_offsets());
}

}  // namespace
}  // namespace broker
