// A repeated marker reaches the group coordinator between the verification of a transaction's
// offsets and their commit. The simulated reactors share one executor, so no client can cause that.
#include <gtest/gtest.h>

#include <chrono>
#include <optional>

#include "broker/broker.h"
#include "broker/coordination/group_coordinators.h"
#include "broker/partition/partition.h"
#include "tests/sim/node/cluster_facts.h"
#include "tests/sim/node/node_process.h"

namespace sim {
namespace {

// Goal: the producer may retry, because clients take INVALID_TXN_STATE for a fatal error.
TEST(RepeatedMarker, DoesNotEndTheProducer) {
  World world(3);
  Facts facts(world);
  SimRpc rpc(world);
  NodeProcess process(world, facts.network, rpc);
  process.start();
  ASSERT_TRUE(world.run_until([&] { return process.serving(); }, std::chrono::seconds(5)));
  broker::GroupCoordinators& groups = *process.broker()->node().groups;
  io::Executor& executor = process.broker()->node().reactor_for(0).executor;
  groups.find("g", executor, [](const auto&) {});
  world.run_for(std::chrono::seconds(5));
  const auto partition = groups.partition_of("g");
  ASSERT_NE(partition, nullptr);

  const base::ProducerId id(7);
  const base::ProducerEpoch epoch(0);
  broker::group::CommitOffsets commit{.group_id = "g", .producer = {{id, epoch}}};
  commit.partitions.push_back({.at = {"in", 0}, .offset = 1});
  const auto answer_to_commit = [&] {
    std::optional<wire::ErrorCode> out;
    groups.ask("g", {.back = &executor}, commit,
               [&](const auto& answer) { out = answer ? wire::ErrorCode::kNone : answer.error(); });
    world.run_for(std::chrono::seconds(1));
    return out;
  };
  commit.guard = partition->txns.begin_verification(id, epoch);
  groups.end_transaction(partition->index(), {.producer = {id, epoch}}, executor, [](auto) {});
  EXPECT_EQ(answer_to_commit(), wire::ErrorCode::kCoordinatorLoadInProgress);
  partition->txns.renew_verification(id, commit.guard.value());
  EXPECT_EQ(answer_to_commit(), wire::ErrorCode::kNone);
}

}  // namespace
}  // namespace sim
