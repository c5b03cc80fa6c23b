#include "common/meta/peer_listener.h"

#include <gtest/gtest.h>

#include "broker/access/test_access_control.h"

namespace broker {
namespace {

TestAccessControl::Fields naming_plaintext(TestAccessControl::Fields more) {
  more.insert({{"listeners", "SSL://a:1,PLAINTEXT://a:2"},
               {"security.inter.broker.protocol", "PLAINTEXT"},
               {"controller.quorum.voters", "1@a:3"},
               {"ssl.keystore.location", "tls"}});
  return more;
}

// Goal: brokers move to the named listener only when that cannot stop replication. Method: the
// feature version and the permission, one after the other.
TEST(PeerListener, WaitsForTheVersionAndThePermission) {
  TestAccessControl it(naming_plaintext({{"authorizer.class.name", "moldau"}}));
  TestAccessControl unauthorized(naming_plaintext({{"authorizer.class.name", "moldau"}}));
  it.add({"User:ANONYMOUS", "*", auth::Resource::kCluster, "kafka-cluster", auth::Pattern::kLiteral,
          auth::Operation::kClusterAction});
  EXPECT_EQ(meta::peer_listener(it.config, it.image()), "SSL");
  it.finalize(meta::kNamedListenerLevel);
  EXPECT_EQ(meta::peer_listener(it.config, it.image()), "PLAINTEXT");
  unauthorized.finalize(meta::kNamedListenerLevel);
  EXPECT_EQ(meta::peer_listener(unauthorized.config, unauthorized.image()), "SSL");
}

// Goal: plaintext clients keep their listener if brokers have a plaintext one of their own. Method:
// a configuration with node certificates that earlier releases ran so.
TEST(PeerListener, StaysOnAPlaintextDefault) {
  TestAccessControl it(
      naming_plaintext({{"listeners", "BROKER://a:1,PLAINTEXT://a:2"},
                        {"listener.security.protocol.map", "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT"},
                        {"moldau.node.tls.location", "tls"}}));
  EXPECT_EQ(it.config.inter_broker_listener_name, "BROKER");
  EXPECT_TRUE(it.access_control.listener("PLAINTEXT").settings->protocol.has_value());
}

}  // namespace
}  // namespace broker
