#include <algorithm>
#include <set>

#include "common/base/mutant.h"
#include "common/meta/features.h"
#include "controller/cluster/brokers/producer_id_allocator.h"
#include "controller/cluster/decide.h"
#include "controller/cluster/links/groups_ahead.h"
#include "controller/cluster/relocation.h"
#include "controller/cluster/topics/config_effects.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {
namespace {

enum UpgradeType { kUpgrade = 1, kSafeDowngrade = 2, kUnsafeDowngrade = 3 };

std::unexpected<Refusal> invalid(const proto::UpdateFeaturesRequest::Feature& feature,
                                 const std::string& why) {
  return refuse(wire::ErrorCode::kInvalidUpdateVersion,
                "Invalid update version " + std::to_string(feature.level()) + " for feature " +
                    feature.name() + ". " + why);
}

// Level 1 of ours is not stored.
std::int16_t finalized(const std::string& name, const meta::Image& image) {
  return name == meta::kLevelFeature ? image.level() : image.feature(name);
}

Verdict<void> check(const proto::UpdateFeaturesRequest::Feature& feature, const meta::Image& image,
                    const MemberVersions& members, const CoordinatorLoads& loads) {
  const meta::SupportedFeature* supported = meta::supported_feature(feature.name());
  if (!supported) return invalid(feature, "This release does not support this feature.");
  if (feature.level() < supported->min || feature.level() > supported->max) {
    return invalid(feature, "This release supports versions " + std::to_string(supported->min) +
                                "-" + std::to_string(supported->max) + ".");
  }
  const std::int16_t current = finalized(feature.name(), image);
  if (feature.name() == meta::kLevelFeature && feature.level() < current) {
    return invalid(feature,
                   "A finalized feature version cannot be lowered, because data in its formats may "
                   "have been written.");
  }
  if (feature.name() == meta::kLevelFeature && feature.level() > current) {
    const auto why = finalize_obstacle(static_cast<std::int16_t>(feature.level()), image, members);
    if (why) return invalid(feature, "Not every node supports it: " + *why + ".");
    const bool relocates = image.relocation() == meta::Relocation::kBefore;
    if (const auto obstacle = relocation_obstacle(image); relocates && obstacle) {
      return invalid(feature,
                     "Finalizing it moves groups and transactions, and " + *obstacle + ".");
    }
    // The relocation stops all coordinators until it has read every partition.
    const auto unloaded = loads.unloaded(image);
    if (!unloaded.empty() && !MUTANT("finalizing-ignores-unloaded")) {
      return invalid(feature, "Every coordinator partition must be loaded first, and " +
                                  unloaded.front().to_string() + ".");
    }
  }
  switch (feature.upgrade_type()) {
    case kUpgrade:
      if (feature.level() < current) {
        return invalid(feature,
                       "A lower version needs an upgrade type that allows it (safe or unsafe "
                       "downgrade).");
      }
      return {};
    case kSafeDowngrade:
    case kUnsafeDowngrade:
      if (feature.level() > current) {
        return invalid(feature, "A downgrade cannot end at a higher version.");
      }
      return {};
    default:
      return invalid(feature, "The upgrade type is unknown.");
  }
}

const proto::UpdateFeaturesRequest::Feature* named_feature(
    const proto::UpdateFeaturesRequest& request, std::string_view name) {
  const auto found = std::ranges::find_if(request.features(),
                                          [&](const auto& each) { return each.name() == name; });
  return found == request.features().end() ? nullptr : &*found;
}

// `kafka-features upgrade --release-version` names metadata.version, and every other feature with
// its version in that release of Kafka. Such an upgrade asks for at least those versions.
bool is_already_higher(const proto::UpdateFeaturesRequest::Feature& feature,
                       const proto::UpdateFeaturesRequest& request, const meta::Image& image) {
  constexpr std::string_view kMetadataFeature = "metadata.version";
  return feature.upgrade_type() == kUpgrade && feature.name() != kMetadataFeature &&
         feature.level() > 0 && feature.level() < finalized(feature.name(), image) &&
         named_feature(request, kMetadataFeature) != nullptr;
}

// `level` is the version of moldau.version that the cluster has after the request.
Verdict<void> check_prerequisite(const proto::UpdateFeaturesRequest::Feature& feature, int level) {
  const std::int16_t needed = meta::supported_feature(feature.name())->since_level;
  if (feature.level() == 0 || level >= needed) return {};
  return invalid(feature, "It needs feature version " + std::to_string(needed) +
                              " of moldau.version, and this cluster is at " +
                              std::to_string(level) + ". Run `moldau cluster upgrade finalize`.");
}

// The record of a feature, and what a level of ours sets off.
void set_feature(std::string_view name, std::int16_t level, const meta::Image& image,
                 const Settings& settings, std::vector<proto::Record>& out) {
  auto* record = out.emplace_back().mutable_feature();
  record->set_name(std::string(name));
  record->set_level(level);
  if (name != meta::kLevelFeature) return;
  follow_level_change(level, image, settings, out);
  begin_tracking_first_offsets(level, image, out);
  if (level >= base::kLossLevel && image.level() < base::kLossLevel) {
    if (auto lifted = leave_start_of_id_range(image)) out.push_back(std::move(*lifted));
  }
  if (level >= base::kRelocationLevel && image.relocation() == meta::Relocation::kBefore) {
    begin_relocation(image, out);
  }
}

}  // namespace

std::vector<proto::Record> bootstrap(base::Uuid cluster_id, std::int16_t level) {
  std::vector<proto::Record> records(1);
  auto* cluster = records.front().mutable_cluster()->mutable_cluster_id();
  cluster->set_high(cluster_id.high);
  cluster->set_low(cluster_id.low);
  for (const auto& each : meta::kSupportedFeatures) {
    if (each.initial == 0 || each.name == meta::kLevelFeature || each.since_level > level) continue;
    set_feature(each.name, each.initial, {}, {}, records);
  }
  if (level > base::kFirstLevel) set_feature(meta::kLevelFeature, level, {}, {}, records);
  return records;
}

// All or nothing, as in Kafka: one level that cannot be had refuses the others.
Decision<proto::UpdateFeaturesReply> update_features(const proto::UpdateFeaturesRequest& request,
                                                     const meta::Image& image,
                                                     const MemberVersions& members,
                                                     const Settings& settings,
                                                     const CoordinatorLoads& loads) {
  Decision<proto::UpdateFeaturesReply> out;
  const auto* own = named_feature(request, meta::kLevelFeature);
  const int level = std::max<int>(image.level(), own == nullptr ? 0 : own->level());
  std::set<std::string> seen;
  for (const auto& feature : request.features()) {
    auto* reply = out.reply.add_features();
    reply->set_name(feature.name());
    const bool is_kept = is_already_higher(feature, request, image);
    Verdict<void> good = is_kept ? Verdict<void>() : check(feature, image, members, loads);
    if (good) good = check_prerequisite(feature, level);
    if (!seen.insert(feature.name()).second) {
      good = refuse(wire::ErrorCode::kInvalidRequest, "The feature is named twice.");
    }
    if (!good) {
      set_error(reply->mutable_error(), good.error());
      if (!out.reply.has_error()) set_error(out.reply.mutable_error(), good.error());
      continue;
    }
    if (is_kept || feature.level() == finalized(feature.name(), image)) continue;
    set_feature(feature.name(), static_cast<std::int16_t>(feature.level()), image, settings,
                out.records);
  }
  // Finalizing enables the features that come with the new version, unless the request names them.
  for (const auto& each : meta::kSupportedFeatures) {
    if (image.level() < each.since_level && each.since_level <= level &&
        named_feature(request, each.name) == nullptr)
      set_feature(each.name, each.initial, image, settings, out.records);
  }
  if (request.validate_only() || out.reply.has_error()) out.records.clear();
  return out;
}

}  // namespace controller::cluster
