#include "broker/tier/core/backup_comparison.h"

#include <gtest/gtest.h>

#include "broker/tier/core/test_backups.h"

namespace broker::tier {
namespace {

// Goal: differences are named as far as they fit, and elections are none.
TEST(BackupComparison, NamesDifferences) {
  const auto present = TestBackup().topic(1, {}).backup.metadata();
  TestBackup saved = TestBackup().topic(1, {});
  auto* topic = saved.backup.mutable_metadata()->mutable_topics(0);
  topic->set_leader_epoch(7);
  EXPECT_EQ(describe_differences(saved.backup.metadata(), present), "");
  topic->set_partitions(2);
  topic->add_configs()->set_key("retention.ms");
  saved.topic(2, {}).topic(3, {}, std::string(200, 'x')).topic(4, {});
  EXPECT_EQ(describe_differences(saved.backup.metadata(), present),
            " That backup has 2 partitions of topic1; other configs of topic1; the topic topic2; 2 "
            "more differences.");
}

// Goal: a message of any length holds deletions, and only until it is acknowledged.
TEST(BackupComparison, HoldsUntilAcknowledged) {
  meta::Loss loss = holding_loss(std::string(1000, 'x'));
  EXPECT_LE(loss.message.size(), meta::kLossTextBytesMax);
  EXPECT_TRUE(holds_deletions(loss));
  loss.is_acknowledged = true;
  EXPECT_FALSE(holds_deletions(loss));
}

// Goal: offsets never come from before a restore, from another owner or from a clone.
TEST(BackupComparison, ContinuesOnlyOwnGenerations) {
  proto::Backup backup;
  for (const int generation : {4, 2, 1}) backup.add_ancestors()->set_generation(generation);
  EXPECT_FALSE(continues_generation(backup, 4));
  backup.set_first_generation(2);
  for (const int generation : {1, 2, 3, 4})
    EXPECT_EQ(continues_generation(backup, generation), generation % 2 == 0);
  backup.mutable_ancestors(0)->set_until_ms(5);
  EXPECT_FALSE(continues_generation(backup, 4));
}

}  // namespace
}  // namespace broker::tier
