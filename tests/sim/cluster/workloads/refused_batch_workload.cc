// A new producer's first batch is refused, and the cause is gone when its second one arrives.
#include <memory>

#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/cluster/operated_cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {

void run_refused_batch(World& world) {
  const auto run = std::make_unique<OperatedCluster>(world);
  run->cluster.start();
  if (!run->admin.create({.name = "t", .configs = {{"min.insync.replicas", "3"}}})) return;
  run->settle("t");
  if (world.failed()) return;
  run->asked = run->leader_of("t");
  run->stop(*run->cluster.brokers[static_cast<std::size_t>(run->asked->id() % 3)], true);
  // A new leader refuses every batch that skips a sequence number, so this one must not be new.
  world.run_for(std::chrono::seconds(65));

  const auto produce = [&](std::int32_t sequence) {
    const base::Bytes batch =
        make_value_batch({run->cluster.facts.new_value()}, 1'700'000'000'000, 10,
                         {.producer_id = 5, .producer_epoch = 0, .sequence = sequence});
    wire::ProduceRequest request{.acks = -1, .timeout_ms = 1000};
    request.topic_data.push_back(
        {.name = "t", .partition_data = {{.records = wire::Records::of(batch)}}});
    wire::ProduceResponse::PartitionProduceResponse answer;
    const auto keep = [&](const wire::ProduceResponse& response) {
      answer = response.responses.at(0).partition_responses.at(0);
      return true;
    };
    run->expect(run->admin.insist<wire::ProduceResponse>(request, 9, keep),
                "a batch gets no response");
    return answer;
  };
  run->expect(produce(0).error_code == wire::ErrorCode::kNotEnoughReplicas,
              "the first batch is not refused");
  run->start_all();
  run->settle("t");
  world.run_for(std::chrono::milliseconds(500));  // The leader learns of the new ISR.
  run->expect(wire::retriable(produce(1).error_code), "a batch overtakes a refused one");
  run->expect(produce(0).base_offset == 0 && produce(1).base_offset == 1,
              "the repeated batches are not appended in order");
}

}  // namespace sim
