// Names that the operator writes on what it owns, and by which it finds it again. Never change one:
// what runs was labelled by an older operator.
#pragma once

namespace kube {

inline constexpr const char* kGroup = "moldau.dev";
inline constexpr const char* kApiVersion = "moldau.dev/v1";

namespace label {
inline constexpr const char* kCluster = "moldau.dev/cluster";  // on everything
inline constexpr const char* kPool = "moldau.dev/pool";        // Pods and volumes
inline constexpr const char* kNodeId = "moldau.dev/node-id";   // Pods and volumes
// On the gateway's Pods, instead of kCluster, so that nothing which selects nodes selects them.
inline constexpr const char* kGateway = "moldau.dev/gateway";
// On the objects of a Connect, beside kCluster, and on its workers' Pods, instead of it.
inline constexpr const char* kConnect = "moldau.dev/connect";
// On workers' Pods. The Cluster's NetworkPolicy admits them to their listener by these two.
inline constexpr const char* kConnectCluster = "moldau.dev/connect-cluster";
inline constexpr const char* kConnectListener = "moldau.dev/connect-listener";
// Put by people on a Secret of theirs that the operator may read.
inline constexpr const char* kShared = "moldau.dev/shared";
inline constexpr const char* kComponent = "app.kubernetes.io/component";
inline constexpr const char* kName = "app.kubernetes.io/name";
inline constexpr const char* kInstance = "app.kubernetes.io/instance";
inline constexpr const char* kManagedBy = "app.kubernetes.io/managed-by";
}  // namespace label

namespace annotation {
// On volumes. Where a node is in its life: member, draining, retired.
inline constexpr const char* kState = "moldau.dev/state";
// On a controller's volume: the ids that found the quorum together, "1,2,3". Absent: it joins one.
inline constexpr const char* kFounders = "moldau.dev/founders";
// On a broker's volume: "pending" until replicas were moved onto a broker that came later.
inline constexpr const char* kEvenOut = "moldau.dev/even-out";
// On PVCs: the StorageClass and size that were asked for, which admission may have changed.
inline constexpr const char* kRequested = "moldau.dev/requested";
// On PVCs: when the operator found that the Node of their local volume is gone.
inline constexpr const char* kLostSince = "moldau.dev/lost-since";
// On nodes' Pods: the image that was asked for, which admission may have changed.
inline constexpr const char* kImage = "moldau.dev/image";
// On controllers' Pods: the seconds for which they keep a restarted broker from leading.
inline constexpr const char* kLeaderDelay = "moldau.dev/leader-delay";
// On Pods: the hash of what a restart would be needed for.
inline constexpr const char* kRevision = "moldau.dev/revision";
// On Pods: the node's security phase (saved_state.h). Without it, the node is unsecured.
inline constexpr const char* kSecurityPhase = "moldau.dev/lock";
// On Pods: the fingerprint of their Secret. A change makes the kubelet mount it at once.
inline constexpr const char* kCertificates = "moldau.dev/certificates";
// On brokers' Pods: the version of the Secret with the links' credentials, for the same purpose.
inline constexpr const char* kLinkCredentials = "moldau.dev/link-credentials";
// Put by people: each new value renews a Cluster's CA, a User's password or certificate.
inline constexpr const char* kRenew = "moldau.dev/renew";
// On Secrets: "Cluster/demo", "User/billing". No other resource writes them.
inline constexpr const char* kMadeFor = "moldau.dev/made-for";
// On the controllers' volumes: a copy of the saved state (saved_state.h), which outlives the
// Cluster.
inline constexpr const char* kSavedState = "moldau.dev/record";
// Put by people on a Pod: "true" asks for a safe restart.
inline constexpr const char* kRestart = "moldau.dev/restart";
// Put by people on a Cluster: with "true" the operator writes only the status and the budgets.
inline constexpr const char* kPause = "moldau.dev/pause-reconciliation";
// Put by people on a ClusterLink or a Connect: with "true" it starts although its Cluster is a
// drill.
inline constexpr const char* kRunInDrill = "moldau.dev/run-in-drill";
// Put by people on a Cluster: the brokers that a scale-down removes first, such as "2,5".
inline constexpr const char* kRemoveBrokers = "moldau.dev/remove-brokers";
// Put by people on a Cluster: the Pods that are to stay stopped, or "brokers" or "controllers".
inline constexpr const char* kStopNodes = "moldau.dev/stop-nodes";
}  // namespace annotation

namespace port {
inline constexpr int kClient = 9092;
inline constexpr int kInternal = 9091;
inline constexpr int kController = 9094;
inline constexpr int kHttp = 9644;
inline constexpr int kGateway = 8081;
inline constexpr int kConnect = 8083;
}  // namespace port

}  // namespace kube
