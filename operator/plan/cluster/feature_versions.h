// Tracks a Cluster's finalized feature version, and the newest one that each image supports. An
// image's name does not show that. The operator learns it when the image runs or is rejected, and
// keeps it in the status. This code is pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operator/plan/observed.h"

namespace kube {

class FeatureVersions {
 public:
  explicit FeatureVersions(const ClusterHave& have);

  bool is_known() const { return finalized_ > 0; }
  // Returns the first feature version until the controllers have reported one.
  std::int64_t finalized() const;
  std::optional<std::int64_t> of_image(const std::string& image) const;
  // Returns `wanted` or, if that is too old, the most recent image that is new enough.
  std::string image_instead_of(const std::string& wanted) const;
  // Returns those configs that every release which may run in this cluster accepts.
  std::map<std::string, std::string> allowed(std::map<std::string, std::string> config) const;
  void put(Json& status) const;

 private:
  struct Known {
    std::string image;
    std::int64_t feature_version;
  };
  void learn(const std::string& image, std::int64_t feature_version);

  std::int64_t finalized_ = 0;
  std::vector<Known> images_;  // The most recent one comes first.
};

}  // namespace kube
