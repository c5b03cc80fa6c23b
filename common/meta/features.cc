#include "common/meta/features.h"

#include "common/base/check.h"

namespace meta {

std::string disabled_feature_message(std::string_view name) {
  const SupportedFeature* feature = supported_feature(name);
  CHECK(feature != nullptr);
  return std::string(name == base::kShareFeature ? "Share" : "Streams") +
         " groups are not enabled in this cluster. If an upgrade is pending, run `moldau cluster "
         "upgrade finalize`. Otherwise run `kafka-features upgrade --feature " +
         std::string(name) + "=" + std::to_string(feature->max) + "`.";
}

}  // namespace meta
