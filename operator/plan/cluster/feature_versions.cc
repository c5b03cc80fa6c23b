#include "operator/plan/cluster/feature_versions.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "common/config/def.h"
#include "operator/plan/cluster/nodes.h"

namespace kube {
namespace {

constexpr std::size_t kImagesKept = 8;

// A broker that is too old for the cluster exits with the controller's message, which names the
// newest feature version of that broker.
std::optional<std::int64_t> feature_version_in_exit_message(const Json& pod) {
  for (const Json& container : list_at(pod, {"status", "containerStatuses"})) {
    for (const char* state : {"state", "lastState"}) {
      const std::string words = text_at(container, {state, "terminated", "message"});
      const std::size_t at = words.rfind(base::kTooOldWords);
      if (at == std::string::npos) continue;
      std::int32_t feature_version = 0;
      std::from_chars(words.data() + at + base::kTooOldWords.size(), words.data() + words.size(),
                      feature_version);
      if (feature_version > 0) return feature_version;
    }
  }
  return std::nullopt;
}

}  // namespace

FeatureVersions::FeatureVersions(const ClusterHave& have)
    : finalized_(have.control ? have.control->feature_version
                              : number_at(have.resource, {"status", "level"})) {
  for (const Json& each : list_at(have.resource, {"status", "imageLevels"})) {
    images_.push_back({text_at(each, {"image"}), number_at(each, {"level"})});
  }
  std::set<std::string> running;
  bool all_ready = true;
  for (const Node& node : nodes_of(Names(have.resource), have.objects)) {
    if (!node.is_member()) continue;
    if (phase_of(node) == PodPhase::kReady) {
      running.insert(image_of(*node.pod));
      continue;
    }
    all_ready = false;
    const auto feature_version =
        node.pod == nullptr ? std::nullopt : feature_version_in_exit_message(*node.pod);
    if (feature_version) learn(image_of(*node.pod), *feature_version);
  }
  if (have.control && all_ready && running.size() == 1 &&
      have.control->supported_feature_version > 0) {
    learn(*running.begin(), have.control->supported_feature_version);
  }
}

void FeatureVersions::learn(const std::string& image, std::int64_t feature_version) {
  std::erase_if(images_, [&](const Known& each) { return each.image == image; });
  images_.insert(images_.begin(), {image, feature_version});
  if (images_.size() > kImagesKept) images_.resize(kImagesKept);
}

std::int64_t FeatureVersions::finalized() const {
  return std::max<std::int64_t>(finalized_, base::kFirstLevel);
}

std::optional<std::int64_t> FeatureVersions::of_image(const std::string& image) const {
  const auto found = std::ranges::find(images_, image, &Known::image);
  return found == images_.end() ? std::nullopt : std::optional(found->feature_version);
}

std::string FeatureVersions::image_instead_of(const std::string& wanted) const {
  if (of_image(wanted).value_or(finalized()) >= finalized()) return wanted;
  const auto good = std::ranges::find_if(
      images_, [&](const Known& each) { return each.feature_version >= finalized(); });
  return good == images_.end() ? wanted : good->image;
}

std::map<std::string, std::string> FeatureVersions::allowed(
    std::map<std::string, std::string> config) const {
  std::erase_if(config, [&](const auto& each) {
    return config::level_of(config::Resource::kBroker, each.first, each.second) > finalized();
  });
  return config;
}

void FeatureVersions::put(Json& status) const {
  if (finalized_ > 0) status["featureVersion"] = status["level"] = finalized_;
  for (const Known& each : images_) {
    const Json image = {{"image", each.image},
                        {"featureVersion", each.feature_version},
                        {"level", each.feature_version}};
    status["images"].push_back(image);
    status["imageLevels"].push_back(image);
  }
}

}  // namespace kube
