// Strimzi's resources as Cluster, Topic and User. What is understood is taken out of them, and the
// rest is told.
#include <algorithm>

#include "cli/import/forms.h"
#include "common/config/def.h"
#include "common/config/from_kafka.h"

namespace cli {
namespace {

std::string cluster_label(const Yaml& document) {
  return word_at(document, "metadata/labels/strimzi.io/cluster");
}
Yaml empty_map() { return Yaml(YAML::NodeType::Map); }

void carry(const Yaml& from, const Yaml& to,
           std::initializer_list<std::pair<const char*, const char*>> paths) {
  for (const auto& [theirs, ours] : paths) put_in(to, ours, take_out(from, theirs));
}

class Strimzi {
 public:
  Strimzi(const std::vector<Yaml>& documents, Notes& notes)
      : documents_(documents), notes_(notes) {}

  std::vector<Yaml> convert() {
    std::vector<Yaml> all;
    for (const Yaml& each : documents_) {
      const std::string kind = begin(each);
      if (kind != "Kafka" && kind != "KafkaTopic" && kind != "KafkaUser") continue;
      Yaml out = all.emplace_back(empty_map());
      out["apiVersion"] = "moldau.dev/v1";
      out["kind"] = kind == "Kafka" ? "Cluster" : kind.substr(5);
      for (const char* field : {"metadata/name", "metadata/namespace"})
        put_in(out, field, yaml_at(each, field));
      out["spec"] = empty_map();
      if (kind != "Kafka") out["spec"]["clusterRef"]["name"] = cluster_label(each);
      if (kind != "Kafka" && cluster_label(each).empty())
        note("it lacks the label strimzi.io/cluster: fill in spec.clusterRef.name");
      (this->*(kind == "Kafka"        ? &Strimzi::cluster
               : kind == "KafkaTopic" ? &Strimzi::topic
                                      : &Strimzi::user))(each, out["spec"]);
    }
    for (const Yaml& each : documents_) {
      const std::string kind = begin(each);
      if (kind == "KafkaNodePool" && !yaml_at(each, "spec/roles").IsNull()) {
        note("left out: give its Kafka too");
      } else if (kind == "Kafka" || kind == "KafkaTopic" || kind == "KafkaUser" ||
                 kind == "KafkaNodePool") {
        tell_rest(yaml_at(each, "spec"), "spec");
      } else {
        note("left out: Moldau has no such resource");
      }
    }
    return all;
  }

 private:
  std::string begin(const Yaml& document) {
    title_ = word_at(document, "kind") + " " + word_at(document, "metadata/name");
    return word_at(document, "kind");
  }
  void note(const std::string& text) { notes_.push_back(title_ + ": " + text); }

  void tell_rest(const Yaml& rest, const std::string& path) {
    const std::map<std::string, const char*> needless{
        {"jvmOptions", "there is no Java"},
        {"zookeeper", "there are controllers instead"},
        {"entityOperator", "the one operator keeps Topics and Users"},
        {"cruiseControl", "the controllers balance"},
        {"kafkaExporter", "brokers tell the lag"},
        {"version", "it is Kafka's"},
        {"metadataVersion", "it is Kafka's"},
        {"deleteClaim", "see spec.deletionPolicy"}};
    const auto why = needless.find(path.substr(path.rfind('.') + 1));
    if (why != needless.end() || rest.IsScalar())
      return note("left out: " + path + ": " +
                  (why == needless.end() ? "no field has the same meaning" : why->second));
    for (int i = 0; const auto& each : rest) {
      rest.IsMap() ? tell_rest(each.second, path + "." + each.first.Scalar())
                   : tell_rest(each, path + "[" + std::to_string(i++) + "]");
    }
  }

  void configs(const Yaml& from, config::Resource resource, Yaml to) {
    for (const auto& each : from) {
      const std::string key = each.first.Scalar();
      const auto good = config::validate(resource, {{key, each.second.Scalar()}});
      if (good) {
        to["config"][key] = quoted_text(each.second.Scalar());
      } else {
        const bool is_harmless =
            config::judge_foreign(key, each.second.Scalar()) == config::Foreign::kHarmless;
        note("left out: " + (is_harmless ? key + " is not needed here" : good.error().message));
      }
    }
  }

  void topic(const Yaml& from, Yaml to) {
    carry(from, to,
          {{"spec/topicName", "topicName"},
           {"spec/partitions", "partitions"},
           {"spec/replicas", "replicationFactor"}});
    configs(take_out(from, "spec/config"), config::Resource::kTopic, to);
  }

  void user(const Yaml& from, Yaml to) {
    const std::string type = take_out(from, "spec/authentication/type").Scalar();
    to["authentication"]["type"] = type == "tls" || type == "scram-sha-512" ? type : "external";
    if (type == "tls-external") to["username"] = "CN=" + word_at(from, "metadata/name");
    if (!yaml_at(from, "spec/authentication/password").IsNull())
      note("label the Secret of its password moldau.dev/shared=true");
    carry(from, to,
          {{"spec/authentication/password", "authentication/password"}, {"spec/quotas", "quotas"}});
    if (take_out(from, "spec/authorization/type").IsNull())
      note("it may do nothing until it has spec.rights");
    for (const Yaml& acl : yaml_at(from, "spec/authorization/acls")) {
      const std::string resource = take_out(acl, "resource/type").Scalar();
      const std::string name = take_out(acl, "resource/name").Scalar();
      const bool is_prefix = take_out(acl, "resource/patternType").Scalar() == "prefix";
      if (!is_prefix && name.size() > 1 && name.ends_with('*')) {
        note("left out: the rule for the literal name " + name + ", which would be a prefix here");
        continue;
      }
      Yaml rule = empty_map();
      rule[resource] =
          resource == "cluster" ? Yaml(true) : quoted_text(name + (is_prefix ? "*" : ""));
      carry(acl, rule, {{"operations", "operations"}, {"host", "host"}});
      if (const Yaml one = take_out(acl, "operation"); one.IsScalar())
        rule["operations"].push_back(one);
      to["rights"][take_out(acl, "type").Scalar() == "deny" ? "deny" : "allow"].push_back(rule);
    }
  }

  static Yaml pool(const Yaml& from) {
    const Yaml to = empty_map();
    carry(from, to,
          {{"replicas", "replicas"},
           {"resources", "resources"},
           {"template/pod/metadata/labels", "template/labels"},
           {"template/pod/metadata/annotations", "template/annotations"},
           {"template/pod/securityContext", "template/pod/securityContext"}});
    for (const std::string each :
         {"affinity", "tolerations", "topologySpreadConstraints", "priorityClassName",
          "imagePullSecrets", "terminationGracePeriodSeconds"})
      put_in(to, "template/" + each, take_out(from, "template/pod/" + each));
    const Yaml volumes = yaml_at(from, "storage/volumes");
    const Yaml volume = volumes.size() > 0 ? volumes[0] : yaml_at(from, "storage");
    if (word_at(volume, "type") == "ephemeral") return to;
    carry(volume, to, {{"size", "storage/size"}, {"class", "storage/class"}});
    for (const char* each : {"type", "id", "kraftMetadata"}) take_out(volume, each);
    take_out(from, "storage/type");
    return to;
  }

  void pools(const Yaml& cluster, Yaml to) {
    int controllers = 0;
    for (const Yaml& each : documents_) {
      if (word_at(each, "kind") != "KafkaNodePool" ||
          cluster_label(each) != word_at(cluster, "metadata/name") ||
          word_at(each, "metadata/namespace") != word_at(cluster, "metadata/namespace"))
        continue;
      const std::string roles = YAML::Dump(take_out(each, "spec/roles"));
      Yaml nodes = pool(yaml_at(each, "spec"));
      if (roles.contains("controller")) controllers += yaml_at(nodes, "replicas").as<int>(0);
      if (!roles.contains("broker") || yaml_at(to, "brokers").IsNull()) {
        to[roles.contains("broker") ? "brokers" : "controllers"] = nodes;
        continue;
      }
      nodes["name"] = word_at(each, "metadata/name");
      to["brokerPools"].push_back(nodes);
    }
    if (yaml_at(to, "brokers").IsNull()) to["brokers"] = pool(yaml_at(cluster, "spec/kafka"));
    if (controllers > 0) to["controllers"]["replicas"] = std::min(controllers | 1, 5);
    if (controllers > 0 && std::min(controllers | 1, 5) != controllers)
      note("a quorum has 1, 3 or 5 controllers");
  }

  Yaml listener(const Yaml& from, bool is_locked) {
    Yaml to = empty_map();
    carry(from, to,
          {{"name", "name"},
           {"port", "port"},
           {"networkPolicyPeers", "networkPolicyPeers"},
           {"configuration/loadBalancerSourceRanges", "loadBalancerSourceRanges"},
           {"configuration/externalTrafficPolicy", "externalTrafficPolicy"},
           {"configuration/bootstrap/nodePort", "nodePort"},
           {"configuration/bootstrap/host", "bootstrapHost"},
           {"configuration/bootstrap/annotations", "bootstrapAnnotations"},
           {"configuration/hostTemplate", "advertisedHost"},
           {"configuration/advertisedHostTemplate", "advertisedHost"}});
    const std::string name = word_at(to, "name");
    if (name == "internal") to["name"] = "client";
    if (word_at(to, "port") == "9094") {
      to["port"] = 9194;
      note("listener " + name + " has port 9194: 9094 is the controllers'");
    }
    const std::string type = take_out(from, "type").Scalar();
    to["type"] = type == "nodeport"       ? "nodePort"
                 : type == "loadbalancer" ? "loadBalancer"
                 : type == "route"        ? "route"
                 : type == "ingress"      ? "tlsRoute"
                                          : "internal";
    if (type == "route" || type == "ingress")
      note("listener " + name +
           " needs bootstrapHost and advertisedHost, a tlsRoute also its gateway");
    const bool has_tls = take_out(from, "tls").Scalar() == "true";
    if (!is_locked) return to;
    if (!has_tls) to["tls"] = false;
    const std::string way = take_out(from, "authentication/type").Scalar();
    to["authentication"] = way == "tls" || way == "oauth" ? way : "scram";
    if (way.empty() || way == "custom")
      note("listener " + name +
           " asks for a password here; spec.security.plainClients: Allow lets plain clients in");
    if (way == "oauth") note("listener " + name + " needs oauth.audience");
    carry(from, to,
          {{"authentication/jwksEndpointUri", "oauth/jwksUrl"},
           {"authentication/validIssuerUri", "oauth/issuer"},
           {"configuration/brokerCertChainAndKey/secretName", "certificate/secretName"},
           {"configuration/bootstrap/alternativeNames", "alternativeNames"}});
    return to;
  }

  void cluster(const Yaml& from, Yaml to) {
    const Yaml kafka = yaml_at(from, "spec/kafka");
    bool is_locked = !take_out(kafka, "authorization/type").IsNull();
    for (const Yaml& each : yaml_at(kafka, "listeners"))
      is_locked = is_locked || word_at(each, "tls") == "true" || each["authentication"];
    to["security"]["enabled"] = is_locked;
    pools(from, to);
    std::vector<Yaml> listeners;
    for (const Yaml& each : yaml_at(kafka, "listeners"))
      listeners.push_back(listener(each, is_locked));
    for (const bool inside : {true, false}) {
      if (!inside && yaml_at(to, "listeners").IsNull())
        to["listeners"].push_back(YAML::Load("{name: client, port: 9192}"));
      for (const Yaml& each : listeners) {
        if ((word_at(each, "type") == "internal") == inside) to["listeners"].push_back(each);
      }
    }
    carry(kafka, to, {{"rack/topologyKey", "rack/topologyKey"}});
    if (!take_out(kafka, "metricsConfig").IsNull()) to["metrics"]["kafkaNames"] = true;
    configs(take_out(kafka, "config"), config::Resource::kBroker, to);
    std::string super_users;
    for (const Yaml& each : take_out(kafka, "authorization/superUsers"))
      super_users += (super_users.empty() ? "User:" : ";User:") + each.Scalar();
    if (!super_users.empty()) to["config"]["super.users"] = super_users;
  }

  const std::vector<Yaml>& documents_;
  Notes& notes_;
  std::string title_;
};

}  // namespace

std::vector<Yaml> import_strimzi(const std::vector<Yaml>& documents, Notes& notes) {
  return Strimzi(documents, notes).convert();
}

}  // namespace cli
