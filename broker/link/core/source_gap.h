// A source that has lost segments may have lost the markers of transactions with them. A mirror
// would end such a transaction with its producer's next marker, and could commit aborted records.
// It therefore asks the source how each one has ended, and writes that marker into the gap. A fetch
// returns the batches of one segment, so such a gap precedes a response, unless the source has
// filled it and left no room. The mirror stops if the source cannot tell an outcome, or if a marker
// does not fit. This is pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "broker/link/core/mirror_progress.h"
#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace broker {

struct SourceGap {
  enum class Marker : std::uint8_t { kAbort, kCommit, kNone, kUnknown };
  struct Transaction {
    base::ProducerId producer_id;
    base::ProducerEpoch producer_epoch;
    base::Offset last_offset;  // This is its last record in the mirror.
    // A transaction that commits behind the gap may get a marker too, and then has two parts.
    Marker marker = Marker::kNone;
    bool has_next_marker = false;  // The first marker of its producer behind the gap was seen.
  };

  base::Offset source_start;
  base::Offset start;  // The mirror ends here.
  base::Offset end;
  // The source has filled the offsets from `end` to here, and has aborted these producers there.
  base::Offset filled_end;
  std::set<base::ProducerId> aborted_in_fill;
  std::vector<Transaction> open;

  // Returns the gap before the batches that were fetched at `from`. It has no offsets if the source
  // has filled it.
  static std::optional<SourceGap> before(base::BytesView records, base::Offset from);
  // Returns whether the gap is too short, and a commit may still turn out to lie behind it.
  bool needs_next_markers() const;
  // Takes the source's batches from `end` on, and returns the offset of those that follow them.
  // A transaction needs no marker in the gap if its producer's next one has the same outcome.
  base::Offset take_next_markers(base::BytesView records);
  // Returns the batches, which begin at `end`, behind the markers that they lack. Returns nothing
  // if the mirror must stop.
  std::optional<base::Bytes> with_markers(base::BytesView records) const;
};

// Returns the offsets of a loss at the source that the mirror passes with `records`, which it has
// fetched at `from`. A loss may be stored before its records are gone, or outlast a truncation that
// has given its offsets to others, so it counts only where no records come.
std::optional<OffsetRange> passed_loss(OffsetRange lost, base::Offset from,
                                       base::BytesView records);

}  // namespace broker
