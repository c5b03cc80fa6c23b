// The changes that a leader makes to a manifest, and the rules that call for them. All are pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/tier/core/keys.h"
#include "broker/tier/core/manifest.h"

namespace broker::tier {

// A page of this many entries has about 35 KiB, which also bounds what each upload rewrites.
inline constexpr std::size_t kPageEntries = 512;

// Drops the segments that end at or below `start`. A start above the end moves the end too.
void trim(Manifest& manifest, base::Offset start);
// Drops all segments. The next one will contain `start`, which may be lower than before.
void clear(Manifest& manifest, base::Offset start);
// The offsets up to `end` become part of the last segment, so readers skip them.
std::shared_ptr<const Manifest> extended_to(Manifest manifest, base::Offset end);
// `epochs` are the log's, up to the segment's end. Returns false if the segment overlaps the
// manifest. Offsets without records before it become part of the segment that they follow.
bool append(Manifest& manifest, const RemoteSegment& segment, std::vector<RemoteEpoch> epochs);
// Moves the oldest entries into a new page if the tail is longer than one. Returns whether it did.
bool spill(Manifest& manifest, const base::Uuid& page_id, std::size_t page_entries);
// Drops the segments that end above `end`. `part` replaces the one that straddles it.
void cut(Manifest& manifest, base::Offset end, const std::optional<RemoteSegment>& part = {});
// Puts `segments` in the place of the entries that they cover, which begin and end where they do,
// except below the manifest's start. The pages that change get IDs from `next_id`.
void replace(Manifest& manifest, const std::vector<RemoteSegment>& segments,
             const std::function<base::Uuid()>& next_id, std::size_t page_entries);
// Keeps the segments that were in the bucket at `time`.
void cut_at_time(Manifest& manifest, base::WallMs time);

// Returns the keys of the objects that `before` lists and `after` does not, except those from
// generations below `generation_min`.
std::vector<std::string> dropped_keys(const Manifest& before, const Manifest& after,
                                      const PartitionKeys& keys, std::int64_t generation_min);

struct LeaderLog {
  base::Offset start{0};
  base::Offset local_start{0};
  base::Offset end{0};
  std::vector<RemoteEpoch> epochs;  // Those that start at `end` have no records, and are ignored.
  // The log has lost its end on purpose, so what only the bucket has must go too.
  bool was_truncated = false;
  // The log's records from this offset on are not the bucket's, even if they have the same epochs.
  std::optional<base::Offset> reused_epoch_start;
};
struct Lineage {
  enum class Kind : std::uint8_t {
    kAgrees,    // The manifest is a prefix of the log, and reaches its local part.
    kBehind,    // The log is a prefix of the manifest.
    kDiverged,  // From `offset` on, the manifest has records that are not the log's.
    kGap,       // The manifest ends below the local part.
  };
  Kind kind = Kind::kAgrees;
  base::Offset offset{0};
  friend bool operator==(const Lineage&, const Lineage&) = default;
};
Lineage compare_lineage(const Manifest& manifest, const LeaderLog& log);

struct TotalRetention {
  std::int64_t ms = -1;  // A negative value means no limit, also for `bytes`.
  std::int64_t bytes = -1;
  base::WallMs now = 0;
  std::uint64_t uncopied_bytes = 0;  // of the log, above the manifest's end
};
// Returns the log start offset that retention calls for among the remote segments.
base::Offset first_retained_remote(const Manifest& manifest, base::Offset start,
                                   const TotalRetention& retention);

}  // namespace broker::tier
