// Chooses the segments of a rebuilt manifest, and its name. This code is pure.
//
// A segment's ID tells the order of the uploads. A leader always uploads from the end of its
// manifest, so an upload proves that no earlier one counted from its start on. That removes
// duplicates and cut branches. Only a merged segment leaves the segments behind it as they are.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "broker/tier/core/keys.h"
#include "broker/tier/core/manifest.h"
#include "broker/tier/core/manifest_history.h"

namespace broker::tier::audit {

struct Upload {
  RemoteSegment entry;
  bool is_merged = false;
  bool is_whole = true;             // Its .log and .indexes objects can be used.
  std::vector<RemoteEpoch> epochs;  // These are the epochs of its own records.
};
// Returns the epochs of the records in the range.
std::vector<RemoteEpoch> epochs_within(std::span<const RemoteEpoch> epochs, OffsetRange range);

class SegmentChain {
 public:
  struct Link {
    Upload upload;
    base::Offset end{0};  // It is below the entry's end if only the first part counts.
  };
  struct Result {
    base::Offset start{0};  // The records below it were deleted on purpose.
    std::vector<Link> links;
    std::vector<OffsetRange> holes;
  };

  // `listed` are the entries of the newest readable manifest, which starts at `start`. `later` are
  // the uploads for later manifests, in any order.
  SegmentChain(base::Offset start, std::vector<Upload> listed, std::vector<Upload> later);

  // Returns the last segment that is whole, or null.
  const Upload* last() const;
  // `history` has the log's epochs as last() knew them. The log is known to have started at or
  // after the start of `expected`, and to have been copied up to its end.
  Result finish(std::span<const RemoteEpoch> history, OffsetRange expected) const;

 private:
  void add(Upload upload);

  base::Offset start_;
  std::map<base::Offset, Link> links_;
};

// No leader writes this many manifests in one epoch.
inline constexpr std::uint32_t kRebuiltSequenceMin = std::uint32_t{1} << 31U;

// A rebuilt manifest lists a hole as a segment without objects. Leaders report that as a gap, and
// bridge it only when somebody gives it up.
inline bool is_hole(const RemoteSegment& entry) {
  return stamp_of(entry.id).value_or(ManifestName()).sequence >= kRebuiltSequenceMin;
}

// `newest` is the greatest name of a manifest, or stamp of an object, that counts. The result is
// above it, and below everything that the leader of a later epoch writes. There is none if
// the numbers have run out.
std::optional<ManifestName> rebuilt_name(const ManifestName& newest, std::int64_t generation,
                                         std::uint64_t random);

}  // namespace broker::tier::audit
