// Converts KafkaConnect and KafkaConnector to Connect and Connector. The workers keep their group
// and their internal topics, and the connectors keep their names, because offsets belong to those.
// The operator's own checks run on every result.
#include "cli/import/strimzi_connect.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "cli/import/resource_json.h"
#include "common/base/text.h"
#include "operator/types/connect/connect.h"
#include "operator/types/connect/connector.h"

namespace cli {
namespace {

constexpr std::size_t kImportedConnectNameMax = 45;
constexpr const char* kUsesConnectorResources = "strimzi.io/use-connector-resources";

constexpr SkipReason kNeedlessConnectFields[] = {
    {"spec.version", "the image determines the version"},
    {"spec.tls", "the workers trust the CA of their Cluster"},
    {"spec.authentication", "the operator gives the workers credentials of their own"},
    {"build.output", "the workers fetch their plugins when they start, so no image is built"},
    {"build.resources", "no image is built"},
    {"insecure", "certificates are always verified; a plugin's caSecretName adds a CA"},
    {"spec.livenessProbe", "the operator sets the probes"},
    {"spec.readinessProbe", "the operator sets the probes"},
    {"spec.logging", "mount a Log4j configuration, and name it in spec.jvmOptions"},
    {"spec.metricsConfig", "the operator exports the states of connectors and tasks"},
    {"spec.rack", "the workers get their rack through spec.rack of the Cluster"},
    {"template.serviceAccount",
     "create a ServiceAccount, and name it in spec.template.pod.serviceAccountName"},
    {"spec.listOffsets", "the Connector's status lists the offsets"},
    {"spec.alterOffsets", "spec.request of the Connector changes offsets"}};

std::string dotted_path(const std::string& path) { return base::join(base::split(path, '/'), "."); }

// A file often leaves the namespace to kubectl, so an empty one matches every other.
bool may_be_same_namespace(const std::string& a, const std::string& b) {
  return a.empty() || b.empty() || a == b;
}

// Returns the index of a resource, and prefers one that is certainly in `name_space`.
std::optional<std::size_t> index_of_resource(const std::vector<Yaml>& all, const std::string& kind,
                                             const std::string& name,
                                             const std::string& name_space) {
  std::optional<std::size_t> found;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (scalar_at(all[i], "kind") != kind || scalar_at(all[i], "metadata/name") != name) continue;
    const std::string its_namespace = scalar_at(all[i], "metadata/namespace");
    if (its_namespace == name_space) return i;
    if (!found && may_be_same_namespace(its_namespace, name_space)) found = i;
  }
  return found;
}

// Labels and annotations are not copied, because tools such as Helm find their objects by them.
void note_skipped_metadata(const Yaml& original, const Report& report) {
  for (const std::string field : {"labels", "annotations"}) {
    std::vector<std::string> names;
    const Yaml all = yaml_at(original, "metadata/" + field);
    for (const auto& each : all.IsMap() ? all : empty_map()) {
      const std::string& name = each.first.Scalar();
      if (name != "strimzi.io/cluster" && name != kUsesConnectorResources &&
          name != "kubectl.kubernetes.io/last-applied-configuration")
        names.push_back(name);
    }
    if (!names.empty()) report.note("skipped metadata." + field + ": " + base::join(names, ", "));
  }
}

bool uses_connector_resources(const Yaml& connect) {
  return base::equals_ignoring_case(
      scalar_at(connect, "metadata/annotations/" + std::string(kUsesConnectorResources)), "true");
}

// The workers keep their listener if they can. `cluster` is the spec of the converted Cluster.
void set_worker_listener(const Yaml& cluster, const std::string& port, Yaml to,
                         const Report& report) {
  bool has_default = scalar_at(cluster, "security/enabled") != "true";
  for (const Yaml& each : yaml_at(cluster, "listeners")) {
    if (scalar_at(each, "type") != "internal") continue;
    const std::string authentication = scalar_at(each, "authentication");
    has_default = has_default || authentication == "scram" || authentication == "mtls";
    if (scalar_at(each, "port") != port_beside(port)) continue;
    put_at(to, "listener", yaml_at(each, "name"));
    if (authentication == "oauth")
      report.problem("the workers need a token; set spec.tokenSecretName, or use another listener");
    return;
  }
  const std::string missing = "the Cluster has no internal listener with the port " + port;
  if (has_default) return report.note(missing + ", so the operator chooses one for the workers");
  report.problem(missing + "; name one in spec.listener");
}

class StrimziConnect {
 public:
  StrimziConnect(const std::vector<Yaml>& documents, const std::vector<Yaml>& converted,
                 Imported& out)
      : converted_(converted), out_(out) {
    for (const Yaml& each : documents) {
      if (scalar_at(each, "kind") == "KafkaConnect") connects_.push_back(each);
      if (scalar_at(each, "kind") == "KafkaConnector") connectors_.push_back(each);
    }
  }

  std::vector<Yaml> convert() {
    // The last entry has the connectors whose KafkaConnect is not in the input.
    std::vector<std::vector<Yaml>> members(connects_.size() + 1);
    for (const Yaml& each : connectors_) {
      const auto index = index_of_resource(connects_, "KafkaConnect", cluster_label(each),
                                           scalar_at(each, "metadata/namespace"));
      members[index.value_or(connects_.size())].push_back(each);
    }
    for (std::size_t i = 0; i < connects_.size(); ++i) group(connects_[i], members[i]);
    for (const Yaml& each : members.back()) {
      const std::string name_space = scalar_at(each, "metadata/namespace");
      if (cluster_label(each).empty()) {
        report(each).problem(
            "the label strimzi.io/cluster is missing; fill in spec.connectRef.name");
      } else {
        report(each).note(
            "its KafkaConnect is not in the input, so check the Connect's namespace "
            "and config providers");
      }
      ConnectConfigs configs(name_space);
      connector(each, name_space, configs);
    }
    return results_;
  }

 private:
  Report report(const Yaml& original) const {
    return {out_, scalar_at(original, "kind") + " " + scalar_at(original, "metadata/name")};
  }

  // With the label, kubectl can apply these resources later than the others of the same file.
  Yaml add_result(const Yaml& original, const std::string& kind, const Yaml& name,
                  const std::string& name_space) {
    Yaml out = results_.emplace_back(empty_map());
    out["apiVersion"] = "moldau.dev/v1";
    out["kind"] = kind;
    put_at(out, "metadata/name", name);
    if (!name_space.empty()) out["metadata"]["namespace"] = quoted_unless_word(name_space);
    out["metadata"]["labels"]["app.kubernetes.io/part-of"] = "kafka-connect";
    out["spec"] = empty_map();
    if (name.Scalar().empty()) {
      report(original).problem("metadata.name is missing");
    } else if (!taken_.insert({kind, name_space, name.Scalar()}).second) {
      report(original).problem(
          "another " + kind + " of the result has the name " + name.Scalar() +
          (kind == "Connector" ? "; rename one, and set its spec.connectorName" : "; rename one"));
    }
    return out;
  }

  void group(const Yaml& original, const std::vector<Yaml>& connectors) {
    const Report lines = report(original);
    const Yaml from = yaml_at(original, "spec");
    ConnectConfigs::Group place{
        .old_namespace = scalar_at(original, "metadata/namespace"),
        .kafka = strimzi_address_of(extract_at(from, "bootstrapServers").Scalar()),
        .has_own_image = !scalar_at(from, "image").empty()};
    const bool names_namespace = place.kafka && !place.kafka->name_space.empty();
    place.new_namespace = names_namespace ? place.kafka->name_space : place.old_namespace;
    const std::string name =
        name_beside(scalar_at(original, "metadata/name"), kImportedConnectNameMax);
    const std::size_t problem_count = out_.problems.size();
    Yaml result = add_result(original, "Connect", Yaml(name), place.new_namespace);
    Yaml to = result["spec"];
    lines.note("the Connect is named " + name + "; apply it only after the original's workers " +
               "have stopped and their topics are in the Cluster, or the offsets are lost");
    if (!may_be_same_namespace(place.old_namespace, place.new_namespace)) {
      lines.note("the Connect and its Connectors move to their Cluster's namespace " +
                 place.new_namespace + "; copy the Secrets and ConfigMaps that they use");
    }
    if (!uses_connector_resources(original))
      lines.note("list the callers of the REST API in spec.networkPolicyPeers");
    set_cluster(from, place, to, lines);
    to["replicas"] = 3;  // This is Strimzi's default.
    move_fields(from, to, {{"replicas", "replicas"}});
    const Yaml config = spec_map_at(from, "config", lines);
    extract_at(from, "config");
    ConnectConfigs configs(place, config);
    import_worker_config(from, config, to, configs, lines);
    claim_group_and_topics(result, lines);
    import_connect_plugins(from, to, lines);
    import_connect_pods(from, to, lines);
    const bool has_problems = out_.problems.size() > problem_count;
    for (const Yaml& each : connectors) {
      if (!uses_connector_resources(original)) {
        report(each).note("Strimzi ignores it, because its KafkaConnect lacks the annotation " +
                          std::string(kUsesConnectorResources) + ", but Moldau will run it");
      }
      connector(each, place.new_namespace, configs);
    }
    configs.finish(to, lines);
    conclude(original, result, has_problems);
  }

  void connector(const Yaml& original, const std::string& name_space, ConnectConfigs& configs) {
    const std::size_t problem_count = out_.problems.size();
    Yaml result = add_result(original, "Connector", yaml_at(original, "metadata/name"), name_space);
    result["spec"]["connectRef"]["name"] =
        name_beside(cluster_label(original), kImportedConnectNameMax);
    import_connector(yaml_at(original, "spec"), result["spec"], configs, report(original));
    conclude(original, result,
             out_.problems.size() > problem_count || cluster_label(original).empty());
  }

  void set_cluster(const Yaml& from, const ConnectConfigs::Group& place, Yaml to,
                   const Report& lines) const {
    const std::string name = place.kafka ? name_beside(place.kafka->kafka) : "";
    to["clusterRef"]["name"] = name;
    if (name.empty()) {
      lines.problem(
          "spec.bootstrapServers is not the Service of a Strimzi cluster; fill in "
          "spec.clusterRef.name");
    }
    const auto index = index_of_resource(converted_, "Cluster", name, place.new_namespace);
    const Yaml cluster = index ? yaml_at(converted_[*index], "spec") : Yaml();
    if (index) {
      set_worker_listener(cluster, place.kafka->port, to, lines);
    } else if (yaml_at(from, "authentication").IsNull()) {
      lines.note(
          "if the Cluster is secured, but no listener has authentication, set spec.listener");
    }
    const bool admits_all = scalar_at(cluster, "security/enabled") == "false" ||
                            scalar_at(cluster, "config/allow.everyone.if.no.acl.found") == "true";
    if (!copy_acls(from, cluster, place.new_namespace, to, lines) && !admits_all)
      lines.note("if the Cluster is secured, add the connectors' topics to spec.acls");
  }

  // The workers get a user of their own, which may do what their KafkaUser could.
  bool copy_acls(const Yaml& from, const Yaml& cluster, const std::string& name_space, Yaml to,
                 const Report& lines) const {
    const bool has_certificate = scalar_at(from, "authentication/type") == "tls";
    const std::string name =
        scalar_at(from, has_certificate ? "authentication/certificateAndKey/secretName"
                                        : "authentication/username");
    if (name.empty()) return false;
    const std::string super_users = ";" + scalar_at(cluster, "config/super.users") + ";";
    if (super_users.contains((has_certificate ? ";User:CN=" : ";User:") + name + ";")) {
      to["acls"]["admin"] = true;
      lines.note("spec.acls.admin is true, because " + name + " is a super user");
      return true;
    }
    const auto index = index_of_resource(converted_, "User", name, name_space);
    if (!index ||
        scalar_at(converted_[*index], "spec/clusterRef/name") != scalar_at(to, "clusterRef/name"))
      return false;
    put_at(to, "acls/allow", yaml_at(converted_[*index], "spec/acls/allow"));
    put_at(to, "acls/deny", yaml_at(converted_[*index], "spec/rights/deny"));
    if (yaml_at(to, "acls").IsNull()) return false;
    lines.note("the workers get the ACLs of the KafkaUser " + name);
    return true;
  }

  // Strimzi gives every KafkaConnect the same defaults, and the operator refuses a second user.
  void claim_group_and_topics(const Yaml& result, const Report& lines) {
    const std::string cluster = scalar_at(result, "spec/clusterRef/name");
    if (cluster.empty()) return;
    for (const std::string field :
         {"groupId", "topics/configs", "topics/offsets", "topics/status"}) {
      const std::string what =
          (field == "groupId" ? "the group " : "the topic ") + scalar_at(result, "spec/" + field);
      if (!taken_.insert({what, scalar_at(result, "metadata/namespace"), cluster}).second)
        lines.problem(what + " is used twice, but each Connect needs its own group and topics");
    }
  }

  // The operator's checks would only repeat a problem that is already reported.
  void conclude(const Yaml& original, const Yaml& result, bool has_problems) const {
    const Report lines = report(original);
    note_skipped_fields(yaml_at(original, "spec"), "spec", kNeedlessConnectFields, lines);
    note_skipped_metadata(original, lines);
    if (has_problems) return;
    const auto report_refusals = [&](const auto& checked) {
      if (checked) return;
      for (const kube::Problem& each : checked.error())
        lines.problem("the operator would refuse " + each.field + ": " + each.message);
    };
    if (scalar_at(result, "kind") == "Connect") {
      report_refusals(kube::connect_spec(json_of(result)));
    } else {
      report_refusals(kube::connector_spec(json_of(result)));
    }
  }

  const std::vector<Yaml>& converted_;
  Imported& out_;
  std::vector<Yaml> connects_;
  std::vector<Yaml> connectors_;
  std::vector<Yaml> results_;
  std::set<std::array<std::string, 3>> taken_;  // These are names that must be unique.
};

}  // namespace

std::vector<Yaml> import_strimzi_connect(const std::vector<Yaml>& documents,
                                         const std::vector<Yaml>& converted, Imported& out) {
  return StrimziConnect(documents, converted, out).convert();
}

std::vector<Yaml> spec_list_at(const Yaml& spec, const std::string& path, const Report& report) {
  const Yaml found = yaml_at(spec, path);
  if (found.IsNull()) return {};
  if (found.IsSequence()) {
    auto items = found.as<std::vector<Yaml>>();
    if (std::ranges::all_of(items, &Yaml::IsMap)) return items;
  }
  report.problem(dotted_path(path) + " must be a list of objects");
  return {};
}

Yaml spec_map_at(const Yaml& spec, const std::string& path, const Report& report) {
  const Yaml found = yaml_at(spec, path);
  if (found.IsMap()) return found;
  if (!found.IsNull()) report.problem(dotted_path(path) + " must be a map");
  return empty_map();
}

std::string extract_text(const Yaml& spec, const std::string& path, const Report& report) {
  const Yaml found = extract_at(spec, path);
  if (found.IsMap() || found.IsSequence())
    report.problem(dotted_path(path) + " must be a single value");
  return found.Scalar();
}

std::optional<bool> extract_flag(const Yaml& spec, const std::string& path, const Report& report) {
  const Yaml found = extract_at(spec, path);
  if (found.IsNull()) return std::nullopt;
  if (bool flag = false; YAML::convert<bool>::decode(found, flag)) return flag;
  report.problem(dotted_path(path) + " must be true or false");
  return std::nullopt;
}

std::string unused_dns_label(const std::string& text, std::size_t size_max,
                             std::set<std::string>& taken) {
  std::string stem = base::to_lower(text);
  std::ranges::replace_if(
      stem, [](char each) { return (each < 'a' || each > 'z') && (each < '0' || each > '9'); },
      '-');
  stem = std::string(base::trim(stem, "-"));
  if (stem.empty()) stem = "unnamed";
  for (std::size_t number = 1;; ++number) {
    const std::string suffix = number == 1 ? "" : "-" + std::to_string(number);
    std::string name = stem.substr(0, size_max - suffix.size());
    name = std::string(base::trim_end(name, "-")) + suffix;
    if (taken.insert(name).second) return name;
  }
}

Yaml quoted_unless_word(const std::string& text) {
  bool flag = false;
  const bool is_word = !text.empty() && text[0] >= 'a' && text[0] <= 'z' && text != "null" &&
                       !YAML::convert<bool>::decode(Yaml(text), flag);
  return is_word ? Yaml(text) : quoted_text(text);
}

}  // namespace cli
