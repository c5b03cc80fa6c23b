#include "tests/sim/cluster/clients/writer.h"

#include <utility>

namespace sim {

using wire::ErrorCode;

Writer::Writer(Facts& facts, const std::string& name, std::vector<std::string> brokers,
               Options options)
    : ProducerBase(facts, name,
                   {.topic = options.topic,
                    .partition = options.partition,
                    .idempotent = options.idempotent,
                    .version_max = 12}),
      options_(std::move(options)),
      client_(facts, name, std::move(brokers), options_.topic, options_.partition) {}

void Writer::start() {
  client_.find_leader();
  step();
}

void Writer::step() {
  facts_.world.after(facts_.think(random_, 500, 30'000), [this] { step(); });
  if (!client_.has_leader()) return;
  if (needs_id()) return ask_for_id(client_);
  if (std::exchange(must_resend_, false)) {
    for (Batch& batch : queue_) pad_and_send(batch);
    return;
  }
  if (!finishing_ && queue_.size() < options_.in_flight_max) {
    pad_and_send(add_batch(random_.between(1, 4)));
  }
}

void Writer::pad_and_send(Batch& batch) {
  const auto padding = static_cast<std::size_t>(random_.below(60));
  if (!batch.padding) batch.padding = padding;
  send(client_, batch);
}

void Writer::on_batch_refused(std::uint64_t number, const Result& result) {
  switch (result.error_code) {
    case ErrorCode::kKafkaStorageError:
    case ErrorCode::kRequestTimedOut:
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kNotEnoughReplicasAfterAppend:
    case ErrorCode::kUnknownTopicOrPartition:  // a broker that has not heard of it yet
      return on_batch_lost(number);
    case ErrorCode::kOutOfOrderSequenceNumber:
      // One before it failed: then it comes again behind that one.
      if (queue_.front().number != number) return on_batch_lost(number);
      [[fallthrough]];
    default:
      return fail_run(host(), result);
  }
}

void Writer::on_batch_lost(std::uint64_t number) {
  client_.find_leader();
  if (!options_.idempotent) return erase_batch(number);
  if (std::exchange(must_resend_, true)) return;
  // What is still under way must not be answered behind what is sent again.
  client_.drop();
}

}  // namespace sim
