#include "broker/partition/producers/duplicate.h"

#include <string>

#include "broker/producer/retried_batch.h"
#include "common/base/mutant.h"

namespace broker {

io::IoResult<base::Bytes> read_batch(Log& log, base::Offset offset) {
  if (offset < log.local_start_offset()) return base::Bytes();
  const auto slice = log.read(
      {.from = offset, .upper_bound = log.end_offset(), .bytes_max = 1, .may_block = true});
  if (!slice) return std::unexpected(slice.error());
  base::Bytes bytes(slice->bytes.length);
  if (bytes.empty()) return bytes;
  const auto got = slice->bytes.file->read_at(bytes, slice->bytes.position);
  if (!got) return std::unexpected(got.error());
  bytes.resize(*got);
  return bytes;
}

void answer_duplicate(Log& log, const ProducerBatch& known, record::TimestampType timestamp_type,
                      BatchAppend& append) {
  const auto bytes = read_batch(log, known.last_offset);
  if (!bytes) {
    append.error = wire::ErrorCode::kKafkaStorageError;
    append.message = bytes.error().what;
    return;
  }
  const record::BatchView sent = *record::BatchView::parse(append.batch);
  const auto stored = record::BatchView::parse(*bytes);
  const bool is_retry = stored && stored->last_offset() == known.last_offset
                            ? repeats_batch(sent, *stored)
                            : may_repeat_deleted_batch(sent, known, timestamp_type);
  // Apache Kafka goes by the sequence alone, which the registry's defect needs in order to show.
  if (!is_retry && !MUTANT("duplicates-go-by-sequence-alone") &&
      !MUTANT("registry-trusts-acknowledgement")) {
    append.error = wire::ErrorCode::kOutOfOrderSequenceNumber;
    append.message = "Producer " + std::to_string(sent.producer_id().value()) +
                     " has already written other records with sequence " +
                     std::to_string(sent.base_sequence()) + ", at offset " +
                     std::to_string(known.first_offset().value()) +
                     ". Two producers may have the same producer ID.";
    return;
  }
  // A coordinator that has gone back gives an epoch out again, and its new owner may well send the
  // same records. They would not be part of its transaction.
  const auto open = log.producers().find(sent.producer_id())->current_txn_first_offset;
  if (sent.is_transactional() && sent.base_sequence() == 0 &&
      (!open || known.last_offset < *open)) {
    append.error = wire::ErrorCode::kOutOfOrderSequenceNumber;
    append.message = "The batch repeats one of a transaction that has ended.";
    return;
  }
  append.base_offset = known.first_offset();
  append.end_offset =
      MUTANT("node-acks-duplicates-at-once") ? base::Offset(0) : known.last_offset + 1;
  if (timestamp_type == record::TimestampType::kLogAppendTime) {
    append.log_append_time = known.timestamp;
  }
}

}  // namespace broker
