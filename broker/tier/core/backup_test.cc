// Tests the backup's contents and format, and the choice of the backups to restore and to delete.
#include "broker/tier/core/backup.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

#include "common/base/level.h"
#include "common/meta/apply.h"
#include "common/meta/topic_origins.h"

namespace broker::tier {
namespace {

constexpr std::int64_t kMinuteMs = 60'000;
constexpr std::int64_t kDayMs = kMinuteMs * 60 * 24;
using BackupNames = std::vector<BackupName>;

void add_backup_test_topic(const std::string& name, std::uint64_t id, proto::Snapshot& out) {
  auto* topic = out.add_records()->mutable_topic();
  topic->set_name(name);
  topic->mutable_topic_id()->set_low(id);
  for (int index = 0; index < 2; ++index) {
    auto* partition = out.add_records()->mutable_partition();
    partition->mutable_topic_id()->set_low(id);
    partition->set_partition(index);
    partition->set_leader_epoch(7 - index);
    for (int broker = 1; broker <= 3 - index; ++broker) partition->add_replicas(broker);
    if (index == 0) partition->add_removing(3);
  }
}

void add_backup_test_config(proto::ConfigResource resource, const char* name, const char* key,
                            proto::Snapshot& out) {
  auto* config = out.add_records()->mutable_config();
  config->set_resource(resource);
  config->set_name(name);
  config->set_key(key);
  config->set_value("1");
}

TEST(Backup, HasNothingThatNamesABrokerOrIsSecret) {
  proto::Snapshot snapshot;
  add_backup_test_topic("orders", 1, snapshot);
  add_backup_test_topic("__consumer_offsets", 2, snapshot);
  add_backup_test_config(proto::CONFIG_RESOURCE_TOPIC, "orders", "retention.ms", snapshot);
  add_backup_test_config(proto::CONFIG_RESOURCE_TOPIC, "orders",
                         "leader.replication.throttled.replicas", snapshot);
  add_backup_test_config(proto::CONFIG_RESOURCE_BROKER, "", "for.all", snapshot);
  add_backup_test_config(proto::CONFIG_RESOURCE_BROKER, "1", "for.one", snapshot);
  add_backup_test_config(proto::CONFIG_RESOURCE_GROUP, "readers", "for.group", snapshot);
  for (const char* user : {"", "alice"})
    snapshot.add_records()->mutable_credential()->set_user(user);

  const proto::BackupMetadata metadata =
      backup_of(*meta::from_snapshot(snapshot).value()).metadata();
  ASSERT_EQ(metadata.topics_size(), 1);
  EXPECT_EQ(metadata.topics(0).partitions(), 2);
  EXPECT_EQ(metadata.topics(0).replication_factor(), 2);
  EXPECT_EQ(metadata.topics(0).leader_epoch(), 7);
  ASSERT_EQ(metadata.topics(0).configs_size(), 1);
  std::vector<std::string> saved;
  for (const auto& record : metadata.records())
    saved.push_back(record.credential().user() + record.config().key());
  EXPECT_EQ(saved, (std::vector<std::string>{"alice", "for.all", "for.group"}));
}

// Goal: a mirror's source is saved behind its earlier origins, of which the oldest makes room.
TEST(Backup, HasTheOriginsOfTopics) {
  proto::Snapshot snapshot;
  add_backup_test_topic("orders", 1, snapshot);
  for (const std::uint32_t origin : {1U, 2U, 3U, 4U})
    snapshot.mutable_records(0)->mutable_topic()->add_origins(origin);
  auto* feature = snapshot.add_records()->mutable_feature();
  feature->set_name("moldau.version");
  feature->set_level(base::kLossLevel);
  *snapshot.add_records()->mutable_link() =
      meta::record_of(meta::Link{.name = "old", .source_cluster_id = "source"});
  *snapshot.add_records()->mutable_mirror() = meta::record_of({0, 1}, meta::Mirror{.link = "old"});
  const proto::Backup backup = backup_of(*meta::from_snapshot(snapshot).value());
  const auto& origins = backup.metadata().topics(0).origins();
  EXPECT_EQ(std::vector(origins.begin(), origins.end()),
            (std::vector{2U, 3U, 4U, meta::origin_of_cluster("source")}));
}

TEST(Backup, RoundTripsAndDetectsEveryDamagedOrMissingByte) {
  proto::Backup backup;
  backup.add_groups()->set_name("readers");
  const std::string bytes = encode_backup(backup.SerializeAsString());
  EXPECT_EQ(decode_backup(bytes).value().SerializeAsString(), backup.SerializeAsString());
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    std::string damaged = bytes;
    damaged[i] = static_cast<char>(~damaged[i]);
    for (const std::string& each : {damaged, bytes.substr(0, i)}) {
      const auto decoded = decode_backup(each);
      ASSERT_FALSE(decoded) << i;
      EXPECT_EQ(decoded.error().kind, BackupError::Kind::kDamaged) << i;
    }
  }
  backup.set_level(base::kLevelMax + 1);
  const auto later = decode_backup(encode_backup(backup.SerializeAsString()));
  ASSERT_FALSE(later);
  EXPECT_EQ(later.error().kind, BackupError::Kind::kOfLaterRelease);
}

TEST(Backup, KeysPutTheNewestFirst) {
  const BackupName name{2, 1'700'000'000'000};
  EXPECT_EQ(parse_backup_key("a/", backup_key("a/", name)), name);
  EXPECT_FALSE(parse_backup_key("a/", backup_key("a/", name) + ".tmp"));
  EXPECT_LT(backup_key("", {2, 5}), backup_key("", {1, 9}));
  EXPECT_LT(backup_key("", {2, 10}), backup_key("", {2, 9}));
}

TEST(Backup, RestoreTakesTheLastBeforeItsTimeAndStaysInOneGeneration) {
  const BackupNames names{{2, 50}, {2, 40}, {1, 30}, {1, 20}};
  EXPECT_EQ(backups_to_restore(names, std::nullopt), (BackupNames{{2, 50}, {2, 40}}));
  EXPECT_EQ(backups_to_restore(names, 40), (BackupNames{{2, 40}}));
  EXPECT_EQ(backups_to_restore(names, 39), (BackupNames{{1, 30}, {1, 20}}));
  EXPECT_EQ(backups_to_restore(names, 19), BackupNames());
}

// A backup is written every five minutes for nine days, and they are thinned out every hour.
TEST(Backup, ThinningLeavesARecentBackupForEveryTimeWithinTheRetention) {
  BackupNames names;
  const base::WallMs end = 9 * kDayMs;
  for (base::WallMs now = 0; now <= end; now += 5 * kMinuteMs) {
    names.insert(names.begin(), {1, now});
    if (now % (60 * kMinuteMs) != 0) continue;
    for (const BackupName& name : backups_to_delete(names, now, 7 * kDayMs))
      std::erase(names, name);
  }
  EXPECT_LT(names.size(), 310U);
  EXPECT_GT(names.back().time_ms, end - 7 * kDayMs - 120 * kMinuteMs);
  for (std::int64_t age = 0; age <= 7 * kDayMs; age += 7 * kMinuteMs) {
    const BackupNames found = backups_to_restore(names, end - age);
    ASSERT_FALSE(found.empty()) << age;
    const std::int64_t gap_max = age < 55 * kMinuteMs ? 5 : age < 1380 * kMinuteMs ? 10 : 60;
    EXPECT_LE(end - age - found.front().time_ms, gap_max * kMinuteMs) << age;
  }
}

TEST(Backup, ThinningKeepsAnIdleClustersBackupAlsoAfterARestore) {
  EXPECT_EQ(backups_to_delete(BackupNames{{1, 9}, {1, 5}}, 30 * kDayMs, kDayMs),
            (BackupNames{{1, 5}}));
  EXPECT_EQ(backups_to_delete(BackupNames{{2, 30 * kDayMs}, {1, 9}}, 30 * kDayMs, kDayMs),
            BackupNames());
}

TEST(Backup, GroupsThatWereNotReadKeepTheirEarlierOffsets) {
  proto::Backup earlier;
  for (const char* name : {"a", "b"}) earlier.add_groups()->set_name(name);
  proto::Backup backup;
  backup.add_groups()->set_name("b");
  backup.mutable_groups(0)->add_topics();
  keep_earlier_groups(earlier, backup);
  ASSERT_EQ(backup.groups_size(), 2);
  EXPECT_EQ(backup.groups(0).name(), "a");
  EXPECT_EQ(backup.groups(1).topics_size(), 1);
}

TEST(Backup, MetadataIsSplitByPartitionsWithTheAclsFirst) {
  proto::BackupMetadata metadata;
  for (const int partitions : {3000, 1000, 2000, 9000, 1})
    metadata.add_topics()->set_partitions(partitions);
  metadata.add_records()->mutable_acl();
  const auto parts = split_backup_metadata(metadata);
  std::vector<int> counts;
  std::ranges::transform(parts, std::back_inserter(counts), &proto::BackupMetadata::topics_size);
  EXPECT_EQ(counts, (std::vector{2, 1, 1, 1}));
  EXPECT_EQ(parts.front().records_size(), 1);
}

TEST(Backup, AncestorsKeepTheirEarlierCuts) {
  proto::Backup backup;
  backup.add_ancestors()->set_generation(2);
  backup.add_ancestors()->set_generation(1);
  backup.mutable_ancestors(1)->set_until_ms(10);
  const auto cuts = [&](std::optional<base::WallMs> time_ms) {
    BackupNames all;
    for (const auto& each : ancestors_after_restore(backup, {4, 40}, time_ms))
      all.push_back({each.generation(), each.until_ms()});
    return all;
  };
  EXPECT_EQ(cuts(std::nullopt), (BackupNames{{4, 0}, {2, 0}, {1, 10}}));
  EXPECT_EQ(cuts(50), (BackupNames{{4, 50}, {2, 50}, {1, 10}}));
}

// Goal: the error for a backup that is too large says which part fills it.
TEST(Backup, SaysWhatMakesItTooLarge) {
  proto::Backup backup;
  backup.add_groups()->set_name(std::string(2 << 20, 'g'));
  EXPECT_FALSE(why_too_large(backup, backup.ByteSizeLong()));
  EXPECT_TRUE(
      why_too_large(backup, 1 << 20)
          .value_or("")
          .contains("exceed 1 MiB. Group offsets take 2 MiB, topics and their configs 0 MiB"));
}

}  // namespace
}  // namespace broker::tier
