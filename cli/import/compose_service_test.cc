#include "cli/import/compose_service.h"

#include <gmock/gmock.h>

#include <map>
#include <utility>

#include "cli/import/compose_command.h"

namespace cli {
namespace {

using testing::ElementsAre;
using testing::UnorderedElementsAre;

class ComposeServiceTest : public testing::Test {
 protected:
  ComposeService service(const std::string& fields) const {
    return {YAML::Load("services: {kafka: {" + fields + "}}\nsecrets: {key: {file: key.pem}}"),
            "kafka", read};
  }

  std::map<std::string, std::string> files;
  const ReadHostFile read =
      [this](const std::string& path) -> std::expected<std::string, std::string> {
    if (!files.contains(path)) return std::unexpected("cannot read " + path);
    return files.at(path);
  };
};

// Goal: variables are filled in as Compose does, and a guess is marked as one.
TEST_F(ComposeServiceTest, Interpolates) {
  files[".env"] = "# comment\nexport HOST = 'a b'\r\nPORT=1 # comment\nEMPTY=\n";
  const ComposeService kafka = service("");
  const std::pair<const char*, std::string> known[] = {{"$HOST:${PORT}", "a b:1"},
                                                       {"$$HOST $", "$HOST $"},
                                                       {"${EMPTY:-x}", "x"},
                                                       {"${NONE-${OTHER:-$PORT}}/", "1/"}};
  for (const auto& [text, value] : known) {
    EXPECT_EQ(kafka.interpolated(text).value, value) << text;
    EXPECT_FALSE(kafka.interpolated(text).is_unknown) << text;
  }
  for (const char* text : {"$NONE", "${NONE:?required}", "${NONE"})
    EXPECT_TRUE(kafka.interpolated(text).is_unknown) << text;
  EXPECT_EQ(kafka.interpolated(compose_literal("$HOST$$")).value, "$HOST$$");
}

// Goal: `environment` overrides env_file, whose variables can be removed only by an empty value.
TEST_F(ComposeServiceTest, LayersVariables) {
  files["a.env"] = "KAFKA_NODE_ID=1\nKAFKA_NUM_PARTITIONS=2\nKAFKA_LOG_DIRS=/a";
  ComposeService kafka = service(
      "env_file: [a.env, b.env, {path: c.env, required: false}], environment: [KAFKA_NODE_ID=3, "
      "PASSED]");
  EXPECT_EQ(kafka.setting("node.id"), "3");
  EXPECT_EQ(kafka.setting("num.partitions"), "2");
  EXPECT_THAT(kafka.unread_env_files(), ElementsAre("b.env"));
  kafka.set("log.dirs", std::nullopt);
  kafka.set("listener.name.sasl_ssl.scram-sha.x", "y");
  EXPECT_THAT(names_in(kafka.environment()),
              UnorderedElementsAre("KAFKA_NODE_ID", "KAFKA_LOG_DIRS", "PASSED",
                                   "KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA_X"));
  EXPECT_EQ(scalar_at(kafka.environment(), "KAFKA_LOG_DIRS"), "");
  EXPECT_TRUE(kafka.environment()["PASSED"].IsNull());
}

// Goal: a path is read through the innermost mount, and never from a named volume.
TEST_F(ComposeServiceTest, ResolvesMounts) {
  files = {{"./conf/a", "outer"}, {"./inner", "inner"}, {"./key.pem", "key"}, {"data/a", "no"}};
  const ComposeService kafka = service(
      "volumes: [{source: ./inner, target: /etc/k/b}, './conf:/etc/k/:ro', 'data:/data'], secrets: "
      "[key]");
  EXPECT_EQ(kafka.mounted_text("/etc/k/a"), "outer");
  EXPECT_EQ(kafka.mounted_text("/etc/k/b"), "inner");
  EXPECT_EQ(kafka.mounted_text("/run/secrets/key"), "key");
  EXPECT_TRUE(kafka.mount_of("/data/a"));
  EXPECT_FALSE(kafka.mounted_text("/data/a"));
  EXPECT_FALSE(kafka.mount_of("/etc/kafka"));
}

// Goal: an image is recognized in any registry, and a service under any of its host names.
TEST_F(ComposeServiceTest, KnowsItsNames) {
  EXPECT_EQ(service("image: 'registry:5000/bitnami/kafka:3.7@sha256:ab'").image(), "bitnami/kafka");
  EXPECT_EQ(service("image: kafka").image(), "kafka");
  const ComposeService kafka = service("hostname: a, networks: {n: {aliases: [b]}}");
  for (const char* host : {"kafka", "a", "b"}) EXPECT_TRUE(kafka.has_host_name(host)) << host;
  for (const char* host : {"", "n"}) EXPECT_FALSE(kafka.has_host_name(host)) << host;
}

// Goal: the server's own properties file comes first in a script, and comments and log4j do not
// count.
TEST_F(ComposeServiceTest, FindsPropertiesInItsCommand) {
  const ComposeService kafka = service(R"(working_dir: /w, command: [sh, -c,
      "format -c ./a.properties # b.properties\nkafka-server-start.sh /c.properties log4j.properties; x /d.properties"])");
  EXPECT_THAT(properties_in_command(kafka),
              ElementsAre("/c.properties", "/w/a.properties", "/d.properties"));
}

}  // namespace
}  // namespace cli
