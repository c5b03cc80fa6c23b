#include "operator/plan/security/lost_fields.h"

namespace kube {
namespace {

const Json& none() {
  static const Json kNone;
  return kNone;
}

const Json& member(const Json& object, const std::string& key) {
  const Json* found = find(object, {key});
  return found == nullptr ? none() : *found;
}

// Returns the item of `list` that has the name of `item`.
const Json& namesake(const Json& list, const Json& item) {
  const std::string name = text_at(item, {"name"});
  for (const Json& each : list_at(list, {})) {
    if (!name.empty() && text_at(each, {"name"}) == name) return each;
  }
  return none();
}

// Applies a person's edit, from `before` to `after`, to `whole`. Null stands for an absent value.
Json edited(const Json& whole, const Json& before, const Json& after) {
  if (before == after) return whole;
  if (before == whole) return after;
  Json out = after;
  if (whole.is_object() && after.is_object()) {
    for (const auto& [key, value] : whole.items()) {
      out[key] = edited(value, member(before, key), member(after, key));
      if (out[key].is_null()) out.erase(key);
    }
  } else if (whole.is_array() && after.is_array()) {
    for (Json& item : out) {
      const Json& last = namesake(whole, item);
      if (!last.is_null()) item = edited(last, namesake(before, item), item);
    }
  }
  return out;
}

void restore(Json& into, const Json& from, Path keys) {
  for (const std::string_view key : keys) {
    if (const Json* value = find(from, {key})) into.emplace(std::string(key), *value);
  }
}

// Restores the fields that the first release's CRD prunes together with spec.security, and that
// protect the cluster.
void restore_protection(Json& spec, const Json& last) {
  restore(spec, last, {"security", "networkPolicy"});
  if (!flag_at(last, {"updatePolicy", "followOperator"}, true))
    put(spec, {"updatePolicy", "followOperator"}, false);
  if (text_at(last, {"updatePolicy", "finalize"}) == "Manual")
    put(spec, {"updatePolicy", "finalize"}, "Manual");
  if (list_at(spec, {"listeners"}).empty()) return;
  for (Json& listener : spec["listeners"]) {
    restore(listener, namesake(member(last, "listeners"), listener),
            {"authentication", "tls", "certificate", "clientCA", "clientAuthority", "oauth",
             "alternativeNames", "networkPolicyPeers", "loadBalancerSourceRanges"});
  }
}

bool is_secured(const Json& spec) {
  return spec.contains("security") && flag_at(spec, {"security", "enabled"}, true);
}

void add_lost(const Json& whole, const Json& given, const std::string& path,
              std::vector<std::string>& out) {
  if (whole.is_object() && given.is_object()) {
    for (const auto& [key, value] : whole.items())
      add_lost(value, member(given, key), std::string(path).append(".").append(key), out);
  } else if (whole.is_array() && given.is_array() && whole.size() == given.size()) {
    for (std::size_t i = 0; i < whole.size(); ++i)
      add_lost(whole[i], given[i], path + "[" + std::to_string(i) + "]", out);
  } else if (whole != given) {
    out.push_back(path);
  }
}

}  // namespace

Json with_lost_fields(const Json& cluster, const SavedState& saved) {
  const Json& given = object_at(cluster, {"spec"});
  if (!saved.spec.is_object()) return given;
  // Lost fields that require security would keep it from being disabled.
  if (is_secured(saved.spec) && !flag_at(given, {"security", "enabled"}, true)) return given;
  Json out = given;
  if (!saved.is_inherited && saved.generation != 0) {
    const bool is_edited = number_at(cluster, {"metadata", "generation"}) != saved.generation;
    out = is_edited ? edited(saved.spec, saved.given, given) : saved.spec;
  }
  if (is_secured(saved.spec) && !out.contains("security")) restore_protection(out, saved.spec);
  return out;
}

std::vector<std::string> lost_paths(const Json& whole, const Json& given) {
  std::vector<std::string> out;
  add_lost(whole, given, "spec", out);
  return out;
}

}  // namespace kube
