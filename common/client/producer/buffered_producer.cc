#include "common/client/producer/buffered_producer.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/crc32c.h"
#include "common/client/partitioner.h"
#include "common/record/batch_view.h"
#include "common/wire/msg/api_versions_request.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"

namespace client {
namespace {

// The fixed fields of a Produce request, and those of each partition in it, take less than this.
constexpr std::size_t kFieldBytesMax = 64;

// A batch gets its sequence number when it is sent, because splitting an earlier one changes it.
void stamp_producer(base::MutableBytes batch, std::int64_t id, std::int16_t epoch,
                    std::int32_t sequence) {
  using record::Layout;
  base::store_be(batch.data() + Layout::kProducerId, id);
  base::store_be(batch.data() + Layout::kProducerEpoch, epoch);
  base::store_be(batch.data() + Layout::kBaseSequence, sequence);
  base::store_be(batch.data() + Layout::kCrc, base::crc32c(batch.subspan(Layout::kAttributes)));
}

}  // namespace

BufferedProducer::BufferedProducer(Client& client, TopicInfo topic, Options options,
                                   Delivered delivered)
    : client_(client),
      topic_(std::move(topic)),
      options_(std::move(options)),
      delivered_(std::move(delivered)),
      batches_(options_.codec) {
  CHECK(!topic_.partitions.empty());
  CHECK(!options_.idempotent || options_.acks == -1);
  pick_sticky_partition();
}

// --- collecting

// Records without a key stay together in one partition until the next flush.
void BufferedProducer::pick_sticky_partition() {
  const std::size_t count = topic_.partitions.size();
  const std::size_t start = client_.random().below(count);
  for (std::size_t i = 0; i < count; ++i) {
    sticky_partition_ = static_cast<std::int32_t>((start + i) % count);
    if (topic_.leader_of(sticky_partition_) >= 0) return;
  }
}

std::optional<std::int32_t> BufferedProducer::partition_of(const OutgoingRecord& record) const {
  if (record.partition || !record.key) return record.partition;
  return partition_of_key(*record.key, partition_count());
}

Try<void> BufferedProducer::check_partition(std::int32_t partition) const {
  if (partition >= 0 && partition < partition_count()) return {};
  return std::unexpected(
      Error{.what = "topic " + topic_.name + " has no partition " + std::to_string(partition),
            .hint = "its partitions are 0 to " + std::to_string(partition_count() - 1),
            .retriable = false,
            .kind = Error::Kind::kUnknownPartition});
}

Try<void> BufferedProducer::add(const OutgoingRecord& record, base::WallMs now,
                                std::uint64_t index) {
  const std::optional<std::int32_t> given = partition_of(record);
  const std::int32_t partition = given.value_or(sticky_partition_);
  if (auto exists = check_partition(partition); !exists) return exists;
  if (!given) has_used_sticky_partition_ = true;
  pending_bytes_ += batches_.add(partition, record, record.timestamp.value_or(now), index);
  return {};
}

BufferedProducer::Progress BufferedProducer::progress() const {
  Progress progress{.first_pending = batches_.first_index(), .last_settled = last_settled_};
  if (has_used_sticky_partition_) progress.sticky_partition = sticky_partition_;
  return progress;
}

// --- sending

io::Task<Try<void>> BufferedProducer::flush() {
  batches_.close_all();
  while (batches_.has_ready()) {
    auto sent = co_await client_.retry(client_.deadline(),
                                       [this](base::Instant until) { return send_round(until); });
    if (!sent) co_return sent;
  }
  pending_bytes_ = 0;
  pick_sticky_partition();
  co_return Try<void>();
}

io::Task<Try<void>> BufferedProducer::prepare(base::Instant until) {
  // With acks=0, a broker that is not the leader can only say so by closing the connection.
  // The connection is kept, so that drain() reports it unless the same leader gets records again.
  for (auto& [leader, sent] : unconfirmed_) {
    if (sent.is_known_broken || !sent.connection->is_broken()) continue;
    sent.is_known_broken = true;
    is_stale_ = true;
  }
  if (is_stale_) {
    auto fresh = co_await client_.try_topic(topic_.name, false, until);
    if (!fresh) co_return std::unexpected(fresh.error());
    topic_ = std::move(*fresh);
    is_stale_ = false;
  }
  if (options_.idempotent && !producer_id_) {
    const auto reply = co_await client_.try_call<wire::InitProducerIdResponse>(
        Target::any(), wire::InitProducerIdRequest(), until, {.max = 5});
    if (!reply) co_return std::unexpected(reply.error());
    if (reply->body.error_code != wire::ErrorCode::kNone)
      co_return std::unexpected(refusal("the producer ID", reply->body.error_code));
    producer_id_ = reply->body.producer_id;
    producer_epoch_ = reply->body.producer_epoch;
  }
  co_return Try<void>();
}

// Sends the oldest batch of every partition, with one request to each leader.
io::Task<Try<void>> BufferedProducer::send_round(base::Instant until) {
  if (auto prepared = co_await prepare(until); !prepared) co_return prepared;
  FirstError errors;
  std::map<std::int32_t, std::vector<std::int32_t>> by_leader;
  for (const std::int32_t partition : batches_.ready_partitions()) {
    if (const std::int32_t leader = topic_.leader_of(partition); leader >= 0) {
      by_leader[leader].push_back(partition);
    } else {
      errors.add(
          refusal(partition_name(topic_.name, partition), wire::ErrorCode::kLeaderNotAvailable));
    }
  }
  std::vector<Sent> all_sent;
  for (const auto& [leader, partitions] : by_leader) {
    const auto connection = co_await client_.connect(Target::broker_id(leader), until);
    if (!connection) {
      errors.add(connection.error());
      continue;
    }
    if (options_.acks == 0) unconfirmed_[leader] = {.connection = *connection};
    all_sent.push_back(
        {.exchange = send(*connection, partitions, until), .partitions = partitions});
  }
  for (Sent& sent : all_sent) {
    co_await client_.finished(sent.exchange);
    take_response(sent, errors);
  }
  is_stale_ = !errors.result();
  co_return errors.result();
}

std::shared_ptr<Exchange> BufferedProducer::send(std::shared_ptr<Connection> connection,
                                                 const std::vector<std::int32_t>& partitions,
                                                 base::Instant until) {
  wire::ProduceRequest request;
  request.acks = options_.acks;
  request.timeout_ms = client_.timeout_ms();
  auto& topic = request.topic_data.emplace_back();
  topic.name = topic_.name;
  topic.topic_id = topic_.id;
  std::size_t size = kFieldBytesMax + topic_.name.size();
  for (const std::int32_t partition : partitions) {
    base::Bytes& bytes = batches_.front(partition).bytes;
    size += kFieldBytesMax + bytes.size();
    if (producer_id_)
      stamp_producer(bytes, *producer_id_, producer_epoch_, next_sequence_[partition]);
    topic.partition_data.push_back({.index = partition, .records = wire::Records::of(bytes)});
  }
  // Version 3 brought this batch format and version 7 zstd. Version 13 names topics only by ID.
  Versions versions{.min = 3};
  if (options_.codec == record::Codec::kZstd) versions.min = 7;
  if (topic_.id.is_zero()) versions.max = 12;
  return Exchange::start(
      std::move(connection), request, versions,
      {.deadline = until, .expects_response = options_.acks != 0, .size_hint = size});
}

void BufferedProducer::take_response(Sent& sent, FirstError& errors) {
  if (const Error* error = sent.exchange->error()) return errors.add(*error);
  const auto take = [&](std::int32_t partition, const Outcome& outcome) {
    if (auto settled = settle(partition, outcome); !settled) errors.add(std::move(settled.error()));
  };
  if (options_.acks == 0) {
    for (const std::int32_t partition : sent.partitions) take(partition, {});
    return;
  }
  const auto reply = sent.exchange->take<wire::ProduceResponse>();
  if (!reply) return errors.add(reply.error());
  for (const auto& topic : reply->body.responses) {
    for (const auto& answer : topic.partition_responses) {
      if (std::erase(sent.partitions, answer.index) == 0) continue;
      Outcome outcome{.code = answer.error_code,
                      .message = answer.error_message,
                      .base_offset = answer.base_offset,
                      .log_append_time = answer.log_append_time_ms};
      if (!outcome.message && !answer.record_errors.empty())
        outcome.message = answer.record_errors.front().batch_index_error_message;
      take(answer.index, outcome);
    }
  }
  for (const std::int32_t partition : sent.partitions) {
    errors.add({.what = partition_name(topic_.name, partition) +
                        " is missing from the broker's response"});
  }
}

// Removes or splits the partition's oldest batch, or returns why it has to be sent again.
Try<void> BufferedProducer::settle(std::int32_t partition, const Outcome& outcome) {
  if (outcome.code == wire::ErrorCode::kMessageTooLarge) {
    if (batches_.split_front(partition)) return {};
    if (batches_.front(partition).indexes.size() == 1 && options_.too_large) {
      const std::uint64_t index = batches_.pop(partition).indexes.front();
      last_settled_[partition] = index;
      options_.too_large(index, refusal("topic " + topic_.name, outcome.code, outcome.message));
      return {};
    }
  }
  if (outcome.code != wire::ErrorCode::kNone) {
    return std::unexpected(
        refusal(partition_name(topic_.name, partition), outcome.code, outcome.message));
  }
  const RecordAccumulator::Batch batch = batches_.pop(partition);
  last_settled_[partition] = batch.indexes.back();
  std::int32_t& sequence = next_sequence_[partition];
  sequence = record::add_sequence(sequence, static_cast<std::int32_t>(batch.indexes.size()));
  for (std::size_t i = 0; i < batch.indexes.size(); ++i) {
    Delivery delivery{
        .index = batch.indexes[i],
        .partition = partition,
        .timestamp = outcome.log_append_time >= 0 ? outcome.log_append_time : batch.timestamps[i]};
    if (outcome.base_offset >= 0)
      delivery.offset = outcome.base_offset + static_cast<std::int64_t>(i);
    ++delivered_count_;
    delivered_(delivery);
  }
  return {};
}

// A broker handles the requests of a connection in order, so any response proves that it has read
// the earlier requests.
io::Task<Try<void>> BufferedProducer::drain() {
  const ConnectionOptions& names = client_.options().connection;
  const wire::ApiVersionsRequest request{.client_software_name = names.software_name,
                                         .client_software_version = names.software_version};
  const Versions versions{.max = static_cast<std::int16_t>(names.software_name.empty() ? 0 : 3)};
  const auto connections = std::exchange(unconfirmed_, {});
  for (const auto& [leader, sent] : connections) {
    const auto exchange =
        Exchange::start(sent.connection, request, versions, {.deadline = client_.deadline()});
    co_await client_.finished(exchange);
    if (const Error* failure = exchange->error()) {
      Error error = *failure;
      error.hint = "records that were sent with acks=0 may be lost";
      co_return std::unexpected(std::move(error));
    }
  }
  co_return Try<void>();
}

}  // namespace client
