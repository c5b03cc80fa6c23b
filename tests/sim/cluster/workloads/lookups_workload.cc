// A client looks for each record as soon as it is acknowledged. Then wall clocks jump under an open
// transaction.
#include "common/wire/msg/add_partitions_to_txn_request.h"
#include "common/wire/msg/add_partitions_to_txn_response.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "common/wire/msg/describe_transactions_request.h"
#include "common/wire/msg/describe_transactions_response.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

class LookupsRun {
 public:
  explicit LookupsRun(World& world)
      : world_(world), random_(world.random("lookups")), cluster_(world, {}) {}

  void run() {
    cluster_.start();
    if (!admin_.create({.name = "t",
                        .replicas = static_cast<std::int16_t>(random_.between(1, 4)),
                        .configs = {{"min.insync.replicas", "1"}}}))
      return;
    world_.run_for(std::chrono::seconds(5));
    for (const std::string& host : cluster_.broker_hosts()) {
      client_.aim(host);
      if (look_up(-1) == 0) break;  // This broker leads.
    }
    for (std::int64_t offset = 0; offset < 30 && !world_.failed(); ++offset)
      write_and_look_up(offset);
    if (!world_.failed()) survive_clock_jump();
  }

 private:
  static constexpr auto kGood = wire::ErrorCode::kNone;

  void expect(bool holds, const std::string& otherwise) {
    if (!holds) cluster_.facts.wrong(otherwise);
  }

  template <class Response>
  std::int64_t offset_in(const auto& request, std::int16_t version, auto pick) {
    std::int64_t offset = -1;
    client_.call<Response>(request, version, [&](const Response* told) {
      offset = told == nullptr ? -1 : pick(*told);
    });
    world_.run_until([this] { return client_.idle(); }, std::chrono::seconds(60));
    return offset;
  }

  std::int64_t look_up(base::WallMs time) {
    const wire::ListOffsetsRequest request{
        .replica_id = -1, .topics = {{.name = "t", .partitions = {{.timestamp = time}}}}};
    return offset_in<wire::ListOffsetsResponse>(
        request, 7, [](const auto& told) { return told.topics.at(0).partitions.at(0).offset; });
  }

  std::int64_t write(base::WallMs time) {
    const std::vector values{cluster_.facts.new_value()};
    const base::Bytes bytes = make_value_batch(values, time, 10, {-1, -1, -1});
    wire::ProduceRequest request{.acks = static_cast<std::int16_t>(random_.chance(1, 4) ? -1 : 1),
                                 .timeout_ms = 0};
    request.topic_data.push_back(
        {.name = "t", .partition_data = {{.records = wire::Records::of(bytes)}}});
    return offset_in<wire::ProduceResponse>(request, 9, [](const auto& told) {
      const auto& result = told.responses.at(0).partition_responses.at(0);
      return result.error_code == kGood ? result.base_offset : -1;
    });
  }

  std::int64_t delete_before(std::int64_t offset) {
    const wire::DeleteRecordsRequest request{.topics = {{"t", {{0, offset}}}}, .timeout_ms = 0};
    return offset_in<wire::DeleteRecordsResponse>(request, 2, [](const auto& told) {
      return told.topics.at(0).partitions.at(0).low_watermark;
    });
  }

  void write_and_look_up(std::int64_t offset) {
    const base::WallMs time = SimClock(world_).wall_ms() + offset;
    expect(write(time) == offset, "a record with a timeout of 0 is not acknowledged");
    switch (random_.below(4)) {
      case 0:
        return expect(look_up(-1) == offset + 1, "the end lacks a record");
      case 1:
        return expect(look_up(time) == offset, "a record is not found by its time");
      case 2:
        return expect(look_up(-3) == offset, "the youngest record is not found");
      default:
        return expect(delete_before(random_.chance(1, 2) ? -1 : offset + 1) == offset + 1,
                      "a record is not deleted");
    }
  }

  bool begin_transaction() {
    wire::AddPartitionsToTxnRequest add{.v3_and_below_transactional_id = "id",
                                        .v3_and_below_topics = {{"t", {0}}}};
    const auto take_id = [&](const wire::InitProducerIdResponse& told) {
      add.v3_and_below_producer_id = told.producer_id;
      add.v3_and_below_producer_epoch = told.producer_epoch;
      return told.error_code == kGood;
    };
    return admin_.insist<wire::FindCoordinatorResponse>(
               wire::FindCoordinatorRequest{.key = "id", .key_type = 1}, 2,
               [](const auto& told) { return told.error_code == kGood; }) &&
           admin_.insist<wire::InitProducerIdResponse>(
               wire::InitProducerIdRequest{.transactional_id = "id",
                                           .transaction_timeout_ms = 40'000},
               4, take_id) &&
           admin_.insist<wire::AddPartitionsToTxnResponse>(add, 3, [](const auto& told) {
             return told.results_by_topic_v3_and_below.at(0)
                        .results_by_partition.at(0)
                        .partition_error_code == kGood;
           });
  }

  bool becomes(const std::string& state) {
    return admin_.insist<wire::DescribeTransactionsResponse>(
        wire::DescribeTransactionsRequest{{"id"}}, 0, [state](const auto& told) {
          return told.transaction_states.at(0).transaction_state == state;
        });
  }

  void survive_clock_jump() {
    if (!begin_transaction()) return cluster_.facts.no_progress("no transaction begins");
    const base::WallMs jump = random_.chance(1, 2) ? 36'000'000 : -36'000'000;
    for (const auto& each : cluster_.brokers) each->skew(jump);
    world_.run_for(std::chrono::seconds(30));
    expect(becomes("Ongoing"), "a clock that jumps ends a transaction early");
    expect(becomes("CompleteAbort"), "a clock that jumps holds a transaction open");
  }

  World& world_;
  base::Random random_;
  Cluster cluster_;
  InsistentAdmin admin_{cluster_, [this] { return cluster_.brokers[random_.below(3)]->host(); }};
  KafkaClient client_{world_, cluster_.facts.network, "looker"};
};

}  // namespace

void run_lookups(World& world) { std::make_unique<LookupsRun>(world)->run(); }

}  // namespace sim
