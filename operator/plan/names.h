// What owned objects are called, and the labels and owner that they bear. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "operator/plan/action.h"
#include "operator/plan/observed.h"
#include "operator/types/cluster.h"
#include "operator/types/json.h"

namespace kube {

enum class Role : std::uint8_t { kBroker, kController };
inline constexpr std::string_view name(Role role) {
  return role == Role::kBroker ? "broker" : "controller";
}

// On a broker's additional PVCs: the name in storage.additionalVolumes.
inline constexpr const char* kVolumeLabel = "moldau.dev/volume";
// On Pods: the Service by which the node is addressed. Absent: by the Pod's own name.
inline constexpr const char* kServiceAnnotation = "moldau.dev/service";
// On a broker's Secret: says that its certificate has the names of the broker's Service.
inline constexpr const char* kServiceNames = "moldau.dev/service-names";

class Names {
 public:
  explicit Names(const Json& cluster);
  // Also finds out which nodes cannot be addressed by a Service of their own.
  Names(const ClusterHave& have, const ClusterSpec& spec);

  const std::string& cluster() const { return cluster_; }
  const std::string& uid() const { return uid_; }
  const std::string& name_space() const { return name_space_; }

  std::string brokers() const { return cluster_ + "-brokers"; }
  std::string controllers() const { return cluster_ + "-controllers"; }
  std::string bootstrap() const { return cluster_ + "-bootstrap"; }
  std::string online_config() const { return cluster_ + "-online-config"; }
  std::string saved_state() const { return cluster_ + "-state"; }
  std::string ca_secret() const { return cluster_ + "-authority"; }
  std::string trust() const { return cluster_ + "-cluster-ca-cert"; }  // as Strimzi calls it
  std::string operator_tls() const { return cluster_ + "-operator-tls"; }
  std::string link_credentials() const { return cluster_ + "-link-credentials"; }
  // The gateway's Deployment, Service and User all have this name.
  std::string gateway() const { return cluster_ + "-gateway"; }
  std::string gateway_user_secret() const { return gateway() + "-user"; }
  std::string gateway_secret() const { return gateway() + "-internal"; }
  static std::string tls(const std::string& pod) { return pod + "-tls"; }
  // In the certificates of nodes, and the audience of tokens.
  std::string uri() const { return "moldau://" + cluster_ + "." + name_space_; }
  std::string pod(std::string_view pool, std::int32_t id) const;
  static std::string volume(const std::string& pod) { return "data-" + pod; }
  static std::string volume(const std::string& pod, const std::string& additional) {
    return volume(pod) + "-" + additional;
  }
  static std::string config(const std::string& pod) { return pod + "-config"; }

  // The name in DNS of a Service.
  std::string address(const std::string& service) const;
  // The name in DNS of a Pod behind a headless Service. Its IP address changes with each restart.
  std::string pod_address(Role role, const std::string& pod) const;
  // Whether the node is addressed by the Service that is named like its Pod.
  bool has_service(const std::string& pod) const;
  // The value of kServiceNames for that certificate.
  std::string service_names_mark(const std::string& pod, const std::string& certificate) const;
  // The name by which others reach the node.
  std::string address(Role role, const std::string& pod) const;

  // An object with its metadata: name, labels of all that is owned, and `owned`: goes with the
  // Cluster.
  Json object(std::string_view api_version, std::string_view kind, const std::string& name,
              bool owned = true) const;
  // With the labels of one component.
  Json object(std::string_view api_version, std::string_view kind, const std::string& name,
              Role role, bool owned = true) const;
  // Whether the object goes with this very Cluster.
  bool owns(const Json& object) const;
  Json owner() const;

  // Labels that select all Pods of a role.
  Json selector(Role role) const;

 private:
  std::string cluster_;
  std::string name_space_;
  std::string uid_;
  bool node_services_ = true;
  std::set<std::string> without_service_;  // names of Pods
};

// For messages and deletions.
ObjectName name_of(const Json& object);
// Null when there is none.
const Json* object_called(const std::vector<Json>& objects, std::string_view kind,
                          std::string_view name);

}  // namespace kube
