// The operator saves this state of a Cluster in the ConfigMap <name>-state, because it must outlast
// every Pod and an invalid spec. The controllers' PVCs carry a copy, because the ConfigMap is
// deleted with the Cluster, and by the first release's operator after a rollback. This code is
// pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "operator/plan/names.h"
#include "operator/plan/observed.h"
#include "operator/types/cluster.h"

namespace kube {

// Each phase takes one of the rolling restarts in docs/operations/security.md. Nodes can
// communicate while they are at most one phase apart. The numbers are stored in an annotation of
// the Pods.
enum class SecurityPhase : std::uint8_t { kUnsecured, kAcceptsTls, kUsesTls, kRequiresTls };
SecurityPhase security_phase_of(const Json& pod);

struct SavedState {
  Json spec;  // This is the last valid spec, or null.
  std::string image;
  SecurityPhase phase = SecurityPhase::kUnsecured;  // New Pods get this phase.
  std::set<std::string> open_listeners;             // These listeners had plaintext clients.
  // `given` is the resource's own spec at the time of `spec`, from which it differs if it lacked
  // fields. `generation` is its generation, or 0 if that is unknown.
  Json given;
  std::int64_t generation = 0;
  // This has the "spec", "image", phase ("lock") and Pod "revisions" with which all Pods were last
  // ready. It is null if they never were.
  Json working;
  bool is_inherited = false;  // It comes from an earlier Cluster of this name.
  // With spec.rack, the brokers serve consumers in their rack by default. Clusters of earlier
  // releases do not, because they would have to be restarted for it.
  bool has_rack_default = false;

  static SavedState read(const Json& config_map);
  // Reads the ConfigMap, or else the copy on the PVCs.
  static std::optional<SavedState> stored(const ClusterHave& have);
  // Without the ConfigMap, the phase is that of the Pods. Without Pods, it follows from `wanted`.
  static SavedState of(const ClusterHave& have, const ClusterSpec& wanted);
  Json render(const Names& names) const;
  // Returns the value of the annotation on the PVCs.
  std::string copy(const Names& names) const;
};

// Adds the defaults of spec.config that apply to this Cluster.
ClusterSpec with_default_configs(ClusterSpec spec, const SavedState& saved);

struct SpecInForce {
  std::optional<ClusterSpec> spec;   // This is the Cluster's spec, or else the last valid one.
  std::string problems;              // This describes what is invalid in the Cluster's spec.
  Json fields;                       // This is `spec` as JSON.
  std::vector<std::string> missing;  // The resource has lost these paths of `fields`.
};
SpecInForce spec_in_force(const Json& cluster, const Json* saved);
SpecInForce spec_in_force(const ClusterHave& have);
// Whether only the Secret with the CA can show that the Cluster's volumes were secured.
bool needs_ca_as_evidence(const ClusterHave& have);

}  // namespace kube
