#include "operator/node/proposal.h"

namespace kube {

std::vector<Rival> rivals_of(const std::vector<JsonPtr>& all, const Json& resource) {
  std::vector<Rival> out;
  for (const JsonPtr& each : all) {
    if (meta_uid(*each) == meta_uid(resource) || is_being_deleted(*each)) continue;
    const std::string ns = meta_namespace(*each);
    out.push_back({.name = (ns == meta_namespace(resource) ? "" : ns + "/") + meta_name(*each),
                   .uid = meta_uid(*each),
                   .creation_timestamp = text_at(*each, {"metadata", "creationTimestamp"})});
  }
  return out;
}

}  // namespace kube
