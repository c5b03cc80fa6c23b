#include "common/config/load/yaml_config.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <map>
#include <sstream>

#include "common/base/text.h"
#include "common/config/load/aliases.h"
#include "common/config/load/from_kafka.h"
#include "common/config/load/image_variables.h"
#include "common/config/load/properties.h"
#include "common/config/load/text_file.h"
#include "common/config/load/units.h"
#include "common/config/load/variables.h"
#include "common/config/load/yaml_check.h"

namespace config {
namespace {

constexpr int kDepthMax = 16;
constexpr std::size_t kKeysMax = 10'000;
constexpr std::string_view kPrefix = "MOLDAU_";

// Holds one value as it was written, before validation.
struct Written {
  std::string key;
  std::string value;
  std::string origin;
};

using Environment = std::vector<std::pair<std::string, std::string>>;

class Loader {
 public:
  void add_yaml(const std::string& file_name, const std::string& text);
  void add_properties(const std::string& file_name, const std::string& text);
  void add_kafka_variables(const Environment& environment);
  void add_own_variables(const Environment& environment);
  void add_sets(const std::vector<std::string>& sets);
  Loaded finish(const LoadInput& input) &&;

 private:
  void fail(const std::string& origin, std::string_view why) {
    out_.errors.push_back(origin + ": " + std::string(why));
  }
  void note(const std::string& origin, std::string_view what) {
    out_.notes.push_back(origin + ": " + std::string(what));
  }
  std::string at(const YAML::Mark& mark) const {
    return file_name_ + ":" + std::to_string(mark.line + 1) + ":" + std::to_string(mark.column + 1);
  }
  void walk(const YAML::Node& node, const std::string& prefix, int depth);
  void take_leaf(const std::string& key, const YAML::Node& value, const std::string& origin);
  void take_sequence(const std::string& key, const YAML::Node& value, const std::string& origin);
  // Validates one value, which then replaces the values of layers with lower precedence.
  void take(Written written);

  std::string file_name_;
  std::map<std::string, std::string> file_keys_;  // maps keys to positions, to find duplicates
  std::string last_key_at_;
  bool has_kafkas_directories_ = false;
  Loaded out_;
};

// Throws when a document begins where the previous one did.
class ProgressCheck : public YAML::EventHandler {
 public:
  void OnDocumentStart(const YAML::Mark& mark) override {
    if (std::exchange(last_, mark.pos) == mark.pos)
      throw YAML::ParserException(mark, "unexpected character");
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnScalar(const YAML::Mark&, const std::string&, YAML::anchor_t,
                const std::string&) override {}
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                       YAML::EmitterStyle::value) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                  YAML::EmitterStyle::value) override {}
  void OnMapEnd() override {}

 private:
  int last_ = -1;
};

// yaml-cpp lets a quote run to the end of the text, but not over the end of a document.
bool ends_within_quotes(const std::string& text) {
  try {
    require_finite_yaml(text + "\n...\n");
    return false;
  } catch (const YAML::Exception& error) {
    return error.msg == YAML::ErrorMsg::DOC_IN_SCALAR;
  }
}

void Loader::add_yaml(const std::string& file_name, const std::string& text) {
  last_key_at_ = file_name_ = file_name;
  const std::size_t errors = out_.errors.size();
  try {
    require_finite_yaml(text);
    bool is_first = true;
    for (const YAML::Node& root : YAML::LoadAll(text)) {
      if (root.IsNull()) continue;
      if (!std::exchange(is_first, false))
        return fail(at(root.Mark()),
                    "a second document begins here, but the file may contain only one");
      if (!root.IsMap())
        return fail(at(root.Mark()), "the file must be a mapping of keys to values");
      if (root["services"] || root["apiVersion"])
        return fail(file_name,
                    "this is a Compose file or a Kubernetes manifest; convert it with `moldau "
                    "config import`");
      walk(root, "", 0);
    }
    if (ends_within_quotes(text)) fail(last_key_at_, "a quote is not closed");
  } catch (const YAML::Exception& error) {  // yaml-cpp reports errors only by throwing.
    fail(at(error.mark), error.msg + (ends_within_quotes(text) ? ": a quote is not closed" : ""));
  }
  if (const std::size_t tab = text.find("\n\t");
      tab != std::string::npos && out_.errors.size() > errors)
    fail(file_name + ":" + std::to_string(std::ranges::count(text.substr(0, tab), '\n') + 2),
         "this line begins with a tab, but YAML must be indented with spaces");
}

void Loader::add_properties(const std::string& file_name, const std::string& text) {
  const auto all = read_properties(text);
  if (!all) return fail(file_name, all.error());
  std::map<std::string, const Property*> last;
  for (const Property& each : *all) last[each.key] = &each;
  for (const Property& each : *all) {
    const std::string origin = file_name + ":" + std::to_string(each.line);
    if (each.key.empty()) return fail(origin, "[sections] are not supported");
    if (last[each.key] == &each) {
      take({each.key, each.value, origin});
    } else {
      note(origin, each.key + " is set again in line " + std::to_string(last[each.key]->line) +
                       ", and that value is used");
    }
  }
  has_kafkas_directories_ = true;
}

void Loader::walk(const YAML::Node& node, const std::string& prefix, int depth) {
  if (depth > kDepthMax) return fail(at(node.Mark()), "keys are nested too deeply");
  for (const auto& pair : node) {
    const std::string origin = last_key_at_ = at(pair.first.Mark());
    if (!pair.first.IsScalar()) {
      fail(origin, "a key must be a string");
      continue;
    }
    const std::string key = registered_name(prefix + pair.first.Scalar());
    if (pair.second.IsMap() && pair.second.size() > 0) {
      walk(pair.second, key + ".", depth + 1);
      continue;
    }
    if (file_keys_.size() >= kKeysMax) return fail(origin, "there are too many keys");
    const auto [known, fresh] = file_keys_.emplace(key, origin);
    if (!fresh) {
      fail(origin, key + " is already set at " + known->second);
      continue;
    }
    take_leaf(key, pair.second, origin);
  }
}

void Loader::take_leaf(const std::string& key, const YAML::Node& value, const std::string& origin) {
  if (value.IsScalar()) return take({key, value.Scalar(), origin});
  if (value.IsSequence()) return take_sequence(key, value, origin);
  fail(origin, key + " has no value");
}

void Loader::take_sequence(const std::string& key, const YAML::Node& value,
                           const std::string& origin) {
  std::string joined;
  for (const YAML::Node& element : value) {
    if (!element.IsScalar())
      return fail(at(element.Mark()), "the elements of " + key + " must be scalar values");
    if (element.Scalar().find(',') != std::string::npos)
      return fail(at(element.Mark()), "an element of " + key + " contains a comma");
    joined += (joined.empty() ? "" : ",") + element.Scalar();
  }
  const Def* def = find(Resource::kBroker, key);
  if (def != nullptr && def->type != Type::kList) return fail(origin, key + " is not a list");
  take({key, std::move(joined), origin});
}

// For other keys, an empty variable is mostly one that Compose or a script did not fill in. It must
// not replace a default or the value of a file.
bool has_meaning_when_empty(std::string_view key) {
  return key.ends_with("ssl.endpoint.identification.algorithm");
}

// A drill or a clone that ignored a misspelling of this key would take the prefix of production.
bool resembles_read_only_key(std::string_view key) {
  return did_you_mean(Resource::kBroker, key) == "moldau.s3.restore.read.only";
}

// Clients and scripts use such variables too. So a YAML file overrides them, and an unknown one is
// not an error.
void Loader::add_kafka_variables(const Environment& environment) {
  std::string taken;
  for (const auto& [variable, value] : environment) {
    const auto key = key_of_kafka_variable(variable).transform(registered_name);
    if (!key || is_image_variable(variable, value)) continue;
    if (find(Resource::kBroker, *key) == nullptr &&
        classify_foreign_key(*key, value) == Foreign::kUnknown && !resembles_read_only_key(*key)) {
      const auto near = did_you_mean(Resource::kBroker, *key);
      out_.ignore(variable, "ignored, because it is not a broker or controller setting" +
                                (near ? "; did you mean " + std::string(*near) + "?" : ""));
    } else if (value.empty() && !has_meaning_when_empty(*key)) {
      out_.ignore(variable, "ignored, because it is empty");
    } else if (file_keys_.contains(*key)) {
      out_.ignore(variable, "ignored, because the key is set at " + file_keys_[*key]);
    } else {
      take({*key, value, variable});
      if (out_.values.contains(*key)) taken += " " + variable;
      has_kafkas_directories_ = has_kafkas_directories_ || *key == "log.dirs" || *key == "log.dir";
    }
  }
  if (taken.empty()) return;
  for (const auto& [variable, value] : environment) {
    if (variable != "CLUSTER_ID" || out_.values.contains("moldau.cluster.id")) continue;
    take({"moldau.cluster.id", value, variable});
    taken += " " + variable;
  }
  note("settings taken from the environment", taken.substr(1));
}

void Loader::add_own_variables(const Environment& environment) {
  for (const auto& [variable, value] : environment) {
    const auto key = key_of_own_variable(variable).transform(registered_name);
    if (!key) continue;
    // A name with single underscores may belong to another program.
    const bool is_doubtful = !variable.contains("__") && key->contains('.') &&
                             find(Resource::kBroker, *key) == nullptr &&
                             !resembles_read_only_key(*key);
    if (const auto near = is_doubtful ? did_you_mean(Resource::kBroker, *key) : std::nullopt) {
      note(variable, "ignored; did you mean " + std::string(*near) + "?");
    } else {
      take({*key, value, variable});
    }
  }
}

void Loader::add_sets(const std::vector<std::string>& sets) {
  for (const std::string& set : sets) {
    const std::size_t equals = set.find('=');
    if (equals == std::string::npos || equals == 0) {
      fail("--set " + set, "expected key=value");
      continue;
    }
    take({set.substr(0, equals), set.substr(equals + 1), "--set " + set.substr(0, equals)});
  }
}

void Loader::take(Written written) {
  auto& [key, value, origin] = written;
  key = registered_name(key);
  const Def* def = find(Resource::kBroker, key);
  // Paths and passwords may be any bytes, but values that are sent to clients must be UTF-8.
  if ((key == "broker.rack" || key.contains("listeners") || key == "super.users") &&
      !is_utf8(value))
    return fail(origin, key + " is not UTF-8; was it saved as Windows-1252?");
  if (needs_translation(key)) {
    out_.values[key] = {value, origin};
    return;
  }
  if (const auto other = replacement_of(key, base::trim(value))) {
    value = other->value;
    note(origin, key + " is taken as " + value + ", because " + other->reason);
  }
  const std::string needless = key + " is not needed in Moldau and is ignored";
  auto parsed = def == nullptr ? std::unexpected(Error{ErrorKind::kUnknownKey})
                               : parse_value(*def, without_unit(key, value));
  if (parsed && def->effect == Effect::kHarmless && def->default_value != *parsed)
    return out_.ignore(origin, needless);
  if (parsed) {
    out_.values[key] = {*std::move(parsed), origin};
    return;
  }
  const Foreign foreign = classify_foreign_key(key, value);
  if (foreign == Foreign::kHarmless && parsed.error().kind != ErrorKind::kInvalidValue)
    return out_.ignore(origin, needless);
  // Earlier releases ignored these keys whatever their values, so a node must still start.
  if (foreign == Foreign::kHarmless && def != nullptr &&
      (def->level >= base::kQueueLevel || key.starts_with("remote.")) && !def->default_at_any_level)
    return out_.ignore(origin, parsed.error().message + ". The default applies.");
  if (def != nullptr) return fail(origin, parsed.error().message);
  if (foreign == Foreign::kChangesBehaviour) return fail(origin, foreign_error(key, value));
  const auto near = did_you_mean(Resource::kBroker, key);
  fail(origin, "unknown key " + key + (near ? ", did you mean " + std::string(*near) + "?" : ""));
}

Loaded Loader::finish(const LoadInput& input) && {
  translate(input.program, has_kafkas_directories_, out_);
  apply_image_variables(input, out_);
  return std::move(out_);
}

}  // namespace

void require_finite_yaml(const std::string& text) {
  std::istringstream stream(text);
  YAML::Parser parser(stream);
  ProgressCheck check;
  while (parser.HandleNextDocument(check)) {
  }
}

bool is_properties(std::string_view file_name, std::string_view text) {
  if (file_name.ends_with(".properties")) return true;
  for (std::string_view line : base::split(text, '\n')) {
    line = base::trim(line);
    if (!line.empty() && !line.starts_with('#')) return line.find('=') < line.find_first_of(":#");
  }
  return false;
}

Loaded read_settings(const LoadInput& input) {
  Loader loader;
  const std::string text = with_line_feeds(decoded_text(input.file_text));
  if (is_properties(input.file_name, text)) {
    loader.add_properties(input.file_name, text);
  } else if (!input.file_name.empty()) {
    loader.add_yaml(input.file_name, text);
  }
  loader.add_kafka_variables(input.environment);
  loader.add_own_variables(input.environment);
  loader.add_sets(input.sets);
  return std::move(loader).finish(input);
}

std::expected<GivenValues, std::string> load(const LoadInput& input,
                                             std::vector<std::string>* notes) {
  Loaded all = read_settings(input);
  if (notes != nullptr) *notes = all.notes;
  if (all.errors.empty()) return std::move(all.values);
  std::string lines;
  for (const std::string& each : all.errors) lines += (lines.empty() ? "" : "\n") + each;
  return std::unexpected(lines);
}

std::string environment_name(std::string_view key) {
  std::string variable = key.starts_with("moldau.") ? "" : std::string(kPrefix);
  for (char c : key) {
    if (c == '.')
      variable += "__";
    else
      variable += c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return variable;
}

}  // namespace config
