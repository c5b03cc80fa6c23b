// A producer to one replicated partition with acks=all. The idempotent one sends what is unanswered
// again, in order, to whoever leads; the plain one never sends anything twice.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/wire/error_code.h"
#include "tests/sim/cluster/clients/leader_client.h"
#include "tests/sim/node/cluster_facts.h"
#include "tests/sim/node/producer_base.h"

namespace sim {

class Writer final : public ProducerBase {
 public:
  struct Options {
    std::string topic;
    std::int32_t partition = 0;
    bool idempotent = true;
    std::size_t in_flight_max = 3;
  };
  Writer(Facts& facts, const std::string& name, std::vector<std::string> brokers, Options options);

  void start();

  bool done() const { return finishing_ && queue_.empty() && client_.idle(); }

  const std::string& host() const { return client_.host(); }
  const std::map<wire::ErrorCode, std::uint64_t>& errors() const { return errors_; }

 private:
  void step();
  void pad_and_send(Batch& batch);
  void on_id_request_lost() override { client_.find_leader(); }
  void on_batch_lost(std::uint64_t number) override;
  void on_batch_refused(std::uint64_t number, const Result& result) override;

  const Options options_;
  LeaderClient client_;
};

}  // namespace sim
