#include "common/config/load/variables.h"

#include "common/base/text.h"
#include "common/config/def.h"
#include "common/config/load/aliases.h"
#include "common/config/load/from_kafka.h"

namespace config {
namespace {

// Returns `name` in lower case. `signs` has the replacements for one, two and three underscores.
std::string spelled(std::string_view name, std::string_view signs) {
  std::string key;
  for (std::size_t at = 0; at < name.size();) {
    const std::size_t run =
        std::min(std::min(name.find_first_not_of('_', at), name.size()) - at, signs.size());
    key += run > 0 ? signs[run - 1] : base::lower_case_letter(name[at]);
    at += std::max<std::size_t>(run, 1);
  }
  return key;
}

// Bitnami's image spells the listeners SASL_SSL and SASL_PLAINTEXT with a single underscore.
std::string with_sasl_listener(const std::string& key) {
  if (!key.starts_with("listener.name.sasl.ssl.") &&
      !key.starts_with("listener.name.sasl.plaintext."))
    return key;
  std::string joined = key;
  joined[std::string_view("listener.name.sasl").size()] = '_';
  return listener_key(joined) ? joined : key;
}

}  // namespace

std::optional<std::string> key_of_own_variable(std::string_view variable) {
  constexpr std::string_view kStart = "MOLDAU_";
  if (!variable.starts_with(kStart)) return std::nullopt;
  const std::string_view rest = variable.substr(kStart.size());
  if (variable.contains("__")) return spelled(rest.starts_with('_') ? variable : rest, "_.");
  const std::string keys[] = {spelled(rest, "."), spelled(variable, ".")};
  for (const std::string& key : keys) {
    if (find(Resource::kBroker, registered_name(key)) != nullptr) return key;
  }
  // Kubernetes creates MOLDAU_PORT and MOLDAU_SERVICE_HOST for a Service, and the command line has
  // variables of its own.
  if (variable.contains("_PORT") || variable.contains("_SERVICE_")) return std::nullopt;
  if (did_you_mean(Resource::kBroker, keys[0]) ||
      classify_foreign_key(keys[0], "") != Foreign::kUnknown)
    return keys[0];
  return rest.contains('_') && did_you_mean(Resource::kBroker, keys[1]) ? std::optional(keys[1])
                                                                        : std::nullopt;
}

std::optional<std::string> key_of_kafka_variable(std::string_view variable) {
  if (variable == "KAFKA_CLUSTER_ID" || variable == "KAFKA_KRAFT_CLUSTER_ID")
    return "moldau.cluster.id";
  constexpr std::string_view kBitnami = "KAFKA_CFG_";
  constexpr std::string_view kApache = "KAFKA_";
  if (variable.starts_with(kBitnami))
    return with_sasl_listener(spelled(variable.substr(kBitnami.size()), "._-"));
  if (variable.starts_with(kApache)) return spelled(variable.substr(kApache.size()), "._-");
  return std::nullopt;
}

}  // namespace config
