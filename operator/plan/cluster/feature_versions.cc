#include "operator/plan/levels.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "common/config/def.h"
#include "operator/plan/nodes.h"

namespace kube {
namespace {

constexpr std::size_t kImagesKept = 8;

// A broker that the controller turned away ends with its words (controller/cluster/levels.cc).
std::optional<std::int64_t> level_in_last_words(const Json& pod) {
  for (const Json& container : list_at(pod, {"status", "containerStatuses"})) {
    for (const char* state : {"state", "lastState"}) {
      const std::string words = text_at(container, {state, "terminated", "message"});
      const std::size_t at = words.rfind(base::kTooOldWords);
      if (at == std::string::npos) continue;
      std::int32_t level = 0;
      std::from_chars(words.data() + at + base::kTooOldWords.size(), words.data() + words.size(),
                      level);
      if (level > 0) return level;
    }
  }
  return std::nullopt;
}

}  // namespace

Levels::Levels(const ClusterHave& have)
    : finalized_(have.control ? have.control->level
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
    const auto level = node.pod == nullptr ? std::nullopt : level_in_last_words(*node.pod);
    if (level) learn(image_of(*node.pod), *level);
  }
  if (have.control && all_ready && running.size() == 1 && have.control->level_known > 0) {
    learn(*running.begin(), have.control->level_known);
  }
}

void Levels::learn(const std::string& image, std::int64_t level) {
  std::erase_if(images_, [&](const Known& each) { return each.image == image; });
  images_.insert(images_.begin(), {image, level});
  if (images_.size() > kImagesKept) images_.resize(kImagesKept);
}

std::int64_t Levels::finalized() const {
  return std::max<std::int64_t>(finalized_, base::kFirstLevel);
}

std::optional<std::int64_t> Levels::of_image(const std::string& image) const {
  const auto found = std::ranges::find(images_, image, &Known::image);
  return found == images_.end() ? std::nullopt : std::optional(found->level);
}

std::string Levels::image_instead_of(const std::string& wanted) const {
  if (of_image(wanted).value_or(finalized()) >= finalized()) return wanted;
  const auto good =
      std::ranges::find_if(images_, [&](const Known& each) { return each.level >= finalized(); });
  return good == images_.end() ? wanted : good->image;
}

std::map<std::string, std::string> Levels::allowed(
    std::map<std::string, std::string> config) const {
  std::erase_if(config, [&](const auto& each) {
    return config::level_of(config::Resource::kBroker, each.first, each.second) > finalized();
  });
  return config;
}

void Levels::put(Json& status) const {
  if (finalized_ > 0) status["level"] = finalized_;
  for (const Known& each : images_)
    status["imageLevels"].push_back({{"image", each.image}, {"level", each.level}});
}

}  // namespace kube
