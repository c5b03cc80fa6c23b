#include "broker/tier/core/orphans.h"

#include <algorithm>
#include <charconv>

namespace broker::tier {
namespace {

constexpr std::int64_t kBucketClockStepMs = 1000;
constexpr std::string_view kDeletedMarkerSuffix = ".deleted";
constexpr std::string_view kUnknownMarkerSuffix = ".unknown";

}  // namespace

std::optional<ManifestName> origin_of(const ParsedKey& key) {
  if (key.kind == KeyKind::kManifest || key.kind == KeyKind::kClaim) return key.name;
  return stamp_of(key.id);
}

bool has_passed(std::int64_t wait_ms, base::WallMs since_ms, base::WallMs now_ms) {
  return now_ms - since_ms - kBucketClockStepMs >= wait_ms;
}

OrphanRule::OrphanRule(const Manifest& newest, std::int64_t generation_min)
    : newest_(newest.name), generation_min_(generation_min) {
  for (const Page& page : newest.pages) named_.push_back(page.id);
  newest.for_each(newest.start, [this](const RemoteSegment& segment) {
    named_.push_back(segment.id);
    return true;
  });
  std::ranges::sort(named_);
}

// Every later manifest builds on the newest one and adds only objects with its own name, so an
// older object that the newest one does not name will never be named again.
bool OrphanRule::is_orphan(const ParsedKey& key) const {
  const std::optional<ManifestName> origin = origin_of(key);
  if (!origin || origin->generation < generation_min_) return false;
  if (key.kind == KeyKind::kManifest || key.kind == KeyKind::kClaim) return *origin < newest_;
  if (*origin > newest_) return false;
  return !std::ranges::binary_search(named_, key.id);
}

std::string AbsenceMarker::folder(std::string_view prefix) {
  return std::string(prefix) + "moldau/cleanup/";
}

std::string AbsenceMarker::key(std::string_view prefix) const {
  return folder(prefix) + std::to_string(generation) + "-" + topic_id.to_string() +
         std::string(is_deleted ? kDeletedMarkerSuffix : kUnknownMarkerSuffix);
}

std::optional<AbsenceMarker> AbsenceMarker::parse(std::string_view prefix, std::string_view key) {
  const std::string_view name = key.substr(std::min(key.size(), folder(prefix).size()));
  const std::size_t dash = name.find('-');
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos || dash >= dot) return std::nullopt;
  const auto id = base::Uuid::parse(name.substr(dash + 1, dot - dash - 1));
  if (!id) return std::nullopt;
  AbsenceMarker marker{.topic_id = *id, .is_deleted = name.ends_with(kDeletedMarkerSuffix)};
  std::from_chars(name.data(), name.data() + dash, marker.generation);
  if (marker.key(prefix) != key) return std::nullopt;
  return marker;
}

}  // namespace broker::tier
