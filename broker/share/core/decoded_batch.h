// A batch whose records the leader has read, to find its gaps and delays or to send only a part of
// it. It never changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/share/core/selection.h"
#include "common/base/bytes.h"
#include "common/record/batch_view.h"

namespace broker::share {

class DecodedBatch {
 public:
  // A batch that is damaged or too large gives a result without runs.
  static DecodedBatch of(base::BytesView bytes, std::size_t size_max);
  static DecodedBatch too_large();

  bool is_too_large() const { return is_too_large_; }
  bool has_records() const { return !places_.empty(); }
  std::span<const RecordRun> runs() const { return runs_; }
  std::size_t memory_size() const;
  // Returns an uncompressed batch with the same offsets that has only these records, as if
  // compaction had removed the others. They must be sorted, and has_records() must be true.
  base::Bytes excerpt(std::span<const Acquired> records) const;

 private:
  struct Place {
    std::int32_t offset_delta = 0;
    std::uint32_t position = 0;
  };

  // Returns false if a record is malformed.
  bool index_records(const record::BatchView& batch, base::BytesView records, bool is_kept);

  base::Bytes bytes_;          // This is the whole batch without compression.
  std::vector<Place> places_;  // There is one for each record, and a last one for their end.
  std::vector<RecordRun> runs_;
  bool is_too_large_ = false;
};

}  // namespace broker::share
