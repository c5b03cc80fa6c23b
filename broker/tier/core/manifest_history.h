// Rules about the earlier manifests of a partition, and about objects that a manifest needs or
// lacks. All are pure.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "broker/tier/core/manifest.h"

namespace broker::tier {

// Of the manifests that are left of one generation, `before` is the last one that was written by
// `time`, and `after` is the next. Returns whether `before` was current at that time. Otherwise the
// current one is gone, and `after` replaces it once it is cut at the time. No page is needed.
bool was_current_at(const Manifest& before, const Manifest& after, base::WallMs time);

// Returns whether a segment with this stamp shows that a manifest above `newest` was committed.
// The sequence of `newest` is 0 if the partition has no manifest.
bool proves_later_manifest(const ManifestName& stamp, const ManifestName& newest);

struct OffsetRange {
  base::Offset start{0};
  base::Offset end{0};
  friend bool operator==(const OffsetRange&, const OffsetRange&) = default;
};

// Compares a manifest with a listing of its partition's folder.
class SegmentCensus {
 public:
  // `manifest` has its pages, and outlives the census.
  explicit SegmentCensus(const Manifest& manifest) : manifest_(manifest) {}

  void add(const ParsedKey& key, std::uint64_t size);
  // Returns the runs of segments whose records or indexes are missing or too short.
  std::vector<OffsetRange> missing() const;
  // Returns the segments in those runs that lack only their indexes.
  std::vector<RemoteSegment> unindexed() const;

 private:
  const Manifest& manifest_;
  // These are the starts of the segments that have such an object.
  std::set<base::Offset> logs_;
  std::set<base::Offset> indexes_;
};

}  // namespace broker::tier
