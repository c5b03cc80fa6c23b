// Seam: the Kubernetes API, as far as an operator needs it. Objects are Json as the API server
// gives them, without metadata.managedFields. Every reply and event comes on the executor that the
// Api was made with, and all calls are made there. Real: operator/shell/kube_http; in tests:
// operator/node/test_kube.h.
//
// A call is answered exactly once. What the server throttles (429 with Retry-After) and what it
// refuses for an outdated token is repeated below; everything else is the caller's to repeat.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/time.h"
#include "common/io/task.h"
#include "operator/types/json.h"

namespace kube {

// A resource of the API.
struct Kind {
  std::string_view group;  // "" for the core
  std::string_view version;
  std::string_view plural;
  std::string_view name;  // "Pod"
  bool namespaced = true;
  std::string_view only_name = {};  // An informer follows only the objects of this name.

  std::string api_version() const {
    return group.empty() ? std::string(version) : std::string(group) + "/" + std::string(version);
  }
};

inline constexpr Kind kClusters{"moldau.dev", "v1", "clusters", "Cluster"};
inline constexpr Kind kTopics{"moldau.dev", "v1", "topics", "Topic"};
inline constexpr Kind kUsers{"moldau.dev", "v1", "users", "User"};
inline constexpr Kind kSchemas{"moldau.dev", "v1", "schemas", "Schema"};
inline constexpr Kind kClusterLinks{"moldau.dev", "v1", "clusterlinks", "ClusterLink"};
inline constexpr Kind kConnects{"moldau.dev", "v1", "connects", "Connect"};
inline constexpr Kind kConnectors{"moldau.dev", "v1", "connectors", "Connector"};
inline constexpr Kind kDeployments{"apps", "v1", "deployments", "Deployment"};
inline constexpr Kind kIngresses{"networking.k8s.io", "v1", "ingresses", "Ingress"};
inline constexpr Kind kServiceAccounts{"", "v1", "serviceaccounts", "ServiceAccount"};
inline constexpr Kind kSecrets{"", "v1", "secrets", "Secret"};
inline constexpr Kind kPolicies{"networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy"};
inline constexpr Kind kRoutes{"route.openshift.io", "v1", "routes", "Route"};
inline constexpr Kind kTlsRoutes{"gateway.networking.k8s.io", "v1", "tlsroutes", "TLSRoute"};
inline constexpr Kind kEarlyTlsRoutes{"gateway.networking.k8s.io", "v1alpha2", "tlsroutes",
                                      "TLSRoute"};
inline constexpr Kind kPods{"", "v1", "pods", "Pod"};
// The Pods of Connects have a watch and a cache of their own, which this address selects.
inline constexpr Kind kWorkerPods = kPods;
inline constexpr Kind kVolumeClaims{"", "v1", "persistentvolumeclaims", "PersistentVolumeClaim"};
inline constexpr Kind kServices{"", "v1", "services", "Service"};
inline constexpr Kind kConfigMaps{"", "v1", "configmaps", "ConfigMap"};
// Kubernetes publishes this ConfigMap in every namespace. It shows which namespaces exist to an
// operator that may not list the Namespaces themselves.
inline constexpr Kind kNamespaceCas{"", "v1", "configmaps", "ConfigMap", true, "kube-root-ca.crt"};
inline constexpr Kind kDisruptionBudgets{"policy", "v1", "poddisruptionbudgets",
                                         "PodDisruptionBudget"};
inline constexpr Kind kLeases{"coordination.k8s.io", "v1", "leases", "Lease"};
inline constexpr Kind kEvents{"events.k8s.io", "v1", "events", "Event"};
inline constexpr Kind kStorageClasses{"storage.k8s.io", "v1", "storageclasses", "StorageClass",
                                      false};
inline constexpr Kind kVolumes{"", "v1", "persistentvolumes", "PersistentVolume", false};
inline constexpr Kind kNamespaces{"", "v1", "namespaces", "Namespace", false};
inline constexpr Kind kNodes{"", "v1", "nodes", "Node", false};

// Null when the operator does not deal with such a kind.
const Kind* kind_named(std::string_view name, std::string_view api_version = "");

// Why a call failed, as the server's Status says it.
struct ApiError {
  int status = 0;      // HTTP's; 0: no answer came, and whether it was executed is unknown
  std::string reason;  // "NotFound", "Conflict", "Expired", ...; may be empty
  std::string message;

  bool is_not_found() const { return status == 404; }
  bool is_conflict() const { return status == 409; }
  // The resource version is too old to go on from: list again.
  bool is_gone() const { return status == 410; }
  // A later attempt may succeed without anybody changing anything.
  bool is_transient() const { return status == 0 || status == 429 || status >= 500; }
  std::string to_string() const;
};

template <class T>
using ApiResult = std::expected<T, ApiError>;

enum class Verb : std::uint8_t {
  kGet,
  kList,
  kPeek,  // a get as the dry run of an empty patch, which admission policies see (secrets.h)
  kCreate,
  kTry,         // the dry run of a create
  kTryApply,    // the dry run of an apply
  kApply,       // server-side apply, as kFieldManager (operator/plan/action.h)
  kMergePatch,  // with metadata.resourceVersion in the body it is refused (409) when that is old
  kReplace,     // needs metadata.resourceVersion in the body
  kDelete,
};

constexpr bool is_write(Verb verb) {
  return verb != Verb::kGet && verb != Verb::kList && verb != Verb::kPeek && verb != Verb::kTry &&
         verb != Verb::kTryApply;
}

struct ApiCall {
  Verb verb = Verb::kGet;
  const Kind* kind = nullptr;
  std::string ns;           // empty in a list: all namespaces
  std::string name;         // empty for a list or a create
  std::string subresource;  // "status" or empty
  Json body;
  // Of a list.
  std::string label_selector;
  int limit = 0;
  std::string continue_token;
  // Of a delete: refused (409) unless they are the object's. Empty: not asked.
  std::string uid;
  std::string resource_version;
  // Of a list: only the object of this name. Empty: all.
  std::string only_name;
  // Of an apply. Without it, a field that another writer set differently is a conflict (409).
  bool force = true;
};

struct WatchEvent {
  enum class Type : std::uint8_t { kAdded, kModified, kDeleted, kBookmark };
  Type type;
  Json object;
};

struct WatchRequest {
  const Kind* kind = nullptr;
  std::string ns;  // empty: all
  std::string label_selector;
  std::string resource_version;
};

struct WatchHandler {
  std::function<void(WatchEvent)> on_event;
  // Once; nothing follows. No error: the time was up, go on from the last resource version.
  std::function<void(std::optional<ApiError>)> on_end;
};

// Events come until it is destroyed, which also ends the connection.
class Watch {
 public:
  virtual ~Watch() = default;
};

class Api {
 public:
  using Reply = std::move_only_function<void(ApiResult<Json>)>;
  virtual ~Api() = default;
  virtual void call(ApiCall call, Reply reply) = 0;
  virtual std::unique_ptr<Watch> watch(WatchRequest request, WatchHandler handler) = 0;
};

// The same, to await.
io::Task<ApiResult<Json>> call(Api& api, ApiCall call);
io::Task<ApiResult<Json>> get(Api& api, const Kind& kind, std::string ns, std::string name);

// Fields that every object has; empty when it has none.
std::string meta_name(const Json& object);
std::string meta_namespace(const Json& object);
std::string meta_uid(const Json& object);
std::string meta_version(const Json& object);
std::string meta_label(const Json& object, std::string_view label);
bool is_being_deleted(const Json& object);
// `left` is older than `right`, as far as both are numbers; otherwise they only differ or not.
bool is_older_version(const std::string& left, const std::string& right);

}  // namespace kube
