// The schema of Cluster.
#include "operator/types/cluster.h"
#include "operator/types/cluster_parts.h"
#include "operator/types/connect/connect_policy.h"
#include "operator/types/secret_template.h"
#include "operator/types/status_schema.h"
#include "operator/types/topic_grant.h"

namespace kube {
namespace {

using namespace schema;

constexpr std::string_view kSize =
    R"(^([1-9][0-9]*([KMGTPE]i?|k)?|([1-9][0-9]*\.[0-9]+|0?\.0*[1-9][0-9]*)([KMGTPE]i|[kMGTPE]))$)";

constexpr std::int64_t kRateMax = std::int64_t{1} << 40;

Json storage() {
  return object(
      "The persistent volume of each node.",
      {{"size",
        text("The size of each PVC, such as \"10Gi\" or \"1.5Ti\". PVCs are expanded if the "
             "StorageClass allows it, and never shrink.",
             {{"pattern", kSize}, {"maxLength", 20}, {"default", "10Gi"}})},
       {"class", text("The StorageClass of new PVCs. If unset, the default StorageClass is used.",
                      {{"maxLength", 253}, {"minLength", 1}})},
       {"ephemeral",
        boolean("If true, new nodes keep their data in an emptyDir instead of a PVC, and lose it "
                "with their Pod. The other storage fields then have no effect. A node keeps a PVC "
                "that is bound. Setting it back to false gives each node a PVC, by a rolling "
                "restart.")},
       {"replaceLost",
        boolean("If true, a local volume whose Kubernetes Node has been deleted is replaced with "
                "an empty one, provided that all other replicas of its data are complete.")},
       {"labels", map("Additional labels for the PVCs.", text("", {{"maxLength", 63}}))},
       {"annotations",
        map("Additional annotations for the PVCs.", text("", {{"maxLength", 4096}}))}},
      {}, {{"default", Json::object()}});
}

Json broker_storage() {
  const Json volume =
      object("",
             {{"name", text("The name of the volume. Its PVC is named data-POD-NAME.",
                            {{"pattern", "^[a-z][a-z0-9]*$"}, {"maxLength", 12}})},
              {"size", text("The size of the PVC. If unset, storage.size applies.",
                            {{"pattern", kSize}, {"maxLength", 20}})},
              {"class", text("The StorageClass of new PVCs. If unset, storage.class applies.",
                             {{"maxLength", 253}, {"minLength", 1}})}},
             {"name"});
  Json out = storage();
  out["properties"]["additionalVolumes"] = keyed_list(
      "Further volumes of each broker, each of which is a log directory. Adding one causes a "
      "rolling restart. One that you remove from this list stays in use until you delete its PVC.",
      "name", volume, {{"maxItems", 15}});
  return out;
}

Json resources() {
  return object("The CPU and memory of each node.",
                {{"requests", map("The resource requests, as in a container.", quantity(""))},
                 {"limits", map("The resource limits, as in a container.", quantity(""))}});
}

Json pod_template() {
  const Json labels = text("", {{"maxLength", 4096}});
  return object(
      "Additional settings for the Pods. A change causes a rolling restart.",
      {{"labels",
        map("Additional Pod labels. They cannot override the operator's labels.", labels)},
       {"annotations", map("Additional Pod annotations.", text("", {{"maxLength", 65536}}))},
       {"nodeSelector", map("The Pods' nodeSelector.", labels)},
       {"affinity",
        foreign_object(
            "The Pods' affinity. If unset, the Pods prefer different Kubernetes Nodes.")},
       {"tolerations", foreign_list("The Pods' tolerations.")},
       {"topologySpreadConstraints", foreign_list("The Pods' topology spread constraints.")},
       {"imagePullSecrets",
        keyed_list("The Secrets used to pull the image.", "name",
                   object("", {{"name", text("", {{"maxLength", 253}})}}, {"name"}))},
       {"priorityClassName", text("The Pods' PriorityClass.", {{"maxLength", 253}})},
       {"pod", foreign_object("Fields to merge into the Pod spec, such as securityContext, volumes "
                              "or sidecar containers. Lists of named items are merged by name.")},
       {"container",
        foreign_object("Fields to merge into the Moldau container, such as env or volumeMounts.")},
       {"terminationGracePeriodSeconds",
        integer("How long a node may take for a controlled shutdown.",
                {{"minimum", 5}, {"maximum", 3600}, {"default", 60}})}},
      {}, {{"default", Json::object()}});
}

Json broker_fields() {
  return object("", {{"replicas", integer("The number of brokers. A pool may have none, as "
                                          "long as another has some.",
                                          {{"minimum", 0}, {"maximum", 200}, {"default", 3}})},
                     {"resources", resources()},
                     {"storage", broker_storage()},
                     {"template", pod_template()}});
}

Json brokers() {
  Json out = broker_fields();
  out["description"] = "The default pool of brokers, which is named broker.";
  out["default"] = Json::object();
  return out;
}

Json broker_pools() {
  Json pool = broker_fields();
  pool["properties"]["name"] =
      text("The name of the pool. It becomes part of its Pods' names.",
           {{"pattern", "^[a-z]([a-z0-9-]*[a-z0-9])?$"}, {"maxLength", 16}});
  pool["required"] = Json::array({"name"});
  pool = with_rule(pool, "!(self.name in ['broker', 'controller'])",
                   "spec.brokerPools[].name: the names broker and controller are reserved");
  return keyed_list("Additional pools of brokers, each with its own resources and storage.", "name",
                    std::move(pool), {{"maxItems", 8}});
}

Json controllers() {
  return object(
      "The controllers, which form the quorum that stores the cluster's metadata.",
      {{"replicas", integer("The number of controllers.", {{"enum", {1, 3, 5}}, {"default", 3}})},
       {"resources", resources()},
       {"storage", storage()},
       {"template", pod_template()}},
      {}, {{"default", Json::object()}});
}

Json update_policy() {
  return object(
      "Controls when the operator restarts Pods to apply a change. Lost Pods are always recreated.",
      {{"paused", boolean("If true, the operator does not restart Pods.", {{"default", false}})},
       {"followOperator",
        boolean("If true, and version and image are unset, the nodes are upgraded whenever the "
                "operator is. If false, they keep their image.",
                {{"default", true}})},
       {"maxUnavailable", integer("How many brokers may restart at once. They must be in different "
                                  "racks, and the controllers must confirm that each restart is "
                                  "safe for all partitions. Controllers restart one at a time.",
                                  {{"minimum", 1}, {"maximum", 50}, {"default", 1}})},
       {"minReadySeconds",
        integer("How long a restarted broker must be ready before it leads partitions again, and "
                "before the next one is restarted or evicted, so that all clients can reach it. "
                "The default is 5, or 90 if the Cluster has an external listener.",
                {{"minimum", 0}, {"maximum", 3600}})},
       {"finalize", choice("How the feature version is finalized after an upgrade, which rules out "
                           "a downgrade. With Automatic the operator does it; with Manual you run "
                           "`moldau cluster upgrade finalize`.",
                           {"Automatic", "Manual"}, "Automatic")},
       {"finalizeAfterSeconds", integer("How long all nodes must be ready on the new release "
                                        "before the operator finalizes its feature version.",
                                        {{"minimum", 0}, {"maximum", 2592000}, {"default", 300}})},
       {"maintenanceWindow",
        object(
            "If set, restarts begin only within this window.",
            {{"days",
              list("The days of the week on which the window opens. If unset, it opens every day.",
                   text("", {{"enum",
                              {"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday",
                               "Saturday"}}}),
                   {{"maxItems", 7}, {"x-kubernetes-list-type", "set"}})},
             {"start", text("The start time in UTC, such as \"22:30\".",
                            {{"pattern", "^([01][0-9]|2[0-3]):[0-5][0-9]$"}, {"maxLength", 5}})},
             {"minutes", integer("The length of the window in minutes.",
                                 {{"minimum", 10}, {"maximum", 1440}})}},
            {"start", "minutes"})}},
      {}, {{"default", Json::object()}});
}

Json metrics() {
  return object(
      "Settings for the nodes' /metrics endpoint on port 9644. A change causes a rolling restart.",
      {{"kafkaNames",
        boolean("If true, metrics are also exported under the names that Kafka's JMX exporter "
                "uses, for existing dashboards and alerts. It sets moldau.metrics.kafka.names.",
                {{"default", false}})},
       {"scrapeAnnotations", boolean("If true, Pods get the prometheus.io/scrape, port and path "
                                     "annotations, for a Prometheus that does not use PodMonitors.",
                                     {{"default", false}})}},
      {}, {{"default", Json::object()}});
}

Json rebalance() {
  return object("Settings for the moves of replicas that scaling and rebalancing cause.",
                {{"throttleBytesPerSecond",
                  integer("The most bytes that each broker sends, and that it fetches, per second "
                          "for these moves. If unset, there is no limit. It requires feature "
                          "version 11, and a change needs no restart.",
                          {{"minimum", 1}, {"maximum", kRateMax}, {"format", "int64"}})}});
}

Json spec() {
  return object(
      "The desired state of the cluster.",
      {{"version", text("The Moldau version to run, used as the tag of the default image. If "
                        "version and image are unset, the nodes run the operator's version.",
                        {{"pattern", "^[A-Za-z0-9_][A-Za-z0-9_.-]*$"}, {"maxLength", 64}})},
       {"image", text("The container image to run. It overrides version.",
                      {{"minLength", 1}, {"maxLength", 512}})},
       {"brokers", brokers()},
       {"brokerPools", broker_pools()},
       {"controllers", controllers()},
       {"rack",
        object("Enables rack awareness: replicas are spread over racks or zones. In a new Cluster, "
               "consumers with client.rack also read from a replica in their rack, unless config "
               "sets replica.selector.class.",
               {{"topologyKey", text("The Kubernetes Node label whose value becomes broker.rack.",
                                     {{"minLength", 1}, {"maxLength", 317}})}},
               {"topologyKey"})},
       {"listeners", listeners_schema()},
       {"security", security_schema()},
       {"gateway", gateway_schema()},
       {"tieredStorage", tiered_storage_schema()},
       {"restore", restore_schema()},
       {"networkPolicy", network_policy_schema()},
       {"topicNamespaces", topic_namespaces_schema()},
       {"connectPolicy", connect_policy_schema()},
       {"caSecretTemplate", secret_template_schema("the Secret NAME-cluster-ca-cert")},
       {"nodeServices",
        boolean("If true, which is the default, each broker and controller is addressed through a "
                "Service of its own, whose IP address survives restarts. If false, they are "
                "addressed by their Pods' names. A change causes a rolling restart.")},
       {"ipFamilyPolicy", text("The ipFamilyPolicy of all Services.",
                               {{"enum", {"SingleStack", "PreferDualStack", "RequireDualStack"}}})},
       {"config", map("Broker configs, by their Kafka names. Dynamic configs are applied to "
                      "running brokers; others cause a rolling restart.",
                      scalar(""), {{"maxProperties", 200}})},
       {"metrics", metrics()},
       {"updatePolicy", update_policy()},
       {"rebalance", rebalance()},
       {"disruptionBudgets",
        boolean("If false, the operator creates no PodDisruptionBudgets for the nodes, the gateway "
                "and the Cluster's Connects, so nothing keeps a drain from stopping several "
                "brokers at once. The default is true.")},
       {"deletionPolicy",
        choice("What happens to PVCs after a scale-down or when the Cluster is deleted. Retain "
               "keeps them, so a recreated Cluster finds its data. Delete deletes them.",
               {"Retain", "Delete"}, "Retain")}},
      {}, {{"default", Json::object()}});
}

Json counts(std::string_view about) {
  return object(about, {{"replicas", integer("The number of nodes.")},
                        {"ready", integer("The number of ready nodes.")},
                        {"updated", integer("The number of nodes that run the current spec.")}});
}

Json security_status() {
  const Json out = object(
      "The state of the certificates of a secured cluster.",
      {{"caExpires", text("When the current CA certificate expires.")},
       {"certificatesExpire", text("The earliest expiry of a node certificate.")},
       {"trustedCAs", integer("The number of trusted CAs. It is above one during a CA rotation.")},
       {"revision", text("A hash that changes when the Secrets of Users need an update.")}});
  return with_older_name(with_older_name(out, "caExpires", "authorityExpires"), "trustedCAs",
                         "authorities");
}

Json image_status() {
  const Json image =
      object("",
             {{"image", text("The container image.")},
              {"featureVersion", integer("The highest feature version that it supports.")}},
             {"image"});
  return keyed_list("The images that were tried most recently.", "image",
                    with_older_name(image, "featureVersion", "level"));
}

Json rebalance_status() {
  const Json wide = {{"format", "int64"}};
  return object(
      "The progress of a drain or a rebalance. It is absent while none runs.",
      {{"bytesLeft", integer("The bytes that remain to be copied.", wide)},
       {"bytesPerSecond", integer("The rate of all brokers together in the last 30 s.", wide)},
       {"secondsLeft",
        integer("The remaining time at that rate. It is absent while nothing is copied.", wide)},
       {"updateTime", text("When these figures were taken.")}});
}

Json status() {
  const Json out = status_schema(
      {{"clusterId", text("The Kafka cluster ID.")},
       {"version", text("The version that all nodes run. It is empty while they differ.")},
       {"image", text("The desired container image.")},
       {"featureVersion",
        integer("The finalized feature version (moldau.version). An image must support it "
                "to run in this cluster.")},
       {"images", image_status()},
       {"security", security_status()},
       {"gateway", gateway_status_schema()},
       {"rebalance", rebalance_status()},
       {"bootstrapServers", text("The bootstrap address for clients inside Kubernetes.")},
       {"listeners",
        keyed_list("The address of each listener.", "name",
                   object("",
                          {{"name", text("The name of the listener.")},
                           {"bootstrapServers", text("The bootstrap address of this listener.")}},
                          {"name"}))},
       {"brokers", counts("Broker counts over all pools.")},
       {"controllers", counts("Controller counts.")},
       {"replicas", integer("The number of brokers in spec.brokers, for the scale subresource.")},
       {"brokersReady", text("Ready and total brokers, such as \"3/3\".")},
       {"controllersReady", text("Ready and total controllers, such as \"3/3\".")},
       {"labelSelector", text("Selects the Pods of spec.brokers, for the scale subresource.")},
       {"activeController", integer("The ID of the active controller.")}});
  return with_older_name(with_older_name(out, "featureVersion", "level"), "images", "imageLevels");
}

Json make() {
  const Json checked_spec =
      with_rule(spec(),
                "!has(self.brokers) || self.brokers.replicas > 0 || "
                "(has(self.brokerPools) && self.brokerPools.exists(pool, pool.replicas > 0))",
                "spec.brokers.replicas: must be at least 1, unless another pool has brokers");
  Json out =
      object("A Cluster is a set of Moldau brokers and controllers that serves Kafka clients.",
             {{"spec", checked_spec}, {"status", status()}});
  // Only a new Cluster has no status, so one that already has such a name can still be edited.
  // Kubernetes 1.29 does not have optionalOldSelf.
  out = with_rule(out, "has(self.status) || self.metadata.name.matches('^[a-z]')",
                  "metadata.name: must start with a letter, because Service names are derived "
                  "from it");
  return with_rule(out, "self.metadata.name.size() <= 30 && !self.metadata.name.contains('.')",
                   "metadata.name: must have at most 30 characters and no dots, because Pod names "
                   "are derived from it");
}

}  // namespace

Json resources_schema() { return resources(); }
Json pod_template_schema() { return pod_template(); }

const Json& cluster_schema() {
  static const Json kSchema = make();
  return kSchema;
}

}  // namespace kube
