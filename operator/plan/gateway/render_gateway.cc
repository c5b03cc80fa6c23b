// This file renders the objects of a Cluster's gateway.
#include <map>
#include <utility>

#include "common/base/text.h"
#include "operator/plan/connect/connect_names.h"
#include "operator/plan/gateway/gateway.h"
#include "operator/plan/labels.h"
#include "operator/plan/render/client_rack.h"
#include "operator/plan/render/render.h"

namespace kube {
namespace {

using GatewayConfig = std::map<std::string, std::string>;

// The Service of a secured cluster selects only Pods with this label. A Pod from before the cluster
// was secured would give every caller full access.
constexpr const char* kAuthenticates = "moldau.dev/authenticates";

void add_gateway_identity(const GatewayPlan& plan, Workload& workload, GatewayConfig& config) {
  const Names& names = plan.names;
  config["security.protocol"] = plan.listener.protocol();
  workload.labels[kAuthenticates] = "true";
  const std::string folder = workload.mount("internal", secret_source(names.gateway_secret()));
  config["console.session.secret.file"] = folder + "/session";
  if (plan.has_trust) config["ssl.truststore.location"] = folder + "/ca.crt";
  if (plan.listener.authentication == "scram") {
    put(workload.given, {"annotations", kPasswordDigest}, plan.password_digest);
    config["sasl.username"] = names.gateway();
    config["sasl.password.file"] =
        workload.mount("user", secret_key_source(names.gateway_user_secret(), "password")) +
        "/password";
    return;
  }
  Json source = secret_key_source(plan.spec.token_secret, "token");
  if (plan.has_service_account()) {
    source = token_source(names.uri());
    put(workload.given, {"pod", "serviceAccountName"}, names.gateway());
  }
  config["sasl.mechanism"] = "OAUTHBEARER";
  config["sasl.token.file"] = workload.mount("token", std::move(source)) + "/token";
}

void add_sign_on(const GatewayPlan& plan, Workload& workload, GatewayConfig& config) {
  const Json& oidc = object_at(plan.spec.fields, {"oidc"});
  const Json& oauth = object_at(plan.listener.fields, {"oauth"});
  config["oidc.issuer.url"] = text_at(oidc, {"issuerUrl"}, text_at(oauth, {"issuer"}));
  for (const auto& [field, key] : {std::pair("clientId", "oidc.client.id"),
                                   {"redirectUrl", "oidc.redirect.url"},
                                   {"audience", "oidc.audience"},
                                   {"token", "oidc.token"},
                                   {"providerName", "oidc.provider.name"}}) {
    if (oidc.contains(field)) config[key] = text_at(oidc, {field});
  }
  std::vector<std::string> scopes;
  for (const Json& each : list_at(oidc, {"scopes"})) scopes.push_back(text_at(each, {}));
  if (!scopes.empty()) config["oidc.scopes"] = base::join(scopes, ",");
  const auto mount_key = [&](const char* volume, const std::string& secret,
                             const std::string& key) {
    return workload.mount(volume, secret_key_source(secret, key.c_str())) + "/" + key;
  };
  if (const std::string name = text_at(oidc, {"clientSecretName"}); !name.empty())
    config["oidc.client.secret.file"] = mount_key("oidc", name, "clientSecret");
  if (const std::string name = text_at(oauth, {"jwksCA", "secretName"}); !name.empty())
    config["oidc.ca.file"] =
        mount_key("oidc-ca", name, text_at(oauth, {"jwksCA", "key"}, "ca.crt"));
}

std::string configured(const GatewaySpec& spec, const std::string& key, const char* otherwise) {
  const auto found = spec.config.find(key);
  return found == spec.config.end() ? otherwise : found->second;
}

// Anonymous callers act as the gateway's own user, so that user must not see more for their sake.
bool draws_charts(const GatewaySpec& spec) {
  return text_at(spec.fields, {"console"}) != "Disabled" &&
         configured(spec, "console.charts.interval.ms", "") != "0" &&
         base::to_lower(configured(spec, "anonymous.enable", "false")) == "false";
}

GatewayConfig gateway_http_config(const GatewayPlan& plan, Workload& workload) {
  const Json& fields = plan.spec.fields;
  const std::set<std::string> hosts = gateway_hosts(plan.names, plan.spec);
  GatewayConfig out{
      {"http.listen", ":" + std::to_string(port::kGateway)},
      {"http.allowed.hosts", base::join(std::vector(hosts.begin(), hosts.end()), ",")},
      {"log.format", "json"},
      // Kubernetes takes a moment to remove a terminating Pod from its Service.
      {"shutdown.delay.ms", "2000"}};
  std::vector<std::string> origins;
  for (const Json& each : list_at(fields, {"allowedOrigins"})) origins.push_back(text_at(each, {}));
  if (!origins.empty()) out["http.allowed.origins"] = base::join(origins, ",");
  if (flag_at(fields, {"readOnly"})) out["read.only"] = "true";
  if (text_at(fields, {"console"}) == "ReadOnly") out["console.read.only"] = "true";
  if (text_at(fields, {"console"}) == "Disabled") out["console.enable"] = "false";
  if (plan.spec.has_tls) {
    const std::string& own = plan.spec.tls_secret;
    out["http.tls.location"] =
        workload.mount("tls", secret_source(own.empty() ? Names::tls(plan.names.gateway()) : own));
  }
  return out;
}

// The key is set by a variable, because the gateway of an earlier release ignores an unknown one.
void add_rack(const GatewayPlan& plan, Workload& workload) {
  const auto& config = plan.spec.config;
  if (!serves_by_rack(plan.cluster) &&
      !partitions_by_rack(plan.cluster, config, "partitioner.rack.aware"))
    return;
  mount_rack(workload);
  workload.env.push_back({{"name", "MOLDAU_GATEWAY_CLIENT_RACK_FILE"},
                          {"value", std::string(kRackFolder) + "/" + kRackFile}});
}

// The labels of the spec cannot override the operator's.
void add_given_metadata(const Json& given, Json& object) {
  for (const auto& [key, value] : object_at(given, {"labels"}).items())
    object["metadata"]["labels"].emplace(key, value);
  for (const auto& [key, value] : object_at(given, {"annotations"}).items())
    object["metadata"]["annotations"][key] = value;
}

}  // namespace

Json gateway_object(const Names& names, std::string_view api_version, std::string_view kind,
                    const std::string& name) {
  Json out = names.object(api_version, kind, name);
  out["metadata"]["labels"][label::kComponent] = "gateway";
  return out;
}

std::set<std::string> gateway_hosts(const Names& names, const GatewaySpec& spec) {
  const std::string address = names.address(names.gateway());
  std::set<std::string> out{names.gateway(),
                            names.gateway() + "." + names.name_space(),
                            address,
                            address + ".cluster.local",
                            text_at(spec.fields, {"ingress", "host"}),
                            text_at(spec.fields, {"tls", "hostName"})};
  for (const Json& each : list_at(spec.fields, {"allowedHosts"})) out.insert(text_at(each, {}));
  out.erase("");
  return out;
}

Workload gateway_workload(const GatewayPlan& plan) {
  const Names& names = plan.names;
  Workload out{.metadata = gateway_object(names, "", "", names.gateway())["metadata"],
               .selector = gateway_selector(names),
               .labels = {{label::kName, "moldau-gateway"},
                          {label::kInstance, names.cluster()},
                          {label::kComponent, "gateway"}},
               .replicas = plan.spec.replicas,
               .container = "gateway",
               .image = text_at(plan.spec.fields, {"image"}, plan.image),
               .command = Json::array({"/usr/bin/moldau-gateway"}),
               .port = port::kGateway,
               .has_tls = plan.spec.has_tls,
               .live_path = "/healthz",
               .ready_path = "/readyz",
               .resources = object_at(plan.spec.fields, {"resources"}),
               .given = object_at(plan.spec.fields, {"template"}),
               .assigned_ids = plan.settings.assigned_ids};
  GatewayConfig config = gateway_http_config(plan, out);
  config["bootstrap.servers"] =
      host_and_port(bootstrap_address(names, plan.listener, {}).first, plan.listener.port);
  if (plan.cluster.security.enabled) add_gateway_identity(plan, out, config);
  if (plan.spec.fields.contains("oidc")) add_sign_on(plan, out, config);
  add_rack(plan, out);
  for (const auto& [key, value] : plan.spec.config) config[key] = value;
  for (const auto& [key, value] : config)
    out.args.push_back(std::string("--set=").append(key).append("=").append(value));
  return out;
}

Json render_gateway_service(const GatewayPlan& plan) {
  const Json& given = object_at(plan.spec.fields, {"service"});
  const char* scheme = scheme_of(plan.spec.has_tls);
  Json out = gateway_object(plan.names, "v1", "Service", plan.names.gateway());
  add_given_metadata(given, out);
  // The target is a name, so that callers reach only Pods with their protocol while TLS is being
  // enabled or disabled.
  const Json port = {{"name", scheme},
                     {"port", port::kGateway},
                     {"targetPort", scheme},
                     {"protocol", "TCP"},
                     {"appProtocol", scheme}};
  Json& spec = out["spec"] = {{"type", text_at(given, {"type"})},
                              {"sessionAffinity", text_at(given, {"sessionAffinity"})},
                              {"selector", gateway_selector(plan.names)},
                              {"ports", Json::array({port})}};
  if (plan.cluster.security.enabled) spec["selector"][kAuthenticates] = "true";
  if (const Json& ranges = list_at(given, {"loadBalancerSourceRanges"}); !ranges.empty())
    spec["loadBalancerSourceRanges"] = ranges;
  if (!plan.cluster.ip_family_policy.empty())
    spec["ipFamilyPolicy"] = plan.cluster.ip_family_policy;
  return out;
}

bool serves_tls(const Json& service) {
  const Json& ports = list_at(service, {"spec", "ports"});
  return !ports.empty() && text_at(ports.front(), {"name"}) == scheme_of(true);
}

Json render_gateway_ingress(const GatewayPlan& plan) {
  const Json& given = object_at(plan.spec.fields, {"ingress"});
  const std::string host = text_at(given, {"host"});
  Json out = gateway_object(plan.names, "networking.k8s.io/v1", "Ingress", plan.names.gateway());
  // Unlike other controllers, ingress-nginx ignores the name and the appProtocol of the port.
  if (plan.spec.has_tls)
    out["metadata"]["annotations"]["nginx.ingress.kubernetes.io/backend-protocol"] = "HTTPS";
  // The cookies of a single sign-on exceed its default of 4 KiB for the headers of a response.
  if (plan.spec.fields.contains("oidc"))
    out["metadata"]["annotations"]["nginx.ingress.kubernetes.io/proxy-buffer-size"] = "32k";
  add_given_metadata(given, out);
  Json path = {{"path", configured(plan.spec, "http.path.prefix", "/")}, {"pathType", "Prefix"}};
  path["backend"]["service"] = {{"name", plan.names.gateway()},
                                {"port", {{"number", port::kGateway}}}};
  Json& spec = out["spec"];
  spec["rules"][0]["host"] = host;
  spec["rules"][0]["http"]["paths"][0] = std::move(path);
  if (const Json* name = find(given, {"className"})) spec["ingressClassName"] = *name;
  if (const Json* name = find(given, {"tlsSecretName"}))
    spec["tls"][0] = {{"hosts", Json::array({host})}, {"secretName", *name}};
  return out;
}

// The gateway uses its own identity for the topic of the schema registry, and to sample the charts.
Json render_gateway_user(const GatewayPlan& plan) {
  const Json on_topic = {
      {"topic", configured(plan.spec, "schemas.topic", "_schemas")},
      {"operations", Json::array({"Read", "Write", "Create", "DescribeConfigs"})}};
  Json out = gateway_object(plan.names, kApiVersion, "User", plan.names.gateway());
  Json& spec = out["spec"];
  spec["clusterRef"]["name"] = plan.names.cluster();
  spec["authentication"]["type"] = plan.has_service_account() ? "serviceAccount" : "scram-sha-512";
  spec["listener"] = plan.listener.name;
  spec["secretName"] = plan.names.gateway_user_secret();
  spec["acls"]["allow"] = Json::array({on_topic});
  if (!draws_charts(plan.spec)) return out;
  for (Json rule : {Json{{"cluster", true}}, Json{{"topic", "*"}}, Json{{"group", "*"}}}) {
    rule["operations"] = Json::array({"Describe"});
    spec["acls"]["allow"].push_back(std::move(rule));
  }
  return out;
}

// By default the gateway gives nobody a way to a listener that the listener's own peers deny.
const Json& gateway_peers(const GatewayPlan& plan) {
  const bool has_own = plan.spec.fields.contains("networkPolicyPeers");
  return list_at(has_own ? plan.spec.fields : plan.listener.fields, {"networkPolicyPeers"});
}

Json render_gateway_policy(const GatewayPlan& plan) {
  Json peers = gateway_peers(plan);
  if (!peers.empty()) peers.push_back(operator_peer(plan.settings.name_space));
  if (!peers.empty() && plan.spec.validates_schemas)
    peers.push_back({{"podSelector", {{"matchLabels", plan.names.selector(Role::kBroker)}}}});
  if (!peers.empty() && plan.has_connects)
    peers.push_back(
        {{"podSelector", {{"matchLabels", {{label::kConnectCluster, plan.names.cluster()}}}}}});
  if (!peers.empty() && !plan.connect_namespaces.empty())
    peers.push_back(guest_workers_peer({{label::kConnectCluster, plan.names.cluster()}},
                                       plan.connect_namespaces));
  Json out =
      gateway_object(plan.names, "networking.k8s.io/v1", "NetworkPolicy", plan.names.gateway());
  out["spec"] = {{"podSelector", {{"matchLabels", gateway_selector(plan.names)}}},
                 {"policyTypes", Json::array({"Ingress"})},
                 {"ingress", Json::array({ingress_rule(port::kGateway, peers)})}};
  return out;
}

}  // namespace kube
