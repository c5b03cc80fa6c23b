#include "tests/sim/node/producer.h"

#include <utility>

#include "common/record/builder.h"
#include "common/record/record_view.h"

namespace sim {

using wire::ErrorCode;

std::vector<Polled> parse_records(Facts& facts, const wire::Records& records) {
  std::vector<Polled> polled;
  record::BatchReader batches(records.bytes);
  while (auto batch = batches.next()) {
    if (!batch->crc_ok()) facts.wrong("a polled batch with a bad checksum");
    if (batch->is_control()) continue;
    record::RecordReader reader(batch->records(), batch->count());
    record::RecordView each;
    while (reader.next(each)) {
      if (!each.value || each.value->size() < sizeof(Value)) {
        facts.wrong("a polled record that nobody sent");
        break;
      }
      polled.push_back({batch->base_offset().value() + each.offset_delta,
                        base::load_be<Value>(each.value->data())});
    }
    if (!reader.error().empty()) facts.wrong("a malformed record was polled");
  }
  if (batches.error() && *batches.error() != record::ParseError::kIncomplete) {
    facts.wrong("a malformed batch was polled");
  }
  return polled;
}

base::Bytes make_value_batch(const std::vector<Value>& values, base::WallMs timestamp,
                             std::size_t padding, BatchIdentity identity) {
  record::BatchBuilder builder({.producer_id = base::ProducerId(identity.producer_id),
                                .producer_epoch = base::ProducerEpoch(identity.producer_epoch),
                                .base_sequence = identity.sequence});
  for (const Value value : values) {
    base::Bytes bytes(sizeof(Value) + padding);
    base::store_be(bytes.data(), value);
    builder.add(timestamp, std::nullopt, bytes);
  }
  return builder.build();
}

Producer::Producer(Facts& facts, const std::string& name, Options options)
    : ProducerBase(facts, name,
                   {.topic = options.topic,
                    .partition = options.partition,
                    .idempotent = options.idempotent,
                    .version_max = 13}),
      options_(std::move(options)),
      client_(facts.world, facts.network, name) {}

// Every few milliseconds.
void Producer::step() {
  facts_.world.after(std::chrono::microseconds(random_.between(200, 20'000)), [this] { step(); });
  if (needs_id()) return ask_for_id(client_);
  if (std::exchange(must_resend_, false)) {
    for (const Batch& batch : queue_) send(client_, batch);
    return;
  }
  if (finishing_ || batch_count_ >= options_.batches_max || queue_.size() >= options_.in_flight_max)
    return;
  const auto padding = static_cast<std::size_t>(random_.below(random_.chance(1, 8) ? 3000 : 60));
  Batch& batch = add_batch(random_.between(1, 5));
  batch.padding = padding;
  send(client_, batch);
}

void Producer::on_batch_refused(std::uint64_t number, const Result& result) {
  const bool is_first = queue_.front().number == number;
  switch (result.error_code) {
    case ErrorCode::kKafkaStorageError:
    case ErrorCode::kRequestTimedOut:
    case ErrorCode::kNotLeaderOrFollower:
      break;
    case ErrorCode::kOutOfOrderSequenceNumber:
      // The one before it failed: then it comes again behind that one.
      if (!is_first) break;
      [[fallthrough]];
    default:
      return fail_run(client_.host(), result);
  }
  on_batch_lost(number);
}

void Producer::on_batch_lost(std::uint64_t number) {
  if (!options_.idempotent) return erase_batch(number);
  must_resend_ = true;
  // What is still under way must not be answered behind what is sent again.
  client_.drop();
}

void Producer::begin_anew() {
  client_.drop();
  reset_producer_id();
}

}  // namespace sim
