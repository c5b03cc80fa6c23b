#include "cli/import/compose_service.h"

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "common/cli/failure.h"
#include "common/config/load/text_file.h"
#include "common/config/load/variables.h"

namespace cli {
namespace {

constexpr std::string_view kNameCharacters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
constexpr int kDefaultsNestedMax = 8;
constexpr std::size_t kVariablesMax = 5000;  // This limits one service. Kafka has about 400 keys.
// This value is valid as a host, a port, a number and a password.
constexpr const char* kGuess = "1";

KafkaSettings env_file_lines(const std::string& bytes) {
  KafkaSettings found;
  const std::string text = config::with_line_feeds(config::decoded_text(bytes));
  for (std::string_view line : base::split(text, '\n')) {
    line = base::trim(line);
    if (line.starts_with("export ")) line.remove_prefix(7);
    const std::size_t equals = line.find('=');
    if (line.starts_with('#') || equals == std::string_view::npos) continue;
    std::string_view value = base::trim(line.substr(equals + 1));
    const bool is_quoted = value.starts_with('"') || value.starts_with('\'');
    value = is_quoted ? value.substr(1, value.rfind(value.front()) - 1)
                      : base::trim(value.substr(0, value.find(" #")));
    found[std::string(base::trim(line.substr(0, equals)))] = value;
  }
  return found;
}

// Returns where the reference at the start of `text` closes, or the size of `text` if it does not.
std::size_t closing_brace(std::string_view text) {
  int depth = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '{') ++depth;
    if (text[at] == '}' && --depth == 0) return at;
  }
  return text.size();
}

void interpolate(std::string_view text, const KafkaSettings& known, int depth,
                 ComposeService::Variable& to) {
  while (!text.empty()) {
    if (text.front() != '$' || text.starts_with("$$")) {
      to.value += text.front();
      text.remove_prefix(text.starts_with("$$") ? 2 : 1);
      continue;
    }
    text.remove_prefix(1);
    const bool has_braces = text.starts_with('{');
    const std::size_t end = has_braces
                                ? closing_brace(text)
                                : std::min(text.find_first_not_of(kNameCharacters), text.size());
    const std::string_view inside = has_braces ? text.substr(1, end - 1) : text.substr(0, end);
    text.remove_prefix(std::min(text.size(), has_braces ? end + 1 : end));
    const std::string name(inside.substr(0, inside.find_first_not_of(kNameCharacters)));
    const std::string_view rest = inside.substr(name.size());
    if (name.empty()) {
      to.value += '$';
    } else if (!setting_in(known, name).empty()) {
      to.value += known.at(name);
    } else if ((rest.starts_with(":-") || rest.starts_with('-')) && depth < kDefaultsNestedMax) {
      interpolate(rest.substr(rest.find('-') + 1), known, depth + 1, to);
    } else {
      to.value += kGuess;
      to.is_unknown = true;
    }
  }
}

std::string variable_for(const std::string& key) {
  std::string name = "KAFKA_";
  for (const char c : key) {
    if (c == '.' || c == '_' || c == '-') {
      name.append(std::string_view("._-").find(c) + 1, '_');
    } else {
      name += c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    }
  }
  return name;
}

void require_room(const ComposeService& service) {
  if (service.variables().size() >= kVariablesMax)
    throw Failure(service.name() + " has more than " + std::to_string(kVariablesMax) +
                  " variables");
}

bool is_host_path(const std::string& source) {
  return source.starts_with('.') || source.starts_with('/');
}

// Returns the targets and their sources, from the short and the long syntax.
std::vector<std::pair<std::string, std::string>> mounts_in(const Yaml& file,
                                                           const ComposeService& service) {
  std::vector<std::pair<std::string, std::string>> mounts;
  for (const Yaml& each : yaml_at(service.yaml(), "volumes")) {
    const std::string text =
        each.IsMap() ? scalar_at(each, "source") + ":" + scalar_at(each, "target") : each.Scalar();
    const std::string filled = service.interpolated(text).value;
    const auto parts = base::split(filled, ':');
    if (parts.size() >= 2) mounts.emplace_back(parts[1], parts[0]);
  }
  for (const std::string kind : {"secrets", "configs"}) {
    for (const Yaml& each : yaml_at(service.yaml(), kind)) {
      const std::string source = each.IsMap() ? scalar_at(each, "source") : each.Scalar();
      std::string target = scalar_at(each, "target").empty() ? source : scalar_at(each, "target");
      if (!target.starts_with('/')) target.insert(0, kind == "secrets" ? "/run/secrets/" : "/");
      const std::string path = scalar_at(yaml_at(yaml_at(file, kind), source), "file");
      mounts.emplace_back(target, path.empty() || is_host_path(path) ? path : "./" + path);
    }
  }
  return mounts;
}

}  // namespace

ComposeService::ComposeService(const Yaml& file, std::string name, const ReadHostFile& read)
    : file_(file),
      name_(std::move(name)),
      read_(&read),
      defaults_(env_file_lines(read(".env").value_or(""))) {
  const Yaml env_files = yaml_at(yaml(), "env_file");
  if (env_files.IsScalar()) read_env_file(env_files.Scalar(), true);
  for (const Yaml& each : env_files)
    read_env_file(each.IsMap() ? scalar_at(each, "path") : each.Scalar(),
                  scalar_at(each, "required") != "false");
  const Yaml all = yaml_at(yaml(), "environment");
  for (const auto& each : all) {
    std::string line = all.IsMap() ? each.first.Scalar() : each.Scalar();
    if (all.IsMap() && !each.second.IsNull()) line += "=" + each.second.Scalar();
    const std::size_t equals = line.find('=');
    const bool is_passed = equals == std::string::npos;
    set_variable(line.substr(0, equals), is_passed ? "${" + line + "}" : line.substr(equals + 1));
    if (is_passed) std::ranges::find(variables_, line, &Variable::name)->is_passed = true;
  }
  for (Variable& each : variables_) each.is_added = false;
}

void ComposeService::read_env_file(const std::string& path, bool is_required) {
  const auto text = (*read_)(interpolated(path).value);
  if (!text && is_required) unread_env_files_.push_back(path);
  for (const auto& [name, value] : env_file_lines(text.value_or(""))) {
    std::erase_if(variables_, [&](const Variable& each) { return each.name == name; });
    require_room(*this);
    Variable& added = variables_.emplace_back(interpolated(value));
    added.name = name;
    added.is_in_file = true;
  }
}

ComposeService::Variable ComposeService::interpolated(const std::string& text) const {
  Variable filled{.text = text};
  interpolate(text, defaults_, 0, filled);
  return filled;
}

std::string ComposeService::image() const {
  const std::string full = interpolated(scalar_at(yaml(), "image")).value;
  const auto parts = base::split(std::string_view(full).substr(0, full.find('@')), '/');
  const std::string name(parts.back().substr(0, parts.back().find(':')));
  return parts.size() == 1 ? name : std::string(parts[parts.size() - 2]) + "/" + name;
}

bool ComposeService::has_host_name(const std::string& host) const {
  if (host.empty()) return false;
  if (host == name_ || host == scalar_at(yaml(), "hostname") ||
      host == scalar_at(yaml(), "container_name"))
    return true;
  const Yaml networks = yaml_at(yaml(), "networks");
  return networks.IsMap() && std::any_of(networks.begin(), networks.end(), [&](const auto& each) {
           return scalar_at(each.second, "ipv4_address") == host ||
                  std::ranges::count(names_in(yaml_at(each.second, "aliases")), host) > 0;
         });
}

const ComposeService::Variable* ComposeService::variable(const std::string& name) const {
  const auto at = std::ranges::find(variables_, name, &Variable::name);
  return at == variables_.end() ? nullptr : &*at;
}

void ComposeService::set_variable(const std::string& name, const std::string& text) {
  require_room(*this);
  Variable fresh = interpolated(text);
  fresh.name = name;
  fresh.is_listed = true;
  fresh.is_added = true;
  const auto at = std::ranges::find(variables_, name, &Variable::name);
  if (at == variables_.end()) return variables_.push_back(std::move(fresh));
  fresh.is_in_file = at->is_in_file;
  *at = std::move(fresh);
}

void ComposeService::erase_variable(const std::string& name) {
  const auto at = std::ranges::find(variables_, name, &Variable::name);
  if (at == variables_.end()) return;
  if (at->is_in_file) return set_variable(name, "");  // A node ignores an empty variable.
  variables_.erase(at);
}

Yaml ComposeService::environment() const {
  Yaml out = empty_map();
  for (const Variable& each : variables_) {
    if (!each.is_listed) continue;
    // YAML cannot mistake a path or an address for a number or a boolean.
    const bool is_plain = each.is_added && each.text.contains('/');
    const Yaml text = is_plain ? Yaml(each.text) : quoted_text(each.text);
    out[each.name] = each.is_passed ? Yaml(YAML::NodeType::Null) : text;
  }
  return out;
}

KafkaSettings ComposeService::settings() const {
  KafkaSettings found = setting_texts();
  for (auto& [key, text] : found) text = interpolated(text).value;
  return found;
}

KafkaSettings ComposeService::setting_texts() const {
  KafkaSettings found;
  for (const Variable& each : variables_) {
    if (const auto key = config::key_of_kafka_variable(each.name)) found[*key] = each.text;
  }
  return found;
}

void ComposeService::set(const std::string& key, const std::optional<std::string>& text) {
  std::vector<std::string> names;
  for (const Variable& each : variables_) {
    if (config::key_of_kafka_variable(each.name) == key) names.push_back(each.name);
  }
  if (names.empty()) names.push_back(variable_for(key));
  for (const std::string& each : names) {
    if (text) {
      set_variable(each, *text);
    } else {
      erase_variable(each);
    }
  }
}

std::optional<ComposeService::Mount> ComposeService::mount_of(const std::string& path) const {
  std::optional<Mount> best;
  for (auto [target, source] : mounts_in(file_, *this)) {
    while (target.ends_with('/')) target.pop_back();
    if (path != target && !path.starts_with(target + "/")) continue;
    if (best && best->target.size() > target.size()) continue;
    best = Mount{target, is_host_path(source) ? source + path.substr(target.size()) : ""};
  }
  return best;
}

std::optional<std::string> ComposeService::mounted_text(const std::string& path) const {
  const auto mount = mount_of(path);
  if (!mount || mount->host_path.empty()) return std::nullopt;
  const auto text = (*read_)(mount->host_path);
  return text ? std::optional(*text) : std::nullopt;
}

std::string compose_literal(const std::string& value) {
  std::string text;
  for (const char c : value) text.append(c == '$' ? 2 : 1, c);
  return text;
}

std::vector<std::string> names_in(const Yaml& node) {
  if (node.IsScalar()) return {node.Scalar()};
  std::vector<std::string> names;
  for (const auto& each : node) names.push_back(node.IsMap() ? each.first.Scalar() : each.Scalar());
  return names;
}

}  // namespace cli
