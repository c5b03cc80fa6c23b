// A compose file, with Moldau in the services that ran Kafka.
#include <algorithm>

#include "cli/failure.h"
#include "cli/import/forms.h"
#include "common/config/variables.h"
#include "common/config/yaml_config.h"

namespace cli {
namespace {

using config::Program;

config::LoadInput variables_of(const Yaml& service) {
  config::LoadInput input;
  const Yaml all = yaml_at(service, "environment");
  for (const auto& each : all) {
    const std::string line =
        all.IsMap() ? each.first.Scalar() + "=" + each.second.Scalar() : each.Scalar();
    const std::size_t equals = line.find('=');
    input.environment.emplace_back(line.substr(0, equals), equals == std::string::npos
                                                               ? "${" + line + "}"
                                                               : line.substr(equals + 1));
  }
  return input;
}

std::string setting_of(const Yaml& service, const std::string& key) {
  for (const auto& [variable, value] : variables_of(service).environment) {
    if (config::key_of_kafka_variable(variable) == key) return value;
  }
  return "";
}

bool runs_kafka(const Yaml& service) {
  std::string image = word_at(service, "image");
  image = image.substr(image.rfind('/') + 1);
  image = image.substr(0, image.find_first_of(":@"));
  const bool is_kafkas = image == "kafka" || image == "kafka-native" || image == "cp-kafka" ||
                         image == "cp-server" || image == "confluent-local";
  // With a command of its own it is mostly one of Kafka's tools.
  const bool is_node =
      !(setting_of(service, "process.roles") + setting_of(service, "advertised.listeners")).empty();
  return is_node || (is_kafkas && !service["command"] && !service["entrypoint"]);
}

// The variables keep their names, and what compose fills into them.
Yaml kept_variables(const std::string& name, const Yaml& service, Program program, Notes& notes) {
  config::LoadInput input = variables_of(service);
  input.program = program;
  config::Loaded read = config::read_settings(input);
  read.errors.insert(read.errors.end(), read.notes.begin(), read.notes.end());
  Yaml out(YAML::NodeType::Map);
  for (const auto& [variable, value] : input.environment) {
    const std::string key = config::key_of_kafka_variable(variable).value_or("");
    const auto why = std::ranges::find_if(
        read.errors, [&](const std::string& each) { return each.starts_with(variable + ": "); });
    if (key == "log.dirs" || key == "log.dir" || key == "metadata.log.dir") {
      notes.push_back(name + ": left out: " + variable +
                      ": Moldau begins empty, in a volume of its own");
    } else if (why != read.errors.end() && key != "process.roles" && !value.contains('$')) {
      notes.push_back(name + ": left out: " + *why);
    } else {
      out[variable] = quoted_text(value);
    }
  }
  if (program == Program::kBoth && setting_of(service, "advertised.listeners").empty() &&
      setting_of(service, "listeners").empty())
    out["KAFKA_ADVERTISED_LISTENERS"] = "PLAINTEXT://localhost:9092";
  out["MOLDAU_DATA_DIR"] = "/var/lib/moldau";
  return out;
}

void put_program(const Yaml& file, const std::string& name, Yaml service, Program program) {
  service["image"] = "${MOLDAU_IMAGE:-localhost/moldau:dev}";
  service["command"] = program == Program::kBoth     ? "moldau dev"
                       : program == Program::kBroker ? "moldau-broker"
                                                     : "moldau-controller";
  service["volumes"].push_back(name + "-moldau:/var/lib/moldau");
  put_in(file, "volumes/" + name + "-moldau", Yaml(YAML::NodeType::Map));
  put_in(file, "services/" + name, service);
}

void convert_service(const Yaml& file, const std::string& name, bool is_alone, Notes& notes) {
  Yaml service = yaml_at(file, "services/" + name);
  const std::string roles = setting_of(service, "process.roles");
  if (!is_alone && roles.empty())
    throw Failure(name + " is one of several nodes without KAFKA_PROCESS_ROLES",
                  "begin with manifests/compose/three.yaml");
  const Program program = is_alone                   ? Program::kBoth
                          : roles.contains("broker") ? Program::kBroker
                                                     : Program::kController;
  for (const char* each : {"command", "entrypoint", "user", "build"}) {
    if (!take_out(service, each).IsNull())
      notes.push_back(name + ": left out: " + each + ", which was for Kafka's image");
  }
  if (!yaml_at(service, "env_file").IsNull())
    notes.push_back(name + ": env_file was not looked at");
  if (!setting_of(service, "zookeeper.connect").empty())
    notes.push_back(name + ": ZooKeeper is no longer needed");
  if (!take_out(service, "healthcheck/test").IsNull()) {
    const std::string listeners = setting_of(service, "advertised.listeners");
    const std::string first = listeners.substr(0, listeners.find(','));
    const std::string address =
        first.empty() ? "localhost:9092" : first.substr(first.rfind('/') + 1);
    service["healthcheck"]["test"] = std::vector<std::string>{
        "CMD",  "moldau", "topic",
        "list", "-b",     (address.starts_with(':') ? "localhost" : "") + address};
    if (program == Program::kController) service.remove("healthcheck");
    notes.push_back(name +
                    ": the test of healthcheck is replaced, or left out: the image has no shell");
  }
  service["environment"] = kept_variables(name, service, program, notes);
  if (program == Program::kBroker && roles.contains("controller")) {
    Yaml beside(YAML::NodeType::Map);
    for (const char* each : {"environment", "env_file", "restart"})
      put_in(beside, each, yaml_at(service, each));
    beside["network_mode"] = "service:" + name;
    put_program(file, name + "-controller", beside, Program::kController);
  }
  put_program(file, name, service, program);
}

}  // namespace

Yaml import_compose(const Yaml& file, Notes& notes) {
  std::vector<std::string> nodes;
  for (const auto& each : file["services"]) {
    if (runs_kafka(each.second)) nodes.push_back(each.first.Scalar());
  }
  if (nodes.empty()) throw Failure("no service of this compose file runs Kafka");
  for (const std::string& each : nodes) convert_service(file, each, nodes.size() == 1, notes);
  return file;
}

}  // namespace cli
