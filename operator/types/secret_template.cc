#include "operator/types/secret_template.h"

namespace kube {
namespace {

using namespace schema;

bool is_valid_key(const std::string& key) {
  static const Json kDomain =
      text("", {{"pattern", R"(^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$)"},
                {"maxLength", 253}});
  static const Json kName =
      text("", {{"pattern", "^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$"}, {"maxLength", 63}});
  const std::size_t slash = key.find('/');
  if (slash == std::string::npos) return check(kName, key, "").empty();
  return check(kDomain, key.substr(0, slash), "").empty() &&
         check(kName, key.substr(slash + 1), "").empty();
}

}  // namespace

Json secret_template_schema(std::string_view secret) {
  const Json few = {{"maxProperties", 32}};
  const Json label =
      text("", {{"pattern", "^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$"}, {"maxLength", 63}});
  return object(
      "Labels and annotations for " + std::string(secret) +
          ". An entry that you remove here is removed from the Secret.",
      {{"labels", map("The labels to add.", label, few)},
       {"annotations", map("The annotations to add.", text("", {{"maxLength", 4096}}), few)}});
}

void check_secret_template(const Json& value, const std::string& path, std::vector<Problem>& out) {
  for (const char* part : {"labels", "annotations"}) {
    const std::string field = path + "." + part;
    for (const auto& each : object_at(value, {part}).items()) {
      // The label moldau.dev/shared lets a ClusterLink use the Secret.
      if (each.key().starts_with("moldau.dev/") && each.key() != "moldau.dev/shared") {
        out.push_back({field, "the key " + each.key() + " is reserved for the operator"});
      } else if (!is_valid_key(each.key())) {
        out.push_back({field, "Kubernetes does not accept the key " + each.key()});
      }
    }
  }
}

}  // namespace kube
