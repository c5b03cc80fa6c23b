// The conditions of every resource, and each reason one may have, with what it means: the one list
// that plans take from and the documentation is made of.
#pragma once

#include <span>
#include <string_view>

#include "operator/types/json.h"

namespace kube {

namespace condition {
inline constexpr std::string_view kReady = "Ready";
inline constexpr std::string_view kProgressing = "Progressing";
inline constexpr std::string_view kDegraded = "Degraded";
inline constexpr std::string_view kUpgradeBlocked = "UpgradeBlocked";
inline constexpr std::string_view kStable = "Stable";
inline constexpr std::string_view kHealthy = "Healthy";            // of a Cluster
inline constexpr std::string_view kSecured = "Secured";            // of a Cluster
inline constexpr std::string_view kLocked = "Locked";              // the older name of Secured
inline constexpr std::string_view kGatewayReady = "GatewayReady";  // of a Cluster with a gateway
// A Cluster has these with spec.tieredStorage and with spec.restore.
inline constexpr std::string_view kBucketReady = "BucketReady";
inline constexpr std::string_view kRestored = "Restored";
// A ClusterLink also has these two.
inline constexpr std::string_view kCaughtUp = "CaughtUp";
inline constexpr std::string_view kRequestDone = "RequestDone";
// They follow from the others, for Flux and whoever else goes by kstatus.
inline constexpr std::string_view kReconciling = "Reconciling";
inline constexpr std::string_view kStalled = "Stalled";
}  // namespace condition

namespace reason {
// Of all kinds.
inline constexpr std::string_view kReady = "Ready";
inline constexpr std::string_view kAsWanted = "AsWanted";
inline constexpr std::string_view kNotReconciled = "NotReconciled";
inline constexpr std::string_view kInvalidSpec = "InvalidSpec";
inline constexpr std::string_view kActionFailed = "ActionFailed";
inline constexpr std::string_view kChanging = "Changing";
// Of a Cluster.
inline constexpr std::string_view kStarting = "Starting";
inline constexpr std::string_view kPodNotReady = "PodNotReady";
inline constexpr std::string_view kPodStuck = "PodStuck";
inline constexpr std::string_view kControllersUnreachable = "ControllersUnreachable";
inline constexpr std::string_view kControllersLost = "ControllersLost";
inline constexpr std::string_view kUnhealthy = "Unhealthy";
inline constexpr std::string_view kRolling = "Rolling";
inline constexpr std::string_view kScalingUp = "ScalingUp";
inline constexpr std::string_view kDraining = "Draining";
inline constexpr std::string_view kQuorumChanging = "QuorumChanging";
inline constexpr std::string_view kEveningOut = "EveningOut";
inline constexpr std::string_view kWaitingForAddress = "WaitingForAddress";
inline constexpr std::string_view kVolumeResizing = "VolumeResizing";
inline constexpr std::string_view kPaused = "Paused";
inline constexpr std::string_view kOutsideWindow = "OutsideMaintenanceWindow";
inline constexpr std::string_view kMayNotRestart = "MayNotRestart";
inline constexpr std::string_view kWaitingForInSync = "WaitingForInSync";
inline constexpr std::string_view kQuorumNotCaughtUp = "QuorumNotCaughtUp";
inline constexpr std::string_view kFinalizing = "Finalizing";
inline constexpr std::string_view kDowngradeRefused = "DowngradeRefused";
inline constexpr std::string_view kConfigNeedsLevel = "ConfigNeedsLevel";
inline constexpr std::string_view kOpen = "Open";
inline constexpr std::string_view kLocking = "Locking";
inline constexpr std::string_view kPlainClients = "PlainClients";
inline constexpr std::string_view kSecurityNeedsLevel = "SecurityNeedsLevel";
inline constexpr std::string_view kAuthorityChanging = "AuthorityChanging";
inline constexpr std::string_view kAuthorityEnding = "AuthorityEnding";
inline constexpr std::string_view kSecretRefused = "SecretRefused";
inline constexpr std::string_view kVolumeDeleted = "VolumeDeleted";
inline constexpr std::string_view kVolumeInUse = "VolumeInUse";
inline constexpr std::string_view kNameTaken = "NameTaken";
inline constexpr std::string_view kPodRejected = "PodRejected";
inline constexpr std::string_view kFieldsMissing = "FieldsMissing";
inline constexpr std::string_view kReconciliationPaused = "ReconciliationPaused";
inline constexpr std::string_view kGatewayStarting = "GatewayStarting";
inline constexpr std::string_view kGatewayFailing = "GatewayFailing";
inline constexpr std::string_view kGatewayNotInImage = "GatewayNotInImage";
inline constexpr std::string_view kPermissionMissing = "PermissionMissing";
inline constexpr std::string_view kWaitingForBucket = "WaitingForBucket";
inline constexpr std::string_view kBucketChanged = "BucketChanged";
inline constexpr std::string_view kBucketTaken = "BucketTaken";
inline constexpr std::string_view kBucketCloned = "BucketCloned";
inline constexpr std::string_view kReadOnly = "ReadOnly";
inline constexpr std::string_view kRestoring = "Restoring";
inline constexpr std::string_view kRestoreIgnored = "RestoreIgnored";
inline constexpr std::string_view kNodesStopped = "NodesStopped";
inline constexpr std::string_view kNoTokenKeys = "NoTokenKeys";
inline constexpr std::string_view kRackUnknown = "RackUnknown";
inline constexpr std::string_view kScaleDownBlocked = "ScaleDownBlocked";
inline constexpr std::string_view kVolumeLost = "VolumeLost";
// Of a Topic.
inline constexpr std::string_view kClusterNotFound = "ClusterNotFound";
inline constexpr std::string_view kClusterUnreachable = "ClusterUnreachable";
inline constexpr std::string_view kConflict = "Conflict";
inline constexpr std::string_view kTopicVanished = "TopicVanished";
inline constexpr std::string_view kTopicIdentityChanged = "TopicIdentityChanged";
inline constexpr std::string_view kPartitionDecrease = "PartitionDecrease";
inline constexpr std::string_view kTooFewBrokers = "TooFewBrokers";
inline constexpr std::string_view kReassigning = "Reassigning";
inline constexpr std::string_view kCreating = "Creating";
inline constexpr std::string_view kDeleting = "Deleting";
inline constexpr std::string_view kLimitExceeded = "LimitExceeded";
inline constexpr std::string_view kMirrored = "Mirrored";
inline constexpr std::string_view kWaitingForLink = "WaitingForLink";
// Of a User.
inline constexpr std::string_view kNotAllowed = "NotAllowed";
inline constexpr std::string_view kNoListener = "NoListener";
// Of a Schema.
inline constexpr std::string_view kNoGateway = "NoGateway";
inline constexpr std::string_view kGatewayUnreachable = "GatewayUnreachable";
inline constexpr std::string_view kIncompatible = "Incompatible";
inline constexpr std::string_view kInvalidSchema = "InvalidSchema";
inline constexpr std::string_view kWaitingForReference = "WaitingForReference";
// Of a ClusterLink.
inline constexpr std::string_view kCatchingUp = "CatchingUp";
inline constexpr std::string_view kLinkNeedsLevel = "LinkNeedsLevel";
inline constexpr std::string_view kLinkPaused = "LinkPaused";
inline constexpr std::string_view kMirrorsRemain = "MirrorsRemain";
inline constexpr std::string_view kPartitionsStopped = "PartitionsStopped";
inline constexpr std::string_view kPromoted = "Promoted";
inline constexpr std::string_view kRequestFailed = "RequestFailed";
inline constexpr std::string_view kRequestIgnored = "RequestIgnored";
inline constexpr std::string_view kRequestRunning = "RequestRunning";
inline constexpr std::string_view kSourceUnreachable = "SourceUnreachable";
inline constexpr std::string_view kTopicsSkipped = "TopicsSkipped";
// Of a Connect.
inline constexpr std::string_view kPluginFailed = "PluginFailed";
inline constexpr std::string_view kTopicUnsuitable = "TopicUnsuitable";
inline constexpr std::string_view kWorkersFailing = "WorkersFailing";
inline constexpr std::string_view kWorkersStarting = "WorkersStarting";
// Of a Connector.
inline constexpr std::string_view kConnectNotFound = "ConnectNotFound";
inline constexpr std::string_view kConnectUnreachable = "ConnectUnreachable";
inline constexpr std::string_view kConnectorFailed = "ConnectorFailed";
inline constexpr std::string_view kInvalidConfig = "InvalidConfig";
inline constexpr std::string_view kRebalancing = "Rebalancing";
inline constexpr std::string_view kTasksFailed = "TasksFailed";
inline constexpr std::string_view kWaitingForSecret = "WaitingForSecret";
}  // namespace reason

struct ReasonMeaning {
  std::string_view reason;
  std::string_view kinds;  // "Cluster", "Topic, User", "all"
  std::string_view meaning;
  std::string_view what_to_do;
};
// Every reason once, in order of the alphabet.
std::span<const ReasonMeaning> reason_meanings();

// The conditions that a resource has before the operator has seen it: the CRD's default.
Json first_conditions();

}  // namespace kube
