// Settings as people have them: files, variables and units.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/config/load/yaml_config.h"

namespace config {
namespace {

using testing::HasSubstr;
using namespace std::string_literals;

std::string all_of(const LoadInput& input) {
  const Loaded all = read_settings(input);
  std::string text;
  for (const auto& [key, each] : all.values) text += key + "=" + each.value + "\n";
  for (const std::string& each : all.notes) text += "note " + each + "\n";
  for (const std::string& each : all.errors) text += "error " + each + "\n";
  return text;
}
std::string of_text(const std::string& text, Program program = Program::kBroker) {
  return all_of({.file_name = "f", .file_text = text, .program = program});
}
std::string of_variable(const std::string& name, const std::string& value) {
  return all_of({.environment = {{name, value}}});
}

// Goal: how a file was saved does not matter. Method: both syntaxes in each encoding and line end.
TEST(Forms, FilesAsTheyAreSaved) {
  for (const char* sign : {"=", " = ", ": "}) {
    for (const char* end : {"\n", "\r\n", "\r"}) {
      const std::string text = "# a remark"s + end + "node.id" + sign + "3" + end;
      std::string little = "\xFF\xFE", big = "\xFE\xFF";
      for (const char c : text) {
        little += {c, '\0'};
        big += {'\0', c};
      }
      for (const std::string& each : {text, "\xEF\xBB\xBF" + text, little, big})
        EXPECT_EQ(of_text(each), "node.id=3\n");
    }
  }
  EXPECT_EQ(of_text("broker.rack=Z\\u00fc\\\n  rich"), "broker.rack=Zürich\n");
}

// Goal: a comment ends at a CR, also among other line ends, and errors count those lines.
TEST(Forms, CarriageReturnsEndLines) {
  for (const char* text : {"# a comment\rnode.id: 3\n", "# a comment\rnode.id=3\n",
                           "---\r# a\r\n# b\rnode.id: 3 # c\r"})
    EXPECT_EQ(of_text(text), "node.id=3\n");
  EXPECT_THAT(of_text("# a comment\rnode.id: x\r"), testing::StartsWith("error f:2:"));
}

// Goal: a key's second name works in every place where the first does. Method: each place.
TEST(Forms, Aliases) {
  const std::string timeout = "moldau.login.timeout.ms=5000\n";
  for (const char* text :
       {"moldau.authentication.timeout.ms=5s", "moldau: {authentication: {timeout.ms: 5000}}"})
    EXPECT_EQ(of_text(text), timeout);
  for (const char* name :
       {"MOLDAU__AUTHENTICATION__TIMEOUT__MS", "MOLDAU_AUTHENTICATION_TIMEOUT_MS"})
    EXPECT_EQ(of_variable(name, "5000"), timeout) << name;
  EXPECT_EQ(all_of({.sets = {"moldau.authentication.pending.max=7"}}),
            "moldau.login.pending.max=7\n");
  EXPECT_THAT(of_text("moldau.login.timeout.ms: 1\nmoldau.authentication.timeout.ms: 2"),
              HasSubstr("is already set at f:1"));
}

// Goal: no part of a file is dropped in silence. Method: each way to lose one.
TEST(Forms, NothingIsSilent) {
  for (const auto& [text, said] : std::map<std::string, std::string>{
           {"node.id: 1\n---\nnode.id: 2\n", "error f:3:1: a second document"},
           {"broker.rack: \"a\nnode.id: 2\n", "a quote is not closed"},
           {"log:\n\tdirs: /a\n", "error f:2: this line begins with a tab"},
           {"broker.rack=Z\xFCrich", "error f:1: broker.rack is not UTF-8"},
           {"node.id=1\nnode.id=2", "note f:1: node.id is set again in line 2"},
           {"node.id=1\nbroker.id=2", "error f:2: broker.id differs from node.id"},
           {"num.io.threads=16", "note f:1: num.io.threads is not needed"},
           {"create.topics=a:1:1", "error f:1: create.topics configures a feature"},
           {"process.roles=controller", "error f:1: process.roles must include broker"},
           {"# a table\n, a: b", "error f:2:1: unexpected character"},
           {"broker.id=first", "error f:1: Invalid value first"},
           {"services: {}", "moldau config import"}})
    EXPECT_THAT(of_text(text), HasSubstr(said));
}

// Goal: a unit is turned into the key's own, and never rounded. Method: examples.
TEST(Forms, Units) {
  EXPECT_EQ(of_text("log.retention.ms: 7d"), "log.retention.ms=604800000\n");
  EXPECT_EQ(of_text("log.retention.hours: 1.5d"), "log.retention.hours=36\n");
  EXPECT_EQ(of_text("log.segment.bytes: 10MB"), "log.segment.bytes=10000000\n");
  EXPECT_EQ(of_text("log.segment.bytes: 1 GiB"), "log.segment.bytes=1073741824\n");
  for (const char* wrong : {"log.retention.hours: 30m", "log.retention.ms: 1MB", "node.id: 1d"})
    EXPECT_THAT(of_text(wrong), testing::StartsWith("error"));
}

// Goal: every spelling of a variable counts, and those of others stop no node. Method: each.
TEST(Forms, Variables) {
  for (const char* name : {"KAFKA_NODE_ID", "KAFKA_CFG_NODE_ID", "KAFKA_BROKER_ID",
                           "MOLDAU_NODE_ID", "MOLDAU_NODE__ID"})
    EXPECT_THAT(of_variable(name, "4"), testing::StartsWith("node.id=4\n"));
  for (const char* name : {"MOLDAU_DATA_DIR", "MOLDAU__DATA__DIR", "MOLDAU_MOLDAU__DATA__DIR"})
    EXPECT_EQ(of_variable(name, "/d"), "moldau.data.dir=/d\n");
  for (const char* name :
       {"KAFKA_HEAP_OPTS", "KAFKA_PORT", "KAFKA_SERVICE_HOST", "MOLDAU_NUM_PARTITION"})
    EXPECT_THAT(of_variable(name, "x"), testing::StartsWith("note "s + name));
  for (const char* name : {"MOLDAU_BROKERS", "MOLDAU_PROFILE", "MOLDAU_DATA", "CLUSTER_ID"})
    EXPECT_EQ(of_variable(name, "x"), "");
}

// Goal: KAFKA_* wins over properties, as in images, but changes no node that has its YAML.
// Method: both files.
TEST(Forms, WhoWins) {
  LoadInput input{
      .file_name = "f", .file_text = "node.id=1", .environment = {{"KAFKA_NODE_ID", "2"}}};
  EXPECT_THAT(all_of(input), HasSubstr("node.id=2\n"));
  input.file_text = "node.id: 1";
  EXPECT_THAT(all_of(input), HasSubstr("node.id=1\nnote KAFKA_NODE_ID: ignored"));
}

// Goal: both programs agree on one file of Kafka's. Method: a node 0 with both roles.
TEST(Forms, BothRoles) {
  const std::string text =
      "process.roles=broker,controller\nnode.id=0\ncontroller.quorum.voters=0@a:3,1@b:3\n"
      "controller.listener.names=C\nlisteners=PLAINTEXT://:2,C://:3\nlog.dirs=/v\n";
  for (const char* line :
       {"voters=1@a:3,2@b:3\n", "node.id=0\n", "listeners=PLAINTEXT://:2\n", "log.dirs=/v\n"})
    EXPECT_THAT(of_text(text), HasSubstr(line));
  for (const char* line :
       {"voters=1@a:3,2@b:3\n", "node.id=1\n", "grpc.listen=0.0.0.0:3\n", "data.dir=/v/.moldau\n"})
    EXPECT_THAT(of_text(text, Program::kController), HasSubstr(line));
  EXPECT_THAT(of_text(text, Program::kBoth),
              HasSubstr("error f:3: these settings describe one node of a cluster"));
}

}  // namespace
}  // namespace config
