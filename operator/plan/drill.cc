#include "operator/plan/drill.h"

#include <string>

#include "operator/plan/labels.h"
#include "operator/plan/status.h"
#include "operator/types/cluster.h"
#include "operator/types/conditions.h"

namespace kube {

std::optional<Readiness> held_in_drill(const Json& resource, const Json& cluster) {
  const std::string bucket = text_at(condition_of(cluster, condition::kBucketReady), {"reason"});
  const std::string restored = text_at(condition_of(cluster, condition::kRestored), {"reason"});
  // The spec counts before the status shows it, and the status after the spec has dropped it.
  const bool is_drill =
      (flag_at(cluster, {"spec", "restore", "readOnly"}) && restored != reason::kRestoreIgnored) ||
      has_read_only_config(object_at(cluster, {"spec"})) || bucket == reason::kReadOnly ||
      bucket == reason::kBucketCloned;
  if (!is_drill ||
      text_at(resource, {"metadata", "annotations", annotation::kRunInDrill}) == "true")
    return std::nullopt;
  return Readiness::pending(reason::kReadOnly,
                            "The Cluster is a drill or a clone, and this resource could write to "
                            "production. To start it anyway, annotate it with " +
                                std::string(annotation::kRunInDrill) + "=true.");
}

}  // namespace kube
