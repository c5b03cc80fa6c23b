// The schema of spec.listeners. Rules name the field by its full path: what an API server says is
// all that a person sees.
#include "operator/types/cluster_parts.h"

namespace kube {
namespace {

using namespace schema;

Json host_name(std::string_view about) {
  return text(about, {{"maxLength", 253}, {"pattern", "^[A-Za-z0-9.:*-]+$"}});
}

Json ways_in() {
  const Json filled = {{"minLength", 1}, {"maxLength", 1024}};
  return object(
      "",
      {{"authentication",
        text("How clients of a locked cluster say who they are; scram when not given.",
             {{"enum", {"scram", "tls", "serviceAccount", "oauth"}}})},
       {"tls", boolean("false: logins without TLS, as under a mesh that encrypts.")},
       {"certificate",
        object(
            "A certificate of one's own, as cert-manager keeps it.",
            {{"secretName",
              object_name("A Secret with tls.crt and tls.key. Only brokers read it.")},
             {"authority",
              text("Who signs it, as PEM, for the Secrets of Users. Not given: a public authority.",
                   {{"maxLength", 32768}})}},
            {"secretName"})},
       {"clientAuthority",
        object("Who signs the certificates of clients, instead of the cluster's authority.",
               {{"secretName", object_name("A Secret with ca.crt.")}}, {"secretName"})},
       {"alternativeNames", list("More names and addresses for the brokers' certificates.",
                                 host_name(""), {{"maxItems", 32}})},
       {"oauth", object("Whose tokens are taken.",
                        {{"jwksUrl", text("Where its keys are.",
                                          {{"pattern", "^https?://.+$"}, {"maxLength", 1024}})},
                         {"issuer", text("The claim iss.", filled)},
                         {"audience", text("The claim aud.", filled)}},
                        {"jwksUrl", "issuer", "audience"})},
       {"networkPolicyPeers",
        foreign_list("Who may connect, as `from` of a NetworkPolicy. Not given: everybody.")}});
}

Json service_fields() {
  const auto notes = [](std::string_view about) {
    return map(about, text("", {{"maxLength", 4096}}), {{"maxProperties", 32}});
  };
  return object(
      "", {{"bootstrapHost", host_name("The name at which clients begin.")},
           {"labels", notes("Of the Services and routes.")},
           {"bootstrapAnnotations", notes("Of the Service and route at which clients begin.")},
           {"brokerAnnotations",
            notes("Of each broker's Service and route, with {nodeId} for its number.")},
           {"loadBalancerSourceRanges",
            list("As in a Service.", text("", {{"maxLength", 64}}), {{"maxItems", 256}})},
           {"loadBalancerClass", text("As in a Service.", {{"maxLength", 253}})},
           {"externalTrafficPolicy", text("As in a Service. Local keeps the addresses of clients.",
                                          {{"enum", Json::array({"Cluster", "Local"})}})},
           {"nodePort",
            integer("The machines' port at which clients begin; each broker adds its number.",
                    {{"minimum", 1}, {"maximum", 65000}})},
           {"nodeAddress",
            text("Which address of its machine a broker tells; InternalIP when not given.",
                 {{"enum", Json::array({"InternalIP", "ExternalIP"})}})},
           {"gateway", object("The Gateway of a tlsRoute. It must pass TLS through.",
                              {{"name", object_name("Its name.")},
                               {"namespace", object_name("Its namespace, if another.")},
                               {"sectionName", object_name("One of its listeners.")},
                               {"routeVersion", choice("The version of TLSRoute that is installed.",
                                                       {"v1", "v1alpha2"}, "v1")}},
                              {"name"})}});
}

Json listener() {
  Json out = object(
      "",
      {{"name", text("Its name.", {{"pattern", "^[a-z][a-z0-9]*$"}, {"maxLength", 12}})},
       {"port", integer("Where the brokers listen.", {{"minimum", 1024}, {"maximum", 32767}})},
       {"type", choice("internal: from within the Kubernetes cluster. nodePort, loadBalancer: from "
                       "outside, with a Service for each broker. route: by OpenShift's router. "
                       "tlsRoute: by a Gateway.",
                       {"internal", "nodePort", "loadBalancer", "route", "tlsRoute"}, "internal")},
       {"advertisedHost",
        text("What clients are told, with {nodeId} for the broker's number, instead of the address "
             "that Kubernetes gives. Not of internal listeners.",
             {{"maxLength", 253}, {"pattern", R"(^[A-Za-z0-9.{}-]+$)"}})},
       {"advertisedPort", integer("What clients are told for broker 0; each broker adds its "
                                  "number, except behind routes (443 by default). Not of internal "
                                  "listeners.",
                                  {{"minimum", 1}, {"maximum", 65000}})},
       {"annotations", map("Of the Services, for load balancers.", text("", {{"maxLength", 4096}}),
                           {{"maxProperties", 32}})}},
      {"name", "port"});
  overlay(out, ways_in());
  overlay(out, service_fields());
  out = with_rule(out, "!(self.port in [9091, 9094, 9644])",
                  "spec.listeners[].port: 9091, 9094 and 9644 are used by the cluster itself");
  out = with_rule(out, "!(self.name in ['internal', 'controller', 'http'])",
                  "spec.listeners[].name: internal, controller and http are taken");
  return with_rule(out,
                   "self.type != 'internal' || (!has(self.advertisedHost) && "
                   "!has(self.advertisedPort))",
                   "spec.listeners[].advertisedHost, advertisedPort: not of internal listeners");
}

}  // namespace

Json listeners_schema() {
  Json out = keyed_list(
      "Where clients connect. The first one is that of the Service "
      "<name>-bootstrap.",
      "name", listener(),
      {{"minItems", 1},
       {"maxItems", 6},
       {"default", Json::array({{{"name", "client"}, {"port", 9092}, {"type", "internal"}}})}});
  out = with_rule(out, "self.all(a, self.exists_one(b, b.port == a.port))",
                  "spec.listeners[].port: two listeners have the same");
  return with_rule(out, "self[0].type == 'internal'",
                   "spec.listeners[0].type: the first listener must be internal");
}

}  // namespace kube
