#include "broker/dead_letter/dead_letter_batch.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/partition/log_reader.h"
#include "broker/partition/partition.h"
#include "common/record/builder.h"
#include "common/record/dead_letter.h"

namespace broker {
namespace {

// A batch takes no further record once it has this size.
constexpr std::size_t kDeadLetterBatchBytes = 1 << 20;
// These are upper bounds for the lengths and deltas in a record, and in one of its headers.
constexpr std::size_t kRecordFramingBytes = 32;
constexpr std::size_t kHeaderFramingBytes = 10;
// A header needs far more memory than its encoding, so a record with more of them gets no copy.
constexpr std::int32_t kCopiedHeadersMax = 100'000;
// A longer path loses its oldest topics, so that a dead letter without a copy stays small.
constexpr std::size_t kDeadLetterPathBytesMax = 16 << 10;

namespace letter_names = record::dead_letter;
using Need = DeadLetterBatch::Need;

struct Original {
  const record::RecordView* record = nullptr;  // It is null if the record is gone or unreadable.
  record::Codec codec = record::Codec::kNone;
  std::string_view aborted;  // This is the value of the header.
  base::WallMs timestamp = 0;
};

std::string_view message_of(const DeadLetterOrder::Range& range, bool has_reason) {
  if (has_reason && !range.reason.empty()) return range.reason;
  switch (range.cause) {
    case DeadLetterCause::kRejected:
      return "A consumer rejected the record.";
    case DeadLetterCause::kDeliveryLimit:
      return "The record reached the group's delivery count limit.";
  }
  return {};
}

// Returns the dead-letter topics that a record of `topic` has been in, or nothing if it is no dead
// letter.
std::string dead_letter_path(const record::RecordView& record, const std::string& topic) {
  std::string path;
  for (const auto& [name, value] : record.headers) {
    if (name == letter_names::kPath && value) {
      const auto latest = value->last(std::min(value->size(), kDeadLetterPathBytesMax));
      return std::string(base::as_text(latest)) + "," + topic;
    }
    if (name == letter_names::kGroup) path = topic;
  }
  return path;
}

// A copy does not wait for the outcome, because retention could remove the originals meanwhile.
std::string_view aborted_header(const record::BatchView& batch,
                                const std::vector<AbortedTxn>* aborted) {
  if (!batch.is_transactional()) return "false";
  if (aborted == nullptr) return letter_names::kUndecided;
  const auto has_batch = [&](const AbortedTxn& each) {
    return each.producer_id == batch.producer_id() && each.first_offset <= batch.base_offset() &&
           batch.base_offset() <= each.last_offset;
  };
  return std::ranges::any_of(*aborted, has_batch) ? "true" : "false";
}

// Returns the smaller of the batch and its compressed form.
base::Bytes shrunk_batch(base::Bytes plain, record::Codec codec) {
  const auto batch = record::BatchReader(plain).next();
  if (!batch || codec == record::Codec::kNone) return plain;
  base::Bytes compressed = record::with_records(*batch, batch->records(), codec);
  return compressed.size() < plain.size() ? std::move(compressed) : std::move(plain);
}

// One dead letter. It views the original.
class Letter {
 public:
  void add_header(std::string_view name, std::string_view value) {
    headers_.push_back({name, base::as_bytes(texts_.emplace_back(value))});
  }
  void copy(const record::RecordView& original) {
    key_ = original.key;
    value_ = original.value;
    for (record::HeaderView header : original.headers) {
      if (header.key.starts_with(letter_names::kReservedPrefix))
        header.key = texts_.emplace_back(letter_names::kOriginalPrefix).append(header.key);
      headers_.push_back(header);
    }
  }
  std::size_t size_max() const {
    const auto size_of = [](std::optional<base::BytesView> bytes) {
      return bytes ? bytes->size() : 0;
    };
    std::size_t size = kRecordFramingBytes + size_of(key_) + size_of(value_);
    for (const auto& [name, value] : headers_)
      size += kHeaderFramingBytes + name.size() + size_of(value);
    return size;
  }
  void add_to(record::BatchBuilder& builder, base::WallMs now) const {
    builder.add(now, key_, value_, headers_);
  }

 private:
  std::optional<base::BytesView> key_;
  std::optional<base::BytesView> value_;
  std::vector<record::HeaderView> headers_;
  std::deque<std::string> texts_;
};

// Steps through the offsets of an order, and adds a dead letter for each until the batch is full.
class DeadLetterBuilder {
 public:
  DeadLetterBuilder(const DeadLetterOrder& order, const DeadLetterBatch::Options& options)
      : order_(order),
        options_(options),
        partition_(std::to_string(order.source->index())),
        topic_id_(order.source->topic_id().to_string()),
        ranges_(order.ranges) {
    move_to(options.from);
  }

  bool is_done() const { return is_full_ || ranges_.empty(); }
  base::Offset next() const { return next_; }

  // Adds the dead letters below `end` without a copy.
  void add_bare_until(base::Offset end) {
    while (!is_done() && next_ < end) add({});
  }
  // `aborted` is null if the batch's transaction may still be open.
  void add_from(const record::BatchView& batch, const std::vector<AbortedTxn>* aborted) {
    if (batch.is_control()) return add_bare_until(batch.next_offset());
    const std::string_view outcome = aborted_header(batch, aborted);
    const bool has_append_time = batch.timestamp_type() == record::TimestampType::kLogAppendTime;
    const record::Codec codec = batch.codec().value_or(record::Codec::kNone);
    // A batch that cannot be decoded may be just what the consumers failed on.
    (void)for_each_record(batch, [&](const record::RecordView& original) {
      if (original.offset_delta < 0 || original.offset_delta > batch.last_offset_delta()) return;
      const base::Offset offset = batch.base_offset() + original.offset_delta;
      add_bare_until(offset);
      if (is_done() || next_ != offset) return;
      add({&original, codec, outcome,
           has_append_time ? batch.max_timestamp() : batch.timestamp_at(original.timestamp_delta)});
    });
    add_bare_until(batch.next_offset());
  }
  void stop_for(Need need) {
    is_full_ = true;
    if (result_.count > 0) return;
    result_.need = need;
    result_.end = next_;
  }
  DeadLetterBatch finish() {
    if (builder_.count() > 0) result_.bytes = shrunk_batch(builder_.build(), codec_);
    return std::move(result_);
  }

 private:
  void move_to(base::Offset offset) {
    while (!ranges_.empty() && ranges_.front().last < offset) ranges_ = ranges_.subspan(1);
    next_ = ranges_.empty() ? offset : std::max(offset, ranges_.front().first);
  }

  void add(const Original& original) {
    std::string path;
    if (original.record != nullptr && options_.may_be_dead_letters)
      path = dead_letter_path(*original.record, order_.source->topic());
    const bool copies = options_.copies && original.record != nullptr &&
                        original.record->headers.size() <= kCopiedHeadersMax;
    if (!path.empty() && ("," + path + ",").contains("," + options_.topic + ",")) {
      ++result_.circling_count;
    } else if (add_letter(original, path, copies)) {
      ++result_.count;
    } else {
      is_full_ = true;
      return;
    }
    is_full_ = !result_.bytes.empty() || result_.count >= options_.count_max ||
               builder_.uncompressed_size() >= kDeadLetterBatchBytes;
    result_.end = next_ + 1;
    move_to(result_.end);
  }

  // Returns false if the dead letter has to wait for the next batch.
  bool add_letter(const Original& original, const std::string& path, bool copies) {
    const Letter letter = letter_for(original, path, copies);
    if (builder_.uncompressed_size() + letter.size_max() <= options_.bytes_max) {
      letter.add_to(builder_, options_.now);
      if (copies && original.codec != record::Codec::kNone) codec_ = original.codec;
    } else if (result_.count > 0) {
      return false;
    } else if (!copies || !(compress_alone(letter, original.codec) ||
                            compress_alone(letter, record::Codec::kZstd))) {
      letter_for(original, path, false).add_to(builder_, options_.now);
      return true;
    }
    if (copies) ++result_.copied_count;
    return true;
  }

  bool compress_alone(const Letter& letter, record::Codec codec) {
    record::BatchBuilder alone({.codec = codec});
    letter.add_to(alone, options_.now);
    base::Bytes bytes = alone.build();
    if (bytes.size() > options_.bytes_max) return false;
    result_.bytes = std::move(bytes);
    return true;
  }

  Letter letter_for(const Original& original, const std::string& path, bool copies) const {
    Letter letter;
    letter.add_header(letter_names::kTopic, order_.source->topic());
    letter.add_header(letter_names::kPartition, partition_);
    letter.add_header(letter_names::kOffset, std::to_string(next_.value()));
    letter.add_header(letter_names::kGroup, order_.group);
    letter.add_header(letter_names::kDeliveryCount, std::to_string(ranges_.front().delivery_count));
    letter.add_header(letter_names::kMessage, message_of(ranges_.front(), options_.has_reasons));
    letter.add_header(letter_names::kTopicId, topic_id_);
    letter.add_header(letter_names::kCopied, copies ? "true" : "false");
    if (!path.empty()) letter.add_header(letter_names::kPath, path);
    if (options_.has_fingerprints && original.record != nullptr) {
      letter.add_header(letter_names::kFingerprint,
                        letter_names::fingerprint(original.timestamp, *original.record));
    }
    if (!copies) return letter;
    letter.add_header(letter_names::kAborted, original.aborted);
    letter.copy(*original.record);
    return letter;
  }

  const DeadLetterOrder& order_;
  const DeadLetterBatch::Options& options_;
  const std::string partition_;
  const std::string topic_id_;
  std::span<const DeadLetterOrder::Range> ranges_;
  record::BatchBuilder builder_;
  base::Offset next_;
  record::Codec codec_ = record::Codec::kNone;
  DeadLetterBatch result_;
  bool is_full_ = false;
};

// Another producer's open transaction may hold the last stable offset below a finished one. Returns
// nothing unless the batch's own transaction has ended.
std::optional<std::vector<AbortedTxn>> aborts_if_decided(Partition& source,
                                                         const record::BatchView& batch) {
  std::optional<std::vector<AbortedTxn>> aborts;
  if (!batch.is_transactional()) return aborts;
  source.try_log([&](Log& log) {
    const ProducerEntry* producer = log.producers().find(batch.producer_id());
    const base::Offset from = batch.base_offset();
    if (producer == nullptr || from < log.local_start_offset() ||
        producer->current_txn_first_offset.value_or(log.end_offset()) <= from) {
      return false;
    }
    if (auto found = log.aborted_transactions(from, batch.next_offset()))
      aborts = std::move(*found);
    return true;
  });
  return aborts;
}

// Reads once at the builder's next offset, and adds at least that one unless the batch is full.
std::expected<void, std::string> add_originals(
    Partition& source, const std::optional<DeadLetterBatch::Originals>& remote,
    DeadLetterBuilder& builder) {
  const base::Offset from = builder.next();
  ReadRequest request{.from = from,
                      .bytes_max = DeadLetterBatch::kOriginalsReadBytes,
                      .at_least_one_batch = true,
                      .read_committed = true,
                      .may_block = true};
  ReadAnswer answer = source.read(request);
  if (answer.error == wire::ErrorCode::kNone && from >= answer.last_stable) {
    request.read_committed = false;
    answer = source.read(request);
  }
  if (answer.error != wire::ErrorCode::kNone &&
      answer.error != wire::ErrorCode::kOffsetOutOfRange) {
    return std::unexpected(std::string(wire::name(answer.error)));
  }
  if (answer.remote && !remote) {
    builder.stop_for(request.read_committed ? Need::kStableFromBucket : Need::kUnstableFromBucket);
    return {};
  }
  if (answer.slice || (answer.remote && remote->bytes.length > 0)) {
    const io::FileSlice& slice = answer.slice ? answer.slice->bytes : remote->bytes;
    const std::vector<AbortedTxn>& aborted = answer.slice ? answer.aborted : remote->aborted;
    const bool is_stable = answer.slice ? request.read_committed : remote->is_stable;
    base::Bytes bytes(slice.length);
    const auto size = slice.file->read_at(bytes, slice.position);
    if (!size) return std::unexpected(size.error().what);
    record::BatchReader batches(base::BytesView(bytes).first(*size));
    for (auto batch = batches.next(); batch && !builder.is_done(); batch = batches.next()) {
      if (batch->last_offset() < builder.next()) continue;
      if (!batch->crc_ok()) return std::unexpected("a batch is damaged");
      const auto own = is_stable ? std::nullopt : aborts_if_decided(source, *batch);
      builder.add_from(*batch, is_stable ? &aborted : own ? &*own : nullptr);
    }
  } else if (answer.error == wire::ErrorCode::kNone && from < source.bounds().end &&
             from >= answer.high_watermark) {
    return std::unexpected("the new leader has not committed it yet");
  }
  builder.add_bare_until(from + 1);
  return {};
}

}  // namespace

std::expected<DeadLetterBatch, std::string> DeadLetterBatch::build(const DeadLetterOrder& order,
                                                                   const Options& options) {
  DeadLetterBuilder builder(order, options);
  if (!options.copies && !options.has_fingerprints && !options.may_be_dead_letters)
    builder.add_bare_until(base::Offset(INT64_MAX));
  for (auto remote = options.remote; !builder.is_done(); remote.reset()) {
    if (const auto added = add_originals(*order.source, remote, builder); !added) {
      return std::unexpected("offset " + std::to_string(builder.next().value()) + " of " +
                             order.source->name().to_string() +
                             " cannot be read: " + added.error());
    }
  }
  return builder.finish();
}

}  // namespace broker
