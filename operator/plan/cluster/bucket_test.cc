// Tests what spec.tieredStorage and spec.restore do to the brokers, and what the status says.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/config/broker_config.h"
#include "common/config/load/yaml_config.h"
#include "common/config/tier_config.h"
#include "operator/plan/drill.h"
#include "operator/plan/test_run.h"

namespace kube {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

class PlanBucket : public testing::Test {
 protected:
  void want(const char* field, const char* value) {
    world.restarted.clear();
    world.cluster["spec"][field] = Json::parse(value);
    test::run(world);
  }
  // Returns what a broker makes of the arguments of this Pod.
  config::TierConfig config_of(const std::string& pod) {
    config::LoadInput input;
    for (const Json& each : (*world.pod(pod))["spec"]["containers"][0]["args"]) {
      if (const std::string text = each; text.starts_with("--set="))
        input.sets.push_back(text.substr(6));
    }
    const auto given = config::load(input);
    EXPECT_TRUE(given) << given.error();
    return *config::BrokerConfig::from(given.value()).value().tier;
  }

  test::World world;
};

// Goal: brokers get the bucket at their first start. Method: a new cluster with every field.
TEST_F(PlanBucket, NewBrokersStartWithIt) {
  want("tieredStorage", R"({"bucket": "b", "prefix": "p", "endpoint": "https://s3:9000",
      "pathStyle": false, "credentials": {"secretName": "keys"}, "ca": {"secretName": "ca"},
      "serviceAccount": {"annotations": {"role": "r"}}, "egressPeers": [{"podSelector": {}}]})");
  EXPECT_THAT(world.restarted, IsEmpty());
  const config::TierConfig config = config_of("demo-broker-1");
  EXPECT_EQ(config.bucket + " " + config.prefix + " " + config.endpoint, "b p/ https://s3:9000");
  EXPECT_FALSE(config.path_style);
  EXPECT_EQ(config.secret_key_file, "/run/moldau/bucket-credentials/AWS_SECRET_ACCESS_KEY");
  EXPECT_EQ(config.ca_file, "/run/moldau/bucket-ca/ca.crt");
  EXPECT_FALSE(config_of("demo-controller-1").has_bucket());
  EXPECT_EQ(text_at(*world.pod("demo-broker-1"), {"spec", "serviceAccountName"}), "demo-brokers");
  EXPECT_EQ((*world.at("ServiceAccount/demo-brokers"))["metadata"]["annotations"]["role"], "r");
  EXPECT_EQ((*world.at("NetworkPolicy/demo-brokers-egress"))["spec"]["egress"].size(), 3U);
  EXPECT_EQ(world.condition("BucketReady"), "False WaitingForBucket");
  world.bucket = {.location = "b/p/"};
  world.now += 60'000;
  test::run(world);
  EXPECT_EQ(world.condition("Degraded"), "True WaitingForBucket");
  world.bucket.is_owned = true;
  test::run(world);
  EXPECT_EQ(world.condition("BucketReady"), "True Ready");
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
  world.bucket.is_superseded = true;
  test::run(world);
  EXPECT_EQ(world.condition("Degraded"), "True BucketTaken");
}

// Goal: only brokers restart, and their ServiceAccount exists for as long as they use it. Method:
// add a bucket with an account to a running cluster, and then remove the account.
TEST_F(PlanBucket, RestartsOnlyBrokers) {
  test::run(world);
  world.bucket = {.location = "b/", .is_owned = true};
  for (const char* fields : {R"({"bucket": "b", "serviceAccount": {}})", R"({"bucket": "b"})"}) {
    world.restarted.clear();
    world.cluster["spec"]["tieredStorage"] = Json::parse(fields);
    test::run(world, {}, [&] {
      for (const std::string& name : world.pods()) {
        if ((*world.pod(name))["spec"].contains("serviceAccountName"))
          EXPECT_NE(world.at("ServiceAccount/demo-brokers"), nullptr);
      }
    });
    EXPECT_THAT(world.restarted,
                UnorderedElementsAre("demo-broker-1", "demo-broker-2", "demo-broker-3"));
  }
  EXPECT_EQ(world.at("ServiceAccount/demo-brokers"), nullptr);
}

// Goal: brokers never get settings that they would refuse. Method: an old feature version, another
// prefix, and a restore of a cluster that is in use.
TEST_F(PlanBucket, HoldsBackWhatBrokersWouldRefuse) {
  world.feature_version = base::kQueueLevel;
  want("updatePolicy", R"({"finalize": "Manual"})");
  want("tieredStorage", R"({"bucket": "b"})");
  EXPECT_EQ(world.condition("UpgradeBlocked"), "True ConfigNeedsLevel");
  EXPECT_THAT(world.restarted, IsEmpty());
  world.feature_version = base::kTierLevel;
  world.bucket = {.location = "b/", .is_owned = true};
  test::run(world);
  want("restore", "{}");
  EXPECT_EQ(world.condition("Restored"), "False RestoreIgnored");
  EXPECT_FALSE(awaits_restore(world.cluster));
  EXPECT_THAT(world.restarted, IsEmpty());
  want("tieredStorage", R"({"bucket": "b", "prefix": "other"})");
  EXPECT_EQ(world.condition("Degraded"), "True BucketChanged");
  EXPECT_THAT(world.restarted, IsEmpty());
  world.objects.erase("Pod/demo-broker-1");
  test::run(world);
  EXPECT_EQ(config_of("demo-broker-1").prefix, "");
  world.bucket.has_no_tiered_topics = true;
  test::run(world);
  EXPECT_EQ(config_of("demo-broker-1").prefix, "other/");
}

// Goal: the bucket is not taken from the brokers while a topic is tiered, also not from a lost Pod.
TEST_F(PlanBucket, StaysWhileTopicsAreTiered) {
  world.bucket = {.location = "b/", .is_owned = true};
  want("tieredStorage", R"({"bucket": "b"})");
  world.cluster["spec"].erase("tieredStorage");
  world.objects.erase("Pod/demo-broker-1");
  test::run(world);
  EXPECT_EQ(world.condition("Degraded"), "True BucketChanged");
  EXPECT_THAT(world.restarted, IsEmpty());
  EXPECT_THAT(world.pod("demo-broker-1")->dump(), HasSubstr("moldau.s3.bucket"));
  world.fails_listing = true;
  test::run(world);
  EXPECT_THAT(world.condition("Degraded"), testing::StartsWith("False"));
  EXPECT_THAT(world.restarted, IsEmpty());
  world.fails_listing = false;
  world.bucket.has_no_tiered_topics = true;
  test::run(world);
  EXPECT_EQ(world.restarted.size(), 3U);
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

// Goal: Topics and Users wait until the restore is done, and its end restarts nothing.
TEST_F(PlanBucket, Restores) {
  world.cluster["spec"]["restore"]["time"] = "1970-01-02";
  EXPECT_TRUE(awaits_restore(world.cluster));
  world.bucket = {.location = "b/", .is_owned = true, .restore = BucketSeen::Restore::kUnderWay};
  want("tieredStorage", R"({"bucket": "b"})");
  EXPECT_EQ(config_of("demo-broker-2").restore, config::RestorePoint{86'400'000});
  EXPECT_EQ(world.condition("Restored"), "False Restoring");
  EXPECT_TRUE(awaits_restore(world.cluster));
  world.bucket.restore = BucketSeen::Restore::kDone;
  test::run(world);
  EXPECT_EQ(world.condition("Restored"), "True AsWanted");
  EXPECT_THAT(world.cluster["status"].dump(), HasSubstr("Remove spec.restore now"));
  EXPECT_FALSE(awaits_restore(world.cluster));
  EXPECT_THAT(world.restarted, IsEmpty());
}

// Goal: each cloud's identity and settings reach the brokers. Method: one spec after another.
TEST_F(PlanBucket, RendersEachProvider) {
  const auto azure_label = [&](const std::string& pod) {
    return text_at(*world.pod(pod), {"metadata", "labels", "azure.workload.identity/use"});
  };
  want("tieredStorage", R"({"bucket": "b", "provider": "azure", "account": "a",
      "serviceAccount": {}})");
  EXPECT_EQ(config_of("demo-broker-1").location(), "az://b/");
  EXPECT_EQ(azure_label("demo-broker-1"), "true");
  EXPECT_EQ(azure_label("demo-controller-1"), "");
  want("tieredStorage", R"({"bucket": "b", "provider": "azure", "account": "a",
      "credentials": {"secretName": "key"}})");
  EXPECT_THAT(config_of("demo-broker-1").secret_key_file, HasSubstr("/AZURE_STORAGE_KEY"));
  EXPECT_EQ(azure_label("demo-broker-1"), "");
  want("tieredStorage", R"({"bucket": "b", "provider": "gcs", "serviceAccount": {}})");
  EXPECT_THAT(config_of("demo-broker-1").metadata_endpoint, HasSubstr("google"));
  want("tieredStorage", R"({"bucket": "b", "serviceAccount": {}, "proxy": "http://proxy.test:1",
      "encryption": "aws:kms", "encryptionKey": "k"})");
  const config::TierConfig config = config_of("demo-broker-1");
  EXPECT_EQ(config.proxy + " " + config.encryption + " " + config.encryption_key,
            "http://proxy.test:1 aws:kms k");
  EXPECT_EQ(config.metadata_endpoint, "");
}

// Goal: brokers on snapshots never serve without their setting, also if they have no bucket.
TEST_F(PlanBucket, NewBrokersStartWithTheirTimeForFencing) {
  want("config", R"({"moldau.transaction.fence.before": "1970-01-02T00:00Z"})");
  EXPECT_THAT(world.at("ConfigMap/" + Names::config("demo-broker-1"))->dump(),
              HasSubstr("1970-01-02"));
  EXPECT_THAT(world.restarted, testing::Not(testing::Contains("demo-broker-1")));
}

// Goal: a drill never starts as an ordinary restore, and is not Degraded. Method: begin with a
// feature version that has no drills.
TEST_F(PlanBucket, RunsADrill) {
  world.feature_version = base::kTierLevel;
  world.cluster["spec"]["updatePolicy"]["finalize"] = "Manual";
  world.cluster["spec"]["restore"] = {{"readOnly", true}, {"time", "1970-01-02"}};
  want("tieredStorage", R"({"bucket": "b"})");
  EXPECT_EQ(world.condition("BucketReady"), "False ConfigNeedsLevel");
  EXPECT_EQ(world.pod("demo-broker-1"), nullptr);
  world.feature_version = base::kLossLevel;
  world.bucket = {
      .location = "b/", .is_owned = true, .is_drill = true, .restore = BucketSeen::Restore::kDone};
  test::run(world);
  EXPECT_TRUE(config_of("demo-broker-1").restore_read_only);
  EXPECT_EQ(world.condition("BucketReady"), "True ReadOnly");
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
  EXPECT_THAT(world.cluster["status"].dump(), HasSubstr("moldau loss list"));
  EXPECT_FALSE(world.cluster["status"].dump().contains("Remove spec.restore"));
}

// Goal: the manifest of a drill does nothing to a cluster in use, and a clone is Degraded unless it
// is declared. Method: both in turn.
TEST_F(PlanBucket, TellsClonesFromProduction) {
  world.bucket = {.location = "b/", .is_owned = true};
  want("tieredStorage", R"({"bucket": "b"})");
  want("restore", R"({"readOnly": true})");
  EXPECT_THAT(world.restarted, IsEmpty());
  EXPECT_FALSE(held_in_drill({}, world.cluster));
  world.bucket.is_clone = true;
  test::run(world);
  EXPECT_EQ(world.condition("Degraded"), "True BucketCloned");
  EXPECT_TRUE(held_in_drill({}, world.cluster));
  want("config", R"({"moldau.s3.restore.read.only": true})");
  EXPECT_EQ(world.condition("BucketReady"), "True ReadOnly");
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

// Goal: tiered topics move only to a declared copy. Method: name a wrong and then the right origin.
TEST_F(PlanBucket, MovesToACopy) {
  world.bucket = {.location = "b/p/", .is_owned = true};
  want("tieredStorage", R"({"bucket": "b", "prefix": "p"})");
  want("tieredStorage", R"({"bucket": "copy"})");
  want("config", R"({"moldau.s3.moved.from": "b/other"})");
  EXPECT_EQ(config_of("demo-broker-1").bucket, "b");
  want("config", R"({"moldau.s3.moved.from": "b/p"})");
  EXPECT_EQ(config_of("demo-broker-1").bucket, "copy");
}

// Goal: old brokers keep settings that they know. Method: new fields before the upgrade is
// finalized.
TEST_F(PlanBucket, HoldsBackNewFields) {
  world.feature_version = base::kTierLevel;
  world.cluster["spec"]["updatePolicy"]["finalize"] = "Manual";
  world.bucket = {.location = "b/", .is_owned = true};
  want("tieredStorage", R"({"bucket": "b", "provider": "s3"})");
  EXPECT_EQ(world.condition("BucketReady"), "True Ready");
  world.objects.erase("Pod/demo-broker-1");
  want("tieredStorage", R"({"bucket": "b", "encryption": "AES256"})");
  EXPECT_EQ(world.condition("BucketReady"), "False ConfigNeedsLevel");
  EXPECT_EQ(config_of("demo-broker-1").bucket, "b");
  EXPECT_EQ(config_of("demo-broker-1").encryption, "");
}

// Goal: a mistake is reported with its field. Method: a table of specs.
TEST_F(PlanBucket, NamesMistakes) {
  constexpr std::pair<const char*, const char*> kCases[] = {
      {R"({"restore": {}})", "spec.restore: requires spec.tieredStorage"},
      {R"({"tieredStorage": {}})", "spec.tieredStorage.bucket"},
      {R"({"tieredStorage": {"bucket": "s3://b"}})", "spec.tieredStorage.bucket"},
      {R"({"tieredStorage": {"bucket": "b"}, "restore": {"time": "1h"}})", "spec.restore.time"},
      {R"({"tieredStorage": {"bucket": "b"}, "config": {"moldau.s3.prefix": "p"}})", "together"},
      {R"({"tieredStorage": {"bucket": "b", "provider": "azure"}})", "spec.tieredStorage.account"},
      {R"({"tieredStorage": {"bucket": "b", "encryptionKey": "k"}})", ".encryptionKey"},
      {R"({"tieredStorage": {"bucket": "b"}, "restore": {"readOnly": true, "force": true}})",
       "together with readOnly"},
      {R"({"config": {"remote.log.storage.system.enable": true}})", "use spec.tieredStorage"},
      {R"({"tieredStorage": {"bucket": "b", "serviceAccount": {"name": "a", "annotations": {}}}})",
       "together with name"}};
  for (const auto& [spec, words] : kCases) {
    world.cluster["spec"] = Json::parse(spec);
    const auto read = cluster_spec(world.cluster);
    ASSERT_FALSE(read) << spec;
    EXPECT_THAT(describe(read.error()), HasSubstr(words));
  }
}

}  // namespace
}  // namespace kube
