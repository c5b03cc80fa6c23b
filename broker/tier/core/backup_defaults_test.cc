#include "broker/tier/core/backup_defaults.h"

#include <gtest/gtest.h>

#include "broker/tier/core/test_backups.h"

namespace broker::tier {
namespace {

// Returns the configs that a topic with `own` gets under brokers with `hours` of retention.
meta::Configs kept_configs(const TestBackup& saved, const meta::Configs& own, const char* hours) {
  proto::BackupMetadata::Topic topic;
  for (const auto& [key, value] : own) {
    topic.add_configs()->set_key(key);
    topic.mutable_configs()->rbegin()->set_value(value);
  }
  config::GivenValues given;
  given["log.retention.hours"].value = hours;
  keep_inherited_configs(saved.backup, topic_defaults(meta::Image(), base::BrokerId(1), given),
                         topic);
  meta::Configs added;
  for (auto i = static_cast<int>(own.size()); i < topic.configs_size(); ++i)
    added[topic.configs(i).key()] = topic.configs(i).value();
  return added;
}

// Goal: a topic gets a config only where it would otherwise inherit another value.
TEST(BackupDefaults, OnlyDifferencesBecomeConfigs) {
  EXPECT_EQ(kept_configs({}, {}, "1"), (meta::Configs{{"retention.ms", "-1"}}));
  EXPECT_TRUE(kept_configs({}, {}, "-1").empty());
  EXPECT_TRUE(kept_configs({}, {{"retention.ms", "5"}}, "1").empty());
}

// Goal: records whose retention an old backup does not tell are kept.
TEST(BackupDefaults, UnknownRetentionHasNoLimit) {
  TestBackup saved = TestBackup().of_earlier_release();
  const meta::Configs tiered{{"remote.storage.enable", "true"}};
  EXPECT_EQ(kept_configs(saved, tiered, "1"), (meta::Configs{{"retention.ms", "-1"}}));
  EXPECT_TRUE(kept_configs(saved, {}, "1").empty());
  auto* dynamic = saved.backup.mutable_metadata()->add_records()->mutable_config();
  dynamic->set_resource(proto::CONFIG_RESOURCE_BROKER);
  dynamic->set_key("log.retention.ms");
  dynamic->set_value("7");
  EXPECT_EQ(kept_configs(saved, tiered, "1"), (meta::Configs{{"retention.ms", "7"}}));
}

}  // namespace
}  // namespace broker::tier
