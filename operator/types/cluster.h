// The custom resource Cluster: its schema, and its spec as a value. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operator/types/schema.h"

namespace kube {

enum class DeletionPolicy : std::uint8_t { kRetain, kDelete };

// Nodes that are alike: a pool of brokers, or the controllers.
struct NodePool {
  std::string name;  // "broker", "controller", or of spec.brokerPools
  std::int32_t replicas = 0;
  Json resources = Json::object();  // requests, limits
  std::string storage_size;         // "10Gi"
  std::optional<std::string> storage_class;
  Json claim = Json::object();  // labels, annotations
  Json pod = Json::object();    // spec....template: labels, annotations, affinity, ...
};

struct ListenerSpec {
  enum class Type : std::uint8_t { kInternal, kNodePort, kLoadBalancer, kRoute, kTlsRoute };
  std::string name;  // "client"
  std::uint16_t port = 0;
  Type type = Type::kInternal;
  // With {nodeId} for the number of the broker; empty: what Kubernetes says.
  std::string advertised_host;
  std::int32_t advertised_port = 0;  // of broker 0, plus the broker's number; 0: what it says
  Json annotations = Json::object();
  std::string authentication = "scram";  // of a locked cluster, as is `tls`
  bool tls = true;
  Json fields = Json::object();  // all, as in the spec

  bool is_routed() const { return type == Type::kRoute || type == Type::kTlsRoute; }
  std::string protocol() const {
    return authentication == "tls" ? "SSL" : tls ? "SASL_SSL" : "SASL_PLAINTEXT";
  }
};

struct SecuritySpec {
  enum class PlainClients : std::uint8_t { kUntilMoved, kAllow, kRefuse };
  bool enabled = false;
  PlainClients plain_clients = PlainClients::kUntilMoved;
  std::int64_t quiet_ms = 0;
  std::int64_t certificate_ms = 0;
  std::int64_t authority_ms = 0;
  std::int64_t overlap_ms = 0;
  std::string authority_secret;  // empty: the operator makes one
  std::map<std::string, std::string>
      user_namespaces;  // or "*", with the prefix of what they may name
};

struct MaintenanceWindow {
  std::vector<int> days;  // 0 is Sunday; empty: every day
  int start_minute = 0;   // of the day, UTC
  int minutes = 0;
};

struct ClusterSpec {
  std::string version;          // empty: not given
  std::string image;            // empty: not given
  std::vector<NodePool> pools;  // of brokers; the first is "broker"
  NodePool controllers;
  std::string rack_topology_key;  // empty: no racks
  std::vector<ListenerSpec> listeners;
  std::map<std::string, std::string> config;  // by Kafka's names
  bool paused = false;                        // no restarts
  int max_unavailable = 1;                    // brokers away at once for a restart
  std::optional<MaintenanceWindow> window;
  bool finalizes = true;                    // a new level, once all nodes know it
  std::int64_t finalize_after_seconds = 0;  // and have been ready for so long
  bool follows_operator = true;
  SecuritySpec security;
  Json network_policy = Json::object();
  std::string ip_family_policy;  // empty: not given
  DeletionPolicy deletion_policy = DeletionPolicy::kRetain;
};

// OpenAPI v3 of the whole resource, without apiVersion, kind and metadata.
const Json& cluster_schema();

// Of the resource as the API server has it. Defaults are filled in.
std::expected<ClusterSpec, std::vector<Problem>> cluster_spec(const Json& resource);

}  // namespace kube
