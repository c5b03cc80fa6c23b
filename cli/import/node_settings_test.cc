#include "cli/import/node_settings.h"

#include <gmock/gmock.h>

namespace cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

SettingChanges changes_of(const KafkaSettings& settings) {
  Imported out;
  return changes_for(settings, Report(out, ""));
}

// Goal: Kerberos is removed only if every listener keeps another mechanism.
TEST(NodeSettings, RemoveKerberosOnlyBesideAnotherMechanism) {
  KafkaSettings settings{{"sasl.enabled.mechanisms", "GSSAPI,PLAIN"},
                         {"sasl.kerberos.service.name", "kafka"}};
  const SettingChanges expected{{"sasl.enabled.mechanisms", "PLAIN"},
                                {"sasl.kerberos.service.name", std::nullopt}};
  EXPECT_EQ(changes_of(settings), expected);
  settings["listener.name.a.sasl.enabled.mechanisms"] = "GSSAPI";
  EXPECT_THAT(changes_of(settings), IsEmpty());
}

// Goal: the brokers keep using the listener that Kafka would choose by default.
TEST(NodeSettings, KeepTheInterBrokerListener) {
  EXPECT_THAT(changes_of({{"listeners", "PLAINTEXT://:1,SSL://:2"}}), IsEmpty());
  const SettingChanges expected{{"inter.broker.listener.name", "PLAINTEXT"}};
  EXPECT_EQ(changes_of({{"listeners", "SSL://:2,PLAINTEXT://:1"}}), expected);
  EXPECT_EQ(changes_of({{"listeners", "PLAINTEXT://:1,INTERNAL://:2"}}), expected);
}

// Goal: nodes that authenticated each other in any way get certificates.
TEST(NodeSettings, NeedCertificatesWhereNodesAuthenticated) {
  EXPECT_FALSE(needs_node_certificates({{"listeners", "PLAINTEXT://:1,SASL_SSL://:2"}}));
  EXPECT_TRUE(needs_node_certificates({{"security.inter.broker.protocol", "SASL_PLAINTEXT"}}));
  EXPECT_TRUE(needs_node_certificates({{"controller.listener.names", "C"},
                                       {"listener.security.protocol.map", "CC:PLAINTEXT,C:SSL"}}));
  EXPECT_TRUE(needs_node_certificates({{"zookeeper.set.acl", "true"}}));
}

// Goal: a key that restricts clients is never dropped, unless Kafka ignored it too.
TEST(NodeSettings, KnowTheEssentialKeys) {
  for (const char* key : {"ssl.client.auth", "super.users", "create.topic.policy.class.name"})
    EXPECT_TRUE(is_essential(key)) << key;
  for (const char* key : {"num.partitions", "security.protocol"})
    EXPECT_FALSE(is_essential(key)) << key;
}

// Goal: a member of a cluster needs an ID and a quorum, but a single node does not.
TEST(NodeSettings, SayWhyANodeWouldNotStart) {
  EXPECT_FALSE(start_error({}, config::Program::kBoth));
  EXPECT_EQ(start_error({}, config::Program::kBroker), "node.id is required");
  EXPECT_THAT(start_error({{"node.id", {.value = "1"}}}, config::Program::kBroker).value(),
              HasSubstr("controller.quorum.voters is required"));
}

// Goal: a quorum has an odd size of at most five.
TEST(NodeSettings, SizeTheQuorum) {
  std::vector<int> sizes;
  for (int servers = 0; servers <= 7; ++servers) sizes.push_back(quorum_size_for(servers));
  EXPECT_THAT(sizes, ElementsAre(1, 1, 3, 3, 5, 5, 5, 5));
}

}  // namespace
}  // namespace cli
