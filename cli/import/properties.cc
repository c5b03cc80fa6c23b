// Converts server.properties to the YAML file of a node.
#include "common/config/load/properties.h"

#include <algorithm>

#include "cli/import/node_settings.h"
#include "common/cli/failure.h"
#include "common/config/def.h"
#include "common/config/load/text_file.h"

namespace cli {
namespace {

constexpr std::size_t kPropertiesMax = 5000;  // Kafka has about 400 keys.

// The properties of a file. Each keeps its line, so that messages can name it.
class PropertyLines {
 public:
  explicit PropertyLines(const ImportFile& file) : name_(file.name) {
    const auto read = config::read_properties(config::decoded_text(file.text));
    if (!read) throw Failure(name_ + ": " + read.error());
    if (read->size() > kPropertiesMax)
      throw Failure(name_ + " has more than " + std::to_string(kPropertiesMax) + " properties");
    if (read->empty()) throw Failure(name_ + " has no properties");
    all_ = *read;
    for (const config::Property& each : all_) {
      if (each.key.empty()) throw Failure(origin_of(each) + ": [sections] are not supported");
    }
  }

  KafkaSettings settings() const {
    KafkaSettings found;
    for (const config::Property& each : all_) found[each.key] = each.value;
    return found;
  }

  void change(const std::string& key, const std::optional<std::string>& value) {
    const std::size_t line = all_.empty() ? 1 : all_.back().line + 1;
    std::erase_if(all_, [&](const config::Property& each) { return each.key == key; });
    if (value) all_.push_back({"", key, *value, line});
  }

  config::Loaded load(config::Program program) const {
    std::string text;
    for (std::size_t line = 1; const config::Property& each : all_) {
      text.append(each.line - line, '\n').append(each.key).append("=");
      line = each.line;
      for (const char c : each.value)
        text += c == '\\' ? "\\\\" : c == '\n' ? "\\n" : c == '\r' ? "\\r" : std::string(1, c);
    }
    return config::read_settings({.file_name = name_, .file_text = text, .program = program});
  }

  // Returns the property that an error of load() is about.
  const config::Property* subject_of(const std::string& error) const {
    const auto at = std::ranges::find_if(all_, [&](const config::Property& each) {
      return error.starts_with(origin_of(each) + ": ");
    });
    return at == all_.end() ? nullptr : &*at;
  }

 private:
  std::string origin_of(const config::Property& property) const {
    return name_ + ":" + std::to_string(property.line);
  }

  std::string name_;
  std::vector<config::Property> all_;
};

config::Program program_for(const KafkaSettings& settings) {
  const std::string roles = setting_in(settings, "process.roles");
  const std::string voters = setting_in(settings, "controller.quorum.voters");
  const std::string servers = setting_in(settings, "controller.quorum.bootstrap.servers");
  if (roles.empty()) return voters.empty() ? config::Program::kBoth : config::Program::kBroker;
  if (!roles.contains("broker")) return config::Program::kController;
  const bool is_alone = roles.contains("controller") && !(voters + servers).contains(',');
  return is_alone ? config::Program::kBoth : config::Program::kBroker;
}

void prepare_member(config::Program program, PropertyLines& lines, const Report& report) {
  const KafkaSettings settings = lines.settings();
  const std::string voters = setting_in(settings, "controller.quorum.voters");
  const std::string servers = setting_in(settings, "controller.quorum.bootstrap.servers");
  const bool is_broker = program == config::Program::kBroker;
  if (is_broker && voters.empty() && config::parse_host_port(servers)) {
    lines.change("controller.quorum.voters", "1@" + servers);
    report.note("controller.quorum.voters assumes that " + servers +
                " is the only controller, and that its node.id is 1");
  }
  const std::string quorum = voters + servers;
  if (!is_broker && (quorum.contains("localhost:") || quorum.contains("127.0.0.1:")) &&
      !settings.contains("moldau.http.listen"))
    lines.change("moldau.http.listen", "127.0.0.1:9645");  // A broker on this host uses 9644.
  if (needs_node_certificates(settings) && !settings.contains("moldau.node.tls.location")) {
    lines.change("moldau.node.tls.location", "/etc/moldau/tls");
    report.problem(
        "the nodes authenticate each other, for which Moldau needs certificates: create "
        "moldau.node.tls.location with `moldau cert issue`");
  }
  if (!setting_in(settings, "process.roles").contains(','))
    report.note(is_broker ? "run moldau-broker with the result"
                          : "run moldau-controller with the result");
}

}  // namespace

Yaml import_properties(const ImportFile& file, Imported& out) {
  const Report report(out, "");
  PropertyLines lines(file);
  for (const auto& [key, value] : changes_for(lines.settings(), report)) lines.change(key, value);
  const config::Program program = program_for(lines.settings());
  if (program != config::Program::kBoth) prepare_member(program, lines, report);
  const KafkaSettings settings = lines.settings();
  const config::Loaded loaded = lines.load(program);
  if (loaded.values.empty() && !loaded.errors.empty()) throw Failure(loaded.errors.front());
  for (const std::string& each : loaded.notes) report.note(each);

  KafkaSettings result;
  for (const auto& [key, given] : loaded.values) result[key] = given.value;
  // Kafka listens on all addresses, and `moldau dev` only on loopback.
  if (program == config::Program::kBoth) result.try_emplace("listeners", "PLAINTEXT://:9092");
  // Each of the two programs derives its own values from these.
  if (program == config::Program::kBroker && setting_in(settings, "process.roles").contains(',')) {
    for (const char* key : {"process.roles", "controller.quorum.voters"}) {
      if (settings.contains(key)) result[key] = settings.at(key);
    }
  }
  for (const std::string& each : loaded.errors) {
    const config::Property* about = lines.subject_of(each);
    if (about == nullptr || is_essential(about->key)) {
      if (about != nullptr) result[about->key] = about->value;
      report.problem(each);
    } else {
      report.note("skipped: " + each);
    }
  }
  if (const auto error = start_error(loaded.values, program); error && out.problems.empty())
    report.problem(*error);
  if (program != config::Program::kController) note_missing_access(loaded.values, report);
  if (settings.contains("zookeeper.connect"))
    report.note("the result is a single node for `moldau dev`; a cluster needs controllers");
  Yaml yaml = empty_map();
  for (const auto& [key, value] : result) yaml[key] = value;
  return yaml;
}

}  // namespace cli
