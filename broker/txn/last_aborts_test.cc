// What the coordinator does so that no commit includes a transaction whose abort a log has lost.
#include <gtest/gtest.h>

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
TEST(LastAborts, GiveWayToANewEpochAtALimit) {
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

// Goal: a coordinator that may have lost decisions keeps those that it has, and makes no commit.
TEST(LastAborts, AnUncleanCoordinatorFencesAllProducers) {
  Bench bench;
  const Producer ongoing = bench.init("x").producer;
  const Producer prepared = bench.init("y").producer;
  ASSERT_EQ(bench.add("x", ongoing), ErrorCode::kNone);
  ASSERT_EQ(bench.add("y", prepared), ErrorCode::kNone);
  ASSERT_EQ(bench.end("y", prepared, true).error, ErrorCode::kNone);
  const Producer idle = bench.init("z").producer;
  bench.fence_all();
  EXPECT_TRUE(bench.find("x")->is(State::kPrepareAbort));
  EXPECT_TRUE(bench.find("y")->is(State::kPrepareCommit));
  EXPECT_EQ(bench.end("x", ongoing, true).error, ErrorCode::kProducerFenced);
  bench.write_markers();
  EXPECT_EQ(bench.add("y", prepared), ErrorCode::kProducerFenced);
  EXPECT_EQ(bench.add("z", idle), ErrorCode::kProducerFenced);
  EXPECT_EQ(bench.add("z", producer(idle.id.value(), 1)), ErrorCode::kProducerFenced);
  EXPECT_EQ(bench.add("y", bench.init("y", prepared).producer), ErrorCode::kNone);
  EXPECT_EQ(bench.init("z").producer.id, idle.id);
}

}  // namespace
}  // namespace broker::txn::testing
