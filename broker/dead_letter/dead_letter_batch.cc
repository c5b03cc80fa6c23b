#include "broker/dead_letter/dead_letter_batch.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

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
constexpr std::size_t kHeaderFramingBytes = 4;

std::string_view message_of(DeadLetterCause cause) {
  switch (cause) {
    case DeadLetterCause::kRejected:
      return "A consumer rejected the record.";
    case DeadLetterCause::kDeliveryLimit:
      return "The record reached the group's delivery count limit.";
  }
  return {};
}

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

  // Adds the dead letters below `end` without key and value.
  void add_bare_until(base::Offset end) {
    while (!is_done() && next_ < end) add(nullptr);
  }
  void add_from(const record::BatchView& batch) {
    if (!batch.is_control()) {
      // A batch that cannot be decoded may be just what the consumers failed on.
      (void)for_each_record(batch, [&](const record::RecordView& original) {
        if (original.offset_delta < 0 || original.offset_delta > batch.last_offset_delta()) return;
        const base::Offset offset = batch.base_offset() + original.offset_delta;
        add_bare_until(offset);
        if (!is_done() && next_ == offset) add(&original);
      });
    }
    add_bare_until(batch.next_offset());
  }
  void stop() { is_full_ = true; }
  DeadLetterBatch finish() {
    const std::int32_t count = builder_.count();
    if (count == 0) return {.end = next_};
    return {.bytes = builder_.build(), .count = count, .end = end_};
  }

 private:
  void move_to(base::Offset offset) {
    while (!ranges_.empty() && ranges_.front().last < offset) ranges_ = ranges_.subspan(1);
    next_ = ranges_.empty() ? offset : std::max(offset, ranges_.front().first);
  }

  void add(const record::RecordView* original) {
    namespace names = record::dead_letter;
    const std::string offset = std::to_string(next_.value());
    const std::string count = std::to_string(ranges_.front().delivery_count);
    auto headers = std::to_array<record::HeaderView>({
        {names::kTopic, base::as_bytes(order_.source->topic())},
        {names::kPartition, base::as_bytes(partition_)},
        {names::kOffset, base::as_bytes(offset)},
        {names::kGroup, base::as_bytes(order_.group)},
        {names::kDeliveryCount, base::as_bytes(count)},
        {names::kMessage, base::as_bytes(message_of(ranges_.front().cause))},
        {names::kTopicId, base::as_bytes(topic_id_)},
        {names::kCopied, base::as_bytes("false")},
    });
    std::size_t size = builder_.uncompressed_size() + kRecordFramingBytes;
    for (const auto& [name, value] : headers) {
      size += kHeaderFramingBytes + name.size() + value.value_or(base::BytesView()).size();
    }
    if (original != nullptr) {
      size += original->key.value_or(base::BytesView()).size() +
              original->value.value_or(base::BytesView()).size();
    }
    const bool fits = size <= options_.bytes_max;
    if (!fits && builder_.count() > 0) {
      is_full_ = true;
      return;
    }
    if (original != nullptr && fits) {
      headers.back().value = base::as_bytes("true");
      builder_.add(options_.now, original->key, original->value, headers);
    } else {
      builder_.add(options_.now, std::nullopt, std::nullopt, headers);
    }
    is_full_ = builder_.count() >= options_.count_max ||
               builder_.uncompressed_size() >= kDeadLetterBatchBytes;
    end_ = next_ + 1;
    move_to(end_);
  }

  const DeadLetterOrder& order_;
  const DeadLetterBatch::Options options_;
  const std::string partition_;
  const std::string topic_id_;
  std::span<const DeadLetterOrder::Range> ranges_;
  record::BatchBuilder builder_;
  base::Offset next_;
  base::Offset end_;
  bool is_full_ = false;
};

// Reads once at the builder's next offset, and adds at least that one unless the batch is full.
std::expected<void, std::string> add_originals(Partition& source,
                                               const std::optional<io::FileSlice>& remote,
                                               DeadLetterBuilder& builder) {
  const base::Offset from = builder.next();
  const ReadAnswer answer = source.read({.from = from,
                                         .bytes_max = DeadLetterBatch::kOriginalsReadBytes,
                                         .at_least_one_batch = true,
                                         .may_block = true});
  if (answer.error != wire::ErrorCode::kNone &&
      answer.error != wire::ErrorCode::kOffsetOutOfRange) {
    return std::unexpected(std::string(wire::name(answer.error)));
  }
  if (answer.remote && !remote) {
    builder.stop();
    return {};
  }
  if (answer.slice || (answer.remote && remote->length > 0)) {
    const io::FileSlice& slice = answer.slice ? answer.slice->bytes : *remote;
    base::Bytes bytes(slice.length);
    const auto size = slice.file->read_at(bytes, slice.position);
    if (!size) return std::unexpected(size.error().what);
    record::BatchReader batches(base::BytesView(bytes).first(*size));
    for (auto batch = batches.next(); batch && !builder.is_done(); batch = batches.next()) {
      if (batch->last_offset() < builder.next()) continue;
      if (!batch->crc_ok()) return std::unexpected("a batch is damaged");
      builder.add_from(*batch);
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
  if (!options.copies) builder.add_bare_until(base::Offset(INT64_MAX));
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
