// What the operator writes down of a Cluster, in the ConfigMap <name>-state, because it must
// outlast every Pod and a wrong spec. Pure.
#pragma once

#include <set>
#include <string>

#include "operator/plan/names.h"
#include "operator/plan/observed.h"
#include "operator/types/cluster.h"

namespace kube {

// The rolls of docs/security.md. Nodes understand each other while they are one step apart. The
// numbers stand on Pods.
enum class Lock : std::uint8_t { kOpen, kAccepts, kUses, kRequires };
Lock lock_of(const Json& pod);

struct Record {
  Json spec;  // the last good one; null: none
  std::string image;
  Lock lock = Lock::kOpen;               // of the Pods that are made now
  std::set<std::string> open_listeners;  // that had plain clients

  static Record read(const Json& config_map);
  // Where none was written: what the Pods show, or without Pods what is wanted.
  static Record of(const ClusterHave& have, const ClusterSpec& wanted);
  Json render(const Names& names) const;
};

struct SpecInForce {
  std::optional<ClusterSpec> spec;  // the Cluster's, or the last good one
  std::string problems;             // of the Cluster's
};
SpecInForce spec_in_force(const Json& cluster, const Json* record);
SpecInForce spec_in_force(const ClusterHave& have);

}  // namespace kube
