// Tells the Pods of a Deployment the rack of their Kubernetes Node. The operator reads the Node as
// it does for a broker, and annotates the Pod, which mounts the annotation as a file. That file is
// empty until then, so a Pod never waits for the operator or for a label. This code is pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "operator/plan/action.h"
#include "operator/plan/render/workload.h"
#include "operator/types/cluster.h"

namespace kube {

inline constexpr const char* kSelectorKey = "replica.selector.class";
inline constexpr const char* kRackAwareSelector =
    "org.apache.kafka.common.replica.RackAwareReplicaSelector";
inline constexpr const char* kRackAnnotation = "moldau.dev/rack";
inline constexpr const char* kRackFolder = "/etc/moldau/rack";
inline constexpr const char* kRackFile = "rack";

// Whether the brokers send consumers to a replica in their rack.
bool serves_by_rack(const ClusterSpec& cluster);
// Whether a producer whose config has the key `aware_key` for partitioner.rack.aware needs a rack.
bool partitions_by_rack(const ClusterSpec& cluster,
                        const std::map<std::string, std::string>& config,
                        const std::string& aware_key);

void mount_rack(Workload& workload);
// Whether the Pod, or the Pod template, mounts the annotation.
bool mounts_rack(const Json& pod);
// Returns the annotations that the Pods lack. The keys of `node_racks` are names of Nodes.
std::vector<Action> rack_annotations(const std::vector<Json>& pods,
                                     const std::map<std::string, std::string>& node_racks);

}  // namespace kube
