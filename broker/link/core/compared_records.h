// Steps through the records of a batch in order to compare them with those of another version of
// that batch, which compaction may have rewritten. It is pure, and trusts nothing in the batch.
#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <optional>
#include <utility>

#include "broker/link/core/limits.h"
#include "common/record/batch_view.h"
#include "common/record/compress.h"
#include "common/record/record_view.h"

namespace broker {

class ComparedRecords {
 public:
  // Without a batch, there are no records. It subtracts what it decompresses from `budget_bytes`.
  ComparedRecords(const std::optional<record::BatchView>& batch, std::int64_t& budget_bytes)
      : batch_(batch) {
    if (!batch || batch->count() == 0) return;
    base::BytesView section = batch->records();
    if (batch->is_compressed()) {
      const auto codec = batch->codec();
      auto output = codec ? record::decompress(*codec, section, kVerifyDecompressedBytesMax)
                          : std::unexpected(record::DecompressError::kCorrupt);
      budget_bytes -=
          static_cast<std::int64_t>(output ? output->size() : kVerifyDecompressedBytesMax);
      is_readable_ = output.has_value();
      if (!output) return;
      buffer_ = std::move(*output);
      section = buffer_;
    }
    reader_ = record::RecordReader(section, batch->count());
    step();
  }
  ComparedRecords(const ComparedRecords&) = delete;
  ComparedRecords& operator=(const ComparedRecords&) = delete;

  void step() { has_record_ = reader_.next(record_); }
  bool has_record() const { return has_record_; }
  // Returns false if the records have ended early because they are malformed or too large.
  bool is_readable() const { return is_readable_ && reader_.error().empty(); }
  // Behind the last record, it is above every offset.
  std::int64_t offset() const {
    if (!has_record_) return INT64_MAX;
    return batch_->base_offset().value() +
           std::max(0, std::min(record_.offset_delta, batch_->last_offset_delta()));
  }
  const record::RecordView& record() const { return record_; }
  const record::BatchView& batch() const { return *batch_; }

  bool has_same_record(const ComparedRecords& other) const {
    const auto same = [](const auto& a, const auto& b) {
      return a && b ? base::as_text(*a) == base::as_text(*b) : !a && !b;
    };
    const record::RecordView& theirs = other.record_;
    return timestamp() == other.timestamp() && same(record_.key, theirs.key) &&
           same(record_.value, theirs.value) &&
           base::as_text(record_.headers.bytes()) == base::as_text(theirs.headers.bytes());
  }

 private:
  // A cleaner that sets a delete horizon changes the base timestamp and all deltas.
  base::WallMs timestamp() const {
    return batch_->timestamp_type() == record::TimestampType::kLogAppendTime
               ? batch_->max_timestamp()
               : batch_->timestamp_at(record_.timestamp_delta);
  }

  const std::optional<record::BatchView> batch_;
  base::Bytes buffer_;
  record::RecordReader reader_{{}, 0};
  record::RecordView record_;
  bool has_record_ = false;
  bool is_readable_ = true;
};

}  // namespace broker
