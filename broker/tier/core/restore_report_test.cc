#include "broker/tier/core/restore_report.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "broker/tier/core/test_backups.h"

namespace broker::tier {
namespace {

RestoreReport report_of(const TestBackup& saved, const RestoredRanges& ranges) {
  const std::string time = "2026-03-01T12:00:00.000Z";
  return report_restore(Rewind(saved.backup, ranges), {.backup_time = time, .offsets_time = time});
}

std::string reported_about(const RestoreReport& report, const std::string& subject) {
  std::string all;
  for (const meta::Loss& loss : report.losses) {
    EXPECT_LE(loss.message.size(), meta::kLossTextBytesMax);
    if (loss.subject() == subject) all += loss.message;
  }
  return all;
}

// Goal: each topic is named from its restored end on, also if the backup knows of nothing there.
TEST(RestoreReport, NamesCountedAndUncountedRecords) {
  const auto report =
      report_of(TestBackup()
                    .topic(1, {.copied = 40, .end = 40})
                    .topic(2, {.copied = 70, .end = 90})
                    .topic(3, {.start = 2, .end = 9}),
                {{TestBackup::partition(1), {0, 40}}, {TestBackup::partition(2), {0, 60}}});
  EXPECT_TRUE(reported_about(report, "topic1-0, offsets from 40").contains("There were 0 "));
  EXPECT_TRUE(reported_about(report, "topic2-0, offsets from 60").contains("There were 30 "));
  EXPECT_TRUE(reported_about(report, "topic2-0, offsets from 60").contains("bucket had 10 "));
  EXPECT_TRUE(reported_about(report, "topic topic3").contains("There were 7 "));
}

// Goal: aborted records are named with their partition, also when the ends are summed up.
TEST(RestoreReport, NamesAbortedTransactions) {
  TestBackup saved;
  RestoredRanges ranges;
  for (std::uint64_t topic = 1; topic <= kReportedLossesMax + 1; ++topic) {
    saved.topic(topic, {});
    ranges[TestBackup::partition(topic)] = {.end = 40};
  }
  ranges[TestBackup::partition(7)].aborted_from = 33;
  const auto report = report_of(saved, ranges);
  EXPECT_TRUE(reported_about(report, "topic7-0, offsets 33 to 39").contains("aborted"));
  EXPECT_EQ(std::ranges::count(report.losses, meta::LossKind::kAborted, &meta::Loss::kind), 1);
}

// Goal: only the applications that need something are named.
TEST(RestoreReport, NamesApplications) {
  TestBackup saved = TestBackup()
                         .topic(1, {.end = 0})
                         .topic(2, {}, "my-app-a-store-changelog")
                         .topic(3, {})
                         .group("my-app", 1, 0)
                         .group("sink", 1, 0)
                         .group("local", 3, 5);
  const RestoredRanges ranges{{TestBackup::partition(1), {}}};
  const auto report = report_of(saved, ranges);
  EXPECT_TRUE(reported_about(report, "application my-app").contains("group seek my-app"));
  EXPECT_TRUE(reported_about(report, "application local").contains("reads topic3"));
  EXPECT_EQ(reported_about(report, "application sink"), "");
  EXPECT_FALSE(reported_about(report, "the cluster").contains("Move back"));
  EXPECT_TRUE(reported_about(report_of(saved.of_earlier_release(), ranges), "the cluster")
                  .contains("Move back"));
}

// Goal: only the settings that now keep less are named.
TEST(RestoreReport, NamesWeakerSettings) {
  TestBackup saved = TestBackup().topic(1, {}).table(1, 0).topic(2, {}).table(2, 0);
  saved.backup.set_backup_retention_ms(5);
  saved.backup.set_deleted_retention_ms(9);
  const auto losses = report_settings(
      saved.backup,
      {.deleted_retention_ms = 7, .backup_retention_ms = 7, .backup_topics = {"topic1"}});
  ASSERT_EQ(losses.size(), 2U);
  EXPECT_TRUE(losses[0].message.contains("deleted.retention.ms=9"));
  EXPECT_TRUE(losses[1].message.ends_with(": topic2."));
}

// Goal: a large cluster leaves room in the metadata, and still shows its unexpected loss.
TEST(RestoreReport, IsBounded) {
  TestBackup saved;
  RestoredRanges ranges;
  for (std::uint64_t topic = 1; topic <= 5000; ++topic) {
    saved.topic(topic, {.copied = topic == 5000 ? 1 : 0, .end = 1});
    ranges[TestBackup::partition(topic)] = {};
    *saved.backup.add_losses() = meta::record_of(meta::Loss{.topic = "old", .message = "A gap."});
  }
  const auto report = report_of(saved, ranges);
  EXPECT_LT(report.losses.size(), meta::kLossesMax / 2);
  EXPECT_TRUE(reported_about(report, "topic topic5000").contains("bucket had 1 "));
  EXPECT_TRUE(reported_about(report, "the cluster").contains("4701 further losses of records"));
  EXPECT_TRUE(reported_about(report, "topic old").contains("A gap."));
  EXPECT_EQ(std::ranges::count(report.losses, meta::LossKind::kGap, &meta::Loss::kind), 0);
}

TEST(RestoreReport, NamesAclsThatNothingEnforces) {
  proto::Backup backup;
  EXPECT_TRUE(report_settings(backup, {}, false).empty());
  backup.mutable_metadata()->add_records()->mutable_acl();
  EXPECT_TRUE(report_settings(backup, {}, true).empty());
  EXPECT_TRUE(report_settings(backup, {}, false).at(0).message.contains("no authorizer"));
}

}  // namespace
}  // namespace broker::tier
