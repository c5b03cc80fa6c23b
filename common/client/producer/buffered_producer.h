// Sends records to one topic. It collects them into batches, and flush() sends those and waits for
// the responses. Each partition has one batch under way at a time, so records stay in order. A
// batch whose response was lost is sent again, which writes it twice unless the producer is
// idempotent. One task uses it at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/client/client.h"
#include "common/client/record.h"
#include "common/client/record_accumulator.h"

namespace client {

// What became of one record.
struct Delivery {
  std::uint64_t index = 0;  // The caller gave it to add().
  std::int32_t partition = 0;
  std::optional<std::int64_t> offset;  // It is unknown with acks=0.
  base::WallMs timestamp = 0;
};

class BufferedProducer {
 public:
  struct Options {
    std::int16_t acks = -1;
    record::Codec codec = record::Codec::kNone;
    bool idempotent = false;  // It needs acks=-1.
    // Gets a record that is too large, which is then left out. Without it, flush() fails.
    std::function<void(std::uint64_t index, const Error&)> too_large;
  };
  using Delivered = std::function<void(const Delivery&)>;

  // `topic` comes from Client::topic(). flush() calls `delivered` for each acknowledged record.
  BufferedProducer(Client& client, TopicInfo topic, Options options, Delivered delivered);

  // Adds a record, unless the topic lacks its partition. `now` is the timestamp of a record that
  // has none. `index` is the caller's name for the record.
  Try<void> add(const OutgoingRecord& record, base::WallMs now, std::uint64_t index);
  // Returns whether the caller should flush before it adds more, which bounds the memory.
  bool is_full() const { return pending_bytes_ >= kPendingBytesMax; }
  // Sends everything. After an error the producer keeps what was not acknowledged, and the next
  // flush() continues with it.
  io::Task<Try<void>> flush();
  // With acks=0, waits until the brokers have read everything that was flushed. A broker that
  // rejects such records closes the connection, so an error means that records may be lost.
  io::Task<Try<void>> drain();

  const TopicInfo& topic() const { return topic_; }
  std::int32_t partition_count() const {
    return static_cast<std::int32_t>(topic_.partitions.size());
  }
  // Returns the record's partition, or nothing if the producer is free to choose.
  std::optional<std::int32_t> partition_of(const OutgoingRecord& record) const;
  Try<void> check_partition(std::int32_t partition) const;

  // How far the records are settled. It is meaningful if their indexes rise.
  struct Progress {
    std::optional<std::uint64_t> first_pending;
    std::map<std::int32_t, std::uint64_t> last_settled;  // The key is the partition.
    // Every pending record whose partition the producer chose is in this partition.
    std::optional<std::int32_t> sticky_partition;
  };
  Progress progress() const;
  bool empty() const { return pending_bytes_ == 0; }
  std::uint64_t delivered() const { return delivered_count_; }

 private:
  struct Sent {
    std::shared_ptr<Exchange> exchange;
    std::vector<std::int32_t> partitions;
  };
  struct Outcome {
    wire::ErrorCode code = wire::ErrorCode::kNone;
    std::optional<std::string> message;
    std::int64_t base_offset = -1;
    base::WallMs log_append_time = -1;
  };

  void pick_sticky_partition();
  io::Task<Try<void>> prepare(base::Instant until);
  io::Task<Try<void>> send_round(base::Instant until);
  std::shared_ptr<Exchange> send(std::shared_ptr<Connection> connection,
                                 const std::vector<std::int32_t>& partitions, base::Instant until);
  void take_response(Sent& sent, FirstError& errors);
  Try<void> settle(std::int32_t partition, const Outcome& outcome);

  Client& client_;
  TopicInfo topic_;
  const Options options_;
  const Delivered delivered_;
  RecordAccumulator batches_;
  std::size_t pending_bytes_ = 0;
  bool is_stale_ = false;
  std::int32_t sticky_partition_ = 0;
  bool has_used_sticky_partition_ = false;
  std::map<std::int32_t, std::uint64_t> last_settled_;
  std::uint64_t delivered_count_ = 0;
  // With acks=0, this has the connection on which each leader last got records.
  struct Unconfirmed {
    std::shared_ptr<Connection> connection;
    bool is_known_broken = false;
  };
  std::map<std::int32_t, Unconfirmed> unconfirmed_;
  // An idempotent producer gets these from the cluster before its first batch.
  std::optional<std::int64_t> producer_id_;
  std::int16_t producer_epoch_ = 0;
  std::map<std::int32_t, std::int32_t> next_sequence_;
};

}  // namespace client
