// What a plan asks to be done, as plain values. The operator's node carries actions out one after
// the other; the plan is then made anew from what is seen. Every action may be the last one that
// happens, and each may be repeated.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "operator/plan/baseline.h"
#include "operator/plan/observed.h"
#include "operator/types/json.h"
#include "operator/types/link.h"

namespace kube {

// One field manager for ever: another name would not own what this one wrote.
inline constexpr const char* kFieldManager = "moldau-operator";

// An object's name within its namespace, for messages, deletions and events.
struct ObjectName {
  std::string api_version;  // "v1", "policy/v1"
  std::string kind;
  std::string name_space;
  std::string name;
  friend bool operator==(const ObjectName&, const ObjectName&) = default;
};

// ---- at the API server

// Earlier actions of the plan, as describe() calls them. When one fails, this one is left out.
using Needs = std::vector<std::string>;

// Server-side apply of the whole object as we want it, as kFieldManager. It fails if a foreign
// object has that name.
struct ApplyObject {
  Json object;
  Needs needs;
  // The same was applied before, and a person or an admission policy has changed the result.
  bool is_repair = false;
  friend bool operator==(const ApplyObject&, const ApplyObject&) = default;
};
// Only that very object: `uid` and, unless empty, `resource_version` are preconditions. That it is
// gone already is a success; a conflict ends the plan without an error.
struct DeleteObject {
  ObjectName object;
  std::string uid;
  std::string resource_version;
  Needs needs;
  Json replacement;                 // of a Pod; unless null, it must pass a dry run first
  std::int32_t serving_broker = 0;  // Unless it is 0, MayRestart must still say yes for it.
  friend bool operator==(const DeleteObject&, const DeleteObject&) = default;
};
// Created; with a resource version it is a merge patch of that very version. So no Secret is
// overwritten unseen.
struct WriteSecret {
  Json object;
  friend bool operator==(const WriteSecret&, const WriteSecret&) = default;
};

// That it is gone is a success.
struct AnnotatePod {
  ObjectName pod;
  Json annotations;
  std::string uid;  // Without it, the Pod must be one that the operator watches.
  friend bool operator==(const AnnotatePod&, const AnnotatePod&) = default;
};
// The same for a node's volume. These annotations are not lost when an earlier release applies the
// PVC.
struct AnnotateVolume {
  ObjectName volume;
  Json annotations;
  friend bool operator==(const AnnotateVolume&, const AnnotateVolume&) = default;
};

// The resource's status as a whole: server-side apply of {apiVersion, kind, metadata, status} to
// its subresource /status, with force. That the resource is gone is a success.
struct PatchStatus {
  Json status;
  Needs needs;  // A status that records a call is not written if the call has failed.
  friend bool operator==(const PatchStatus&, const PatchStatus&) = default;
};
// The resource's finalizers as a whole: merge patch, with the resource version as precondition.
// That the resource is gone is a success.
struct PatchFinalizers {
  std::vector<std::string> finalizers;
  std::string resource_version;
  friend bool operator==(const PatchFinalizers&, const PatchFinalizers&) = default;
};
// An Event about the resource (events.k8s.io/v1). That it cannot be written is no failure.
struct EmitEvent {
  enum class Type : std::uint8_t { kNormal, kWarning };
  Type type = Type::kNormal;
  std::string reason;  // CamelCase
  std::string action;  // CamelCase: what was done or tried
  std::string note;    // at most 1 KiB
  std::optional<ObjectName> related;
  Needs needs;
  std::optional<Json> regarding;  // The default is the resource that was planned.
  friend bool operator==(const EmitEvent&, const EmitEvent&) = default;
};

// ---- at the active controller of the cluster (proto/controller.proto, service Admin)

struct DrainBroker {
  std::int32_t broker = 0;
  friend bool operator==(const DrainBroker&, const DrainBroker&) = default;
};
struct ResumeBroker {
  std::int32_t broker = 0;
  friend bool operator==(const ResumeBroker&, const ResumeBroker&) = default;
};
// BROKER_ID_NOT_REGISTERED is a success.
struct UnregisterBroker {
  std::int32_t broker = 0;
  friend bool operator==(const UnregisterBroker&, const UnregisterBroker&) = default;
};
// DUPLICATE_VOTER is a success.
struct AddVoter {
  std::int32_t controller = 0;
  std::string host;  // for the other controllers: a name that outlives the Pod
  std::uint16_t port = 0;
  friend bool operator==(const AddVoter&, const AddVoter&) = default;
};
// VOTER_NOT_FOUND is a success. NOT_CONTROLLER: the leader hands over first; asked again later.
struct RemoveVoter {
  std::int32_t controller = 0;
  friend bool operator==(const RemoveVoter&, const RemoveVoter&) = default;
};
// Rebalance with execute.
struct EvenOut {
  friend bool operator==(const EvenOut&, const EvenOut&) = default;
};
// UpdateFeatures of moldau.version.
struct FinalizeFeatureVersion {
  std::int32_t feature_version = 0;
  friend bool operator==(const FinalizeFeatureVersion&, const FinalizeFeatureVersion&) = default;
};
// IncrementalAlterConfigs: a value sets, no value resets.
using ConfigChanges = std::map<std::string, std::optional<std::string>>;
// Of all brokers (resource type BROKER, name "").
struct AlterClusterConfigs {
  ConfigChanges changes;
  friend bool operator==(const AlterClusterConfigs&, const AlterClusterConfigs&) = default;
};
struct AlterTopicConfigs {
  std::string topic;
  ConfigChanges changes;
  friend bool operator==(const AlterTopicConfigs&, const AlterTopicConfigs&) = default;
};
// TOPIC_ALREADY_EXISTS is a success: the next plan sees it.
struct CreateTopic {
  std::string topic;
  std::int32_t partitions = -1;          // -1: the brokers' default
  std::int32_t replication_factor = -1;  // -1: the brokers' default
  std::map<std::string, std::string> configs;
  friend bool operator==(const CreateTopic&, const CreateTopic&) = default;
};
struct CreatePartitions {
  std::string topic;
  std::int32_t count = 0;  // the new total
  friend bool operator==(const CreatePartitions&, const CreatePartitions&) = default;
};
// AlterPartitionReassignments: the new replicas of some partitions, preferred leader first.
struct Reassign {
  std::string topic;
  std::map<std::int32_t, std::vector<std::int32_t>> replicas;
  friend bool operator==(const Reassign&, const Reassign&) = default;
};
// By id, so that never another topic of that name goes. UNKNOWN_TOPIC_ID is a success.
struct DeleteTopic {
  std::string topic;     // for messages
  std::string topic_id;  // as TopicSeen has it
  friend bool operator==(const DeleteTopic&, const DeleteTopic&) = default;
};

// AlterAccess: what differs between the two, as one change.
struct AlterUser {
  std::string user;
  UserSeen from;
  UserSeen to;
  friend bool operator==(const AlterUser&, const AlterUser&) = default;
};

// It is a success if the link exists already or is gone, because the next plan sees that.
struct AlterLink {
  enum class Kind : std::uint8_t { kCreate, kUpdate, kDelete };
  Kind kind = Kind::kCreate;
  std::string link;
  LinkSettings settings;
  friend bool operator==(const AlterLink&, const AlterLink&) = default;
};
// This takes one step for each matching topic. The next plan sees the outcomes.
struct AlterMirrors {
  std::string link;
  LinkAction action = LinkAction::kPromote;  // It is never kReverse.
  std::vector<std::string> topics;           // These are patterns.
  std::int64_t waited_ms = 0;                // The request was accepted so long ago.
  friend bool operator==(const AlterMirrors&, const AlterMirrors&) = default;
};

// ---- at the HTTP API that the plan's resource is managed through

// A status of 2xx is a success, and so is 404 for a DELETE.
struct CallHttp {
  std::string what;  // for logs and conditions: "register a version of subject orders-value"
  std::string method;
  std::string path;  // with the query, percent-encoded
  Json body;         // null: none
  friend bool operator==(const CallHttp&, const CallHttp&) = default;
};

// Returns `text` percent-encoded as one segment of a path.
std::string path_segment(std::string_view text);

// The response to a CallHttp.
struct HttpAnswer {
  int status = 0;     // 0: none came
  Json body;          // null: it is not JSON
  std::string error;  // why the call did not succeed, with the server's message; empty after 2xx
};

using Action =
    std::variant<ApplyObject, DeleteObject, PatchStatus, PatchFinalizers, EmitEvent, DrainBroker,
                 ResumeBroker, UnregisterBroker, AddVoter, RemoveVoter, EvenOut,
                 FinalizeFeatureVersion, AlterClusterConfigs, AlterTopicConfigs, CreateTopic,
                 CreatePartitions, Reassign, DeleteTopic, WriteSecret, AnnotatePod, AnnotateVolume,
                 AlterUser, CallHttp, AlterLink, AlterMirrors>;

// What the action is and what it concerns, for logs: "apply Pod demo-broker-1".
std::string describe(const Action& action);

struct Plan {
  std::vector<Action> actions;  // in order; empty: all is as it should be
  // Look again after that, also when no object changes meanwhile: what the controllers say is not
  // watched. Nothing: not needed.
  std::optional<std::chrono::milliseconds> look_again;
  // After a failure all is still done that does not need it. Otherwise only statuses and events
  // are.
  bool goes_on = false;
  bool wants_reports = false;  // of the nodes, for the next plan
  Baseline baseline;           // A Cluster's Pods and PVCs are deleted only while it holds.
};

}  // namespace kube
