// Maps environment variables to config keys. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace config {

// MOLDAU_LOG_DIRS and MOLDAU_LOG__DIRS are log.dirs, and MOLDAU_DATA_DIR and MOLDAU__DATA__DIR are
// moldau.data.dir. The result may be a mistyped key. It is absent if the variable is not meant for
// a node.
std::optional<std::string> key_of_own_variable(std::string_view variable);
// Handles the variables of Kafka's images, such as KAFKA_LOG_DIRS and KAFKA_CFG_LOG_DIRS. One
// underscore is a dot, two are an underscore, and three are a dash.
std::optional<std::string> key_of_kafka_variable(std::string_view variable);

}  // namespace config
