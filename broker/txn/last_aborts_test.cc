// What the coordinator does so that no commit includes a transaction whose abort a log has lost.
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "broker/txn/test_bench.h"

namespace broker::txn::testing {
namespace {

// The positions differ by their length.
void abort_in(Bench& bench, Producer owner, std::int32_t partition, std::size_t position) {
  ASSERT_EQ(bench.add("x", owner, partition), ErrorCode::kNone);
  ASSERT_EQ(bench.end("x", owner, false).error, ErrorCode::kNone);
  bench.write_markers({{{"t", partition}, base::Bytes(position)}});
}

std::size_t verified_position(Bench& bench, Producer owner, std::int32_t partition) {
  EXPECT_EQ(bench.add("x", owner, partition), ErrorCode::kNone);
  const auto answer = bench.answer<PartitionsAnswer>(bench.send(AddPartitions{
      .id = "x", .producer = owner, .partitions = {{"t", partition}}, .verify_only = true}));
  return answer.partitions.at(0).last_abort.size();
}

// Goal: leaders learn each partition's newest position, across commits and restarts.
TEST(LastAborts, LastAsLongAsTheEpoch) {
  Bench bench;
  const Producer owner = bench.init("x").producer;
  abort_in(bench, owner, 0, 1);
  abort_in(bench, owner, 1, 2);
  abort_in(bench, owner, 0, 3);
  for (int commit = 0; commit < 2; ++commit) {
    bench.restart();
    EXPECT_EQ(verified_position(bench, owner, 0), 3U);
    EXPECT_EQ(verified_position(bench, owner, 1), 2U);
    EXPECT_EQ(verified_position(bench, owner, 2), 0U);
    ASSERT_EQ(bench.end("x", owner, true).error, ErrorCode::kNone);
    EXPECT_EQ(last_abort_in(bench.orders.at(0).last_aborts, {"t", 0}).size(), 3U);
    bench.write_markers();
  }
  EXPECT_EQ(verified_position(bench, bench.init("x").producer, 0), 0U);
}

// Goal: the positions are bounded, and a producer never goes on in its epoch without them.
TEST(LastAborts, GiveWayToANewProducerIdAtALimit) {
  for (const Config& config : {Config{.batch_bytes_max = 1000}, Config{.id_bytes_max = 500}}) {
    Bench bench(config);
    const Producer owner = bench.init("x").producer;
    abort_in(bench, owner, 0, 600);
    abort_in(bench, owner, 1, 600);
    EXPECT_EQ(bench.add("x", owner), ErrorCode::kProducerFenced);
    EXPECT_EQ(verified_position(bench, bench.init("x", owner).producer, 0), 0U);
    EXPECT_EQ(bench.init("y").error, ErrorCode::kNone);
  }
}

// Goal: a coordinator that may have lost decisions sends no marker that could commit a later
// transaction, and never uses a producer's ID again. Its successor completes that work.
TEST(LastAborts, AnUncleanCoordinatorRetiresAllProducers) {
  Bench bench;
  std::map<std::string, Producer> owners;
  for (const std::string id : {"idle", "ongoing", "version 1", "version 2"}) {
    owners[id] = bench.init(id).producer;
    if (id != "idle") bench.add(id, owners[id]);
  }
  bench.end("version 1", owners["version 1"], true);
  owners["version 2"] = bench.end("version 2", owners["version 2"], true, 2).producer;
  bench.now += 1h;
  for (const bool is_unclean : {true, false}) {
    bench.restart(is_unclean ? bench.wall() + 1 : 0);
    ASSERT_EQ(bench.orders.size(), 3U);
    for (const MarkerOrder& order : bench.orders) {
      EXPECT_EQ(order.commit, order.id == "version 2");
      EXPECT_EQ(order.producer.epoch.value(), order.commit ? 1 : 32'767);
    }
  }
  bench.write_markers();
  for (const auto& [id, owner] : owners) {
    EXPECT_EQ(bench.add(id, owner), ErrorCode::kProducerFenced) << id;
    EXPECT_GT(bench.init(id).producer.id, owner.id) << id;
  }
}

// Goal: numbers rise while the clock stands still, and let an unclean coordinator complete a
// commit.
TEST(TransactionNumbers, LetAnUncleanCoordinatorCommit) {
  Bench bench;
  const Producer owner = bench.init("x").producer;
  const auto decide = [&](bool commit) {
    bench.write_markers();
    bench.add("x", owner);
    bench.end("x", owner, commit);
    bench.restart();
    return bench.orders.at(0).numbers;
  };
  EXPECT_EQ(decide(true), (Numbers{0, 1}));
  bench.numbers_markers = true;
  const base::WallMs now = bench.wall();
  EXPECT_EQ(decide(true), (Numbers{now, now}));
  EXPECT_EQ(decide(false), (Numbers{now + 1, now}));
  bench.numbers_markers = false;  // Restored controllers may have an earlier feature version.
  EXPECT_EQ(decide(true), (Numbers{now + 2, now + 2}));
  for (const bool is_unclean : {true, false}) {
    bench.restart(is_unclean ? bench.wall() + 1 : 0);
    const MarkerOrder& order = bench.orders.at(0);
    EXPECT_TRUE(order.commit && order.is_unclean);
    EXPECT_EQ(order.numbers.last, now + 2);
  }
  bench.write_markers();
  EXPECT_EQ(bench.add("x", owner), ErrorCode::kProducerFenced);
}

}  // namespace
}  // namespace broker::txn::testing
