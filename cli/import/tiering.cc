#include "cli/import/tiering.h"

#include "common/base/text.h"

namespace cli {
namespace {

struct BucketSetting {
  const char* of_plugin;
  const char* key;
  const char* field;  // It is in spec.tieredStorage.
};

constexpr BucketSetting kBucketSettings[] = {
    {"storage.s3.bucket.name", "moldau.s3.bucket", "bucket"},
    {"key.prefix", "moldau.s3.prefix", "prefix"},
    {"storage.s3.endpoint.url", "moldau.s3.endpoint", "endpoint"},
    {"storage.s3.region", "moldau.s3.region", "region"},
    {"storage.s3.path.style.access.enabled", "moldau.s3.path.style", "pathStyle"}};

bool is_switched_on(const KafkaSettings& settings, const char* key) {
  return base::equals_ignoring_case(base::trim(setting_in(settings, key)), "true");
}

// `plugin` has the plugin's own keys. Returns them with a prefix of Moldau's own, so that Kafka can
// keep running, or returns none if they name no S3 bucket.
KafkaSettings with_own_prefix(KafkaSettings plugin, const Report& report) {
  if (setting_in(plugin, "storage.s3.bucket.name").empty()) {
    report.note(
        "skipped tiered storage: only the settings of Aiven's plugin for S3 are converted, so "
        "topics cannot be tiered until you configure a bucket");
    return {};
  }
  const std::string given = setting_in(plugin, "key.prefix");
  const std::string folder(base::trim(given, "/ "));
  plugin["key.prefix"] = folder.empty() ? "moldau" : folder + "/moldau";
  report.note(
      "tiered storage uses the same bucket, with the prefix " + plugin["key.prefix"] +
      ". Moldau does not read the plugin's objects; copy their records with a cluster link");
  if (is_switched_on(plugin, "encryption.enabled")) {
    report.problem(
        "the plugin encrypts its objects, which Moldau does not do; make sure that the bucket's "
        "own encryption is enough before you use the result");
  }
  return plugin;
}

}  // namespace

void change_tiering(const KafkaSettings& settings, SettingChanges& changes, const Report& report) {
  const char* system = "remote.log.storage.system.enable";
  if (!is_switched_on(settings, system) || settings.contains("moldau.s3.bucket")) return;
  changes[system] = std::nullopt;
  std::string start = setting_in(settings, "remote.log.storage.manager.impl.prefix");
  if (start.empty()) start = "rsm.config.";
  KafkaSettings plugin;
  for (const auto& [key, value] : settings) {
    if (key.starts_with(start)) plugin[key.substr(start.size())] = value;
    if (key.starts_with(start) || key.starts_with("rlmm.config.")) changes[key] = std::nullopt;
  }
  plugin = with_own_prefix(std::move(plugin), report);
  for (const BucketSetting& each : kBucketSettings) {
    if (plugin.contains(each.of_plugin)) changes[each.key] = plugin.at(each.of_plugin);
  }
  if (plugin.contains("storage.aws.access.key.id"))
    report.note("set the bucket's access key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
}

void import_strimzi_tiering(const Yaml& kafka, Yaml to, const Report& report) {
  extract_at(kafka, "config/remote.log.storage.system.enable");
  const Yaml storage = extract_at(kafka, "tieredStorage");
  if (storage.IsNull()) return;
  KafkaSettings plugin;
  for (const auto& each : yaml_at(storage, "remoteStorageManager/config"))
    plugin[each.first.Scalar()] = each.second.Scalar();
  plugin = with_own_prefix(std::move(plugin), report);
  if (plugin.empty()) return;
  for (const auto& [of_plugin, key, field] : kBucketSettings) {
    if (!plugin.contains(of_plugin)) continue;
    to["tieredStorage"][field] = std::string_view(field) == "pathStyle"
                                     ? Yaml(is_switched_on(plugin, of_plugin))
                                     : quoted_text(plugin.at(of_plugin));
  }
  const Yaml annotations = extract_at(kafka, "template/serviceAccount/metadata/annotations");
  put_at(to, "tieredStorage/serviceAccount/annotations", annotations);
  report.note(annotations.IsNull()
                  ? "name a Secret with the bucket's access key in spec.tieredStorage.credentials"
                  : "let the bucket's role trust the ServiceAccount of the new brokers, whose "
                    "name is that of the Cluster followed by -brokers");
}

}  // namespace cli
