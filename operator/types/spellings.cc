#include "operator/types/spellings.h"

#include <string>

#include "common/config/load/aliases.h"
#include "operator/types/cluster.h"

namespace kube {
namespace {

void unify_field(Json& parent, const std::string& path, const std::string& usual,
                 const std::string& older, std::vector<Problem>& problems) {
  if (!parent.contains(usual)) return;
  if (parent.contains(older) && parent[older] != parent[usual])
    problems.push_back({path + "." + usual, "conflicts with " + older + "; set only one of them"});
  parent[older] = parent[usual];
  parent.erase(usual);
}

// The API server fills in the defaults of `authority`, so those are no conflict.
void unify_ca(Json& security, std::vector<Problem>& problems) {
  if (!security.contains("ca")) return;
  const Json& fields = object_at(cluster_schema(), {"properties", "spec", "properties", "security",
                                                    "properties", "authority", "properties"});
  Json& older = security["authority"];
  for (const auto& [name, value] : object_at(security, {"ca"}).items()) {
    const Json* fallback = find(fields, {name, "default"});
    const bool is_set = older.contains(name) && (fallback == nullptr || older[name] != *fallback);
    if (is_set && older[name] != value) {
      problems.push_back({"spec.security.ca." + name,
                          "conflicts with authority." + name + "; set only one of them"});
    }
    older[name] = value;
  }
  security.erase("ca");
}

void unify_listener(Json& listener, const std::string& path, std::vector<Problem>& problems) {
  // The CRD of an earlier release drops clientCA, and the listener would trust the cluster's CA
  // instead. It keeps the value mtls, which makes the operator of that release refuse the spec.
  if (text_at(listener, {"authentication"}) == "mtls") {
    listener["authentication"] = "tls";
  } else if (listener.contains("clientCA")) {
    problems.push_back({path + ".clientCA", "requires authentication: mtls"});
  }
  unify_field(listener, path, "clientCA", "clientAuthority", problems);
  if (listener.contains("certificate"))
    unify_field(listener["certificate"], path + ".certificate", "ca", "authority", problems);
}

}  // namespace

std::vector<Problem> unify_spellings(Json& spec) {
  std::vector<Problem> problems;
  if (spec.contains("security")) unify_ca(spec["security"], problems);
  if (spec.contains("config")) {
    for (const auto& [alias, key] : config::kAliases)
      unify_field(spec["config"], "spec.config", std::string(alias), std::string(key), problems);
  }
  Json& listeners = spec["listeners"];
  for (std::size_t i = 0; i < listeners.size(); ++i)
    unify_listener(listeners[i], "spec.listeners[" + std::to_string(i) + "]", problems);
  return problems;
}

}  // namespace kube
