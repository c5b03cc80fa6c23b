#include "broker/tier/core/backup_comparison.h"

#include <gtest/gtest.h>

#include "broker/tier/core/test_backups.h"
#include "common/meta/link.h"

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

// Goal: no copied offset outlives a resync, but a leader that is only silent keeps its own.
TEST(BackupComparison, ForgetsWhatAResyncMayHaveCut) {
  const auto keeps_copied = [](meta::MirrorState state, int resync_epoch) {
    proto::Snapshot snapshot;
    auto* topic = snapshot.add_records()->mutable_topic();
    topic->set_name("topic1");
    meta::to_proto(TestBackup::id(1), topic->mutable_topic_id());
    auto* partition = snapshot.add_records()->mutable_partition();
    *partition->mutable_topic_id() = topic->topic_id();
    partition->add_replicas(1);
    partition->set_leader_epoch(9);
    partition->set_unclean_leader_epoch(resync_epoch);
    *snapshot.add_records()->mutable_mirror() =
        meta::record_of(TestBackup::id(1), {.link = "back", .state = state, .first_offsets = {0}});
    proto::Backup saved = TestBackup().topic(1, {.copied = 40}).backup;
    saved.mutable_metadata()->mutable_topics(0)->set_leader_epoch(7);
    forget_resynced_copies(*meta::from_snapshot(snapshot).value(), saved);
    return saved.progress(0).partitions(0).has_copied();
  };
  EXPECT_TRUE(keeps_copied(meta::MirrorState::kMirroring, 7));
  EXPECT_FALSE(keeps_copied(meta::MirrorState::kResyncing, 7));
  EXPECT_FALSE(keeps_copied(meta::MirrorState::kMirroring, 8));
  EXPECT_FALSE(keeps_copied(meta::MirrorState::kPromoted, 8));
}

}  // namespace
}  // namespace broker::tier
