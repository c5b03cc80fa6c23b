#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/import/resource_json.h"
#include "cli/import/test_import.h"
#include "common/cli/failure.h"
#include "operator/types/cluster.h"

namespace cli {
namespace {

Imported from_kafka(const std::string& kafka, const std::string& more = "") {
  return import_text(
      "k.yaml", "kind: Kafka\nmetadata: {name: shop}\nspec: {kafka: {" + kafka + "}}\n" + more);
}

// The operator's own checks decide whether a result can start.
kube::ClusterSpec accepted(const Imported& made) {
  EXPECT_THAT(made.problems, testing::IsEmpty());
  const auto spec = kube::cluster_spec(json_of(YAML::Load(made.yaml)));
  if (!spec) ADD_FAILURE() << spec.error()[0].field << ": " << spec.error()[0].message;
  return spec.value();
}

// Goal: listeners without authentication stay so, and no other loses it. Method: the protocols that
// the operator derives, with and without authorization.
TEST(ImportStrimzi, ListenersStayAsTheyWere) {
  const std::string listeners =
      "listeners: [{name: plain, port: 9092, tls: false}, {name: tls, port: 9093, tls: true},"
      " {name: sasl, port: 9094, tls: true, authentication: {type: scram-sha-512}}]";
  const auto spec = accepted(from_kafka(listeners));
  EXPECT_EQ(spec.listeners.at(0).protocol(), "PLAINTEXT");
  EXPECT_EQ(spec.listeners.at(1).protocol(), "SSL");
  EXPECT_EQ(spec.listeners.at(1).authentication, "none");
  EXPECT_EQ(spec.listeners.at(2).protocol(), "SASL_SSL");
  EXPECT_EQ(spec.config.at("allow.everyone.if.no.acl.found"), "true");
  EXPECT_TRUE(accepted(from_kafka(listeners + ", authorization: {type: opa}")).config.empty());
  EXPECT_FALSE(accepted(from_kafka("listeners: {plain: {}}")).security.enabled);
  EXPECT_EQ(accepted(from_kafka("listeners: {plain: , tls: {}}")).listeners.at(1).protocol(),
            "SSL");
  EXPECT_THAT([] { from_kafka("listeners: [plain]"); },
              testing::ThrowsMessage<Failure>(testing::HasSubstr("spec.kafka.listeners")));
}

// Goal: routes and volumes are kept. Method: a tlsroute and a pool with two volumes.
TEST(ImportStrimzi, RoutesAndVolumes) {
  const Imported made = from_kafka(
      "listeners: [{name: out, port: 9095, type: tlsroute, tls: true, configuration: {parentRefs: "
      "[{name: gate}], bootstrap: {host: b.example}, hostTemplate: 'b{nodeId}.example'}}], "
      "storage: "
      "{type: jbod, volumes: [{id: 0, size: 1Gi}, {id: 3, size: 2Gi}]}");
  EXPECT_TRUE(accepted(made).listeners.at(1).is_routed());
  EXPECT_THAT(made.yaml, testing::HasSubstr("- name: disk3\n          size: 2Gi"));
}

// Goal: what the operator would refuse, or what would admit more, is a problem. Method: each.
TEST(ImportStrimzi, ReportsProblems) {
  for (const std::string fields :
       {"type: route", "type: ingress", "authentication: {type: custom}",
        "authentication: {type: oauth, jwksEndpointUri: 'https://a', validIssuerUri: a}"}) {
    EXPECT_THAT(
        from_kafka("listeners: [{name: a, port: 9092, tls: true, " + fields + "}]").problems,
        testing::Contains(testing::StartsWith("Kafka shop: listener a ")));
  }
  EXPECT_THAT(from_kafka("config: {principal.builder.class: a.B}").problems, testing::SizeIs(1));
}

// Goal: full names, the addresses of single brokers and the claims are kept. Method: the fields
// that the operator reads from the result.
TEST(ImportStrimzi, AddressesAndClaims) {
  const std::string listeners =
      "listeners: [{name: in, port: 9092, configuration: {useServiceDnsDomain: true}}, "
      "{name: out, port: 9095, type: nodeport, tls: true, configuration: {brokers: ["
      "{broker: 1, advertisedHost: b.example}, {broker: 0, advertisedPort: 1, nodePort: 30000}]}, "
      "authentication: {type: oauth, jwksEndpointUri: 'https://a.example', validIssuerUri: a, "
      "checkAudience: true, clientId: kafka, userNameClaim: name, fallbackUserNameClaim: azp, "
      "tlsTrustedCertificates: [{secretName: sso, certificate: tls.crt}], customClaimCheck: ";
  const auto spec = accepted(from_kafka(listeners + "\"@.team == 'pay' && 'k' in @.roles\"}}]"));
  EXPECT_EQ(spec.listeners.at(0).fields.at("clusterDomain"), "cluster.local");
  const kube::Json& out = spec.listeners.at(1).fields;
  EXPECT_EQ(out.at("brokers"), kube::Json::parse(R"([{"id": 1, "advertisedPort": 1,
      "nodePort": 30000}, {"id": 2, "advertisedHost": "b.example"}])"));
  EXPECT_EQ(out.at("oauth"), kube::Json::parse(R"({"jwksUrl": "https://a.example", "issuer": "a",
      "audience": "kafka", "userNameClaim": "name", "fallbackUserNameClaim": "azp",
      "jwksCA": {"secretName": "sso", "key": "tls.crt"}, "requiredClaims": [
      {"name": "team", "value": "pay"}, {"name": "roles", "value": "k"}]})"));
  EXPECT_THAT(from_kafka(listeners + "\"@.team == 'pay' || @.a == 'b'\"}}]").problems,
              testing::ElementsAre(testing::HasSubstr("customClaimCheck")));
  EXPECT_THAT(from_kafka(listeners + "\"@.a == 'b'\", userNamePrefix: 'sso:'}}]").problems,
              testing::ElementsAre(testing::HasSubstr("needs oauth.fallbackUserNamePrefix")));
}

// Goal: nothing has a name that Strimzi's objects have. Method: a cluster with a user.
TEST(ImportStrimzi, NamesDoNotCollide) {
  const auto all = YAML::LoadAll(
      from_kafka("",
                 "---\nkind: KafkaUser\nmetadata: {name: mia, labels: {strimzi.io/cluster: shop}}\n"
                 "spec: {authentication: {type: tls}}")
          .yaml);
  EXPECT_EQ(scalar_at(all.at(0), "metadata/name"), "shop-moldau");
  EXPECT_EQ(scalar_at(all.at(1), "spec/clusterRef/name"), "shop-moldau");
  EXPECT_EQ(scalar_at(all.at(1), "spec/secretName"), "mia-moldau");
}

// Goal: what limits the reach of a load balancer is kept, or else reported. Method: templates of
// Services, and what a listener cannot express.
TEST(ImportStrimzi, KeepsNetworkLimits) {
  const std::string listener = "listeners: [{name: a, port: 9095, type: loadbalancer";
  const std::string ranges =
      "}], template: {externalBootstrapService: {loadBalancerSourceRanges: [10.0.0.0/8]}, "
      "perPodService: ";
  const Imported made = from_kafka(listener + ranges + "{metadata: {annotations: {a/b: 'true'}}}}");
  accepted(made);
  const kube::Json got = json_of(YAML::Load(made.yaml))["spec"]["listeners"][1];
  EXPECT_EQ(got.at("loadBalancerSourceRanges").dump(), R"(["10.0.0.0/8"])");
  EXPECT_EQ(got.at("brokerAnnotations").dump(), R"({"a/b":"true"})");
  for (const std::string& rest :
       {ranges + "{loadBalancerSourceRanges: [10.1.0.0/16]}}",
        std::string(", configuration: {brokers: [{broker: 0, annotations: {a: b}}]}}]")}) {
    EXPECT_THAT(from_kafka(listener + rest).problems,
                testing::ElementsAre(testing::HasSubstr("more networks")));
  }
}

}  // namespace
}  // namespace cli
