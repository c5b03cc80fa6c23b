// Which setting a variable of the environment stands for. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace config {

// MOLDAU_LOG_DIRS and MOLDAU_LOG__DIRS are log.dirs; MOLDAU_DATA_DIR and MOLDAU__DATA__DIR are
// moldau.data.dir. The key may be a mistyped one. Nothing: it is not meant for a node.
std::optional<std::string> key_of_own_variable(std::string_view variable);
// KAFKA_LOG_DIRS and KAFKA_CFG_LOG_DIRS, as images have them: one underscore is a dot, two an
// underscore, three a dash.
std::optional<std::string> key_of_kafka_variable(std::string_view variable);

}  // namespace config
