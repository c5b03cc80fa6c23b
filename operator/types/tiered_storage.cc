// The schemas of spec.tieredStorage and spec.restore, and the broker configs that they stand for.
#include <algorithm>

#include "common/config/def.h"
#include "operator/types/cluster_parts.h"

namespace kube {
namespace {

struct FieldOfConfig {
  std::string_view parent;
  std::string_view field;
  std::string_view key;
};

constexpr FieldOfConfig kBucketFields[] = {{"tieredStorage", "bucket", "moldau.s3.bucket"},
                                           {"tieredStorage", "prefix", "moldau.s3.prefix"},
                                           {"tieredStorage", "endpoint", "moldau.s3.endpoint"},
                                           {"tieredStorage", "region", "moldau.s3.region"},
                                           {"tieredStorage", "pathStyle", "moldau.s3.path.style"},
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
        key_of_secret("The key with the secret access key.", "AWS_SECRET_ACCESS_KEY")}},
      {"secretName"});
}

Json bucket_account_schema() {
  using namespace schema;
  return object(
      "The ServiceAccount of the brokers, for IRSA or EKS Pod Identity. Unless you name an "
      "existing one, the operator creates the ServiceAccount NAME-brokers.",
      {{"name", object_name("The name of an existing ServiceAccount.")},
       {"annotations", map("The annotations of NAME-brokers, such as eks.amazonaws.com/role-arn.",
                           text("", {{"maxLength", 4096}}))}});
}

}  // namespace

Json tiered_storage_schema() {
  using namespace schema;
  return object(
      "An S3 bucket for the backup of the cluster, and for the older records of topics that have "
      "remote.storage.enable=true. A change causes a rolling restart of the brokers.",
      {{"bucket",
        text("The name of the bucket, which must exist. It cannot change while a topic is tiered.",
             {{"minLength", 1}, {"maxLength", 255}})},
       {"prefix", text("The folder of the bucket that holds this cluster's objects. Each cluster "
                       "needs its own. It cannot change while a topic is tiered.",
                       {{"maxLength", 512}})},
       {"endpoint", text("The URL of the S3 service. If unset, the bucket is in Amazon S3.",
                         {{"maxLength", 300}})},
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
       {"force", boolean("If true, the restore takes the prefix over although the cluster that "
                         "owns it is still running. That cluster then stops writing to it.")}});
}

std::optional<TieredStorageSpec> read_tiered_storage(const Json& spec) {
  const Json* fields = find(spec, {"tieredStorage"});
  if (fields == nullptr) return std::nullopt;
  TieredStorageSpec out{.fields = *fields};
  for (const auto& [parent, field, key] : kBucketFields) {
    const Json* value = find(spec, {parent, field});
    if (value == nullptr) continue;
    (parent == "restore" ? out.restore : out.config)[std::string(key)] =
        value->is_string() ? text_at(*value, {}) : value->dump();
  }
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
  for (const auto& [parent, field, key] : kBucketFields) {
    const Json* value = find(fields, {parent, field});
    if (value == nullptr || !value->is_string()) continue;
    const auto good =
        config::parse_value(*config::find(config::Resource::kBroker, key), text_at(*value, {}));
    if (!good)
      out.push_back(
          {"spec." + std::string(parent) + "." + std::string(field), good.error().message});
  }
  for (const auto& [key, value] : spec.config) {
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
