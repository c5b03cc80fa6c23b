#include "cli/import/import.h"

#include <gmock/gmock.h>

#include "cli/import/test_import.h"
#include "cli/test_failure.h"

namespace cli {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

std::string strimzi_resource(const std::string& kind, const std::string& spec) {
  return "{kind: " + kind +
         ", metadata: {name: a, labels: {strimzi.io/cluster: shop}}, spec: " + spec + "}";
}

// Goal: the list that kubectl prints is read, and what cannot be converted is named.
TEST(Import, ReadsAListOfResources) {
  const Imported made = import_text(
      "a.yaml",
      "items: [" +
          strimzi_resource("KafkaTopic", "{replicas: 2, config: {retention.ms: 5}, x: [{y: 1}]}") +
          ", " + strimzi_resource("KafkaBridge", "{}") + "]");
  const Yaml topic = YAML::Load(made.yaml);
  EXPECT_EQ(scalar_at(topic, "spec/clusterRef/name"), "shop-moldau");
  EXPECT_EQ(scalar_at(topic, "spec/replicationFactor"), "2");
  EXPECT_THAT(made.yaml, HasSubstr(R"(retention.ms: "5")"));
  EXPECT_THAT(made.notes,
              ElementsAre("KafkaTopic a: skipped spec.x[0].y: Moldau has no equivalent field",
                          "KafkaBridge a: skipped: Moldau has no such resource"));
}

// Goal: a converted user never has more permissions than the original. Method: literal names that
// end with a star.
TEST(Import, NeverWidensAnAcl) {
  const Imported made =
      import_text("a.yaml", strimzi_resource("KafkaUser", R"({authorization: {type: simple, acls: [
      {resource: {type: topic, name: a, patternType: prefix}, operation: Read},
      {resource: {type: topic, name: 'b*'}, operations: [Read]},
      {resource: {type: group, name: 'c*'}, operations: [Read], type: deny}]}})"));
  const Yaml spec = YAML::Load(made.yaml)["spec"];
  ASSERT_EQ(yaml_at(spec, "acls/allow").size(), 1U);
  EXPECT_EQ(scalar_at(yaml_at(spec, "acls/allow")[0], "topic"), "a*");
  EXPECT_EQ(scalar_at(yaml_at(spec, "rights/deny")[0], "group"), "c*");
  EXPECT_THAT(made.notes, Contains(HasSubstr("skipped the ACL for the literal name b*")));
}

// Goal: a merge key fills in fields, but does not override any.
TEST(Import, ResolvesMergeKeys) {
  const Imported made = import_text(
      "a.yaml",
      strimzi_resource("KafkaTopic",
                       "{<<: [{partitions: 1, replicas: 2}, {replicas: 3}], partitions: 4}"));
  EXPECT_THAT(made.yaml, HasSubstr("partitions: 4"));
  EXPECT_THAT(made.yaml, HasSubstr("replicationFactor: 2"));
}

// Goal: input that cannot be imported is refused with its cause.
TEST(Import, RefusesOtherInput) {
  const auto failure = [](const std::string& text) {
    return failure_of([&] { import_text("a.yaml", text); });
  };
  EXPECT_THAT(failure("kind: Pod"), HasSubstr("nothing to import"));
  EXPECT_THAT(failure("a: 1\nb: [}"), HasSubstr("a.yaml:2: "));
  EXPECT_THAT(failure("a: &a [*a]"), HasSubstr("refers to itself"));
  EXPECT_THAT(failure("services: {web: {image: nginx}}"), HasSubstr("no service"));
  EXPECT_THAT(
      failure_of([] { import_files({{"a.properties", "a=1"}, {"b.properties", "b=1"}}, nullptr); }),
      HasSubstr("one file at a time"));
}

}  // namespace
}  // namespace cli
