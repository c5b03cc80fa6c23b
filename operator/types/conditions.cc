#include "operator/types/conditions.h"

namespace kube {
namespace {

constexpr ReasonMeaning kMeanings[] = {
    {reason::kActionFailed, "all", "Something that was asked for was refused.",
     "The message says by whom and why; it is tried again."},
    {reason::kAsWanted, "all", "Nothing is to be done.", ""},
    {reason::kAuthorityChanging, "Cluster", "The nodes learn of a new authority.", "Wait."},
    {reason::kAuthorityEnding, "Cluster", "One's own authority ends within 30 days.",
     "Put a new one into its Secret."},
    {reason::kChanging, "all", "Something is being changed.", "Wait."},
    {reason::kClusterNotFound, "Topic, User", "The Cluster of spec.clusterRef does not exist here.",
     "Create it, or correct the name in a new resource."},
    {reason::kClusterUnreachable, "Topic, User", "No controller of the Cluster answers.",
     "Look at the Cluster's conditions; the resource goes on by itself."},
    {reason::kConfigNeedsLevel, "Cluster",
     "A key of spec.config waits for a level that is not finalized.",
     "Update all nodes and finalize, or take the key out."},
    {reason::kConflict, "Topic, User", "An older one stands for the same name.",
     "Delete one of both."},
    {reason::kControllersLost, "Cluster",
     "The controllers' volumes are gone, the brokers' are not.",
     "Restore them from a copy; without them, what the brokers hold has no names any more."},
    {reason::kControllersUnreachable, "Cluster", "No active controller answers the operator.",
     "Look at the controllers' Pods, and at NetworkPolicies between operator and controllers."},
    {reason::kCreating, "Topic", "The topic is being created.", "Wait."},
    {reason::kDeleting, "Topic", "The topic is being deleted.", "Wait."},
    {reason::kDowngradeRefused, "Cluster", "The wanted image does not know the finalized level.",
     "Name a later image. Until then the nodes keep the one that they have."},
    {reason::kDraining, "Cluster", "Replicas move away from a broker that is to go.",
     "Wait, or raise replicas again to cancel. The message names what stands in the way."},
    {reason::kEveningOut, "Cluster", "Replicas move onto a new broker.", "Wait."},
    {reason::kFinalizing, "Cluster",
     "All nodes run a new release, and are watched before its level is finalized.",
     "Wait. To keep the way back open, set spec.updatePolicy.finalize to Manual."},
    {reason::kInvalidSpec, "all", "The spec cannot be carried out.",
     "The message names the field. Meanwhile a Cluster is kept as its last good spec says."},
    {reason::kLocking, "Cluster", "The nodes are rolled toward what spec.security says.", "Wait."},
    {reason::kMayNotRestart, "Cluster", "The controller says that a broker may not restart now.",
     "The message names the partition. It usually passes; else see the cluster's health."},
    {reason::kNoListener, "User", "No listener takes this type of user.",
     "Add one to the Cluster."},
    {reason::kNotAllowed, "User", "The Cluster does not allow this namespace, or these rights.",
     "See spec.security.userNamespaces of the Cluster."},
    {reason::kNotReconciled, "all", "The operator has not seen the resource yet.",
     "Is the operator running, and does it watch this namespace?"},
    {reason::kOpen, "Cluster, User", "The Cluster is not locked, or not yet.",
     "Give it spec.security."},
    {reason::kOutsideWindow, "Cluster", "Restarts wait for spec.updatePolicy.maintenanceWindow.",
     "Wait, or remove the window."},
    {reason::kPartitionDecrease, "Topic", "Fewer partitions are wanted than there are.",
     "Kafka cannot do that: raise spec.partitions again."},
    {reason::kPaused, "Cluster", "Restarts are switched off by spec.updatePolicy.paused.",
     "Switch it off to let the update go on."},
    {reason::kPlainClients, "Cluster",
     "Clients without a login are still let in, and may do everything.",
     "Give them Users. The audit log of the brokers names them."},
    {reason::kPodNotReady, "Cluster", "A Pod is not ready (yet).",
     "Wait; look at its log if it takes long. No other Pod is restarted meanwhile."},
    {reason::kPodStuck, "Cluster", "A Pod cannot start: no node, no volume, no image, it crashes.",
     "The message has Kubernetes' reason. Mend the spec: a stuck Pod is replaced at once."},
    {reason::kQuorumChanging, "Cluster", "A controller joins or leaves the quorum.", "Wait."},
    {reason::kQuorumNotCaughtUp, "Cluster", "A controller must not restart: another one lags.",
     "Wait; look at the controllers' Pods if it takes long."},
    {reason::kReady, "all", "It serves.", ""},
    {reason::kReassigning, "Topic", "Replicas are being added or removed.", "Wait."},
    {reason::kRolling, "Cluster", "Pods are restarted one after the other.", "Wait."},
    {reason::kScalingUp, "Cluster", "Brokers are being added.", "Wait."},
    {reason::kSecretRefused, "Cluster, User", "A Secret is missing, foreign or of no use.",
     "The message names it. One to be read needs the label moldau.dev/shared."},
    {reason::kSecurityNeedsLevel, "Cluster", "spec.security waits for level 5.",
     "Update all nodes and finalize."},
    {reason::kStarting, "Cluster", "The cluster starts for the first time.", "Wait."},
    {reason::kTooFewBrokers, "Topic", "More replicas are wanted than there are brokers.",
     "Add brokers or lower spec.replicationFactor."},
    {reason::kTopicIdentityChanged, "Topic",
     "The topic was deleted and made anew by somebody else.",
     "To adopt the new one, delete this Topic (with deletionPolicy Retain) and apply it again."},
    {reason::kTopicVanished, "Topic", "The topic was deleted by somebody else.",
     "To make it anew, empty, delete this Topic and apply it again."},
    {reason::kUnhealthy, "Cluster", "Partitions are offline or under-replicated.",
     "The message is what `moldau cluster health` says."},
    {reason::kVolumeDeleted, "Cluster", "A claim was deleted, and goes when its Pod does.",
     "Nothing is restarted or evicted. Delete that Pod yourself when its data may go."},
    {reason::kVolumeResizing, "Cluster", "A volume grows.", "Wait."},
    {reason::kWaitingForAddress, "Cluster", "A Service has no address for a listener yet.",
     "Is there a load balancer in this Kubernetes cluster?"},
    {reason::kWaitingForInSync, "Cluster", "Replicas catch up before the next restart.", "Wait."},
};

}  // namespace

std::span<const ReasonMeaning> reason_meanings() { return kMeanings; }

Json first_conditions() {
  Json out = Json::array();
  for (const std::string_view type :
       {condition::kReady, condition::kProgressing, condition::kDegraded,
        condition::kUpgradeBlocked, condition::kStable}) {
    out.push_back({{"type", type},
                   {"status", "Unknown"},
                   {"reason", reason::kNotReconciled},
                   {"message", "The operator has not seen this resource yet."},
                   {"lastTransitionTime", "1970-01-01T00:00:00Z"}});
  }
  return out;
}

}  // namespace kube
