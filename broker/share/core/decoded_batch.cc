#include "broker/share/core/decoded_batch.h"

#include <algorithm>

#include "broker/share/core/limits.h"
#include "common/record/batch_view.h"
#include "common/record/builder.h"
#include "common/record/compress.h"
#include "common/record/delay_header.h"
#include "common/record/record_view.h"

namespace broker::share {
namespace {

// The last header with the name counts. A value that is not a number asks for no delay.
std::int32_t asked_delay_ms(const record::RecordView& record) {
  base::BytesView text;
  for (const record::HeaderView& header : record.headers) {
    if (header.key == record::kDelayHeader) text = header.value.value_or(base::BytesView());
  }
  std::int64_t delay_ms = 0;
  for (const std::byte each : text) {
    const int digit = std::to_integer<int>(each) - '0';
    if (digit < 0 || digit > 9) return 0;
    delay_ms = std::min<std::int64_t>((10 * delay_ms) + digit, limits::kDelayMsMax);
  }
  return static_cast<std::int32_t>(delay_ms);
}

}  // namespace

DecodedBatch DecodedBatch::of(base::BytesView bytes, std::size_t size_max) {
  const auto batch = record::BatchView::parse(bytes);
  if (!batch || !batch->codec() || !batch->crc_ok()) return {};
  const auto plain = record::decompress(*batch->codec(), batch->records(), size_max);
  if (!plain)
    return plain.error() == record::DecompressError::kTooLarge ? too_large() : DecodedBatch();
  const bool is_kept =
      plain->size() <= limits::kDecodedBytesMax && batch->count() <= limits::kDecodedRecordsMax;
  DecodedBatch decoded;
  if (is_kept) decoded.bytes_ = record::with_records(*batch, *plain, record::Codec::kNone);
  if (!decoded.index_records(*batch, *plain, is_kept)) return {};
  return decoded;
}

DecodedBatch DecodedBatch::too_large() {
  DecodedBatch decoded;
  decoded.is_too_large_ = true;
  return decoded;
}

bool DecodedBatch::index_records(const record::BatchView& batch, base::BytesView records,
                                 bool is_kept) {
  const bool has_own_times = batch.timestamp_type() == record::TimestampType::kCreateTime;
  record::RecordReader reader(records, batch.count());
  std::int32_t previous = -1;
  for (record::RecordView each; reader.next(each); previous = each.offset_delta) {
    if (each.offset_delta <= previous || each.offset_delta > batch.last_offset_delta())
      return false;
    const auto position = static_cast<std::uint32_t>(each.bytes.data() - records.data());
    if (is_kept)
      places_.push_back({each.offset_delta, position + std::uint32_t{record::kHeaderSize}});
    const base::Offset offset = batch.base_offset() + each.offset_delta;
    RecordRun run{.span = {offset, offset + 1}, .delay_ms = asked_delay_ms(each)};
    if (run.delay_ms > 0) {
      run.sent_ms =
          has_own_times ? batch.timestamp_at(each.timestamp_delta) : batch.max_timestamp();
    }
    if (!runs_.empty() && (runs_.back().span.end == offset || (!is_kept && run.delay_ms == 0)) &&
        runs_.back().delay_ms == run.delay_ms && runs_.back().sent_ms == run.sent_ms) {
      runs_.back().span.end = run.span.end;
    } else {
      runs_.push_back(run);
    }
  }
  if (is_kept) places_.push_back({.position = static_cast<std::uint32_t>(bytes_.size())});
  return reader.error().empty();
}

std::size_t DecodedBatch::memory_size() const {
  return bytes_.capacity() + (places_.capacity() * sizeof(Place)) +
         (runs_.capacity() * sizeof(RecordRun));
}

base::Bytes DecodedBatch::excerpt(std::span<const Acquired> records) const {
  const record::BatchView batch = *record::BatchView::parse(bytes_);
  const auto place_of = [&](base::Offset offset) {
    return std::ranges::lower_bound(places_.begin(), places_.end() - 1,
                                    offset - batch.base_offset(), {}, &Place::offset_delta);
  };
  base::Bytes out(bytes_.begin(), bytes_.begin() + record::kHeaderSize);
  std::int64_t count = 0;
  for (const Acquired& each : records) {
    const auto first = place_of(each.span.start);
    const auto end = place_of(each.span.end);
    out.insert(out.end(), bytes_.begin() + first->position, bytes_.begin() + end->position);
    count += end - first;
  }
  base::store_be(out.data() + record::Layout::kLength,
                 static_cast<std::int32_t>(out.size() - record::kLogOverhead));
  base::store_be(out.data() + record::Layout::kCount, static_cast<std::int32_t>(count));
  base::store_be(out.data() + record::Layout::kCrc, record::BatchView::parse(out)->computed_crc());
  return out;
}

}  // namespace broker::share
