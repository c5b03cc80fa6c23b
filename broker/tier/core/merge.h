// Merges the small segments of a slow partition, so that its manifest stays short. A segment is
// merged at most once. All of this is pure. See docs/internals/tiered-storage.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/tier/core/manifest.h"
#include "broker/tier/core/segment_objects.h"

namespace broker::tier {

// A merged segment is built in memory, and a broker builds one at a time.
inline constexpr std::uint64_t kMergedBytesMax = 64 << 20;

struct MergeRule {
  std::size_t count = 0;  // So many segments become one, unless another limit comes first.
  // A restore to a time keeps whole segments, so only those that were copied before this are
  // merged.
  base::WallMs copied_before_ms = 0;
  // Retention deletes whole segments too. A merged one has at most a tenth of these limits, of
  // which a negative one means none.
  std::int64_t retention_ms = -1;
  std::int64_t retention_bytes = -1;
  base::WallMs now = 0;
};
// Returns the first segments from `from` on that are due to be merged, or none. It moves `from`
// past the segments before them, which will never be.
std::vector<RemoteSegment> choose_merge(const Manifest& manifest, base::Offset& from,
                                        const MergeRule& rule);

// Returns the stamped ID with the mark by which choose_merge() knows a merged segment.
base::Uuid merged_id(base::Uuid id);

// Joins the objects of segments that follow each other.
class SegmentMerger {
 public:
  enum class Added : std::uint8_t {
    kYes,
    kMustStayApart,  // Consumers would see other transactions as aborted in a joined segment.
    kDamaged,
  };
  // It changes nothing unless it returns kYes.
  Added add(const RemoteSegment& segment, std::string_view log, std::string_view indexes);
  std::size_t count() const { return count_; }

  struct Merged {
    RemoteSegment segment;  // It has no ID yet.
    std::string log;
    std::string indexes;
  };
  Merged finish() &&;

 private:
  Merged merged_;
  std::size_t count_ = 0;
  base::Offset records_end_{0};
  BatchIndexer indexer_{base::Offset(0)};  // Small segments have few index entries or none.
  // These are entries of the transaction index. The later ones have markers beyond the last
  // segment.
  std::string aborted_;
  std::vector<std::string> aborted_later_;
  std::string producers_;
  std::string epochs_;
};

}  // namespace broker::tier
