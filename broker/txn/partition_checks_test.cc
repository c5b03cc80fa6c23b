#include "broker/txn/partition_checks.h"

#include <gtest/gtest.h>

#include "broker/txn/test_bench.h"

namespace broker::txn::testing {
namespace {

class Checks : public ::testing::Test {
 protected:
  bool begin() { return checks.begin(add.producer.id, add.partitions[0]); }
  bool allows() { return checks.unchecked(*bench.find(add.id), add).empty(); }
  void end(bool has_passed) { checks.end(add.producer.id, add.partitions[0], has_passed); }
  bool fences(Producer asked, std::int16_t epoch) {
    Output out;
    const bool has_fenced = bench.shard->on_unknown_epoch(
        "x", asked, {"t", 7}, base::ProducerEpoch(epoch), bench.wall(), out);
    bench.take(std::move(out));
    return has_fenced;
  }

  Bench bench;
  AddPartitions add{.id = "x", .producer = bench.init("x").producer, .partitions = {{"t", 0}}};
  PartitionChecks checks{bench.wall() + 1, 2};
};

// Goal: a loaded producer waits for one passed check, which holds for its later epochs too.
TEST_F(Checks, AreMadeOnceForALoadedProducer) {
  EXPECT_TRUE(allows());
  bench.restart();
  for (const bool has_passed : {false, true}) {
    EXPECT_TRUE(begin());
    EXPECT_FALSE(begin());
    EXPECT_FALSE(allows());
    end(has_passed);
    EXPECT_EQ(allows(), has_passed);
  }
  add.producer = bench.init("x").producer;
  EXPECT_TRUE(allows());
  add.partitions = {{"t", 1}};
  EXPECT_FALSE(allows());
}

// Goal: records of the present transaction are not taken for unknown ones.
TEST_F(Checks, LeaveAContinuedTransactionAlone) {
  ASSERT_EQ(bench.add("x", add.producer), ErrorCode::kNone);
  bench.restart();
  EXPECT_TRUE(allows());
  add.is_sent_once = true;
  EXPECT_FALSE(allows());
  EXPECT_TRUE(PartitionChecks(bench.wall()).unchecked(*bench.find("x"), add).empty());
  ASSERT_EQ(bench.end("x", add.producer, true).error, ErrorCode::kNone);
  EXPECT_TRUE(allows()) << "the marker may not be written yet";
}

// Goal: an unchecked partition holds up only its own records and the commit, under any coordinator.
TEST_F(Checks, DelayNeitherTheClientsAdditionNorAnAbort) {
  add.unchecked = add.partitions;
  add.partitions.push_back({"t", 1});
  for (const bool commits : {false, true}) {
    ASSERT_EQ(bench.answer<PartitionsAnswer>(bench.send(add)).error, ErrorCode::kNone);
    bench.restart();
    EXPECT_EQ(bench.verify("x", add.producer, 0), ErrorCode::kConcurrentTransactions);
    EXPECT_EQ(bench.verify("x", add.producer, 1), ErrorCode::kNone);
    EXPECT_EQ(bench.end("x", add.producer, true).error, ErrorCode::kConcurrentTransactions);
    Output out;
    if (commits) bench.shard->on_checks_passed("x", add.unchecked, bench.wall(), out);
    bench.take(std::move(out));
    bench.restart();
    EXPECT_EQ(bench.end("x", add.producer, commits).error, ErrorCode::kNone);
    EXPECT_EQ(bench.orders.at(0).partitions.size(), commits ? 2U : 1U);
    bench.write_markers();
  }
  add.client_version = 2;
  EXPECT_EQ(bench.answer<PartitionsAnswer>(bench.send(add)).error,
            ErrorCode::kConcurrentTransactions);
}

// Goal: the memory is bounded, and a request beyond the bound still completes.
TEST_F(Checks, AreForgottenForOtherProducersAtTheLimit) {
  const AddPartitions large{.id = "y",
                            .producer = bench.init("y").producer,
                            .partitions = {{"t", 0}, {"t", 1}, {"t", 2}}};
  bench.restart();
  ASSERT_TRUE(begin());
  end(true);
  for (const auto& at : large.partitions) {
    ASSERT_TRUE(checks.begin(large.producer.id, at));
    checks.end(large.producer.id, at, true);
  }
  EXPECT_TRUE(checks.unchecked(*bench.find("y"), large).empty());
  EXPECT_TRUE(begin());
}

// Goal: an unknown epoch aborts the transaction in that partition too, unless the answer is late.
TEST_F(Checks, FenceAboveTheUnknownEpoch) {
  ASSERT_EQ(bench.add("x", add.producer), ErrorCode::kNone);
  ASSERT_TRUE(fences(add.producer, 5));
  EXPECT_FALSE(bench.orders.at(0).commit);
  EXPECT_EQ(bench.orders[0].partitions, (std::vector<TopicPartition>{{"t", 0}, {"t", 7}}));
  bench.write_markers();
  EXPECT_EQ(bench.init("x", add.producer).error, ErrorCode::kProducerFenced);
  EXPECT_EQ(bench.init("x").producer, producer(1000, 1006));
  EXPECT_FALSE(fences(add.producer, 5));
  ASSERT_TRUE(fences(producer(1000, 1006), 32'000));
  bench.write_markers();
  EXPECT_EQ(bench.init("x").producer, producer(1001, 0));
}

// Goal: the time of a declared return fences once, however often the log is loaded with it.
TEST_F(Checks, AreNotNeededAfterADeclaredReturn) {
  ASSERT_EQ(bench.add("x", add.producer), ErrorCode::kNone);
  bench.now += 1s;
  bench.restart(bench.wall());
  bench.write_markers();
  EXPECT_EQ(bench.end("x", add.producer, true).error, ErrorCode::kProducerFenced);
  add.producer = bench.init("x").producer;
  EXPECT_TRUE(allows());
  bench.restart(bench.wall());
  EXPECT_EQ(bench.add("x", add.producer), ErrorCode::kNone);
}

}  // namespace
}  // namespace broker::txn::testing
