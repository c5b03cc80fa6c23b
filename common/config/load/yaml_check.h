// Checks a text before YAML::LoadAll reads it. The function is defined in yaml_config.cc, which may
// include yaml-cpp.
#pragma once

#include <string>

namespace config {

// At a stray comma, yaml-cpp reads empty documents until the memory is full. This throws
// YAML::Exception for such a text, and for any other that does not parse.
void require_finite_yaml(const std::string& text);

}  // namespace config
