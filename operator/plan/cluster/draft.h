// A plan for a Cluster in the making: what is known, what was decided so far, and the steps that
// decide. Internal to this folder; a Draft lives for one call of plan_cluster. This code is pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "operator/plan/cluster/cluster.h"
#include "operator/plan/cluster/feature_versions.h"
#include "operator/plan/cluster/nodes.h"
#include "operator/plan/readiness.h"
#include "operator/plan/render/render.h"
#include "operator/plan/status.h"
#include "operator/types/cluster.h"
#include "operator/types/conditions.h"

namespace kube {

// A reason of operator/types/conditions.h, and a sentence for people.
struct Note {
  std::string_view reason;
  std::string message;
};

// What a node's Pod and configuration file are rendered from.
struct PodSource {
  ClusterSpec spec;
  NodePlan plan;
};

// A node as it is, and as its volume is to be marked after this plan.
struct DraftNode : Node {
  VolumeMarks marks;
  bool lacks_certificate = false;  // so no Pod is made or restarted
  bool awaits_feature_version =
      false;                  // so no Pod is created: its volume may be too old for security
  bool restarts = false;      // by this plan
  bool is_stopped = false;    // The annotation moldau.dev/stop-nodes lists it.
  bool loses_volume = false;  // This plan deletes one of its PVCs.
  bool is_current = false;    // its Pod has the wanted revision
  bool is_rejected = false;   // Kubernetes rejects the wanted Pods of its pool
  std::optional<PodSource> fallback;  // the last spec that worked, while the wanted one does not
  // From marks: what this plan wants it to be.
  bool stays() const { return marks.state == NodeState::kMember; }
  bool lives() const { return marks.state != NodeState::kRetired; }
};

struct Draft {
  Draft(const ClusterHave& seen, const OperatorSettings& given, ClusterSpec wanted,
        base::WallMs wall);

  const ClusterHave& have;
  const ControlSeen* control;  // null: no active controller answers
  const base::WallMs now;      // 0: the draft only collects questions
  const Names names;
  const OperatorSettings& settings;
  const SavedState saved;
  const ClusterSpec spec;
  std::string problems;                // of the resource's spec: then `spec` is the last good one
  Json fields;                         // `spec` as it is written
  std::optional<ClusterSpec> working;  // the last spec that worked, once a fallback needs it
  SavedState working_state;            // It has the security phase of `working`.
  const FeatureVersions feature_versions;
  const std::string wanted_image;
  const std::string image;                // the wanted one, unless that is too old
  const SplitConfig config;               // It lacks what the feature version does not allow yet.
  std::map<std::string, NodePool> pools;  // by name; with those that only nodes are left of
  std::vector<DraftNode> nodes;           // by role and id; with those that this plan makes

  std::vector<Action> actions;
  ClusterQuestions questions;
  std::vector<Note> progress;  // what is under way
  std::vector<Note> blocked;   // why a restart that is needed does not happen
  std::vector<Note> degraded;  // what a person should look at
  int outdated = 0;            // Pods that do not run what is wanted
  std::set<std::string> kept;  // "Kind/name" of what is wanted
  Condition secured{condition::kLocked};
  Json security;  // of the status; null: not known
  bool wants_reports = false;
  std::optional<Role> restarting;  // A Pod of this role is due, so the role's budget closes.
  bool looks_soon = false;         // Something will change with time, although nothing is reported.
  bool lacks_listener_secret = false;  // A broker that stops would not start again.
  std::string eviction_obstacle;       // This says why a healthy cluster allows no eviction.
  Json rebalance;                      // This is status.rebalance, or null.
  // These three are set only for a Cluster with a gateway. The note is why it does not match its
  // spec, which need not keep it from being ready.
  std::optional<Condition> gateway_ready;
  std::optional<Readiness> gateway_note;
  Json gateway_status;
  std::vector<Condition> bucket_conditions;

  // Questions are asked as if every wait were over.
  bool has_come(base::WallMs time) const { return now == 0 || now >= time; }
  const BrokerSeen* broker_seen(std::int32_t id) const;
  bool is_voter(std::int32_t id) const;
  bool finds(FindingSeen::Kind kind) const;
  // Some broker has been ready: this is not a first start.
  bool is_established() const;
  std::vector<DraftNode*> live(Role role);
  int count(Role role) const;  // that live
  bool is_in_removed_pool(const Node& node) const;
  bool is_ephemeral(const Node& node) const;
  std::string volume_kind(const Node& node) const;
  // Nothing while a Service has no address yet; then says so in `progress`.
  std::optional<NodePlan> node_plan(const DraftNode& node, const ClusterSpec* other = nullptr,
                                    const NodePool* other_pool = nullptr);

  void event(EmitEvent::Type type, std::string_view reason, std::string action, std::string note,
             const Json* related = nullptr);
  void remove(const Json& object, bool exactly_as_seen, Needs needs = {});
  // Applies it, unless it is so already.
  void keep(Json want);
  // Null when the node has not told.
  const NodeReport* report_of(const Node& node) const;
  // What kHostIp or kNodeIp is for this broker; empty while that is not known.
  std::string machine_address(const Node& broker, std::string_view which) const;
  // No other controller may go while this one lags.
  bool lags(const VoterSeen& voter) const;
};

// Leaves out the external listeners that came with spec.security while the cluster is still
// unsecured, so that they never accept plaintext clients.
ClusterSpec without_secured_listeners(ClusterSpec spec, const SavedState& saved);

// Returns the words of an annotation of the Cluster, which commas or spaces separate.
std::set<std::string> words_of_annotation(const Draft& draft, const char* key);

// Whether restarts may begin at `now`.
bool is_open(const std::optional<MaintenanceWindow>& window, base::WallMs now);

// Returns whether the cluster was in use without having been restored.
bool ignores_restore(const Draft& draft);

// The steps, in this order. Each reads what is there and adds to the draft.
void decide_brokers(Draft& draft);      // who comes, who is to drain, who is retired
void decide_controllers(Draft& draft);  // who founds, who joins, who leaves
void stop_nodes(Draft& draft);          // who is stopped on request
void replace_volumes(Draft& draft);     // PVCs that cannot be bound, or whose Node is gone
void reconcile_bucket(Draft& draft);    // what spec.tieredStorage needs, and who waits for it
void check_change(Draft& draft);        // which Pods run the spec, and whether Kubernetes admits it
void advance_security(Draft& draft);    // the saved state, and the next security phase
void reconcile_certificates(Draft& draft);  // the CA, and the Secrets that follow from it
void report_token_keys(Draft& draft);       // listeners that cannot check tokens
void fall_back(Draft& draft);               // who goes by the last spec that worked
void keep_up(Draft& draft);        // Services, volumes, configurations, Pods that must exist
void change_online(Draft& draft);  // configs that need no restart
void even_out(Draft& draft);       // replicas onto brokers that came later
void report_moves(Draft& draft);   // the progress of drains and rebalances
void roll(Draft& draft);           // at most one restart in a plan
void finalize(Draft& draft);       // a new feature version, once all have run it
void reconcile_disruption_budgets(Draft& draft);  // who may be evicted; before all other actions
void reconcile_gateway(Draft& draft);             // after all that concerns the nodes
void skip_foreign_objects(Draft& draft);  // drops the actions that need a name which is taken

// Whether a listener checks tokens. The brokers' reports then matter at rest too.
bool accepts_tokens(const ClusterSpec& spec);
// Of the budgets' actions, only those that a paused Cluster gets too.
std::vector<Action> paused_budget_actions(const Draft& draft);
// The status that follows from all that, and events about what became worse.
Json status_of(Draft& draft);
// The status of a resource whose spec is not valid.
Json status_of_invalid(const Json& resource, const std::string& problems, base::WallMs now);

}  // namespace kube
