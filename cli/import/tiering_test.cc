// The import of the settings of Aiven's tiered storage plugin.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/import/resource_json.h"
#include "cli/import/test_import.h"
#include "common/config/load/yaml_config.h"
#include "common/config/tier_config.h"
#include "operator/types/cluster.h"

namespace cli {
namespace {

using testing::Contains;
using testing::HasSubstr;

// Goal: a broker starts with the same bucket, and no secret is copied. Method: server.properties.
TEST(ImportTiering, ConvertsProperties) {
  const std::string lines =
      "remote.log.storage.system.enable=true\nrsm.config.storage.s3.bucket.name=b\n"
      "rsm.config.key.prefix=kafka/\nrsm.config.storage.s3.endpoint.url=https://s3:9000\n"
      "rsm.config.storage.aws.access.key.id=i\nrsm.config.storage.aws.secret.access.key=hidden\n"
      "rlmm.config.remote.log.metadata.topic.replication.factor=1\nlog.local.retention.ms=5\n";
  const Imported made = import_text("server.properties", lines);
  EXPECT_THAT(made.problems, testing::IsEmpty());
  EXPECT_THAT(made.notes, Contains(HasSubstr("AWS_ACCESS_KEY_ID")));
  EXPECT_THAT(made.yaml + testing::PrintToString(made.notes), testing::Not(HasSubstr("hidden")));
  const auto given = config::load({.file_name = "moldau.yaml", .file_text = made.yaml});
  const auto node = config::BrokerConfig::from(given.value()).value();
  EXPECT_EQ(node.tier->bucket + " " + node.tier->prefix, "b kafka/moldau/");
  EXPECT_EQ(node.tier->endpoint, "https://s3:9000");
  EXPECT_EQ(node.given.at("log.local.retention.ms").value, "5");
  EXPECT_THAT(import_text("a.properties", lines + "rsm.config.encryption.enabled=true").problems,
              Contains(HasSubstr("encrypts")));
  const Imported other =
      import_text("a.properties",
                  "remote.log.storage.system.enable=true\nrsm.config.storage.gcs.bucket.name=b");
  EXPECT_THAT(other.problems, testing::IsEmpty());
  EXPECT_THAT(other.notes, Contains(HasSubstr("skipped tiered storage")));
}

// Goal: the operator accepts what becomes of Strimzi's fields. Method: a Kafka that uses IRSA.
TEST(ImportTiering, ConvertsStrimzi) {
  const Imported made = import_text("k.yaml", R"(kind: Kafka
metadata: {name: shop}
spec:
  kafka:
    listeners: [{name: plain, port: 9092, tls: false}]
    config: {remote.log.storage.system.enable: true}
    template: {serviceAccount: {metadata: {annotations: {role: r}}}}
    tieredStorage:
      type: custom
      remoteStorageManager:
        config: {storage.s3.bucket.name: "123", storage.s3.path.style.access.enabled: "true"}
)");
  const auto spec = kube::cluster_spec(json_of(YAML::Load(made.yaml)));
  ASSERT_TRUE(spec) << kube::describe(spec.error());
  EXPECT_EQ(spec->tiered_storage.value().fields.dump(),
            R"({"bucket":"123","pathStyle":true,"prefix":"moldau",)"
            R"("serviceAccount":{"annotations":{"role":"r"}}})");
}

}  // namespace
}  // namespace cli
