// The schemas of spec.tieredStorage and spec.restore, and the broker configs that they stand for.
#include <algorithm>

#include "common/base/level.h"
#include "common/base/text.h"
#include "common/config/def.h"
#include "common/config/tier_config.h"
#include "operator/types/cluster_parts.h"

namespace kube {
namespace {

struct FieldOfConfig {
  std::string_view parent;
  std::string_view field;
  std::string_view key;
};

constexpr std::string_view kReadOnlyConfig = "moldau.s3.restore.read.only";
constexpr FieldOfConfig kBucketFields[] = {
    {"tieredStorage", "bucket", "moldau.s3.bucket"},
    {"tieredStorage", "prefix", "moldau.s3.prefix"},
    {"tieredStorage", "endpoint", "moldau.s3.endpoint"},
    {"tieredStorage", "region", "moldau.s3.region"},
    {"tieredStorage", "pathStyle", "moldau.s3.path.style"},
    {"tieredStorage", "provider", "moldau.s3.provider"},
    {"tieredStorage", "account", "moldau.s3.account"},
    {"tieredStorage", "metadataEndpoint", "moldau.s3.metadata.endpoint"},
    {"tieredStorage", "proxy", "moldau.s3.proxy"},
    {"tieredStorage", "encryption", "moldau.s3.encryption"},
    {"tieredStorage", "encryptionKey", "moldau.s3.encryption.key"},
    {"restore", "readOnly", kReadOnlyConfig},
    {"restore", "time", "moldau.s3.restore"},
    {"restore", "force", "moldau.s3.restore.force"}};

constexpr std::string_view kSystemSwitch = "remote.log.storage.system.enable";
constexpr std::string_view kOtherBucketKeys[] = {"moldau.s3.access.key.file", "moldau.s3.ca.file",
                                                 "moldau.s3.restore.brokers",
                                                 "moldau.s3.secret.key.file", kSystemSwitch};

Json key_of_secret(std::string_view about, const char* otherwise) {
  return schema::text(
      about, {{"pattern", "^[-._a-zA-Z0-9]+$"}, {"maxLength", 253}, {"default", otherwise}});
}

Json bucket_credentials_schema() {
  using namespace schema;
  return object(
      "A Secret with an access key. The brokers read a new key without a restart.",
      {{"secretName", object_name("The name of the Secret.")},
       {"accessKeyIdKey", key_of_secret("The key with the access key ID.", "AWS_ACCESS_KEY_ID")},
       {"secretAccessKeyKey",
        key_of_secret("The key with the secret access key.", "AWS_SECRET_ACCESS_KEY")},
       {"accountKeyKey",
        text("On Azure, the key with the storage account's key. If unset, it is AZURE_STORAGE_KEY.",
             {{"pattern", "^[-._a-zA-Z0-9]+$"}, {"maxLength", 253}})}},
      {"secretName"});
}

Json bucket_account_schema() {
  using namespace schema;
  return object(
      "The ServiceAccount of the brokers, for IRSA, EKS Pod Identity, or workload identity on GKE "
      "and AKS. Unless you name an existing one, the operator creates the ServiceAccount "
      "NAME-brokers.",
      {{"name", object_name("The name of an existing ServiceAccount.")},
       {"annotations", map("The annotations of NAME-brokers, such as eks.amazonaws.com/role-arn or "
                           "azure.workload.identity/client-id.",
                           text("", {{"maxLength", 4096}}))}});
}

// The brokers' own checks decide, so that no Pod gets settings that it would refuse.
void check_bucket_configs(const ClusterSpec& spec, const TieredStorageSpec& storage,
                          std::vector<Problem>& out) {
  config::Overrides settings(storage.config.begin(), storage.config.end());
  settings.insert(storage.restore.begin(), storage.restore.end());
  if (const auto checksum = spec.config.find("moldau.s3.checksum"); checksum != spec.config.end())
    settings.insert(*checksum);
  const auto good = config::TierConfig::from_settings(settings);
  if (good) return;
  std::string path = "spec.config." + good.error().key;
  for (const auto& [parent, field, key] : kBucketFields) {
    if (key == good.error().key) path = "spec." + std::string(parent) + "." + std::string(field);
  }
  out.push_back({path, good.error().message});
}

}  // namespace

// A new field must have no default, which would restart the brokers of existing clusters.
Json tiered_storage_schema() {
  using namespace schema;
  return object(
      "A bucket for the backup of the cluster, and for the older records of topics that have "
      "remote.storage.enable=true. A change causes a rolling restart of the brokers.",
      {{"bucket", text("The name of the bucket or the Azure container, which must exist. While a "
                       "topic is tiered, a change needs moldau.s3.moved.from in spec.config.",
                       {{"minLength", 1}, {"maxLength", 255}})},
       {"prefix", text("The folder of the bucket that holds this cluster's objects. Each cluster "
                       "needs its own. It can change in the same way as the bucket.",
                       {{"maxLength", 512}})},
       {"provider", text("The service that has the bucket. If unset, it is s3.",
                         {{"enum", Json::array({"s3", "gcs", "azure"})}})},
       {"account",
        text("The storage account. The provider azure requires it.", {{"maxLength", 24}})},
       {"endpoint", text("The URL of the service. If unset, it is the provider's public one.",
                         {{"maxLength", 300}})},
       {"metadataEndpoint",
        text("The URL of a metadata service that issues credentials. If unset, only the provider "
             "gcs with a serviceAccount asks one, that of GKE.",
             {{"maxLength", 300}})},
       {"proxy", text("The proxy for HTTPS requests to the bucket and its token service, as "
                      "http://HOST:PORT, or none to ignore HTTPS_PROXY.",
                      {{"maxLength", 300}})},
       {"encryption", text("The server-side encryption that uploads to S3 request.",
                           {{"enum", Json::array({"AES256", "aws:kms", "aws:kms:dsse"})}})},
       {"encryptionKey",
        text("The ID or ARN of the KMS key for encryption.", {{"maxLength", 2048}})},
       {"region", text("The region of the bucket.", {{"maxLength", 63}})},
       {"pathStyle", boolean("Whether URLs name the bucket in the path instead of the host. If "
                             "unset, they do so when endpoint is set.")},
       {"credentials", bucket_credentials_schema()},
       {"serviceAccount", bucket_account_schema()},
       {"ca", object("A Secret with the CA certificates of the endpoint. If unset, the public CAs "
                     "are trusted.",
                     {{"secretName", object_name("The name of the Secret.")},
                      {"key", key_of_secret("The key with the certificates in PEM.", "ca.crt")}},
                     {"secretName"})},
       {"egressPeers",
        foreign_list("The peers that serve the bucket and its credentials, as in `to` of a "
                     "NetworkPolicy. If set, a policy lets the brokers connect only to them, to "
                     "the cluster's nodes, to DNS, and to what your own policies allow.")}},
      {"bucket"});
}

Json restore_schema() {
  using namespace schema;
  return object(
      "Restores a lost cluster from spec.tieredStorage. It applies once, and only to a new, empty "
      "cluster. The condition Restored shows its state.",
      {{"time", text("The point to restore: latest, or a time such as 2026-03-01T12:00:00Z.",
                     {{"minLength", 1}, {"maxLength", 40}, {"default", "latest"}})},
       {"readOnly",
        boolean("If true, the restore is a drill. The cluster serves the bucket's records and "
                "never writes there, and its ClusterLinks and Connects do not start.")},
       {"force", boolean("If true, the restore takes the prefix over although the cluster that "
                         "owns it is still running. That cluster then stops writing to it.")}});
}

bool has_read_only_config(const Json& spec) {
  return flag_at(spec, {"config", kReadOnlyConfig}) ||
         base::equals_ignoring_case(base::trim(text_at(spec, {"config", kReadOnlyConfig})), "true");
}

std::optional<TieredStorageSpec> read_tiered_storage(const Json& spec) {
  const Json* fields = find(spec, {"tieredStorage"});
  if (fields == nullptr) return std::nullopt;
  TieredStorageSpec out{.fields = *fields, .feature_version = base::kTierLevel};
  for (const auto& [parent, field, key] : kBucketFields) {
    const Json* value = find(spec, {parent, field});
    if (value == nullptr) continue;
    const std::string text = value->is_string() ? text_at(*value, {}) : value->dump();
    const config::Def& def = *config::find(config::Resource::kBroker, key);
    // A newer field that only spells out its default works with every release.
    if (def.level > base::kTierLevel && text == def.default_value.value_or("")) continue;
    (parent == "restore" ? out.restore : out.config)[std::string(key)] = text;
    out.feature_version = std::max(out.feature_version, def.level);
  }
  // Other keys of spec.config are left out until the feature version allows them. Without this one,
  // the brokers would write to the bucket.
  if (has_read_only_config(spec))
    out.feature_version = std::max<std::int16_t>(out.feature_version, base::kLossLevel);
  if (text_at(*fields, {"provider"}) == "gcs" && fields->contains("serviceAccount") &&
      !fields->contains("credentials"))
    out.config.emplace("moldau.s3.metadata.endpoint", "http://metadata.google.internal");
  const std::string schemas = text_at(spec, {"gateway", "config", "schemas.topic"});
  if (!schemas.empty() && find(spec, {"config", "moldau.s3.backup.topics"}) == nullptr)
    out.config["moldau.s3.backup.topics"] = schemas;
  return out;
}

void check_tiered_storage(const Json& fields, const ClusterSpec& spec, std::vector<Problem>& out) {
  if (!spec.tiered_storage) {
    if (fields.contains("restore")) out.push_back({"spec.restore", "requires spec.tieredStorage"});
    const auto system = spec.config.find(std::string(kSystemSwitch));
    if (system != spec.config.end() && !spec.config.contains("moldau.s3.bucket") &&
        config::level_of(config::Resource::kBroker, system->first, system->second) > 1) {
      out.push_back({"spec.config." + system->first, "use spec.tieredStorage instead"});
    }
    return;
  }
  check_bucket_configs(spec, *spec.tiered_storage, out);
  if (flag_at(fields, {"restore", "readOnly"}) && flag_at(fields, {"restore", "force"}))
    out.push_back({"spec.restore.force", "cannot be set together with readOnly"});
  for (const auto& [key, value] : spec.config) {
    if (key == kReadOnlyConfig) continue;
    if (std::ranges::count(kBucketFields, key, &FieldOfConfig::key) > 0 ||
        std::ranges::count(kOtherBucketKeys, key) > 0) {
      out.push_back({"spec.config." + key, "cannot be set together with spec.tieredStorage"});
    }
  }
  const Json& account = object_at(spec.tiered_storage->fields, {"serviceAccount"});
  if (account.contains("name") && account.contains("annotations")) {
    out.push_back({"spec.tieredStorage.serviceAccount.annotations",
                   "cannot be set together with name; annotate your own ServiceAccount"});
  }
}

}  // namespace kube
