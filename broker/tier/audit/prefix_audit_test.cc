#include "broker/tier/audit/prefix_audit.h"

#include <gtest/gtest.h>

#include "broker/tier/audit/test_prefix.h"

namespace broker::tier::audit {
namespace {

using enum Outcome::State;

// Goal: an intact prefix passes, and the report counts what was read.
TEST(PrefixAudit, PassesAnIntactPrefix) {
  TestPrefix prefix(3);
  EXPECT_EQ(prefix.check({.reads_all = true, .rebuilds = true}), "");
  EXPECT_TRUE(prefix.report.has_passed);
  EXPECT_EQ(prefix.report.checked.bytes, prefix.manifest.totals().bytes);
  EXPECT_EQ(prefix.bucket.count(sim::SimBucket::Operation::kPut), 0U);
  EXPECT_EQ(prefix.check({.patterns = {"t", "typo"}}), "no-topic");
  EXPECT_FALSE(prefix.report.has_passed);
}

// Goal: each kind of loss is found. Method: more and more objects go.
TEST(PrefixAudit, FindsWhatIsMissing) {
  TestPrefix prefix(3);
  prefix.bucket.objects[prefix.keys.manifest(prefix.manifest.name)].bytes += "x";
  EXPECT_EQ(prefix.check(), "damaged-manifest repairable");
  prefix.erase(prefix.keys.manifest(prefix.manifest.name));
  EXPECT_EQ(prefix.check(), "outdated-manifest repairable");
  prefix.bucket.objects[prefix.keys.log(prefix.manifest.tail[1])].bytes.pop_back();
  EXPECT_EQ(prefix.check(), "outdated-manifest missing-object hole");
  prefix.erase("manifests/");
  EXPECT_EQ(prefix.check(), "missing-manifest hole");
  prefix.erase(prefix.keys.folder());
  EXPECT_EQ(prefix.check(), "missing-folder hole");
  EXPECT_EQ(prefix.report.points[0].outcome.state, kIncomplete);
  prefix.bucket.objects.begin()->second.bytes.pop_back();
  EXPECT_EQ(prefix.check(), "damaged-backup no-backup");
  EXPECT_EQ(prefix.report.points[0].outcome.state, kImpossible);
}

// Goal: without offsets in the backup, an absent folder is neither an alarm nor called complete.
TEST(PrefixAudit, DoesNotJudgeAnAbsentFolderByAnOldBackup) {
  TestPrefix prefix(0);
  prefix.back_up(false);
  EXPECT_EQ(prefix.check(), "unknown-ends");
  EXPECT_TRUE(prefix.report.has_passed);
  EXPECT_EQ(prefix.report.points[0].outcome.state, kUnknown);
}

// Goal: only reading everything finds a changed byte, in the records and in the indexes.
TEST(PrefixAudit, ReadsAllBytesOnRequest) {
  TestPrefix prefix(3);
  prefix.bucket.objects[prefix.keys.log(prefix.manifest.tail[0])].bytes.back() ^= 1;
  prefix.bucket.objects[prefix.keys.indexes(prefix.manifest.tail[2])].bytes.front() ^= 1;
  EXPECT_EQ(prefix.check(), "");
  EXPECT_EQ(prefix.check({.reads_all = true}), "damaged-object damaged-object");
}

// Goal: a time is complete for as long as the records that were deleted after it are kept.
TEST(PrefixAudit, TellsWhichTimesAreComplete) {
  TestPrefix prefix(3);
  const config::RestorePoint before{prefix.clock.wall_ms()};
  trim(prefix.manifest, base::Offset(10));
  prefix.commit();
  prefix.back_up();
  EXPECT_EQ(prefix.check({.only = before}), "");
  prefix.erase(prefix.keys.before(base::Offset(0)));
  EXPECT_EQ(prefix.check({.only = before}), "deleted-records");
  EXPECT_EQ(prefix.check(), "");
  ASSERT_EQ(prefix.report.points.size(), 3U);
  EXPECT_EQ(prefix.report.points[1].outcome.state, kComplete);
  EXPECT_EQ(prefix.report.points[2].outcome.state, kIncomplete);
  EXPECT_EQ(prefix.check({.only = config::RestorePoint{1}}), "no-backup");
}

// Goal: a request that fails is never taken for a missing object, and never lets the audit pass.
TEST(PrefixAudit, ReportsWhatItCouldNotRead) {
  for (const std::string part : {"backups/", ".backup", "/0/", ".manifest", ".indexes", ".log"}) {
    TestPrefix prefix(2);
    prefix.bucket.choose_fault = [&](const sim::SimBucket::Request& request) {
      using enum sim::SimBucket::Fault;
      return request.key.ends_with(part) ? kRefused : kNone;
    };
    EXPECT_EQ(prefix.check({.reads_all = true, .rebuilds = true, .accepts_holes = true}),
              "bucket-error");
    EXPECT_EQ(prefix.report.points[0].outcome.state, kUnknown) << part;
    EXPECT_FALSE(prefix.report.has_passed) << part;
  }
}

// Goal: a leader that uploads and deletes before any one of the audit's requests causes no finding.
TEST(PrefixAudit, RaisesNoAlarmBesideALeader) {
  for (int turn = 0; turn < 16; ++turn) {
    TestPrefix prefix(3);
    prefix.bucket.choose_fault = [&prefix, left = turn](const auto&) mutable {
      if (left-- != 0) return std::nullopt;
      prefix.erase("manifests/");
      prefix.erase(prefix.keys.before(base::Offset(0)));
      trim(prefix.manifest, base::Offset(10));
      prefix.copy();
      return std::nullopt;
    };
    EXPECT_EQ(prefix.check({.reads_all = true}), "") << turn;
  }
}

}  // namespace
}  // namespace broker::tier::audit
