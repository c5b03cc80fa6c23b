// Handles settings that were written for Apache Kafka: some have no effect in Moldau, and some must
// be translated. This applies only to the settings that a node starts with. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/config/load/yaml_config.h"

namespace config {

// Classifies a setting that the registry does not accept.
enum class Foreign : std::uint8_t {
  kUnknown,
  kHarmless,  // It tunes what Moldau does not have, or states what Moldau does anyway.
  kChangesBehaviour,
};
Foreign classify_foreign_key(std::string_view key, std::string_view value);
// Explains why a key that is not Foreign::kUnknown cannot be set. The sentence begins with the key.
std::string foreign_error(std::string_view key, std::string_view value);

// A node uses a replacement for a value that Kafka accepts and the registry does not.
struct Replacement {
  std::string value;
  std::string reason;
};
std::optional<Replacement> replacement_of(std::string_view key, std::string_view value);

// Returns true for keys that translate() handles, such as broker.id and process.roles.
bool needs_translation(std::string_view key);
// `is_kafkas` says that the directories were configured for Kafka, which keeps its metadata in them
// too.
void translate(Program program, bool is_kafkas, Loaded& all);

}  // namespace config
