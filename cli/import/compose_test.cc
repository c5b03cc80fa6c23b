// tests/package/test_imports.py starts converted files and connects to them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/import/compose_service.h"
#include "cli/import/test_import.h"

namespace cli {
namespace {

Imported from_compose(const std::string& services, const HostFiles& files = {}) {
  return import_text("dir/compose.yaml", "services:\n" + services, files);
}

Yaml services_of(const Imported& made) {
  EXPECT_THAT(made.problems, testing::IsEmpty());
  return YAML::Load(made.yaml)["services"];
}

std::string one_node(const std::string& variables, const std::string& fields = "") {
  return "  k: {image: apache/kafka, " + fields + "environment: {" + variables + "}}\n";
}

// Goal: security variables stay, also empty ones and those in an env_file. Method: each source.
TEST(ImportCompose, KeepsSecurity) {
  const Yaml node = services_of(from_compose(
      one_node("KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: '', KAFKA_SSL_CIPHER_SUITES: ",
               "env_file: k.env, volumes: ['./conf:/mnt/shared/config:ro'], "),
      {{"dir/k.env", "KAFKA_AUTHORIZER_CLASS_NAME=com.acme.Gate\nKAFKA_CREATE_TOPICS='a:1:1'\n"},
       {"dir/./conf/server.properties", "super.users=User:$me\nnum.io.threads=2"}}))["k"];
  const Yaml variables = node["environment"];
  EXPECT_EQ(variables["KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM"].as<std::string>(), "");
  EXPECT_TRUE(variables["KAFKA_SSL_CIPHER_SUITES"].IsNull());
  EXPECT_EQ(scalar_at(variables, "KAFKA_AUTHORIZER_CLASS_NAME"), "moldau");
  EXPECT_EQ(variables["KAFKA_CREATE_TOPICS"].as<std::string>(), "");
  EXPECT_EQ(scalar_at(variables, "KAFKA_SUPER_USERS"), "User:$$me");
  EXPECT_FALSE(variables["KAFKA_NUM_IO_THREADS"]);
}

// Goal: a result that cannot start is a problem, but one that depends on the shell is not. Method:
// each cause.
TEST(ImportCompose, ReportsWhatCannotStart) {
  const std::string sasl =
      "KAFKA_LISTENERS: 'SASL_PLAINTEXT://:1', KAFKA_SASL_ENABLED_MECHANISMS: PLAIN, "
      "KAFKA_OPTS: -Djava.security.auth.login.config=/j.conf";
  for (const auto& [service, cause] : HostFiles{
           {one_node("KAFKA_LISTENERS: 'SSL://:1'"), "needs a certificate"},
           {one_node("KAFKA_LISTENERS: 'SSL://:1', KAFKA_SSL_KEYSTORE_FILENAME: k"), "not mounted"},
           {one_node("KAFKA_SASL_ENABLED_MECHANISMS: GSSAPI"), "GSSAPI"},
           {one_node("KAFKA_LISTENERS: 'A://${HOST:-a}:1'"), "protocol.map"},
           {one_node(sasl), "/j.conf is not mounted"},
           {one_node(sasl, "volumes: ['./bad:/j.conf'], "), "line 1"},
           {one_node("KAFKA_ADVERTISED_HOST_NAME: '_{HOSTNAME_COMMAND}'"), "placeholder"},
           {one_node("", "extends: other, "), "extends"}}) {
    EXPECT_THAT(from_compose(service, {{"dir/./bad", "KafkaServer"}}).problems,
                testing::ElementsAre(testing::HasSubstr(cause)));
  }
  const Yaml open = services_of(from_compose(one_node(
      "KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://${IP}:${PORT:-7}', KAFKA_SSL_CLIENT_AUTH: $AUTH")));
  EXPECT_EQ(scalar_at(open, "k/environment/KAFKA_LISTENERS"), "PLAINTEXT://:${PORT:-7}");
  EXPECT_EQ(scalar_at(open, "k/environment/KAFKA_SSL_CLIENT_AUTH"), "$AUTH");
}

// Goal: controllers replace ZooKeeper, unless another service uses it, and separate clusters stay
// separate. Method: two brokers under one chroot and one under another.
TEST(ImportCompose, ReplacesZooKeeper) {
  std::string text = "  zk: {image: zookeeper}\n";
  for (const std::string name : {"a", "b", "c"}) {
    text += "  " + name + ": {image: cp-kafka, depends_on: [zk], environment: [" +
            "'KAFKA_ZOOKEEPER_CONNECT=zk:2181" + (name == "c" ? "/other" : "") +
            "', KAFKA_MIN_INSYNC_REPLICAS=2]}\n";
  }
  const Yaml all = services_of(from_compose(text));
  EXPECT_THAT(names_in(all), testing::ElementsAre("a", "b", "c", "moldau-controller-1"));
  EXPECT_THAT(names_in(all["a"]["depends_on"]), testing::ElementsAre("moldau-controller-1"));
  EXPECT_EQ(scalar_at(all, "b/environment/KAFKA_BROKER_ID"), "1002");
  EXPECT_EQ(scalar_at(all, "c/command"), "moldau dev");
  EXPECT_EQ(scalar_at(all, "moldau-controller-1/environment/KAFKA_MIN_INSYNC_REPLICAS"), "2");
  EXPECT_TRUE(services_of(from_compose(text + "  db: {environment: [ZK=zk:2181]}"))["zk"]);
}

// Goal: secured controllers stay secured, and clients keep the plaintext listener. Method: two
// nodes that find each other through bootstrap servers.
TEST(ImportCompose, SecuresControllers) {
  std::string text;
  for (const std::string id : {"0", "1"}) {
    text += "  n" + id + ": {environment: {KAFKA_NODE_ID: " + id +
            ", KAFKA_PROCESS_ROLES: 'broker,controller', KAFKA_CONTROLLER_LISTENER_NAMES: SSL, "
            "KAFKA_LISTENERS: 'PLAINTEXT://:1,SSL://:2', "
            "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: 'n0:2'}}\n";
  }
  const Yaml all = services_of(from_compose(text));
  EXPECT_EQ(scalar_at(all, "n1/environment/KAFKA_CONTROLLER_QUORUM_VOTERS"), "0@n0:2,1@n1:2");
  EXPECT_EQ(scalar_at(all, "n1/environment/KAFKA_INTER_BROKER_LISTENER_NAME"), "BROKERS");
  EXPECT_EQ(scalar_at(all, "n0-controller/environment/MOLDAU_NODE_TLS_LOCATION"),
            "/etc/moldau/nodes/controller-1");
  EXPECT_THAT(scalar_at(all, "moldau-certificates/command"),
              testing::EndsWith(" controller/1 broker/0 controller/2 broker/1"));
}

// Goal: what a command passed to Kafka is not lost with the command. Method: both options.
TEST(ImportCompose, ReadsTheCommand) {
  const Yaml all = services_of(from_compose(one_node(
      "",
      "command: \"sh -c 'kafka-storage format --add-scram SCRAM-SHA-512=[name=a,password=b]; "
      "kafka-server-start x --override authorizer.class.name=moldau'\", ")));
  EXPECT_EQ(scalar_at(all, "k/environment/KAFKA_AUTHORIZER_CLASS_NAME"), "moldau");
  EXPECT_EQ(scalar_at(all, "k/environment/KAFKA_MOLDAU_INITIAL_USERS"), "a:b");
}

// Goal: options are read as a shell reads them, or else reported. Method: each way of writing them.
TEST(ImportCompose, ReadsQuotedOptions) {
  const auto with = [](const std::string& script) {
    return from_compose("  k:\n    image: apache/kafka\n    command: sh -c \"" + script +
                        "; kafka-server-start\"\n");
  };
  const Yaml all = services_of(with(
      R"(f --add-scram 'SCRAM-SHA-512=[name=\"a\",password=\"x y\"]' )"
      R"(--add-scram=SCRAM-SHA-256=[name=b,password=c];s --override=super.users='User:a;User:b')"));
  EXPECT_EQ(scalar_at(all, "k/environment/KAFKA_MOLDAU_INITIAL_USERS"), "a:x y,b:c");
  EXPECT_EQ(scalar_at(all, "k/environment/KAFKA_SUPER_USERS"), "User:a;User:b");
  for (const char* script :
       {"s --override super.users=$$WHO", "s --override=super.users=`who`",
        R"(f --add-scram 'S=[name=a,password=\"it,s\"]')", "f --add-scram S=[name=a,password=$$P]",
        "f --add-scram S=[name=a,saltedpassword=b]",
        "f --add-scram S=[name=a,password=b] --add-scram T=[name=a,password=c]"})
    EXPECT_THAT(with(script).problems, testing::SizeIs(1)) << script;
}

// Goal: settings that the import cannot see do not silently give an unsecured broker. Method: a
// relative path, a named volume and a built image.
TEST(ImportCompose, ReportsUnseenSettings) {
  const HostFiles files{{"dir/./p", "listeners=SASL_PLAINTEXT://:1"}};
  const std::string start = "command: kafka-server-start.sh ./c/my.properties, ";
  const std::string mount = "volumes: ['./p:/k/c/my.properties'], ";
  const Yaml all =
      services_of(from_compose(one_node("", start + mount + "working_dir: /k, "), files));
  EXPECT_EQ(scalar_at(all, "k/environment/KAFKA_LISTENERS"), "SASL_PLAINTEXT://:1");
  for (const std::string& fields :
       {start + mount, start + "working_dir: /k, volumes: ['v:/k'], ", std::string("build: ., ")})
    EXPECT_THAT(from_compose(one_node("", fields), files).problems, testing::SizeIs(1)) << fields;
}

// Goal: Bitnami's default user appears only where the original had it, and variables that the image
// ignored stay ignored. Method: each other source of users.
TEST(ImportCompose, KeepsBitnamisUsers) {
  const auto with = [](const std::string& variables, const std::string& fields = "") {
    return services_of(from_compose(
        "  k: {image: bitnami/kafka, " + fields +
            "environment: {KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://:1', " + variables + "}}\n",
        {{"dir/./p", "listeners=SASL_PLAINTEXT://:2"}}))["k"]["environment"];
  };
  EXPECT_EQ(scalar_at(with(""), "KAFKA_CLIENT_PASSWORDS"), "bitnami");
  const Yaml early = with("KAFKA_CLIENT_USER: a, KAFKA_CLIENT_PASSWORD: b");
  EXPECT_EQ(scalar_at(early, "KAFKA_CLIENT_USERS") + scalar_at(early, "KAFKA_CLIENT_PASSWORDS"),
            "ab");
  const Yaml mounted = with("KAFKA_CFG_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'true'",
                            "volumes: ['./p:/bitnami/kafka/config/server.properties'], ");
  EXPECT_THAT(names_in(mounted), testing::ElementsAre("KAFKA_LISTENERS", "MOLDAU_DATA_DIR"));
  for (const Yaml& each :
       {with("", "env_file: gone.env, "), with("KAFKA_CLIENT_USERS: a", "env_file: gone.env, "),
        with("KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG: 'org.apache.kafka."
             "common.security.plain.PlainLoginModule required user_a=\"b\";'")})
    EXPECT_EQ(scalar_at(each, "KAFKA_CLIENT_PASSWORDS"), "");
}

// Goal: the controller gets the users that it must create. Method: only the broker lists them.
TEST(ImportCompose, ControllersGetBitnamisUsers) {
  const std::string start =
      ": {image: bitnami/kafka, environment: {KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: '1@c:2', "
      "KAFKA_CFG_CONTROLLER_LISTENER_NAMES: C, KAFKA_CFG_PROCESS_ROLES: ";
  const Yaml all = services_of(from_compose(
      "  c" + start + "controller, KAFKA_CFG_NODE_ID: 1, KAFKA_CFG_LISTENERS: 'C://:2', " +
      "KAFKA_CFG_SASL_ENABLED_MECHANISMS: PLAIN}}\n  b" + start +
      "broker, KAFKA_CFG_NODE_ID: 2, KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://:1', "
      "KAFKA_CLIENT_USERS: a, KAFKA_CLIENT_PASSWORDS: b}}\n"));
  EXPECT_EQ(scalar_at(all, "c/environment/KAFKA_CLIENT_PASSWORDS"), "b");
  EXPECT_EQ(scalar_at(all, "c/environment/KAFKA_CFG_SASL_ENABLED_MECHANISMS"), "");
}

}  // namespace
}  // namespace cli
