#include "broker/producer/retried_batch.h"

#include <algorithm>
#include <optional>

#include "common/record/compress.h"
#include "common/record/record_view.h"

namespace broker {
namespace {

// The comparison runs under the partition's lock. Larger batches are compared by timestamp.
constexpr std::size_t kComparedBytesMax = 16 << 20;

std::optional<base::Bytes> records_of(const record::BatchView& batch) {
  const auto codec = batch.codec();
  if (!codec) return std::nullopt;
  auto section = record::decompress(*codec, batch.records(), kComparedBytesMax);
  if (!section) return std::nullopt;
  return std::move(*section);
}

bool same_field(const std::optional<base::BytesView>& a, const std::optional<base::BytesView>& b) {
  return a.has_value() == b.has_value() && (!a || std::ranges::equal(*a, *b));
}

bool same_record(const record::RecordView& a, const record::RecordView& b) {
  return a.offset_delta == b.offset_delta && same_field(a.key, b.key) &&
         same_field(a.value, b.value) && std::ranges::equal(a.headers.bytes(), b.headers.bytes());
}

}  // namespace

bool repeats_batch(const record::BatchView& sent, const record::BatchView& stored) {
  if (sent.crc() == stored.crc()) return true;
  const auto ours = records_of(stored);
  const auto theirs = records_of(sent);
  if (!ours || !theirs || stored.count() == 0) {
    return stored.timestamp_type() == record::TimestampType::kLogAppendTime ||
           sent.max_timestamp() == stored.max_timestamp();
  }
  record::RecordReader kept(*ours, stored.count());
  record::RecordReader offered(*theirs, sent.count());
  record::RecordView wanted;
  record::RecordView found;
  while (kept.next(wanted)) {
    do {
      if (!offered.next(found)) return false;
    } while (found.offset_delta < wanted.offset_delta);
    if (!same_record(wanted, found)) return false;
  }
  return kept.error().empty();
}

bool may_repeat_deleted_batch(const record::BatchView& sent, const ProducerBatch& known,
                              record::TimestampType timestamp_type) {
  // A snapshot keeps the timestamp of a transaction's marker in place of its last batch's.
  return timestamp_type == record::TimestampType::kLogAppendTime || sent.is_transactional() ||
         sent.max_timestamp() == known.timestamp;
}

}  // namespace broker
