// Converts Strimzi's resources to Cluster, Topic and User. Each converted field is removed from its
// source, and the remaining fields are reported as skipped.
#include "cli/import/strimzi.h"

#include <algorithm>

#include "cli/import/node_settings.h"
#include "cli/import/strimzi_connect.h"
#include "cli/import/tiering.h"
#include "common/config/def.h"
#include "common/config/load/from_kafka.h"

namespace cli {
namespace {

constexpr SkipReason kNeedlessKafkaFields[] = {
    {"jvmOptions", "Moldau does not use a JVM"},
    {"zookeeper", "Moldau uses controllers instead"},
    {"entityOperator", "the Moldau operator reconciles Topics and Users itself"},
    {"cruiseControl", "the controllers balance the cluster"},
    {"kafkaExporter", "the brokers export consumer lag"},
    {"version", "it applies only to Apache Kafka"},
    {"metadataVersion", "it applies only to Apache Kafka"},
    {"deleteClaim", "see spec.deletionPolicy"}};

class Strimzi {
 public:
  Strimzi(const std::vector<Yaml>& documents, Imported& out) : documents_(documents), out_(out) {}

  std::vector<Yaml> convert(ConnectImport connect) {
    std::vector<Yaml> all;
    for (const Yaml& each : documents_) {
      const std::string kind = enter(each);
      if (kind != "Kafka" && kind != "KafkaTopic" && kind != "KafkaUser") continue;
      Yaml out = all.emplace_back(empty_map());
      out["apiVersion"] = "moldau.dev/v1";
      out["kind"] = kind == "Kafka" ? "Cluster" : kind.substr(5);
      for (const char* field : {"metadata/name", "metadata/namespace"})
        put_at(out, field, yaml_at(each, field));
      out["spec"] = empty_map();
      if (kind == "Kafka") {
        out["metadata"]["name"] = name_beside(scalar_at(each, "metadata/name"));
        cluster(each, out["spec"]);
        continue;
      }
      out["spec"]["clusterRef"]["name"] = name_beside(cluster_label(each));
      if (cluster_label(each).empty())
        report().problem("the label strimzi.io/cluster is missing; fill in spec.clusterRef.name");
      if (kind == "KafkaTopic") {
        topic(each, out["spec"]);
      } else {
        user(each, out["spec"]);
      }
    }
    const bool converts_connect = connect == ConnectImport::kAlways || all.empty();
    for (const Yaml& each : documents_) {
      const std::string kind = enter(each);
      if (kind == "KafkaNodePool" && !yaml_at(each, "spec/roles").IsNull()) {
        note("skipped: import it together with its Kafka resource");
      } else if (kind == "Kafka" || kind == "KafkaTopic" || kind == "KafkaUser" ||
                 kind == "KafkaNodePool") {
        note_skipped_fields(yaml_at(each, "spec"), "spec", kNeedlessKafkaFields, report());
      } else if (kind != "KafkaConnect" && kind != "KafkaConnector") {
        note("skipped: Moldau has no such resource");
      } else if (!converts_connect) {
        note("skipped: add --connect to convert it");
      }
    }
    if (!converts_connect) return all;
    for (const Yaml& each : import_strimzi_connect(documents_, all, out_)) all.push_back(each);
    return all;
  }

 private:
  std::string enter(const Yaml& document) {
    title_ = scalar_at(document, "kind") + " " + scalar_at(document, "metadata/name");
    return scalar_at(document, "kind");
  }
  Report report() const { return {out_, title_}; }
  void note(const std::string& text) const { report().note(text); }

  void configs(const Yaml& from, config::Resource resource, Yaml to) {
    const bool is_brokers = resource == config::Resource::kBroker;
    for (const auto& each : from) {
      const std::string key = each.first.Scalar();
      std::string value = each.second.Scalar();
      if (const auto other = config::replacement_of(key, value)) {
        value = other->value;
        note(key + " was changed to " + value + ", because " + other->reason);
      }
      const config::Def* def = config::find(resource, key);
      const auto good = config::validate(resource, {{key, value}});
      const bool is_harmless =
          config::classify_foreign_key(key, value) == config::Foreign::kHarmless;
      if (is_harmless && (!good || (is_brokers && def->effect != config::Effect::kEffective))) {
        note("skipped: " + key + " is not needed in Moldau");
      } else if (good) {
        to["config"][key] = quoted_text(value);
      } else if (is_brokers && is_essential(key)) {
        to["config"][key] = quoted_text(value);
        report().problem(good.error().message);
      } else {
        note("skipped: " + good.error().message);
      }
    }
  }

  void topic(const Yaml& from, Yaml to) {
    move_fields(from, to,
                {{"spec/topicName", "topicName"},
                 {"spec/partitions", "partitions"},
                 {"spec/replicas", "replicationFactor"}});
    configs(extract_at(from, "spec/config"), config::Resource::kTopic, to);
  }

  void user(const Yaml& from, Yaml to) {
    const std::string type = extract_at(from, "spec/authentication/type").Scalar();
    to["authentication"]["type"] = type == "tls" || type == "scram-sha-512" ? type : "external";
    if (type == "tls-external") to["username"] = "CN=" + scalar_at(from, "metadata/name");
    const bool has_password = !yaml_at(from, "spec/authentication/password").IsNull();
    if (has_password)
      note("add the label moldau.dev/shared=true to the Secret that has its password");
    if (type == "tls" || type == "scram-sha-512") {
      const std::string secret = scalar_at(from, "metadata/name") + "-moldau";
      to["secretName"] = secret;
      if (!has_password) note("the user gets new credentials, in the Secret " + secret);
    }
    move_fields(
        from, to,
        {{"spec/authentication/password", "authentication/password"}, {"spec/quotas", "quotas"}});
    if (extract_at(from, "spec/authorization/type").IsNull())
      note("the user has no ACLs; add them in spec.acls if the Cluster requires them");
    for (const Yaml& acl : yaml_at(from, "spec/authorization/acls")) {
      const std::string resource = extract_at(acl, "resource/type").Scalar();
      const std::string name = extract_at(acl, "resource/name").Scalar();
      const bool is_prefix = extract_at(acl, "resource/patternType").Scalar() == "prefix";
      if (!is_prefix && name.size() > 1 && name.ends_with('*')) {
        // As a prefix it covers more, which is safe only for a deny rule.
        if (scalar_at(acl, "type") != "deny") {
          note("skipped the ACL for the literal name " + name + ", which would be a prefix here");
          continue;
        }
        note("the deny rule for the literal name " + name + " applies to it as a prefix");
      }
      Yaml rule = empty_map();
      rule[resource] =
          resource == "cluster" ? Yaml(true) : quoted_text(name + (is_prefix ? "*" : ""));
      move_fields(acl, rule, {{"operations", "operations"}, {"host", "host"}});
      if (const Yaml one = extract_at(acl, "operation"); one.IsScalar())
        rule["operations"].push_back(one);
      // spec.acls takes no deny rules: older CRDs would drop them.
      const bool denies = extract_at(acl, "type").Scalar() == "deny";
      if (denies) {
        to["rights"]["deny"].push_back(rule);
      } else {
        to["acls"]["allow"].push_back(rule);
      }
    }
  }

  static void storage(const Yaml& from, Yaml to, bool has_brokers) {
    const Yaml listed = yaml_at(from, "volumes");
    auto volumes = listed.size() > 0 ? listed.as<std::vector<Yaml>>() : std::vector<Yaml>(1, from);
    if (!has_brokers) volumes.resize(1);
    for (std::size_t i = 0; i < volumes.size(); ++i) {
      if (scalar_at(volumes[i], "type") == "ephemeral") continue;
      if (i == 0) {
        move_fields(volumes[i], to, {{"size", "storage/size"}, {"class", "storage/class"}});
      } else {
        Yaml more = empty_map();
        more["name"] = "disk" + yaml_at(volumes[i], "id").as<std::string>(std::to_string(i));
        move_fields(volumes[i], more, {{"size", "size"}, {"class", "class"}});
        to["storage"]["additionalVolumes"].push_back(more);
      }
      for (const char* each : {"type", "id", "kraftMetadata"}) extract_at(volumes[i], each);
    }
    if (listed.size() > 0) extract_at(from, "type");
  }

  static Yaml pool(const Yaml& from, bool has_brokers) {
    const Yaml to = empty_map();
    move_fields(from, to, {{"replicas", "replicas"}, {"resources", "resources"}});
    move_pod_template(from, to);
    storage(yaml_at(from, "storage"), to, has_brokers);
    return to;
  }

  void pools(const Yaml& cluster, Yaml to) {
    int controllers = 0;
    for (const Yaml& each : documents_) {
      if (scalar_at(each, "kind") != "KafkaNodePool" ||
          cluster_label(each) != scalar_at(cluster, "metadata/name") ||
          scalar_at(each, "metadata/namespace") != scalar_at(cluster, "metadata/namespace"))
        continue;
      const std::string roles = YAML::Dump(extract_at(each, "spec/roles"));
      Yaml nodes = pool(yaml_at(each, "spec"), roles.contains("broker"));
      if (roles.contains("controller")) controllers += yaml_at(nodes, "replicas").as<int>(0);
      if (!roles.contains("broker") || yaml_at(to, "brokers").IsNull()) {
        to[roles.contains("broker") ? "brokers" : "controllers"] = nodes;
        continue;
      }
      const std::string name = scalar_at(each, "metadata/name");
      const bool fits = name.size() <= 16 && name != "broker" && name != "controller";
      const std::size_t number = yaml_at(to, "brokerPools").size() + 1;
      nodes["name"] = fits ? name : "pool-" + std::to_string(number);
      if (!fits) note("the node pool " + name + " is named " + scalar_at(nodes, "name"));
      to["brokerPools"].push_back(nodes);
    }
    if (yaml_at(to, "brokers").IsNull()) to["brokers"] = pool(yaml_at(cluster, "spec/kafka"), true);
    if (controllers <= 0) return;
    const int voters = quorum_size_for(controllers);
    to["controllers"]["replicas"] = voters;
    if (voters != controllers) note("a quorum has 1, 3 or 5 controllers");
  }

  void cluster(const Yaml& from, Yaml to) {
    const Yaml kafka = yaml_at(from, "spec/kafka");
    const std::string name = name_beside(scalar_at(from, "metadata/name"));
    note("the Cluster is named " + name +
         ", so that it can run beside the original; clients connect to " + name + "-bootstrap");
    to["security"]["enabled"] = false;
    pools(from, to);
    import_strimzi_listeners(kafka, to, report());
    move_fields(kafka, to, {{"rack/topologyKey", "rack/topologyKey"}});
    if (!extract_at(kafka, "metricsConfig").IsNull()) to["metrics"]["kafkaNames"] = true;
    import_strimzi_tiering(kafka, to, report());
    configs(extract_at(kafka, "config"), config::Resource::kBroker, to);
  }

  const std::vector<Yaml>& documents_;
  Imported& out_;
  std::string title_;
};

}  // namespace

std::string cluster_label(const Yaml& document) {
  return scalar_at(document, "metadata/labels/strimzi.io/cluster");
}

std::string name_beside(std::string name, std::size_t size_max) {
  constexpr std::string_view kSuffix = "-moldau";
  if (name.empty()) return name;
  std::ranges::replace(name, '.', '-');
  if (name[0] < 'a' || name[0] > 'z') name.insert(0, "k");
  return name.substr(0, size_max - kSuffix.size()).append(kSuffix);
}

void move_pod_template(const Yaml& from, const Yaml& to) {
  move_fields(from, to,
              {{"template/pod/metadata/labels", "template/labels"},
               {"template/pod/metadata/annotations", "template/annotations"},
               {"template/pod/securityContext", "template/pod/securityContext"}});
  for (const std::string each :
       {"affinity", "tolerations", "topologySpreadConstraints", "priorityClassName",
        "imagePullSecrets", "terminationGracePeriodSeconds"})
    put_at(to, "template/" + each, extract_at(from, "template/pod/" + each));
}

void note_skipped_fields(const Yaml& rest, const std::string& path,
                         std::span<const SkipReason> reasons, const Report& report) {
  const auto why = std::ranges::find_if(reasons, [&](const SkipReason& each) {
    return ("." + path).ends_with("." + std::string(each.field));
  });
  if (why != reasons.end() || rest.IsScalar())
    return report.note("skipped " + path + ": " +
                       (why == reasons.end() ? "Moldau has no equivalent field" : why->reason));
  for (int i = 0; const auto& each : rest) {
    if (rest.IsMap()) {
      note_skipped_fields(each.second, path + "." + each.first.Scalar(), reasons, report);
    } else {
      note_skipped_fields(each, path + "[" + std::to_string(i++) + "]", reasons, report);
    }
  }
}

std::vector<Yaml> import_strimzi(const std::vector<Yaml>& documents, ConnectImport connect,
                                 Imported& out) {
  return Strimzi(documents, out).convert(connect);
}

}  // namespace cli
