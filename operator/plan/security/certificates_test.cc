#include <gmock/gmock.h>

#include "operator/plan/secret.h"
#include "operator/plan/security/test_issuer.h"
#include "operator/plan/test_run.h"

namespace kube {
namespace {

using testing::HasSubstr;

class CertificatesTest : public testing::Test {
 protected:
  CertificatesTest() {
    world.settings.issuer = &issuer;
    test::run(world);
  }

  test::TextIssuer issuer;
  test::World world{Json::parse(
      R"({"security": {}, "brokers": {"replicas": 1}, "controllers": {"replicas": 1}})")};
};

// Goal: a broker's certificate has every name by which it is reached, and a controller's has only
// its identity.
TEST_F(CertificatesTest, NameTheirNodes) {
  EXPECT_EQ(world.condition("Secured"), "True AsWanted");
  const std::string broker = data_of(world.secrets["demo-broker-1-tls"])["tls.crt"];
  for (const char* host : {"moldau://demo.ns/broker/1", "demo-bootstrap.ns.svc ",
                           "demo-broker-1.ns.svc ", "demo-broker-1.demo-brokers.ns.svc "})
    EXPECT_THAT(broker, HasSubstr(host));
  EXPECT_EQ(data_of(world.secrets["demo-controller-1-tls"])["tls.crt"],
            "-----BEGIN demo controller/1 (moldau://demo.ns/controller/1) by ca1\n");
}

// Goal: the CA that clients trust is never replaced because of a corrupt or missing Secret.
TEST_F(CertificatesTest, KeepTheirCaWhileASecretIsUnusable) {
  const Json stored = world.secrets["demo-authority"].object;
  world.secrets["demo-authority"].object["data"].erase("ca.key");
  test::run(world);
  EXPECT_EQ(world.condition("Degraded"), "True SecretRefused");
  EXPECT_FALSE(data_of(world.secrets["demo-authority"]).contains("ca.key"));
  world.secrets["demo-authority"].object = stored;
  world.cluster["spec"]["security"]["ca"]["secretName"] = "missing";
  test::run(world);
  EXPECT_EQ(world.condition("Degraded"), "True SecretRefused");
  EXPECT_EQ(data_of(world.secrets["demo-cluster-ca-cert"])["ca.crt"], "-----BEGIN ca1\n");
}

}  // namespace
}  // namespace kube
