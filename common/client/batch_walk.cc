#include "common/client/batch_walk.h"

#include <algorithm>
#include <set>
#include <string>

#include "common/record/batch_view.h"
#include "common/record/compress.h"
#include "common/record/control.h"
#include "common/record/record_view.h"

namespace client {
namespace {

std::unexpected<Error> corrupt(std::string_view why) {
  return std::unexpected(
      Error{.what = std::string(why), .retriable = false, .kind = Error::Kind::kCorruptBatch});
}

std::unexpected<Error> too_large(const std::string& subject, std::size_t size_max,
                                 std::string_view hint) {
  return std::unexpected(Error{.what = subject + " more than " + std::to_string(size_max >> 20) +
                                       " MiB, which is the limit of this client",
                               .hint = std::string(hint),
                               .retriable = false,
                               .kind = Error::Kind::kBatchTooLarge});
}

std::size_t size_of(const record::RecordView& record) {
  const auto part_size = [](const auto& bytes) { return bytes ? bytes->size() : 0; };
  std::size_t size = part_size(record.key) + part_size(record.value);
  for (const auto& header : record.headers)
    size += sizeof(header) + header.key.size() + part_size(header.value);
  return size;
}

std::optional<std::string_view> text_of(const std::optional<base::BytesView>& bytes) {
  return bytes ? std::optional(base::as_text(*bytes)) : std::nullopt;
}

// Which producers' transactions are aborted at the point that the walk has reached.
class AbortedProducers {
 public:
  explicit AbortedProducers(std::vector<AbortedRange> ranges) : ranges_(std::move(ranges)) {
    std::ranges::sort(ranges_, {}, &AbortedRange::first_offset);
  }
  void reach(std::int64_t offset) {
    for (; next_ < ranges_.size() && ranges_[next_].first_offset <= offset; ++next_) {
      open_.insert(ranges_[next_].producer_id);
    }
  }
  void end(std::int64_t producer_id) { open_.erase(producer_id); }
  bool has(std::int64_t producer_id) const { return open_.contains(producer_id); }

 private:
  std::vector<AbortedRange> ranges_;
  std::size_t next_ = 0;
  std::set<std::int64_t> open_;
};

class Walk {
 public:
  Walk(std::int64_t from, std::vector<AbortedRange> aborted, FetchedRecord message,
       const std::function<bool(const FetchedRecord&)>& sink, const WalkLimits& limits)
      : aborted_(std::move(aborted)), message_(std::move(message)), sink_(sink), limits_(limits) {
    result_.next = from;
  }

  Try<WalkResult> run(base::BytesView bytes) {
    record::BatchReader batches(bytes);
    while (auto batch = batches.next()) {
      // The broker sends whole batches: the first may begin before the offset asked for.
      if (batch->last_offset().value() < result_.next) continue;
      if (auto taken = take(*batch); !taken) {
        taken.error().what.insert(
            0, "batch at offset " + std::to_string(batch->base_offset().value()) + ": ");
        return std::unexpected(std::move(taken.error()));
      }
      if (result_.stopped) return result_;
    }
    // A batch cut off at the end is normal: the answer was full.
    if (batches.error() && *batches.error() != record::ParseError::kIncomplete) {
      return corrupt(record::to_string(*batches.error()));
    }
    return result_;
  }

 private:
  Try<void> take(const record::BatchView& batch) {
    if (!batch.crc_ok()) return corrupt("its checksum is wrong");
    result_.leader_epoch = batch.leader_epoch().value();
    aborted_.reach(batch.last_offset().value());
    if (batch.is_control()) {
      auto marker = record::parse_end_txn_marker(batch);
      if (marker && !marker->commit) aborted_.end(batch.producer_id().value());
    } else if (!batch.is_transactional() || !aborted_.has(batch.producer_id().value())) {
      if (auto shown = show(batch); !shown) return shown;
    }
    if (!result_.stopped) result_.next = batch.next_offset().value();
    return {};
  }

  Try<void> show(const record::BatchView& batch) {
    auto codec = batch.codec();
    if (!codec) return corrupt("its codec is unknown");
    base::BytesView section = batch.records();
    base::Bytes plain;
    if (*codec != record::Codec::kNone) {
      auto out = record::decompress(*codec, section, limits_.decompressed_size_max);
      if (!out && out.error() == record::DecompressError::kTooLarge) {
        const std::string last = std::to_string(batch.last_offset().value());
        return too_large("its records, up to offset " + last + ", decompress to",
                         limits_.decompressed_size_max, limits_.hint);
      }
      if (!out) return corrupt(record::to_string(out.error()));
      plain = std::move(*out);
      section = plain;
    }
    message_.leader_epoch = batch.leader_epoch().value();
    message_.is_transactional = batch.is_transactional();
    message_.log_append_time = batch.timestamp_type() == record::TimestampType::kLogAppendTime;
    record::RecordReader reader(section, batch.count());
    record::RecordView record;
    while (reader.next(record)) {
      message_.offset = batch.base_offset().value() + record.offset_delta;
      if (message_.offset < result_.next) continue;
      if (size_of(record) > limits_.record_size_max) {
        return too_large("the record at offset " + std::to_string(message_.offset) + " has",
                         limits_.record_size_max, limits_.hint);
      }
      fill(batch, record);
      bool go_on = sink_(message_);
      result_.next = message_.offset + 1;
      if (!go_on) {
        result_.stopped = true;
        return {};
      }
    }
    if (!reader.error().empty()) {
      return corrupt("record " + std::to_string(reader.index()) + ": " +
                     std::string(reader.error()));
    }
    return {};
  }

  void fill(const record::BatchView& batch, const record::RecordView& record) {
    message_.timestamp = message_.log_append_time ? batch.max_timestamp()
                                                  : batch.base_timestamp() + record.timestamp_delta;
    message_.key = text_of(record.key);
    message_.value = text_of(record.value);
    message_.headers.clear();
    for (const auto& header : record.headers) {
      message_.headers.emplace_back(header.key, text_of(header.value));
    }
  }

  AbortedProducers aborted_;
  FetchedRecord message_;
  const std::function<bool(const FetchedRecord&)>& sink_;
  const WalkLimits& limits_;
  WalkResult result_;
};

}  // namespace

Try<WalkResult> walk_batches(base::BytesView bytes, std::int64_t from,
                             std::vector<AbortedRange> aborted, FetchedRecord message,
                             const std::function<bool(const FetchedRecord&)>& sink,
                             const WalkLimits& limits) {
  return Walk(from, std::move(aborted), std::move(message), sink, limits).run(bytes);
}

}  // namespace client
