// Which level of moldau.version a Cluster is at, and which images know it. An image's name says
// nothing of that: it is learnt when the image runs or is turned away, and kept in the status.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operator/plan/observed.h"

namespace kube {

class Levels {
 public:
  explicit Levels(const ClusterHave& have);

  // The first one until controllers have told.
  std::int64_t finalized() const;
  std::optional<std::int64_t> of_image(const std::string& image) const;
  // `wanted`; if that is too old, the image that ran last and is not.
  std::string image_instead_of(const std::string& wanted) const;
  // The configs that every release which may run here takes.
  std::map<std::string, std::string> allowed(std::map<std::string, std::string> config) const;
  void put(Json& status) const;

 private:
  struct Known {
    std::string image;
    std::int64_t level;
  };
  void learn(const std::string& image, std::int64_t level);

  std::int64_t finalized_ = 0;
  std::vector<Known> images_;  // the newest first
};

}  // namespace kube
