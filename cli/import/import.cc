#include "cli/import/import.h"

#include "cli/failure.h"
#include "cli/import/forms.h"
#include "common/config/text_file.h"
#include "common/config/yaml_config.h"

namespace cli {
namespace {

// Aliases can make a small file endless.
constexpr int kNodesMax = 1'000'000;
constexpr int kNestingMax = 64;

// Without aliases and merge keys, so that parts can be changed on their own.
Yaml spelled_out(const Yaml& from, int depth, int& left) {
  if (--left < 0 || depth > kNestingMax)
    throw YAML::Exception(from.Mark(), "it is too large, or refers to itself");
  if (from.IsScalar()) return from.Tag() == "!" ? quoted_text(from.Scalar()) : Yaml(from.Scalar());
  Yaml out(from.Type());
  for (const auto& each : from) {
    if (from.IsSequence()) {
      out.push_back(spelled_out(each, depth + 1, left));
    } else {
      out[each.first.Scalar()] = spelled_out(each.second, depth + 1, left);
    }
  }
  const Yaml merged = take_out(out, "<<");
  for (const Yaml& other :
       merged.IsSequence() ? merged.as<std::vector<Yaml>>() : std::vector<Yaml>(1, merged)) {
    for (const auto& each : other) {
      if (!std::as_const(out)[each.first.Scalar()]) out[each.first.Scalar()] = each.second;
    }
  }
  return out;
}

void emit(const Yaml& node, YAML::Emitter& out) {
  if (node.IsScalar()) {
    out << (node.Tag() == "!" ? YAML::DoubleQuoted : YAML::Auto) << node.Scalar();
  } else if (node.IsMap()) {
    out << YAML::BeginMap;
    for (const auto& each : node) emit(each.second, out << each.first.Scalar());
    out << YAML::EndMap;
  } else if (node.IsSequence()) {
    out << YAML::BeginSeq;
    for (const Yaml& each : node) emit(each, out);
    out << YAML::EndSeq;
  } else {
    out << YAML::Null;
  }
}

Yaml import_properties(const ImportFile& file, Notes& notes) {
  using enum config::Program;
  std::vector<config::Loaded> tries;
  for (const auto program : {kBoth, kBroker, kController})
    tries.push_back(config::read_settings(
        {.file_name = file.name, .file_text = file.text, .program = program}));
  const auto best = std::ranges::min_element(
      tries, {}, [](const config::Loaded& each) { return each.errors.size(); });
  if (best->values.empty() && !best->errors.empty()) throw Failure(best->errors.front());
  notes = best->notes;
  for (const std::string& each : best->errors) notes.push_back("left out: " + each);
  Yaml out(YAML::NodeType::Map);
  for (const auto& [key, given] : best->values) out[key] = given.value;
  if (best == tries.begin() + 1 && tries[2].errors.size() == best->errors.size())
    out["process.roles"] = "broker,controller";
  if (const auto all = config::BrokerConfig::from(best->values); !all)
    notes.push_back("to be mended: " + all.error().message);
  return out;
}

std::vector<Yaml> converted(const std::vector<ImportFile>& files, Notes& notes) {
  std::vector<Yaml> documents;
  for (const ImportFile& file : files) {
    const std::string text = config::decoded_text(file.text);
    if (config::is_properties(file.name, text)) {
      if (files.size() > 1)
        throw usage_failure(file.name + ": properties are imported one file at a time");
      return {import_properties(file, notes)};
    }
    try {
      for (int left = kNodesMax; const Yaml& each : YAML::LoadAll(text)) {
        const Yaml document = spelled_out(each, 0, left);
        for (const Yaml& item : yaml_at(document, "items"))
          documents.push_back(item);  // as kubectl prints several
        if (document.IsMap() && !document["items"]) documents.push_back(document);
      }
    } catch (const YAML::Exception& error) {
      throw Failure(file.name + ":" + std::to_string(error.mark.line + 1) + ": " + error.msg);
    }
  }
  if (documents.size() == 1 && yaml_at(documents[0], "services").IsMap())
    return {import_compose(documents[0], notes)};
  return import_strimzi(documents, notes);
}

}  // namespace

Yaml yaml_at(const Yaml& from, const std::string& path) {
  const std::size_t slash = path.find('/');
  if (!from.IsMap()) return {};
  if (from[path]) return from[path];  // labels have slashes
  if (slash == std::string::npos || !from[path.substr(0, slash)]) return {};
  return yaml_at(from[path.substr(0, slash)], path.substr(slash + 1));
}

Yaml take_out(const Yaml& from, const std::string& path) {
  const std::size_t slash = path.rfind('/');
  const Yaml found = yaml_at(from, path);
  Yaml parent = slash == std::string::npos ? from : yaml_at(from, path.substr(0, slash));
  if (parent.IsMap()) parent.remove(path.substr(slash + 1));
  return found;
}

void put_in(Yaml into, const std::string& path, const Yaml& value) {
  if (value.IsNull()) return;
  const std::size_t slash = path.find('/');
  if (slash != std::string::npos)
    return put_in(into[path.substr(0, slash)], path.substr(slash + 1), value);
  into[path] = YAML::Clone(value);
}

Yaml quoted_text(const std::string& text) {
  Yaml out(text);
  out.SetTag("!");
  return out;
}

Imported import_files(const std::vector<ImportFile>& files) {
  Imported out;
  try {
    for (const Yaml& each : converted(files, out.notes)) {
      YAML::Emitter text;
      emit(each, text);
      out.yaml.append(out.yaml.empty() ? "" : "---\n").append(text.c_str()).append("\n");
    }
  } catch (const YAML::Exception& error) {
    throw Failure("a field is not of the type that its manual says: " + error.msg);
  }
  if (out.yaml.empty())
    throw Failure("there is nothing to import",
                  "it takes server.properties, a compose file, or Strimzi's Kafka, KafkaNodePool, "
                  "KafkaTopic and KafkaUser");
  return out;
}

}  // namespace cli
