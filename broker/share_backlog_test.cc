// The age and the removed records of a share partition, in a whole simulated node.
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>

#include "broker/hosting/partition_table.h"
#include "broker/test_share_api.h"
#include "common/record/control.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/moldau_share_subscribe_request.h"
#include "common/wire/msg/moldau_share_subscribe_response.h"

namespace broker::test {
namespace {

using ShareBacklog = ShareApi;

// Goal: a group that asks for the existing records counts only those that are removed later.
TEST_F(ShareBacklog, CountsNoRemovalsFromBeforeTheGroup) {
  const auto delete_below = [&](std::int64_t offset) {
    wire::DeleteRecordsRequest request;
    request.topics.push_back({.name = "t", .partitions = {{.offset = offset}}});
    call<wire::DeleteRecordsResponse>(request, 2);
  };
  ask_coordinator({.operation = share_state::Operation::kDelete});
  produce(10);
  delete_below(7);
  call<wire::FindCoordinatorResponse>(wire::FindCoordinatorRequest{.key = "g"}, 1);
  world.run_for(5s);
  const wire::MoldauShareSubscribeRequest subscribe{
      .group_id = "g", .topic_name = "t", .reads_existing = true};
  EXPECT_EQ(call<wire::MoldauShareSubscribeResponse>(subscribe, 1).error_code, ErrorCode::kNone);
  restart();
  EXPECT_EQ(describe().start_offset, 7);
  EXPECT_EQ(describe().removed_count, 0);
  restart();
  delete_below(9);
  EXPECT_EQ(receive(1), "9-9x1");
  EXPECT_EQ(describe().removed_count, 2);
}

// Goal: a timestamp in the future does not hide the age, with or without a record behind it.
TEST_F(ShareBacklog, AgesDespiteAFutureTimestamp) {
  produce(1, -3'000'000);
  describe();
  world.run_for(25s);
  EXPECT_EQ(describe().oldest_age_ms / 10'000, 2);
  produce(1, 7'200'000);
  restart();
  describe();
  world.run_for(6s);
  EXPECT_EQ(describe().oldest_age_ms / 3'600'000, 2);
}

// Goal: a backlog that waits for an open transaction has an age, which ends with its abort.
TEST_F(ShareBacklog, AgesBehindAnOpenTransaction) {
  Node& broker = node.broker()->node();
  const auto age_after = [&](base::Bytes batch) {
    BatchAppend append{.batch = batch};
    broker.partitions->find("t", 0)->append(append, broker.clock.wall_ms(),
                                            AppendOrigin::kCoordinator);
    EXPECT_EQ(receive(1), "");
    world.run_for(25s);
    return describe().oldest_age_ms;
  };
  configure("share.isolation.level", "read_committed");
  const base::ProducerId producer(7);
  const base::ProducerEpoch epoch(0);
  record::BatchBuilder builder(
      {.transactional = true, .producer_id = producer, .producer_epoch = epoch});
  builder.add(broker.clock.wall_ms(), std::nullopt, base::Bytes(10));
  EXPECT_EQ(age_after(builder.build()) / 10'000, 2);
  EXPECT_EQ(
      age_after(record::build_end_txn_marker({false, 1}, producer, epoch, broker.clock.wall_ms())),
      -1);
}

}  // namespace
}  // namespace broker::test
