#include "broker/replication/damage_repair.h"

#include <gtest/gtest.h>

#include "broker/hosting/damage_probe.h"
#include "broker/log/directories/test_directory.h"
#include "broker/log/segments/segment_export.h"
#include "broker/replication/replica_read.h"

namespace broker {
namespace {

using RepairOutcome = DamageRepair::Outcome;
using RepairScan = DamageRepair::Scan;

// Two replicas with the same 40 batches, all of one size and a few in each segment.
class DamageRepairTest : public test::DirectoryTest {
 protected:
  static constexpr const char* kOurs = "data/ours-0/00000000000000000000.log";
  static constexpr const char* kTheirs = "data/theirs-0/00000000000000000000.log";

  RepairScan scan(DamageRepair& repair) {
    for (;;) {
      const auto scanned = repair.scan(200);
      if (scanned != RepairScan::kMore) return scanned.value();
    }
  }
  // One batch of the other replica.
  base::Bytes theirs_at(base::Offset offset) {
    const auto slice = theirs->log->read(
        {.from = offset, .upper_bound = base::Offset(40), .bytes_max = 1, .may_block = true});
    base::Bytes bytes(slice->bytes.length);
    EXPECT_TRUE(slice->bytes.file->read_at(bytes, slice->bytes.position));
    return bytes;
  }
  RepairOutcome offer(DamageRepair& repair) {
    for (;;) {
      const auto outcome = repair.offer(theirs_at(repair.wanted()));
      if (outcome != RepairOutcome::kNeedsMore) return outcome.value();
    }
  }
  DamageRepair whole_log() { return {ours, base::Offset(0), base::Offset(40)}; }

  const std::shared_ptr<test::TestLog> ours = make_log("ours", 40);
  const std::shared_ptr<test::TestLog> theirs = make_log("theirs", 40);
  const std::string intact = disk.read_file(kOurs).value();
  const std::size_t batch_bytes = theirs_at(base::Offset(0)).size();
};

// Goal: whichever bit is flipped, in headers too, the file is as before afterwards. Method: one bit
// of each byte of a segment, one after the other.
TEST_F(DamageRepairTest, RestoresEveryFlippedByte) {
  for (std::size_t at = 0; at < intact.size(); ++at) {
    disk.flip_bit(kOurs, at, static_cast<int>(at % 8));
    DamageRepair repair(ours, base::Offset(0), base::Offset(1));
    ASSERT_EQ(scan(repair), RepairScan::kDamaged) << at;
    ASSERT_EQ(offer(repair), RepairOutcome::kRepaired) << at;
    ASSERT_EQ(scan(repair), RepairScan::kDone) << at;
    ASSERT_EQ(disk.read_file(kOurs), intact) << at;
  }
}

// Goal: damage across several batches is repaired, as is damage in the active segment.
TEST_F(DamageRepairTest, RestoresAZeroedRangeAndTheActiveSegment) {
  const auto file = disk.open(kOurs, io::OpenMode::kReadWrite).value();
  ASSERT_TRUE(file->write_at(base::BytesView(base::Bytes(2 * batch_bytes)), 70));
  const std::string active = ours->log->segment_view(base::Offset(39))->segment->path(".log");
  const std::string active_before = disk.read_file(active).value();
  disk.flip_bit(active, active_before.size() - 1, 0);
  DamageRepair repair = whole_log();
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(scan(repair), RepairScan::kDamaged);
    ASSERT_EQ(offer(repair), RepairOutcome::kRepaired);
  }
  EXPECT_EQ(scan(repair), RepairScan::kDone);
  EXPECT_EQ(disk.read_file(kOurs), intact);
  EXPECT_EQ(disk.read_file(active), active_before);
}

// Goal: a batch that is damaged everywhere stays as it is, and its neighbour is still repaired.
TEST_F(DamageRepairTest, GoesOnBehindWhatNobodyHas) {
  disk.flip_bit(kOurs, 100, 0);
  disk.flip_bit(kTheirs, 100, 1);
  const std::string expected = disk.read_file(kOurs).value();
  disk.flip_bit(kOurs, batch_bytes + 100, 0);
  DamageRepair repair = whole_log();
  ASSERT_EQ(scan(repair), RepairScan::kDamaged);
  EXPECT_EQ(offer(repair), RepairOutcome::kDamagedToo);
  repair.skip();
  ASSERT_EQ(scan(repair), RepairScan::kDamaged);
  EXPECT_EQ(offer(repair), RepairOutcome::kRepaired);
  EXPECT_EQ(disk.read_file(kOurs), expected);
}

// Goal: without another replica, a flipped bit in the length or from the magic byte to the records
// is corrected, and one in the records is not. Method: a middle and the last batch of a segment.
TEST_F(DamageRepairTest, RestoresAHeaderFromItsChecksum) {
  for (const std::size_t start : {batch_bytes, intact.size() - batch_bytes}) {
    for (std::size_t at = record::Layout::kLength; at < batch_bytes; ++at) {
      if (at >= record::Layout::kLeaderEpoch && at < record::Layout::kMagic) continue;
      const bool is_header = at < record::kHeaderSize;
      disk.flip_bit(kOurs, start + at, static_cast<int>(at % 8));
      DamageRepair repair = whole_log();
      ASSERT_EQ(scan(repair), RepairScan::kDamaged) << at;
      ASSERT_EQ(repair.restore(true),
                is_header ? RepairOutcome::kRepaired : RepairOutcome::kDamagedToo)
          << at;
      if (!is_header) disk.flip_bit(kOurs, start + at, static_cast<int>(at % 8));
      ASSERT_EQ(disk.read_file(kOurs), intact) << at;
    }
  }
}

// Goal: readers get past zeroed headers, and another replica can still repair them afterwards.
TEST_F(DamageRepairTest, ReframesAZeroedRange) {
  const auto file = disk.open(kOurs, io::OpenMode::kReadWrite).value();
  ASSERT_TRUE(file->write_at(base::BytesView(base::Bytes(2 * batch_bytes)), 70));
  const ReadSpec behind{
      .from = base::Offset(3), .upper_bound = base::Offset(40), .may_block = true};
  ASSERT_FALSE(ours->log->read(behind));
  DamageRepair repair = whole_log();
  ASSERT_EQ(scan(repair), RepairScan::kDamaged);
  ASSERT_EQ(repair.restore(false), RepairOutcome::kDamagedToo);
  ASSERT_EQ(repair.restore(true), RepairOutcome::kReframed);
  repair.skip();
  EXPECT_EQ(scan(repair), RepairScan::kDone);
  EXPECT_EQ(ours->log->read(behind).value().bytes.position, 3 * batch_bytes);
  DamageRepair later = whole_log();
  ASSERT_EQ(scan(later), RepairScan::kDamaged);
  EXPECT_EQ(later.restore(true), RepairOutcome::kDamagedToo);
  EXPECT_EQ(offer(later), RepairOutcome::kRepaired);
  EXPECT_EQ(disk.read_file(kOurs), intact);
}

// Goal: what a lagging replica has of a zeroed range is kept, and no new batch spans two leader
// epochs. Method: of five batches with epochs 0, 0, 0, 1, 1 the first four are zeroed.
TEST_F(DamageRepairTest, ReframesOnlyWhatNobodyHasAndByEpoch) {
  const auto log = make_log("plain", 0);
  log->log->set_config({});
  for (const int epoch : {0, 0, 0, 1, 1}) {
    base::Bytes batch = theirs_at(base::Offset(0));
    const base::MutableBytes one(batch);
    ASSERT_TRUE(log->log->append({&one, 1}, base::LeaderEpoch(epoch), 0));
  }
  const std::string path = "data/plain-0/00000000000000000000.log";
  const std::string before = disk.read_file(path).value();
  const auto file = disk.open(path, io::OpenMode::kReadWrite).value();
  ASSERT_TRUE(file->write_at(base::BytesView(base::Bytes(4 * batch_bytes)), 0));
  DamageRepair repair(log, base::Offset(0), base::Offset(1));
  ASSERT_EQ(scan(repair), RepairScan::kDamaged);
  ASSERT_EQ(repair.offer(base::as_bytes(before).first(2 * batch_bytes)), RepairOutcome::kNeedsMore);
  ASSERT_EQ(repair.restore(true), RepairOutcome::kRepaired);
  ASSERT_EQ(scan(repair), RepairScan::kDamaged);
  ASSERT_EQ(repair.restore(true), RepairOutcome::kReframed);
  const std::string after = disk.read_file(path).value();
  std::string found;
  record::BatchReader reader(base::as_bytes(after));
  while (const auto batch = reader.next()) {
    found += std::to_string(batch->leader_epoch().value()) + (batch->crc_ok() ? "+" : "-");
  }
  EXPECT_EQ(found, "0+0+0-1-1+");
}

// Goal: a stalled follower causes a scan only if the records that it asks for are damaged.
TEST_F(DamageRepairTest, IsProbedAtOneOffset) {
  const auto with_log = [&](auto use) { use(*ours->log); };
  disk.flip_bit(kOurs, batch_bytes + 100, 0);
  EXPECT_TRUE(is_damaged_at(base::Offset(1), with_log));
  EXPECT_FALSE(is_damaged_at(base::Offset(2), with_log));
  EXPECT_FALSE(is_damaged_at(base::Offset(40), with_log));
}

// Goal: a length that reaches beyond the segment fails the read. A follower that was sent the next
// segment instead would take the gap for compaction.
TEST_F(DamageRepairTest, ALongLengthIsNoGap) {
  disk.flip_bit(kOurs, batch_bytes + record::Layout::kLength + 1, 0);
  EXPECT_FALSE(ours->log->read(
      {.from = base::Offset(1), .upper_bound = base::Offset(40), .may_block = true}));
}

// Goal: a batch above 16 MiB is repaired in place, from a replica and from its checksum.
TEST_F(DamageRepairTest, RestoresALargeBatch) {
  const auto large = make_log("large", 0);
  large->log->set_config({});
  record::BatchBuilder builder;
  builder.add(0, std::nullopt, base::as_bytes(std::string(17 << 20, 'v')));
  base::Bytes batch = builder.build();
  const base::MutableBytes one(batch);
  ASSERT_TRUE(large->log->append({&one, 1}, base::LeaderEpoch(0), 0));
  for (const std::size_t at : {record::Layout::kMagic, batch.size() / 2}) {
    disk.flip_bit("data/large-0/00000000000000000000.log", at, 0);
    DamageRepair repair(large, base::Offset(0), base::Offset(1));
    ASSERT_EQ(scan(repair), RepairScan::kDamaged);
    EXPECT_EQ(at < record::kHeaderSize ? repair.restore(false) : repair.offer(batch),
              RepairOutcome::kRepaired);
  }
}

// Goal: batches of the same size do not stand in for one that the other replica has compacted away.
TEST_F(DamageRepairTest, RefusesAReplicaThatWasCompactedDifferently) {
  disk.flip_bit(kOurs, batch_bytes + 100, 0);
  const std::string damaged = disk.read_file(kOurs).value();
  DamageRepair repair = whole_log();
  ASSERT_EQ(scan(repair), RepairScan::kDamaged);
  ASSERT_EQ(repair.wanted(), base::Offset(1));
  ASSERT_EQ(repair.offer(theirs_at(base::Offset(2))), RepairOutcome::kNeedsMore);
  EXPECT_EQ(offer(repair), RepairOutcome::kDiffers);
  EXPECT_EQ(disk.read_file(kOurs), damaged);
}

// Goal: a loss of power during the repair damages no other batch, and after it the repair is there.
// Method: the machine stops at the write, at the sync, and after both.
TEST_F(DamageRepairTest, HarmsNothingWhenItIsInterrupted) {
  for (std::uint64_t step = 0; step < 3; ++step) {
    const auto log = make_log("cut" + std::to_string(step), 40);
    const std::string path = log->log->segment_view(base::Offset(0))->segment->path(".log");
    disk.flip_bit(path, batch_bytes + 100, 0);
    const std::string damaged = disk.read_file(path).value();
    DamageRepair repair(log, base::Offset(0), base::Offset(1));
    ASSERT_EQ(scan(repair), RepairScan::kDamaged);
    disk.stop_at(disk.operations() + step);
    const auto outcome = repair.offer(base::as_bytes(intact).subspan(batch_bytes));
    disk.stop_at(std::nullopt);
    EXPECT_EQ(outcome == RepairOutcome::kRepaired, step == 2);
    const std::string left = disk.clone(step)->read_file(path).value();
    EXPECT_TRUE(left == intact || (left == damaged && step < 2)) << step;
  }
}

// Goal: nothing is written into a log that was truncated since the damage was found.
TEST_F(DamageRepairTest, WritesNothingAfterATruncation) {
  disk.flip_bit(kOurs, 2 * batch_bytes + 100, 0);
  DamageRepair repair = whole_log();
  ASSERT_EQ(scan(repair), RepairScan::kDamaged);
  ASSERT_TRUE(ours->log->truncate_to(base::Offset(1), 0));
  add(*ours, 3);
  const std::string after = disk.read_file(kOurs).value();
  EXPECT_EQ(offer(repair), RepairOutcome::kChanged);
  EXPECT_EQ(disk.read_file(kOurs), after);
}

// Goal: a batch that nobody can repair stops uploads only until the repair gives up, and excuses no
// other batch. Method: overwrite the ends of two batches, and give up on one after the other.
TEST_F(DamageRepairTest, ALostBatchIsExportedAsItIs) {
  const auto file = disk.open(kOurs, io::OpenMode::kReadWrite).value();
  for (const std::size_t end : {batch_bytes, 2 * batch_bytes}) {
    ASSERT_TRUE(file->write_at(base::as_bytes("????"), end - 4));
  }
  const auto exported = [&] {
    SegmentExporter exporter;
    EXPECT_TRUE(ours->log->prepare_export(base::Offset(0), base::Offset(40), exporter).value());
    return std::move(exporter).run();
  };
  DamageRepair repair = whole_log();
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(scan(repair), RepairScan::kDamaged);
    ASSERT_EQ(repair.restore(true).value(), RepairOutcome::kDamagedToo);
    ASSERT_FALSE(exported());
    ASSERT_TRUE(repair.note_as_lost());
    repair.skip();
  }
  EXPECT_EQ(exported().value().bytes.length, intact.size());
}

// Goal: a batch counts as lost only if no replica can still offer it. Method: a table of answers.
TEST(ReplicaRead, OnlyADefiniteAnswerRulesAReplicaOut) {
  using Kind = ReplicaRead::Kind;
  struct Case {
    Kind kind;
    bool cannot_read, is_in_sync, may_have;
  };
  for (const Case& each :
       {Case{Kind::kNoAnswer, false, false, true}, Case{Kind::kAtEnd, false, true, true},
        Case{Kind::kAtEnd, false, false, false}, Case{Kind::kRefused, false, true, true},
        Case{Kind::kRefused, true, true, false}}) {
    const ReplicaRead read{.kind = each.kind, .cannot_read = each.cannot_read};
    EXPECT_EQ(read.may_have_records(each.is_in_sync), each.may_have);
  }
}

}  // namespace
}  // namespace broker
