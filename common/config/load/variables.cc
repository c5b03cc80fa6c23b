#include "common/config/variables.h"

#include "common/config/def.h"
#include "common/config/from_kafka.h"

namespace config {
namespace {

// In small letters, with the signs for one, two and three underscores.
std::string spelled(std::string_view name, std::string_view signs) {
  std::string key;
  for (std::size_t at = 0; at < name.size();) {
    const std::size_t run =
        std::min(std::min(name.find_first_not_of('_', at), name.size()) - at, signs.size());
    const char c = name[at];
    key += run > 0 ? signs[run - 1] : c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    at += std::max<std::size_t>(run, 1);
  }
  return key;
}

}  // namespace

std::optional<std::string> key_of_own_variable(std::string_view variable) {
  constexpr std::string_view kStart = "MOLDAU_";
  if (!variable.starts_with(kStart)) return std::nullopt;
  const std::string_view rest = variable.substr(kStart.size());
  if (variable.contains("__")) return spelled(rest.starts_with('_') ? variable : rest, "_.");
  const std::string keys[] = {spelled(rest, "."), spelled(variable, ".")};
  for (const std::string& key : keys) {
    if (find(Resource::kBroker, key) != nullptr) return key;
  }
  // Kubernetes makes MOLDAU_PORT and MOLDAU_SERVICE_HOST of a Service, and the command line has
  // some.
  if (variable.contains("_PORT") || variable.contains("_SERVICE_")) return std::nullopt;
  if (did_you_mean(Resource::kBroker, keys[0]) || judge_foreign(keys[0], "") != Foreign::kUnknown)
    return keys[0];
  return rest.contains('_') && did_you_mean(Resource::kBroker, keys[1]) ? std::optional(keys[1])
                                                                        : std::nullopt;
}

std::optional<std::string> key_of_kafka_variable(std::string_view variable) {
  if (variable == "KAFKA_CLUSTER_ID" || variable == "KAFKA_KRAFT_CLUSTER_ID")
    return "moldau.cluster.id";
  for (const std::string_view start : {"KAFKA_CFG_", "KAFKA_"}) {
    if (variable.starts_with(start)) return spelled(variable.substr(start.size()), "._-");
  }
  return std::nullopt;
}

}  // namespace config
