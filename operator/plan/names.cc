#include "operator/plan/names.h"

#include <algorithm>

#include "operator/plan/labels.h"
#include "operator/plan/secret.h"
#include "operator/types/crd.h"

namespace kube {

Names::Names(const Json& cluster)
    : cluster_(text_at(cluster, {"metadata", "name"})),
      name_space_(text_at(cluster, {"metadata", "namespace"})),
      uid_(text_at(cluster, {"metadata", "uid"})) {}

// A node that has run without a Service moves only once the Service exists, and none waits for a
// Service that Kubernetes has refused. A node whose Service was deleted keeps the name, because the
// Service is about to be created again.
Names::Names(const ClusterHave& have, const ClusterSpec& spec) : Names(have.resource) {
  node_services_ = spec.node_services;
  constexpr std::string_view kApply = "apply Service ";
  for (const Failure& each : have.failures) {
    if (each.action.starts_with(kApply)) without_service_.insert(each.action.substr(kApply.size()));
  }
  for (const Json& each : have.objects) {
    if (text_at(each, {"kind"}) == "Pod" &&
        find(each, {"metadata", "annotations", kServiceAnnotation}) == nullptr) {
      without_service_.insert(text_at(each, {"metadata", "name"}));
    }
  }
  for (const Json& each : have.objects) {
    const Json& labels = object_at(each, {"metadata", "labels"});
    if (text_at(each, {"kind"}) != "Service" ||
        text_at(labels, {label::kManagedBy}) != kFieldManager)
      continue;
    const std::string pod_name = text_at(each, {"metadata", "name"});
    without_service_.erase(pod_name);
    // Clients would refuse a broker that advertises a name which its certificate lacks.
    const auto secret = have.secrets.find(tls(pod_name));
    if (text_at(labels, {label::kComponent}) != kube::name(Role::kBroker) ||
        secret == have.secrets.end() || secret->second.object.is_null()) {
      continue;
    }
    if (text_at(secret->second.object, {"metadata", "annotations", kServiceNames}) !=
        service_names_mark(pod_name, data_of(secret->second)["tls.crt"])) {
      without_service_.insert(pod_name);
    }
  }
}

std::string Names::pod(std::string_view pool, std::int32_t id) const {
  return cluster_ + "-" + std::string(pool) + "-" + std::to_string(id);
}

std::string Names::address(const std::string& service) const {
  return service + "." + name_space_ + ".svc";
}

std::string Names::pod_address(Role role, const std::string& pod) const {
  return pod + "." + address(role == Role::kBroker ? brokers() : controllers());
}

std::string Names::service_names_mark(const std::string& pod,
                                      const std::string& certificate) const {
  return hash_of(address(pod) + certificate);
}

bool Names::has_service(const std::string& pod) const {
  return node_services_ && !without_service_.contains(pod);
}

std::string Names::address(Role role, const std::string& pod) const {
  return has_service(pod) ? address(pod) : pod_address(role, pod);
}

Json Names::owner() const {
  return {{"apiVersion", kApiVersion}, {"kind", "Cluster"},
          {"name", cluster_},          {"uid", uid_},
          {"controller", true},        {"blockOwnerDeletion", true}};
}

Json Names::object(std::string_view api_version, std::string_view kind, const std::string& name,
                   bool owned) const {
  Json out = {{"apiVersion", api_version},
              {"kind", kind},
              {"metadata",
               {{"name", name},
                {"namespace", name_space_},
                {"labels",
                 {{label::kName, "moldau"},
                  {label::kInstance, cluster_},
                  {label::kManagedBy, kFieldManager},
                  {label::kCluster, cluster_}}}}}};
  if (owned) {
    out["metadata"]["ownerReferences"] = Json::array({owner()});
  } else {  // Argo CD takes what has the label of an instance and no owner for its own
    out["metadata"]["annotations"] = never_pruned();
    out["metadata"]["annotations"]["argocd.argoproj.io/compare-options"] = "IgnoreExtraneous";
  }
  return out;
}

Json Names::object(std::string_view api_version, std::string_view kind, const std::string& name,
                   Role role, bool owned) const {
  Json out = object(api_version, kind, name, owned);
  out["metadata"]["labels"][label::kComponent] = kube::name(role);
  return out;
}

bool Names::owns(const Json& object) const {
  return std::ranges::any_of(list_at(object, {"metadata", "ownerReferences"}),
                             [&](const Json& each) { return text_at(each, {"uid"}) == uid_; });
}

Json Names::selector(Role role) const {
  return {{label::kCluster, cluster_}, {label::kComponent, kube::name(role)}};
}

const Json* object_called(const std::vector<Json>& objects, std::string_view kind,
                          std::string_view name) {
  const auto at = std::ranges::find_if(objects, [&](const Json& each) {
    return text_at(each, {"kind"}) == kind && text_at(each, {"metadata", "name"}) == name;
  });
  return at == objects.end() ? nullptr : &*at;
}

ObjectName name_of(const Json& object) {
  return {text_at(object, {"apiVersion"}), text_at(object, {"kind"}),
          text_at(object, {"metadata", "namespace"}), text_at(object, {"metadata", "name"})};
}

}  // namespace kube
