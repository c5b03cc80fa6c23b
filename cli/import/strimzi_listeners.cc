// Converts the listeners and the authorization of Strimzi's Kafka resource. Each listener keeps its
// TLS and its way of authenticating, so that it admits the same clients.
#include <algorithm>
#include <map>
#include <regex>

#include "cli/import/strimzi.h"
#include "common/cli/failure.h"

namespace cli {
namespace {

// Before Strimzi 0.20, listeners were a map with three possible keys.
std::vector<Yaml> listeners_from_map(const Yaml& all, const Report& report) {
  const std::map<std::string, int> ports{{"plain", 9092}, {"tls", 9093}, {"external", 9094}};
  std::vector<Yaml> listeners;
  for (const auto& each : all) {
    const std::string name = each.first.Scalar();
    if (!ports.contains(name) || each.second.IsScalar() || each.second.IsSequence())
      throw Failure("spec.kafka.listeners must be a list of listeners");
    Yaml listener = each.second.IsMap() ? each.second : empty_map();
    listener["name"] = name;
    listener["port"] = ports.at(name);
    if (yaml_at(listener, "tls").IsNull()) listener["tls"] = name != "plain";
    listeners.push_back(listener);
  }
  report.note("spec.kafka.listeners was converted from the map of early Strimzi versions");
  return listeners;
}

std::vector<Yaml> strimzi_listeners(const Yaml& kafka, const Report& report) {
  const Yaml all = yaml_at(kafka, "listeners");
  if (all.IsNull()) return {};
  if (all.IsMap()) return listeners_from_map(all, report);
  const auto listeners = all.IsSequence() ? all.as<std::vector<Yaml>>() : std::vector<Yaml>(1);
  if (!std::ranges::all_of(listeners, &Yaml::IsMap))
    throw Failure("spec.kafka.listeners must be a list of listeners");
  return listeners;
}

void set_route(const Yaml& from, const Yaml& to, const Report& report) {
  const std::string title = "listener " + scalar_at(to, "name");
  if (scalar_at(to, "type") == "tlsRoute") {
    const Yaml parents = yaml_at(from, "configuration/parentRefs");
    const Yaml parent = parents.IsSequence() && parents.size() > 0 ? parents[0] : Yaml();
    move_fields(parent, to,
                {{"name", "gateway/name"},
                 {"namespace", "gateway/namespace"},
                 {"sectionName", "gateway/sectionName"}});
    for (const char* each : {"kind", "group"}) extract_at(parent, each);
    if (scalar_at(to, "gateway/name").empty())
      report.problem(title + " needs gateway.name, because Moldau routes through a Gateway");
  }
  if (yaml_at(from, "configuration/advertisedPortTemplate").as<int>(0) > 0) {
    put_at(to, "advertisedPort",
           Yaml(extract_at(from, "configuration/advertisedPortTemplate").Scalar()));
  }
  if (scalar_at(to, "bootstrapHost").empty() ||
      !scalar_at(to, "advertisedHost").contains("{nodeId}"))
    report.problem(title + " needs bootstrapHost, and an advertisedHost that contains {nodeId}");
}

// The listener's own annotations win.
void add_annotations(const Yaml& annotations, Yaml to, const char* field) {
  if (!annotations.IsMap()) return;
  for (const auto& each : annotations) {
    const std::string name = each.first.Scalar();
    if (yaml_at(yaml_at(to, field), name).IsNull()) to[field][name] = YAML::Clone(each.second);
  }
}

// Source ranges and annotations may be all that keeps a listener off the internet. `templates` is
// spec.kafka.template, which applies to all external listeners.
void set_network_limits(const Yaml& from, const Yaml& templates, const Yaml& to, bool is_ingress,
                        const Report& report) {
  const auto dropped = [&](const std::string& what) {
    report.problem("listener " + scalar_at(to, "name") + " may be reachable from more networks, " +
                   "because " + what + " cannot be converted");
  };
  const std::string ranges = "loadBalancerSourceRanges";
  const bool takes_ranges = scalar_at(to, "type") == "loadBalancer" && yaml_at(to, ranges).IsNull();
  if (scalar_at(to, "type") == "loadBalancer")
    move_fields(from, to, {{"configuration/class", "loadBalancerClass"}});
  for (const std::string part : {"externalBootstrap", "perPod"}) {
    const char* field = part == "perPod" ? "brokerAnnotations" : "bootstrapAnnotations";
    const Yaml service = yaml_at(templates, part + "Service");
    if (scalar_at(to, "type") == "route")
      add_annotations(yaml_at(templates, part + "Route/metadata/annotations"), to, field);
    add_annotations(yaml_at(service, "metadata/annotations"), to, field);
    if (is_ingress && yaml_at(templates, part + "Ingress/metadata/annotations").size() > 0)
      dropped("the annotations of its Ingresses");
    if (!takes_ranges || yaml_at(service, ranges).size() == 0) continue;
    if (yaml_at(to, ranges).IsNull()) {
      put_at(to, ranges, yaml_at(service, ranges));
    } else if (yaml_at(to, ranges).as<std::vector<std::string>>() !=
               yaml_at(service, ranges).as<std::vector<std::string>>()) {
      dropped("different source ranges for the bootstrap Service and the brokers");
    }
  }
  // Early versions of Strimzi have overrides and dnsAnnotations.
  bool has_more = yaml_at(from, "overrides/bootstrap/dnsAnnotations").size() > 0;
  for (const char* path : {"configuration/brokers", "overrides/brokers"}) {
    for (const Yaml& each : yaml_at(from, path)) {
      has_more = has_more || yaml_at(each, "annotations").size() > 0 ||
                 yaml_at(each, "dnsAnnotations").size() > 0;
    }
  }
  if (has_more) dropped("the annotations of single Services");
}

// Strimzi's IDs start at 0 and may have gaps, while the new brokers are numbered from 1.
// Annotations stay behind, because one that keeps a Service private would have to reach every new
// broker.
void set_brokers(const Yaml& from, Yaml to, const Report& report) {
  std::map<int, Yaml> by_id;
  for (const Yaml& each : yaml_at(from, "configuration/brokers")) {
    if (each.IsMap()) by_id.emplace(yaml_at(each, "broker").as<int>(0), each);
  }
  int id = 0;
  for (const auto& [old_id, each] : by_id) {
    Yaml broker = empty_map();
    broker["id"] = ++id;
    move_fields(each, broker,
                {{"host", "advertisedHost"},
                 {"advertisedHost", "advertisedHost"},
                 {"advertisedPort", "advertisedPort"}});
    if (scalar_at(to, "type") == "nodePort") move_fields(each, broker, {{"nodePort", "nodePort"}});
    if (broker.size() == 1) continue;
    extract_at(each, "broker");
    to["brokers"].push_back(broker);
    report.note("listener " + scalar_at(to, "name") + " gives the address of broker " +
                std::to_string(old_id) + " to broker " + std::to_string(id) +
                "; change it while both run");
  }
  const Yaml rest = yaml_at(from, "configuration/brokers");
  if (std::ranges::all_of(by_id, [](const auto& each) { return each.second.size() == 0; }) &&
      rest.size() == by_id.size())
    extract_at(from, "configuration/brokers");
}

void set_exposure(const Yaml& from, const Yaml& templates, Yaml to, const Report& report) {
  const std::map<std::string, std::string> types{{"", "internal"},
                                                 {"internal", "internal"},
                                                 {"nodeport", "nodePort"},
                                                 {"route", "route"},
                                                 {"ingress", "tlsRoute"},
                                                 {"tlsroute", "tlsRoute"},
                                                 {"loadbalancer", "loadBalancer"}};
  const std::string title = "listener " + scalar_at(to, "name");
  const std::string type = extract_at(from, "type").Scalar();
  const std::string ours = types.contains(type) ? types.at(type) : "internal";
  to["type"] = ours;
  if (!types.contains(type))
    report.note(title + " is internal, because Moldau has no type " + type);
  set_brokers(from, to, report);
  if (ours == "internal") {
    move_fields(from, to, {{"configuration/advertisedHostTemplate", "advertisedHost"}});
    if (extract_at(from, "configuration/useServiceDnsDomain").Scalar() != "true") return;
    to["clusterDomain"] = "cluster.local";
    return report.note(title + " has clusterDomain: cluster.local; correct it if yours differs");
  }
  move_fields(from, to,
              {{"configuration/loadBalancerSourceRanges", "loadBalancerSourceRanges"},
               {"configuration/externalTrafficPolicy", "externalTrafficPolicy"},
               {"configuration/bootstrap/nodePort", "nodePort"},
               {"configuration/bootstrap/host", "bootstrapHost"},
               {"configuration/bootstrap/annotations", "bootstrapAnnotations"},
               {"configuration/perBrokerAnnotationsTemplate", "brokerAnnotations"},
               {"configuration/hostTemplate", "advertisedHost"},
               {"configuration/advertisedHostTemplate", "advertisedHost"}});
  if (type == "ingress" && yaml_at(to, "bootstrapAnnotations").size() > 0)
    report.problem(title + " has annotations for an Ingress, which a Gateway does not enforce");
  set_network_limits(from, templates, to, type == "ingress", report);
  if (ours == "route" || ours == "tlsRoute") set_route(from, to, report);
  if (!(scalar_at(to, "nodePort") + scalar_at(to, "bootstrapHost") +
        scalar_at(to, "advertisedHost"))
           .empty())
    report.note(title + " has the original's host names or node port; change them while both run");
}

// Converts a check such as `@.team == 'pay' && 'kafka' in @.roles`. Returns false for any other
// form.
bool set_required_claims(const std::string& check, const Yaml& to) {
  constexpr std::size_t kCheckBytesMax = 1024;
  if (check.size() > kCheckBytesMax) return false;
  const std::regex term(R"(\s*(?:@\.(\w+)\s*==\s*'([\w.:/-]+)'|'([\w.:/-]+)'\s+in\s+@\.(\w+))\s*)");
  Yaml claims(YAML::NodeType::Sequence);
  for (std::size_t start = 0, end = 0; end != std::string::npos; start = end + 2) {
    end = check.find("&&", start);
    const std::string part = check.substr(start, end - start);
    std::smatch found;
    // A required scope also admits tokens that have further scopes, which == does not.
    if (!std::regex_match(part, found, term) || found[1] == "scope" || found[1] == "scp")
      return false;
    Yaml claim = empty_map();
    claim["name"] = quoted_text(found[1].str() + found[4].str());
    claim["value"] = quoted_text(found[2].str() + found[3].str());
    claims.push_back(claim);
  }
  put_at(to, "oauth/requiredClaims", claims);
  return true;
}

void set_oauth(const Yaml& from, const Yaml& to, const Report& report) {
  const std::string title = "listener " + scalar_at(to, "name");
  move_fields(from, to, {{"jwksEndpointUri", "oauth/jwksUrl"}, {"validIssuerUri", "oauth/issuer"}});
  if (extract_at(from, "checkAudience").Scalar() == "true")
    move_fields(from, to, {{"clientId", "oauth/audience"}});
  for (const std::string each : {"jwksUrl", "issuer", "audience"}) {
    if (scalar_at(to, "oauth/" + each).empty()) report.problem(title + " needs oauth." + each);
  }
  for (const std::string each :
       {"userNameClaim", "userNamePrefix", "fallbackUserNameClaim", "fallbackUserNamePrefix"}) {
    const Yaml value = extract_at(from, each);
    if (value.IsScalar()) put_at(to, "oauth/" + each, quoted_text(value.Scalar()));
    if (each.ends_with("Claim") && value.Scalar().starts_with('['))
      report.problem(title + " has a nested " + each + ", but Moldau reads only top-level claims");
  }
  if (!scalar_at(to, "oauth/userNamePrefix").empty() &&
      !scalar_at(to, "oauth/fallbackUserNameClaim").empty() &&
      scalar_at(to, "oauth/fallbackUserNamePrefix").empty())
    report.problem(title + " needs oauth.fallbackUserNamePrefix, because it has a userNamePrefix");
  const Yaml trusted = yaml_at(from, "tlsTrustedCertificates");
  if (trusted.IsSequence() && trusted.size() == 1 &&
      !scalar_at(trusted[0], "certificate").empty()) {
    move_fields(trusted[0], to,
                {{"secretName", "oauth/jwksCA/secretName"}, {"certificate", "oauth/jwksCA/key"}});
    extract_at(from, "tlsTrustedCertificates");
  } else if (trusted.size() > 0) {
    report.problem(title + " needs oauth.jwksCA, with all trusted certificates under one key");
  }
  const Yaml check = extract_at(from, "customClaimCheck");
  if (!check.IsNull() && !set_required_claims(check.Scalar(), to)) {
    // The empty value keeps the result from being applied unread.
    put_at(to, "oauth/audience", quoted_text(""));
    report.problem(title +
                   " would admit tokens that customClaimCheck refuses; set oauth.requiredClaims "
                   "and oauth.audience");
  }
}

void set_authentication(const Yaml& from, Yaml to, const Report& report) {
  const std::map<std::string, std::string> types{
      {"", "none"}, {"tls", "mtls"}, {"scram-sha-512", "scram"}, {"oauth", "oauth"}};
  const std::string type = extract_at(from, "authentication/type").Scalar();
  const bool is_known =
      types.contains(type) && (!type.empty() || yaml_at(from, "authentication").size() == 0);
  to["authentication"] = is_known ? types.at(type) : "scram";
  if (!is_known) {
    report.problem("listener " + scalar_at(to, "name") + " has authentication of type '" + type +
                   "', which Moldau does not have; choose scram, mtls or oauth");
  }
  if (type == "oauth") set_oauth(yaml_at(from, "authentication"), to, report);
}

Yaml converted_listener(const Yaml& from, const Yaml& templates, const Yaml& spec,
                        const Report& report) {
  Yaml to = empty_map();
  move_fields(from, to,
              {{"name", "name"}, {"port", "port"}, {"networkPolicyPeers", "networkPolicyPeers"}});
  const std::string name = scalar_at(to, "name");
  if (name == "internal" || name == "controller" || name == "http") {
    to["name"] = name + "1";
    report.note("listener " + name + " is named " + name + "1, because its name is reserved");
  }
  if (const std::string port = scalar_at(to, "port"); port_beside(port) != port) {
    to["port"] = port_beside(port);
    report.note("listener " + name + " was moved to port " + scalar_at(to, "port") +
                ", because the cluster itself uses " + port);
  }
  set_exposure(from, templates, to, report);
  const bool has_tls = extract_at(from, "tls").Scalar() == "true";
  if (scalar_at(spec, "security/enabled") != "true") return to;
  if (!has_tls) to["tls"] = false;
  set_authentication(from, to, report);
  move_fields(from, to,
              {{"configuration/brokerCertChainAndKey/secretName", "certificate/secretName"},
               {"configuration/bootstrap/alternativeNames", "alternativeNames"}});
  if (has_tls && yaml_at(to, "certificate").IsNull())
    report.note("TLS clients must trust the CA of the new Cluster");
  return to;
}

// A secured Cluster always enforces ACLs.
void set_authorization(const Yaml& kafka, Yaml spec, const Report& report) {
  const std::string type = extract_at(kafka, "authorization/type").Scalar();
  if (type.empty()) {
    spec["config"]["allow.everyone.if.no.acl.found"] = quoted_text("true");
    report.note("the original has no authorization, so allow.everyone.if.no.acl.found is true");
  } else if (type != "simple") {
    report.note("ACLs replace the authorization of type " + type +
                "; only super users have permissions until you add ACLs");
  }
  std::string super_users;
  for (const Yaml& each : extract_at(kafka, "authorization/superUsers"))
    super_users += (super_users.empty() ? "User:" : ";User:") + each.Scalar();
  if (!super_users.empty()) spec["config"]["super.users"] = super_users;
}

}  // namespace

std::string port_beside(const std::string& port) {
  return port == "9094" || port == "9644" ? std::to_string(std::stoi(port) + 100) : port;
}

void import_strimzi_listeners(const Yaml& kafka, Yaml spec, const Report& report) {
  const std::vector<Yaml> given = strimzi_listeners(kafka, report);
  const bool is_secured =
      !scalar_at(kafka, "authorization/type").empty() ||
      std::ranges::any_of(given, [](const Yaml& each) {
        return scalar_at(each, "tls") == "true" || yaml_at(each, "authentication").size() > 0;
      });
  spec["security"]["enabled"] = is_secured;
  spec["listeners"] = Yaml(YAML::NodeType::Sequence);
  std::vector<Yaml> external;
  for (const Yaml& each : given) {
    const Yaml listener = converted_listener(each, yaml_at(kafka, "template"), spec, report);
    if (scalar_at(listener, "type") == "internal") {
      spec["listeners"].push_back(listener);
    } else {
      external.push_back(listener);
    }
  }
  for (const std::string part : {"template/externalBootstrap", "template/perPod"}) {
    for (const char* each : {"Service/loadBalancerSourceRanges", "Service/metadata/annotations",
                             "Route/metadata/annotations"})
      extract_at(kafka, part + each);
  }
  if (spec["listeners"].size() == 0) {
    spec["listeners"].push_back(YAML::Load("{name: inside, port: 9192}"));
    report.note("the listener inside was added, because the first listener must be internal");
  }
  for (const Yaml& each : external) spec["listeners"].push_back(each);
  if (spec["listeners"].size() > 6) report.problem("a Cluster can have at most 6 listeners");
  if (is_secured) set_authorization(kafka, spec, report);
}

}  // namespace cli
