// The configs of tiered storage: what a broker starts with, and what a topic may be set to.
#include "common/config/tier_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/text.h"
#include "common/config/load/from_kafka.h"
#include "common/config/topic_config.h"

namespace config {
namespace {

// Returns the config of a broker whose file has these lines, or the first error.
std::expected<BrokerConfig, std::string> tier_broker(const std::string& lines) {
  const Loaded loaded = read_settings({.file_name = "f.properties", .file_text = lines});
  if (!loaded.errors.empty()) return std::unexpected(loaded.errors.front());
  auto config = BrokerConfig::from(loaded.values);
  if (!config) return std::unexpected(config.error().message);
  return *std::move(config);
}

// Parses KEY=VALUE pairs that are separated by spaces.
Overrides tier_overrides(std::string_view text) {
  Overrides overrides;
  for (const std::string_view pair : base::split(text, ' ')) {
    if (const std::size_t at = pair.find('='); at != std::string_view::npos)
      overrides.emplace(pair.substr(0, at), pair.substr(at + 1));
  }
  return overrides;
}

// Goal: values that are not set follow from the others. Method: brokers with few keys.
TEST(TierConfig, DerivesWhatIsNotSet) {
  EXPECT_FALSE(BrokerConfig::defaults().tier->has_bucket());
  const auto amazon = tier_broker("moldau.s3.bucket=b\nlog.dirs=/a,/b").value();
  EXPECT_FALSE(amazon.tier->path_style);
  EXPECT_EQ(amazon.tier->prefix, "");
  EXPECT_EQ(amazon.tier->cache_dir, "/a/remote-log-index-cache");
  EXPECT_EQ(amazon.tier->restore, std::nullopt);
  EXPECT_EQ(amazon.given.at("remote.log.storage.system.enable").value, "true");
  const std::string lines = "moldau.s3.bucket=b\nmoldau.s3.endpoint=http://[::1]:9000/\n";
  const auto other = tier_broker(lines + "moldau.s3.prefix=a/b\nmoldau.s3.restore=latest").value();
  EXPECT_TRUE(other.tier->path_style);
  EXPECT_EQ(other.tier->endpoint, "http://[::1]:9000");
  EXPECT_EQ(other.tier->prefix, "a/b/");
  EXPECT_EQ(other.tier->restore, RestorePoint{});
  EXPECT_FALSE(tier_broker(lines + "moldau.s3.path.style=false").value().tier->path_style);
  EXPECT_EQ(RestorePoint::parse("1970-01-01T02:00:01+01:00"), RestorePoint{3'601'000});
}

// Goal: a program without a broker gets the same checks and defaults. Method: settings for Azure.
TEST(TierConfig, IsMadeFromSettings) {
  const auto azure = [](const std::string& more) {
    return TierConfig::from_settings(tier_overrides(
        "moldau.s3.provider=azure moldau.s3.account=a moldau.s3.bucket=b moldau.s3." + more));
  };
  EXPECT_EQ(azure("prefix=p").value().location(), "az://b/p/");
  EXPECT_FALSE(azure("endpoint=https://a.blob.test").value().path_style);
  EXPECT_TRUE(azure("endpoint=http://127.0.0.1:1").value().path_style);
  EXPECT_TRUE(azure("secret.key.file=/f"));
  for (const char* wrong :
       {"access.key.file=/f", "metadata.endpoint=http://m.test", "prefix=/", "typo=1"})
    EXPECT_FALSE(azure(wrong)) << wrong;
}

// Goal: a mistake stops the start with a message that helps. Method: a table of lines.
TEST(TierConfig, RefusesMistakes) {
  constexpr std::pair<const char*, const char*> kCases[] = {
      {"moldau.s3.bucket=s3://b", "only the bucket's name"},
      {"moldau.s3.bucket=..", "only the bucket's name"},
      {"moldau.s3.prefix=/", "without a leading slash"},
      {"moldau.s3.prefix=/a", "without a leading slash"},
      {"moldau.s3.prefix=a/../b", "without a leading slash"},
      {"moldau.s3.prefix=a b", "without a leading slash"},
      {"moldau.s3.endpoint=host:9000", "https://HOST"},
      {"moldau.s3.endpoint=https://host/bucket", "without a path"},
      {"moldau.s3.endpoint=https://user@host", "https://HOST"},
      {"moldau.s3.region=a/b", "such as eu-central-1"},
      {"moldau.s3.restore=yesterday", "Give latest, or a time"},
      {"moldau.s3.restore=latest", "a restore needs a bucket"},
      {"moldau.s3.secret.key.file=/f", "set both"},
      {"moldau.s3.provider=azure", "moldau.s3.account"},
      {"moldau.s3.account=a", "if moldau.s3.provider is azure"},
      {"moldau.s3.account=a.b", "lower-case letters"},
      {"moldau.s3.provider=gcs\nmoldau.s3.checksum=crc32c", "needs the provider s3"},
      {"moldau.s3.provider=gcs\nmoldau.s3.encryption=AES256", "needs the provider s3"},
      {"moldau.s3.encryption=yes", "Give AES256"},
      {"moldau.s3.encryption.key=k", "to aws:kms"},
      {"moldau.s3.proxy=https://proxy.test", "or none"},
      {"moldau.remote.upload.max.ms=0", "use -1 for no limit"},
      {"remote.log.storage.system.enable=true", "set moldau.s3.bucket"},
      {"remote.log.storage.system.enable=false\nmoldau.s3.bucket=b", "remove one of them"}};
  for (const auto& [lines, words] : kCases) {
    const auto config = tier_broker(lines);
    ASSERT_FALSE(config) << lines;
    EXPECT_THAT(config.error(), testing::HasSubstr(words)) << lines;
  }
}

// Goal: files that earlier releases accepted still start a broker. Method: keys that they ignored.
TEST(TierConfig, AcceptsWhatReleasesIgnored) {
  for (const char* lines :
       {"remote.log.manager.task.interval.ms=0", "remote.log.manager.task.retry.backoff.ms=99999",
        "remote.log.reader.threads=0", "remote.log.storage.system.enable=false",
        "log.local.retention.ms=9\nlog.retention.ms=1", "remote.log.metadata.manager.class.name=a"})
    EXPECT_TRUE(tier_broker(lines)) << lines;
}

// Goal: limits follow dynamic configs. Method: one is set for the cluster.
TEST(TierConfig, LimitsChangeAtRunTime) {
  const Overrides cluster{{"remote.log.manager.copy.max.bytes.per.second", "5"}};
  const TierLimits limits = TierLimits::resolve({.cluster = &cluster});
  EXPECT_EQ(limits.copy_bytes_per_second, 5);
  EXPECT_EQ(limits.fetch_bytes_per_second, INT64_MAX);
}

// Goal: local retention is never more than the total. Method: a table of both.
TEST(TierConfig, LocalRetentionStaysWithinTheTotal) {
  constexpr std::int64_t kCases[][3] = {{-2, 10, 10}, {-2, -1, -1}, {-1, -1, -1}, {-1, 10, 10},
                                        {0, 10, 0},   {5, -1, 5},   {20, 10, 10}};
  for (const auto& [local, total, effective] : kCases) {
    const TopicConfig topic{.retention_ms = total,
                            .retention_bytes = total,
                            .local_retention_ms = local,
                            .local_retention_bytes = local};
    EXPECT_EQ(topic.effective_local_retention_ms(), effective) << local << " of " << total;
    EXPECT_EQ(topic.effective_local_retention_bytes(), effective) << local << " of " << total;
  }
}

// Goal: a topic is refused what Kafka refuses. Method: a table of changes to a tiered topic.
TEST(TierConfig, RefusesTopicsAsKafkaDoes) {
  constexpr std::pair<const char*, const char*> kCases[] = {
      {"cleanup.policy=", nullptr},
      {"cleanup.policy=delete,compact", "compacted topic"},
      {"retention.ms=5 local.retention.ms=5", nullptr},
      {"retention.ms=5 local.retention.ms=6", "local.retention.ms=6 keeps more"},
      {"local.retention.ms=-1", "than retention.ms=604800000"},
      {"local.retention.bytes=-1", nullptr},
      {"retention.bytes=5 local.retention.bytes=6", "local.retention.bytes=6 keeps more"},
      {"remote.log.copy.disable=true", nullptr},
      {"remote.log.copy.disable=true local.retention.ms=6", "must be -2 or equal"},
      {"remote.copy.lag.ms=7 local.retention.ms=6", "remote.copy.lag.ms=7"},
      {"remote.copy.lag.bytes=7", nullptr},
      {"remote.storage.enable=false", "remote.log.delete.on.disable=true"},
      {"remote.storage.enable=false remote.log.delete.on.disable=true", nullptr}};
  const Overrides tiered{{"remote.storage.enable", "True"}};
  for (const auto& [changes, words] : kCases) {
    Overrides after = tier_overrides(changes);
    after.insert(tiered.begin(), tiered.end());
    const auto why = tiering_refusal(tiered, after, {});
    ASSERT_EQ(why.has_value(), words != nullptr) << changes;
    if (why) EXPECT_THAT(*why, testing::HasSubstr(words));
  }
  EXPECT_TRUE(tiering_refusal(tiered, {}, {}));
  EXPECT_FALSE(tiering_refusal({}, tier_overrides("retention.ms=5 local.retention.ms=6"), {}));
  const Overrides compacting{{"log.cleanup.policy", "compact"}};
  EXPECT_TRUE(tiering_refusal({}, tiered, {.cluster = &compacting}));
  EXPECT_FALSE(TopicConfig::resolve(tiered, {.cluster = &compacting}).compacts);
}

}  // namespace
}  // namespace config
