// Decides whether a change of the spec works, and what Pods are created from while it does not: the
// last spec with which all Pods were ready. A change does not work if Kubernetes rejects its Pods,
// or if the Pod that tries it first fails. This code is pure.
#pragma once

#include <map>
#include <optional>

#include "operator/plan/cluster/draft.h"

namespace kube {

// These functions read what check_change() has put into the draft.

// Returns the value of SavedState::working after this plan.
Json working_of(const Draft& draft);
// Whether the Pod's revision is known never to have been part of a cluster that was all ready.
bool is_unproven(const Draft& draft, const Json& pod);
// Returns the Pod that the node gets if its present one is deleted, or nothing if it would get
// none.
std::optional<Json> replacement_of(Draft& draft, const DraftNode& node);
// Returns `spec` without the listeners for which that broker has no address.
ClusterSpec with_addressed_listeners(const Draft& draft, const Node& node, ClusterSpec spec);

// Returns the keys that the listeners read from each Secret that people provide.
std::map<std::string, std::set<std::string>> listener_secrets(const ClusterSpec& spec);

}  // namespace kube
