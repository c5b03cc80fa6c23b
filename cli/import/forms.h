// The forms that can be imported, and what they share. Internal to this folder.
#pragma once

#include <yaml-cpp/yaml.h>

#include "cli/import/import.h"

namespace cli {

using Yaml = YAML::Node;
using Notes = std::vector<std::string>;

Yaml import_compose(const Yaml& file, Notes& notes);
std::vector<Yaml> import_strimzi(const std::vector<Yaml>& documents, Notes& notes);

// What stands at "a/b/c"; null when nothing does.
Yaml yaml_at(const Yaml& from, const std::string& path);
inline std::string word_at(const Yaml& from, const std::string& path) {
  return yaml_at(from, path).Scalar();
}
// The same, and it is removed: what stays in the end was left out.
Yaml take_out(const Yaml& from, const std::string& path);
// Unless `value` is null.
void put_in(Yaml into, const std::string& path, const Yaml& value);
// It is written in quotes, whatever it looks like.
Yaml quoted_text(const std::string& text);

}  // namespace cli
