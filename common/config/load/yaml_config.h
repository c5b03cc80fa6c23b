// Reads a configuration: a file of YAML or properties, --set, environment. Shells read the file and
// the environment; this only takes their text. Malformed, unknown and repeated keys are refused
// with their place.
//
// Keys are Kafka's, dotted or nested: "log.retention.ms: 1" and "log: {retention: {ms: 1}}" are the
// same. Of the environment: variables.h.
#pragma once

#include <expected>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/config/broker_config.h"

namespace config {

enum class Program : std::uint8_t { kBroker, kController, kBoth };

// The contents of a file, or an error that names it.
using ReadFile = std::function<std::expected<std::string, std::string>(const std::string& path)>;

struct LoadInput {
  std::string file_name;  // for messages; empty: no file
  std::string file_text;
  std::vector<std::string> sets;  // "a.b=c" of --set, last one wins
  std::vector<std::pair<std::string, std::string>>
      environment;  // all of it; others are passed over
  Program program = Program::kBroker;
  ReadFile read_file;  // for the files that variables name (image_variables.h); may be empty
};

// Each line begins with its place.
struct Loaded {
  GivenValues values;              // all that are good
  std::vector<std::string> notes;  // what was passed over
  std::vector<std::string> errors;
  std::set<std::string> ignored;  // the places of settings that can be removed without effect

  void ignore(const std::string& origin, const std::string& why) {
    notes.push_back(origin + ": " + why);
    ignored.insert(origin);
  }
};

Loaded read_settings(const LoadInput& input);
// By its name, or by its first line that says something.
bool is_properties(std::string_view file_name, std::string_view text);

// The values with precedence flag > environment > file. All errors found, one a line, each with its
// place ("moldau.yaml:3:5: ..."), as text for people.
std::expected<GivenValues, std::string> load(const LoadInput& input,
                                             std::vector<std::string>* notes = nullptr);

// The variable that stands for a key, for messages and documentation.
std::string environment_name(std::string_view key);

}  // namespace config
