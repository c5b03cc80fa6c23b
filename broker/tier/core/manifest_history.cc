#include "broker/tier/core/manifest_history.h"

#include <algorithm>

namespace broker::tier {

bool was_current_at(const Manifest& before, const Manifest& after, base::WallMs time) {
  const auto was_added_between = [&](const RemoteSegment& segment) {
    return segment.copied_ms <= time && segment.end > before.end;
  };
  const bool is_same_leader = after.name.leader_epoch == before.name.leader_epoch;
  if (is_same_leader && after.name.sequence == before.name.sequence + 1) return true;
  if (std::ranges::any_of(after.tail, was_added_between)) return false;
  // The manifest before a cut stays longer than those that follow it.
  if (after.cut_ms != before.cut_ms) return after.cut_ms > time;
  return after.name.sequence == 1;
}

// A segment is stamped for the manifest after its leader's last commit. The first manifest of a
// partition is empty, so no segment precedes it.
bool proves_later_manifest(const ManifestName& stamp, const ManifestName& newest) {
  if (newest.is_claim()) return true;
  return stamp.sequence > 1 &&
         ManifestName{stamp.generation, stamp.leader_epoch, stamp.sequence - 1} > newest;
}

void SegmentCensus::add(const ParsedKey& key, std::uint64_t size) {
  if (key.kind != KeyKind::kLog && key.kind != KeyKind::kIndexes) return;
  const RemoteSegment* segment = manifest_.find(std::max(key.start, manifest_.start));
  if (segment == nullptr || segment->id != key.id || segment->start != key.start) return;
  const IndexRange& last = segment->indexes.aborted;
  if (size >=
      (key.kind == KeyKind::kLog ? segment->size : std::uint64_t{last.position} + last.size))
    (key.kind == KeyKind::kLog ? logs_ : indexes_).insert(segment->start);
}

std::vector<OffsetRange> SegmentCensus::missing() const {
  std::vector<OffsetRange> runs;
  manifest_.for_each(manifest_.start, [&](const RemoteSegment& segment) {
    if (logs_.contains(segment.start) && indexes_.contains(segment.start)) return true;
    if (runs.empty() || runs.back().end != segment.start)
      runs.push_back({.start = std::max(segment.start, manifest_.start)});
    runs.back().end = segment.end;
    return true;
  });
  return runs;
}

std::vector<RemoteSegment> SegmentCensus::unindexed() const {
  std::vector<RemoteSegment> segments;
  for (const base::Offset start : logs_) {
    if (!indexes_.contains(start))
      segments.push_back(*manifest_.find(std::max(start, manifest_.start)));
  }
  return segments;
}

}  // namespace broker::tier
