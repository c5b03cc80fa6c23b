// Adds the features of this release and of the cluster to an ApiVersions response.
#pragma once

#include "common/meta/features.h"
#include "common/meta/image.h"
#include "common/wire/msg/api_versions_response.h"

namespace meta {

inline void add_features(const Image& image, std::int16_t version,
                         wire::ApiVersionsResponse& response) {
  for (const SupportedFeature& feature : kSupportedFeatures) {
    // Before v4 clients reject a range that starts at 0 (KAFKA-17492).
    if (feature.min == 0 && version < 4) continue;
    response.supported_features.push_back({std::string(feature.name), feature.min, feature.max});
  }
  response.finalized_features_epoch = image.offset().value();
  if (image.feature(kLevelFeature) == 0) {
    response.finalized_features.push_back(
        {std::string(kLevelFeature), image.level(), image.level()});
  }
  for (const auto& [name, level] : image.features()) {
    response.finalized_features.push_back({name, level, level});
  }
}

}  // namespace meta
