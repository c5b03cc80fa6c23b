// Settings that were written for Apache Kafka: those that mean nothing here, and those that are
// said otherwise. This is only of what a node is started with. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/config/yaml_config.h"

namespace config {

// Of a setting that the registry does not take.
enum class Foreign : std::uint8_t {
  kUnknown,
  kHarmless,  // it tunes what Moldau does not have, or says what holds anyway
  kChangesBehaviour,
};
Foreign judge_foreign(std::string_view key, std::string_view value);

// Such as broker.id and process.roles: they wait for translate().
bool is_said_otherwise(std::string_view key);
// `is_kafkas`: the directories were named for Kafka, which keeps everything in them.
void translate(Program program, bool is_kafkas, Loaded& all);

}  // namespace config
