// A producer to one partition with acks=all. The idempotent one keeps a few requests in flight and
// sends all unanswered ones again, in order, when its connection is lost or an error may pass; the
// plain one never sends anything twice.
#pragma once

#include <cstdint>
#include <string>

#include "common/wire/error_code.h"
#include "tests/sim/node/cluster_facts.h"
#include "tests/sim/node/kafka_client.h"
#include "tests/sim/node/producer_base.h"

namespace sim {

class Producer final : public ProducerBase {
 public:
  struct Options {
    std::string topic;
    std::int32_t partition = 0;
    bool idempotent = true;
    std::size_t in_flight_max = 3;
    std::uint64_t batches_max = UINT64_MAX;
  };
  Producer(Facts& facts, const std::string& name, Options options);

  void start() { step(); }

  // What is unanswered is given up, and it begins anew under another id.
  void begin_anew();
  bool done() const {
    return (finishing_ || batch_count_ >= options_.batches_max) && queue_.empty() && client_.idle();
  }

  std::uint64_t errors(wire::ErrorCode code) { return errors_[code]; }
  KafkaClient& client() { return client_; }

 private:
  void step();
  void on_batch_lost(std::uint64_t number) override;
  void on_batch_refused(std::uint64_t number, const Result& result) override;

  const Options options_;
  KafkaClient client_;
};

}  // namespace sim
