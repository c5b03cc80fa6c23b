// Lists the aliases of a node's config keys. They are resolved where settings are read (files, the
// environment, flags and a Cluster's spec.config), so only the registered name is stored or sent.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace config {

// Each pair is an alias and the registered key that it stands for.
inline constexpr std::pair<std::string_view, std::string_view> kAliases[] = {
    {"moldau.authentication.pending.max", "moldau.login.pending.max"},
    {"moldau.authentication.timeout.ms", "moldau.login.timeout.ms"}};

// Returns `key` itself unless it is an alias.
inline std::string registered_name(const std::string& key) {
  for (const auto& [alias, registered] : kAliases) {
    if (key == alias) return std::string(registered);
  }
  return key;
}

}  // namespace config
