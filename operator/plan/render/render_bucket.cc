#include "operator/plan/render/render_bucket.h"

#include "operator/plan/labels.h"
#include "operator/plan/render/workload.h"

namespace kube {
namespace {

constexpr int kDnsPort = 53;
constexpr int kOpenShiftDnsPort = 5353;

// Configs are arguments and not lines of the file, which changes before the Pod's mounts do.
void add_broker_argument(const std::string& key, const std::string& value, Json& inside) {
  inside["containers"][0]["args"].push_back("--set=" + key + "=" + value);
}

// Mounts one key of a Secret as a file, and names that file in the config `config_key`.
void add_bucket_file(const std::string& name, const std::string& secret, const std::string& key,
                     const std::string& config_key, Json& inside) {
  const std::string folder = "/run/moldau/" + name;
  Json volume = secret_key_source(secret, key.c_str());
  volume["name"] = name;
  inside["volumes"].push_back(std::move(volume));
  inside["containers"][0]["volumeMounts"].push_back(
      {{"name", name}, {"mountPath", folder}, {"readOnly", true}});
  add_broker_argument(config_key, folder + "/" + key, inside);
}

// Both keys are in one volume, so that the kubelet replaces them at the same moment.
void add_bucket_credentials(const Json& credentials, Json& inside) {
  const std::string secret_key = text_at(credentials, {"secretAccessKeyKey"});
  add_bucket_file("bucket-credentials", text_at(credentials, {"secretName"}),
                  text_at(credentials, {"accessKeyIdKey"}), "moldau.s3.access.key.file", inside);
  inside["volumes"].back()["secret"]["items"].push_back(
      {{"key", secret_key}, {"path", secret_key}});
  add_broker_argument("moldau.s3.secret.key.file", "/run/moldau/bucket-credentials/" + secret_key,
                      inside);
}

}  // namespace

bool creates_broker_account(const ClusterSpec& spec) {
  if (!spec.tiered_storage) return false;
  const Json* account = find(spec.tiered_storage->fields, {"serviceAccount"});
  return account != nullptr && !account->contains("name");
}

Json render_broker_account(const Names& names, const TieredStorageSpec& storage) {
  Json out = names.object("v1", "ServiceAccount", names.brokers(), Role::kBroker);
  for (const auto& [key, value] :
       object_at(storage.fields, {"serviceAccount", "annotations"}).items())
    out["metadata"]["annotations"].emplace(key, value);
  return out;
}

Json render_egress_policy(const Names& names, const TieredStorageSpec& storage) {
  Json nodes;
  nodes["to"][0]["podSelector"]["matchLabels"][label::kCluster] = names.cluster();
  Json dns;
  for (const int number : {kDnsPort, kOpenShiftDnsPort}) {
    for (const char* protocol : {"UDP", "TCP"})
      dns["ports"].push_back({{"port", number}, {"protocol", protocol}});
  }
  Json bucket;
  bucket["to"] = list_at(storage.fields, {"egressPeers"});
  Json out = names.object("networking.k8s.io/v1", "NetworkPolicy", names.brokers() + "-egress");
  out["spec"]["podSelector"]["matchLabels"] = names.selector(Role::kBroker);
  out["spec"]["policyTypes"][0] = "Egress";
  out["spec"]["egress"] = Json::array({nodes, dns, bucket});
  return out;
}

// The annotations of the ServiceAccount count, because EKS and AKS read them when they admit a Pod.
Json bucket_revision(const ClusterSpec& spec, const NodePlan& plan) {
  if (!spec.tiered_storage || !plan.may_have_bucket) return {};
  Json out = spec.tiered_storage->fields;
  out.erase("egressPeers");
  out["config"] = spec.tiered_storage->config;
  if (plan.may_restore && !spec.tiered_storage->restore.empty())
    out["restore"] = spec.tiered_storage->restore;
  return out;
}

void add_bucket(const Names& names, const ClusterSpec& spec, const NodePlan& plan, Json& pod) {
  if (!spec.tiered_storage || !plan.may_have_bucket) return;
  const TieredStorageSpec& storage = *spec.tiered_storage;
  Json& inside = pod["spec"];
  for (const auto& [key, value] : storage.config) add_broker_argument(key, value, inside);
  const Json* credentials = find(storage.fields, {"credentials"});
  if (text_at(storage.fields, {"provider"}) != "azure") {
    if (credentials != nullptr) add_bucket_credentials(*credentials, inside);
  } else if (credentials != nullptr) {
    add_bucket_file("bucket-credentials", text_at(*credentials, {"secretName"}),
                    text_at(*credentials, {"accountKeyKey"}, "AZURE_STORAGE_KEY"),
                    "moldau.s3.secret.key.file", inside);
  } else if (storage.fields.contains("serviceAccount")) {
    // Azure's webhook adds the token and its variables only to Pods with this label.
    pod["metadata"]["labels"]["azure.workload.identity/use"] = "true";
  }
  if (const Json* ca = find(storage.fields, {"ca"})) {
    add_bucket_file("bucket-ca", text_at(*ca, {"secretName"}), text_at(*ca, {"key"}),
                    "moldau.s3.ca.file", inside);
  }
  if (const Json* account = find(storage.fields, {"serviceAccount"}))
    inside["serviceAccountName"] = text_at(*account, {"name"}, names.brokers());
  if (!plan.may_restore || storage.restore.empty()) return;
  for (const auto& [key, value] : storage.restore) add_broker_argument(key, value, inside);
  std::int32_t brokers = 0;
  for (const NodePool& pool : spec.pools) brokers += pool.replicas;
  add_broker_argument("moldau.s3.restore.brokers", std::to_string(brokers), inside);
}

}  // namespace kube
