// The callbacks of a command's producer write to an output that can block or fail.
#include "cli/client/producer.h"

#include <gtest/gtest.h>

#include <atomic>

#include "cli/client/test_broker.h"
#include "cli/test_failure.h"
#include "common/record/batch_view.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"

namespace cli {
namespace {

class CommandProducerTest : public testing::Test {
 protected:
  CommandProducerTest() {
    broker.serve<wire::InitProducerIdRequest>(
        [](const auto&) { return wire::InitProducerIdResponse{.producer_id = 9}; });
    broker.serve<wire::ProduceRequest>([this](const wire::ProduceRequest& request) {
      const auto bytes = request.topic_data.at(0).partition_data.at(0).records.bytes;
      const bool fits = bytes.size() <= 1000;
      const auto batch = record::BatchView::parse(bytes).value();
      const bool is_repeated = batch.base_sequence() >= 0 && batch.base_sequence() < appended_count;
      if (fits && !is_repeated) appended_count += batch.count();
      if (loses_response.exchange(false)) broker.fault = LoopbackBroker::Fault::kClose;
      const auto code = fits ? wire::ErrorCode::kNone : wire::ErrorCode::kMessageTooLarge;
      return wire::ProduceResponse{
          .responses = {{.name = "t", .partition_responses = {{.error_code = code}}}}};
    });
    cluster.emplace(Cluster::Options{.bootstrap = {broker.start()}});
  }

  // The third record is too large, so the batch is split, and one flush needs several requests.
  static void add_four_records(Producer& producer) {
    std::uint64_t index = 0;
    for (const std::size_t size : {400U, 400U, 2000U, 400U})
      producer.add({.value = std::string(size, 'x')}, 1, index++);
  }

  std::atomic<std::int64_t> appended_count = 0;
  std::atomic<bool> loses_response = false;
  LoopbackBroker broker;
  std::optional<Cluster> cluster;
};

// Goal: a lost response writes no duplicate with acks=all. Method: the broker appends the batch and
// closes the connection. The same fault does write one with acks=1.
TEST_F(CommandProducerTest, WritesNoDuplicates) {
  const auto copies_with = [&](Producer::Options options) {
    Producer producer(*cluster, "t", std::move(options), [](const Delivery&) {});
    loses_response = true;
    producer.add({.value = "x"}, 1, 0);
    producer.flush();
    return appended_count.exchange(0);
  };
  EXPECT_EQ(copies_with({}), 1);
  EXPECT_EQ(copies_with({.acks = 1}), 2);
}

// Goal: a blocked output cannot use up the timeout of a flush. Method: each callback notes how many
// records the broker has. It must have all of them, so that nothing is under way.
TEST_F(CommandProducerTest, ReportsOnlyAfterTheLastResponse) {
  std::vector<std::string> lines;
  const auto print = [&](const std::string& what, std::uint64_t index) {
    lines.push_back(what + std::to_string(index) + " after " + std::to_string(appended_count));
  };
  Producer producer(
      *cluster, "t",
      {.too_large = [&](std::uint64_t index, const ClientError&) { print("skipped ", index); }},
      [&](const Delivery& delivery) { print("sent ", delivery.index); });
  add_four_records(producer);
  producer.flush();
  EXPECT_EQ(lines, (std::vector<std::string>{"sent 0 after 3", "sent 1 after 3",
                                             "skipped 2 after 3", "sent 3 after 3"}));
}

// Goal: an output that fails ends the command with its error, and the place to resume at is right.
// Method: the first callback throws, which would terminate the process within a task.
TEST_F(CommandProducerTest, PassesOnAFailureOfTheOutput) {
  Producer producer(*cluster, "t", {.too_large = [](std::uint64_t, const ClientError&) {}},
                    [](const Delivery&) { throw Failure("cannot write", "free some space"); });
  add_four_records(producer);
  EXPECT_EQ(failure_of([&] { producer.flush(); }), "cannot write; free some space");
  EXPECT_EQ(producer.delivered(), 3U);
  EXPECT_EQ(producer.progress(4).line, 4U);
}

}  // namespace
}  // namespace cli
