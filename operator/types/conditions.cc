#include "operator/types/conditions.h"

namespace kube {
namespace {

constexpr ReasonMeaning kMeanings[] = {
    {reason::kActionFailed, "all", "A request of the operator failed.",
     "The message names the request and the error. The operator retries it."},
    {reason::kAsWanted, "all", "The resource matches its spec.", ""},
    {reason::kAuthorityChanging, "Cluster", "The CA is being rotated.", "Wait."},
    {reason::kAuthorityEnding, "Cluster", "The CA that you provided expires within 30 days.",
     "Put a new CA certificate and key into its Secret."},
    {reason::kChanging, "all", "A change is being applied.", "Wait."},
    {reason::kClusterNotFound, "Topic, User, Schema",
     "The Cluster that spec.clusterRef names does not exist.",
     "Create the Cluster, or recreate this resource with the correct name."},
    {reason::kClusterUnreachable, "Topic, User",
     "The operator cannot reach a controller of the Cluster.",
     "Check the Cluster's conditions. The operator keeps retrying."},
    {reason::kConfigNeedsLevel, "Cluster",
     "A key in spec.config requires a feature version that is not finalized.",
     "Upgrade all nodes and finalize the upgrade, or remove the key."},
    {reason::kConflict, "Topic, User, Schema",
     "An older resource manages the same topic, user or subject.",
     "Delete one of the two resources."},
    {reason::kControllersLost, "Cluster",
     "The controllers' PVCs are missing, but the brokers' PVCs exist.",
     "Restore the controllers' volumes from a backup. The brokers cannot use their data without "
     "the metadata."},
    {reason::kControllersUnreachable, "Cluster", "The operator cannot reach an active controller.",
     "Check the controller Pods, and any NetworkPolicy between the operator and the controllers."},
    {reason::kCreating, "Topic, Schema",
     "The topic is being created, or the schema is being registered.", "Wait."},
    {reason::kDeleting, "Topic, Schema", "The topic or the subject is being deleted.", "Wait."},
    {reason::kDowngradeRefused, "Cluster",
     "The requested image does not support the finalized feature version.",
     "Specify a newer image. Until then the nodes keep their current one."},
    {reason::kDraining, "Cluster", "Replicas are moving off a broker that will be removed.",
     "Wait, or raise the number of brokers again to cancel. The message names anything that blocks "
     "the move."},
    {reason::kEveningOut, "Cluster", "Replicas are being rebalanced onto new brokers.", "Wait."},
    {reason::kFieldsMissing, "Cluster",
     "Fields are missing from the spec, usually because an older CRD pruned them. Their last "
     "values stay in force.",
     "Apply your complete manifest again. To disable security, set spec.security.enabled to "
     "false."},
    {reason::kFinalizing, "Cluster",
     "All nodes run a new release. The operator finalizes its feature version after a delay.",
     "Wait. To keep a downgrade possible, set spec.updatePolicy.finalize to Manual."},
    {reason::kGatewayFailing, "Cluster",
     "A Pod of the gateway cannot be created, cannot start or does not become ready, or the "
     "gateway's User has a problem.",
     "The message has the cause. Pods that already run keep serving."},
    {reason::kGatewayNotInImage, "Cluster", "The image is from a release that has no gateway.",
     "Upgrade the Cluster, or name a newer image in spec.gateway.image."},
    {reason::kGatewayStarting, "Cluster",
     "The gateway is starting or being updated, or it is waiting for its credentials.", "Wait."},
    {reason::kGatewayUnreachable, "Schema",
     "The gateway has no ready Pod, does not answer, or refuses the operator.",
     "Check the Cluster's GatewayReady condition. The operator keeps retrying."},
    {reason::kIncompatible, "Schema",
     "The schema is incompatible with earlier versions of the subject, so it was not registered.",
     "The message has the registry's reasons. Change the schema or spec.compatibility."},
    {reason::kInvalidSchema, "Schema", "The registry cannot parse the schema.",
     "Correct spec.schema, spec.type or spec.references."},
    {reason::kInvalidSpec, "all", "The spec is invalid.",
     "Correct the field that the message names. Until then a Cluster runs with its last valid "
     "spec."},
    {reason::kLimitExceeded, "Topic, Schema",
     "The resource exceeds a limit that the Cluster sets for its namespace.",
     "The message names the limit. Change the resource, or raise the limit in spec.topicNamespaces "
     "of "
     "the Cluster."},
    {reason::kLocking, "Cluster", "Rolling restarts are enabling or disabling security.", "Wait."},
    {reason::kMayNotRestart, "Cluster",
     "The controller reports that it is not safe to restart a broker.",
     "The message names the partition. If it does not clear, run `moldau cluster health`."},
    {reason::kNameTaken, "Cluster",
     "An object that the operator did not create has a name that the Cluster needs.",
     "Give the Cluster another name or namespace, or delete that object. The operator does not "
     "change it."},
    {reason::kNoGateway, "Schema", "The Cluster has no gateway, and therefore no schema registry.",
     "Set spec.gateway on the Cluster."},
    {reason::kNoListener, "Cluster, User, Schema",
     "No listener accepts the authentication that the user, the gateway or the operator needs.",
     "Add such a listener to the Cluster."},
    {reason::kNotAllowed, "Topic, User, Schema",
     "The Cluster does not allow this namespace, this name or these ACLs, or its gateway is "
     "read-only.",
     "Check spec.topicNamespaces, spec.security.userNamespaces or spec.gateway.readOnly of the "
     "Cluster."},
    {reason::kNotReconciled, "all", "The operator has not reconciled the resource yet.",
     "Check that the operator is running and watches this namespace."},
    {reason::kOpen, "Cluster, User", "The Cluster is unsecured.",
     "Set spec.security on the Cluster."},
    {reason::kOutsideWindow, "Cluster",
     "Restarts are waiting for spec.updatePolicy.maintenanceWindow.",
     "Wait, or remove the window."},
    {reason::kPartitionDecrease, "Topic", "The spec asks for fewer partitions than the topic has.",
     "Partitions cannot be removed. Raise spec.partitions again."},
    {reason::kPaused, "Cluster", "Restarts are paused by spec.updatePolicy.paused.",
     "Set it to false to continue the update."},
    {reason::kPermissionMissing, "Cluster",
     "The operator may not list a kind of object that the gateway needs.",
     "Apply the RBAC rules and CRDs of this release. The operator notices them within 30 seconds."},
    {reason::kPlainClients, "Cluster",
     "Unauthenticated clients are still accepted and have full access.",
     "Create Users for them. The brokers' audit log lists these clients."},
    {reason::kPodNotReady, "Cluster", "A Pod is not ready.",
     "If it takes long, check the Pod's log. No other Pod is restarted in the meantime."},
    {reason::kPodRejected, "Cluster", "Kubernetes rejects a Pod that the spec asks for.",
     "Correct the spec, or the quota or policy that the message names. Until then the change is "
     "not rolled out."},
    {reason::kPodStuck, "Cluster",
     "A Pod cannot be scheduled, cannot pull its image, or keeps crashing.",
     "The message has the reason from Kubernetes. Once you correct the spec, the Pod is replaced "
     "immediately."},
    {reason::kQuorumChanging, "Cluster", "A controller is joining or leaving the quorum.", "Wait."},
    {reason::kQuorumNotCaughtUp, "Cluster",
     "A controller cannot restart, because another one is lagging.",
     "If it takes long, check the controller Pods."},
    {reason::kReady, "all", "The resource is ready for use.", ""},
    {reason::kReassigning, "Topic", "Replicas are being added or removed.", "Wait."},
    {reason::kReconciliationPaused, "Cluster",
     "The annotation moldau.dev/pause-reconciliation is true, so the operator changes and repairs "
     "nothing.",
     "Remove the annotation to continue."},
    {reason::kRolling, "Cluster", "A rolling restart is in progress.", "Wait."},
    {reason::kScalingUp, "Cluster", "Brokers are being added.", "Wait."},
    {reason::kSecretRefused, "Cluster, User",
     "A Secret is missing, is invalid, or was not created for this resource.",
     "The message names the Secret. A Secret that you provide needs the label "
     "moldau.dev/shared=true."},
    {reason::kSecurityNeedsLevel, "Cluster", "spec.security requires feature version 5.",
     "Upgrade all nodes and finalize the upgrade."},
    {reason::kStarting, "Cluster, User",
     "The cluster is starting for the first time, or a User is waiting for its Cluster's security "
     "or certificate.",
     "Wait."},
    {reason::kTooFewBrokers, "Topic",
     "The replication factor exceeds the number of available brokers.",
     "Add brokers or lower spec.replicationFactor."},
    {reason::kTopicIdentityChanged, "Topic",
     "The topic was deleted and recreated outside the operator.",
     "To adopt the new topic, delete this Topic (with deletionPolicy Retain) and apply it again."},
    {reason::kTopicVanished, "Topic", "The topic was deleted outside the operator.",
     "To create an empty topic, delete this Topic and apply it again."},
    {reason::kUnhealthy, "Cluster", "Partitions are offline or under-replicated.",
     "Run `moldau cluster health` for details."},
    {reason::kVolumeDeleted, "Cluster",
     "A PVC was deleted. Kubernetes removes it as soon as its Pod is gone.",
     "The operator blocks restarts and evictions. Delete that Pod yourself when you can afford to "
     "lose its data."},
    {reason::kVolumeInUse, "Cluster",
     "A volume was removed from storage.additionalVolumes, but its PVC may hold replicas.",
     "List the volume again, or delete the PVC to have the broker restarted without it."},
    {reason::kVolumeResizing, "Cluster", "A PVC is being expanded.",
     "Wait. If the file system can only grow offline, the operator restarts the Pod."},
    {reason::kWaitingForAddress, "Cluster", "A listener's Service has no external address yet.",
     "Check that this Kubernetes cluster provides load balancers."},
    {reason::kWaitingForInSync, "Cluster",
     "The next restart is waiting for replicas to get back in sync.", "Wait."},
    {reason::kWaitingForReference, "Schema",
     "A subject or version in spec.references does not exist yet.",
     "Register it, for example with another Schema."},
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
                   {"message", "The operator has not reconciled this resource yet."},
                   {"lastTransitionTime", "1970-01-01T00:00:00Z"}});
  }
  return out;
}

}  // namespace kube
