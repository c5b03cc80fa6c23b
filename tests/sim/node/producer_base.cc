#include "tests/sim/node/producer_base.h"

#include <algorithm>

#include "common/base/check.h"
#include "tests/sim/sim_clock.h"

namespace sim {

ProducerBase::ProducerBase(Facts& facts, const std::string& name, Setup setup)
    : facts_(facts),
      random_(facts.world.random(name)),
      setup_(std::move(setup)),
      history_(facts.history(setup_.topic, setup_.partition)),
      version_(static_cast<std::int16_t>(random_.between(3, setup_.version_max))) {}

void ProducerBase::on_producer_id(const wire::InitProducerIdResponse* response) {
  asking_ = false;
  if (response == nullptr) return on_id_request_lost();
  if (response->error_code != wire::ErrorCode::kNone) return;
  producer_id_ = response->producer_id;
  producer_epoch_ = response->producer_epoch;
}

void ProducerBase::reset_producer_id() {
  queue_.clear();
  producer_id_ = -1;
  next_sequence_ = 0;
  must_resend_ = false;
}

ProducerBase::Batch& ProducerBase::add_batch(std::int64_t value_count) {
  Batch& batch = queue_.emplace_back();
  batch.number = ++batch_count_;
  batch.sequence = next_sequence_;
  batch.created_ms = SimClock(facts_.world).wall_ms();
  for (; value_count > 0; --value_count) {
    batch.values.push_back(facts_.new_value());
    history_.sent(batch.values.back());
    ++next_sequence_;
  }
  return batch;
}

void ProducerBase::erase_batch(std::uint64_t number) {
  std::erase_if(queue_, [&](const Batch& each) { return each.number == number; });
}

base::Bytes ProducerBase::encode(const Batch& batch) const {
  CHECK(batch.padding.has_value());
  BatchIdentity identity;
  if (setup_.idempotent) {
    identity = {
        .producer_id = producer_id_, .producer_epoch = producer_epoch_, .sequence = batch.sequence};
  }
  const base::WallMs timestamp =
      facts_.retries_keep_timestamps ? batch.created_ms : SimClock(facts_.world).wall_ms();
  return make_value_batch(batch.values, timestamp, *batch.padding, identity);
}

wire::ProduceRequest ProducerBase::request_with(const base::Bytes& bytes) const {
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 1500;
  auto& topic = request.topic_data.emplace_back();
  topic.name = setup_.topic;
  topic.partition_data.push_back({.index = setup_.partition, .records = wire::Records::of(bytes)});
  return request;
}

void ProducerBase::on_response(std::uint64_t number, const wire::ProduceResponse* response) {
  const auto batch = std::ranges::find(queue_, number, &Batch::number);
  if (batch == queue_.end()) return;
  if (response == nullptr) return on_batch_lost(number);
  const Result& result = response->responses.at(0).partition_responses.at(0);
  if (result.error_code != wire::ErrorCode::kNone) {
    ++errors_[result.error_code];
    facts_.world.trace("refused", wire::name(result.error_code));
    return on_batch_refused(number, result);
  }
  for (std::size_t i = 0; i < batch->values.size(); ++i) {
    history_.acknowledged(batch->values[i], result.base_offset + static_cast<std::int64_t>(i));
  }
  acknowledged_ += batch->values.size();
  facts_.world.trace("acknowledged", batch->values.front(),
                     static_cast<std::uint64_t>(result.base_offset));
  erase_batch(number);
}

void ProducerBase::fail_run(const std::string& host, const Result& result) {
  facts_.wrong(host + ": Produce answered with " + std::string(wire::name(result.error_code)) +
               " " + result.error_message.value_or(""));
}

}  // namespace sim
