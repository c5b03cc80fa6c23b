// A batch whose records the leader has read, to find its gaps and delays or to send only a part of
// it. It never changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/share/core/selection.h"
#include "common/base/bytes.h"

namespace broker::share {

class DecodedBatch {
 public:
  // A batch that is damaged or exceeds the bounds in limits.h gives a result without runs.
  static DecodedBatch of(base::BytesView bytes);

  std::span<const RecordRun> runs() const { return runs_; }
  std::size_t memory_size() const;
  // Returns an uncompressed batch with the same offsets that has only these records, as if
  // compaction had removed the others. They must be sorted, and the batch must have runs.
  base::Bytes excerpt(std::span<const Acquired> records) const;

 private:
  struct Place {
    std::int32_t offset_delta = 0;
    std::uint32_t position = 0;
  };

  // Returns false if a record is malformed.
  bool index_records();

  base::Bytes bytes_;          // This is the whole batch without compression.
  std::vector<Place> places_;  // There is one for each record, and a last one for their end.
  std::vector<RecordRun> runs_;
};

}  // namespace broker::share
