// What the simulated producers share: the queue of unacknowledged batches of one partition, the
// producer ID and its sequence, and the requests. A subclass has the connection, decides when to
// send, and handles failures.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/wire/error_code.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/node/cluster_facts.h"

namespace sim {

class ProducerBase {
 public:
  virtual ~ProducerBase() = default;

  // Stops creating batches. Unacknowledged batches are still sent.
  void finish() { finishing_ = true; }
  std::uint64_t acknowledged() const { return acknowledged_; }

 protected:
  using Result = wire::produce_response_parts::PartitionProduceResponse;
  struct Setup {
    std::string topic;
    std::int32_t partition = 0;
    bool idempotent = true;
    std::int16_t version_max = 0;  // The version of Produce is chosen at random up to this one.
  };
  struct Batch {
    std::uint64_t number = 0;
    std::int32_t sequence = 0;
    base::WallMs created_ms = 0;
    std::vector<Value> values;
    std::optional<std::size_t>
        padding;  // The subclass sets it once, so a retry has the same records.
  };

  ProducerBase(Facts& facts, const std::string& name, Setup setup);

  bool needs_id() const { return setup_.idempotent && producer_id_ < 0; }
  // Sends InitProducerId, unless one is in flight.
  template <class Client>
  void ask_for_id(Client& client) {
    if (std::exchange(asking_, true)) return;
    client.template call<wire::InitProducerIdResponse>(
        wire::InitProducerIdRequest{.transaction_timeout_ms = 1000}, 4,
        [this](const wire::InitProducerIdResponse* response) { on_producer_id(response); });
  }
  Batch& add_batch(std::int64_t value_count);
  template <class Client>
  void send(Client& client, const Batch& batch) {
    const base::Bytes bytes = encode(batch);
    client.template call<wire::ProduceResponse>(
        request_with(bytes), version_,
        [this, number = batch.number](const wire::ProduceResponse* response) {
          on_response(number, response);
        });
  }
  void erase_batch(std::uint64_t number);
  // Drops all batches. The next ones need a new producer ID.
  void reset_producer_id();
  void fail_run(const std::string& host, const Result& result);

  // The connection was lost, so the outcome of the request is unknown.
  virtual void on_id_request_lost() {}
  virtual void on_batch_lost(std::uint64_t number) = 0;
  virtual void on_batch_refused(std::uint64_t number, const Result& result) = 0;

  Facts& facts_;
  base::Random random_;
  std::deque<Batch> queue_;
  std::uint64_t batch_count_ = 0;
  bool must_resend_ = false;
  bool finishing_ = false;
  std::map<wire::ErrorCode, std::uint64_t> errors_;

 private:
  base::Bytes encode(const Batch& batch) const;
  // The request refers to `bytes`.
  wire::ProduceRequest request_with(const base::Bytes& bytes) const;
  void on_producer_id(const wire::InitProducerIdResponse* response);
  void on_response(std::uint64_t number, const wire::ProduceResponse* response);

  const Setup setup_;
  PartitionHistory& history_;
  const std::int16_t version_;
  std::int64_t producer_id_ = -1;
  std::int16_t producer_epoch_ = -1;
  std::int32_t next_sequence_ = 0;
  bool asking_ = false;
  std::uint64_t acknowledged_ = 0;
};

}  // namespace sim
