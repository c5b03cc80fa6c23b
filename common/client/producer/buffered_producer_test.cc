#include "common/client/producer/buffered_producer.h"

#include <set>

#include "common/client/test_cluster.h"
#include "common/record/batch_view.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"

namespace client {
namespace {

class BufferedProducerTest : public TestCluster {
 protected:
  BufferedProducerTest() {
    one.serve<wire::InitProducerIdRequest>([this](const auto&) {
      return wire::InitProducerIdResponse{.error_code = id_error, .producer_id = ++id_count};
    });
    one.serve<wire::ProduceRequest>([this](const auto& request) { return append(1, request); });
    two.serve<wire::ProduceRequest>([this](const auto& request) { return append(2, request); });
  }

  wire::ProduceResponse append(std::int32_t broker, const wire::ProduceRequest& request) {
    const auto bytes = request.topic_data.at(0).partition_data.at(0).records.bytes;
    const auto batch = record::BatchView::parse(bytes).value();
    EXPECT_TRUE(batch.crc_ok());
    Code code = bytes.size() > 1000 ? Code::kMessageTooLarge : Code::kNone;
    if (broker != leader) code = Code::kNotLeaderOrFollower;
    if (code == Code::kNone && !refusals.empty()) {
      code = refusals.front();
      refusals.pop_front();
    }
    if (code == Code::kNone) appended.emplace_back(batch.base_sequence(), batch.count());
    if (request.acks == 0)
      (broker == 1 ? one : two).fault = code == Code::kNone ? Fault::kSilence : Fault::kClose;
    return {.responses = {{.name = "t", .partition_responses = {{.error_code = code}}}}};
  }

  BufferedProducer& producer(BufferedProducer::Options settings) {
    return producer_.emplace(kafka(), topic().value(), std::move(settings),
                             [this](const Delivery& each) { delivered.push_back(each.index); });
  }
  Try<void> send(const std::vector<std::size_t>& sizes) {
    for (const std::size_t size : sizes)
      EXPECT_TRUE(producer_->add({.value = std::string(size, 'x')}, 1, next_++));
    return run(producer_->flush());
  }

  using Batches = std::vector<std::pair<int, int>>;  // The first sequence number and the count.
  using Indexes = std::vector<std::uint64_t>;
  std::deque<Code> refusals;  // The next batches get these.
  Code id_error = Code::kNone;
  std::int64_t id_count = 0;
  Batches appended;
  Indexes delivered;

 private:
  std::optional<BufferedProducer> producer_;
  std::uint64_t next_ = 0;
};

// Goal: a broker can recognize a repeated batch. Method: one response is lost, and then the leader
// changes.
TEST_F(BufferedProducerTest, RepeatsABatchWithItsSequenceNumber) {
  producer({.idempotent = true});
  EXPECT_TRUE(send({1, 1}));
  one.fault = Fault::kClose;
  EXPECT_TRUE(send({1, 1, 1}));
  leader = 2;
  EXPECT_TRUE(send({1}));
  EXPECT_EQ(appended, (Batches{{0, 2}, {2, 3}, {2, 3}, {5, 1}}));
  EXPECT_EQ(delivered, (Indexes{0, 1, 2, 3, 4, 5}));
}

// Goal: only a record that is too large by itself is left out, and the sequence has no gap. Method:
// such a record in the middle of a batch.
TEST_F(BufferedProducerTest, SplitsABatchThatIsTooLarge) {
  Indexes skipped;
  producer({.idempotent = true,
            .too_large = [&](std::uint64_t index, const Error&) { skipped.push_back(index); }});
  EXPECT_TRUE(send({400, 400, 2000, 400}));
  EXPECT_EQ(appended, (Batches{{0, 2}, {2, 1}}));
  EXPECT_EQ(delivered, (Indexes{0, 1, 3}));
  EXPECT_EQ(skipped, Indexes{2});
}

// Goal: a record that fits only with another codec is written, and a refusal ends after all codecs.
TEST_F(BufferedProducerTest, TriesOtherCodecsForARecordThatIsTooLarge) {
  producer({.tries_other_codecs = true, .idempotent = true});
  EXPECT_TRUE(send({400, 2000, 400}));
  EXPECT_EQ(delivered, (Indexes{0, 1, 2}));
  EXPECT_EQ(appended, (Batches{{0, 1}, {1, 1}, {2, 1}}));
  refusals.assign(5, Code::kMessageTooLarge);
  EXPECT_FALSE(send({400}));
  EXPECT_TRUE(refusals.empty());
}

// Goal: a batch that may be in the log is neither split nor skipped. Method: its response is lost,
// and the topic's limit is lower for the second attempt only.
TEST_F(BufferedProducerTest, KeepsABatchWholeThatMayBeWritten) {
  for (const int count : {1, 4}) {
    appended.clear();
    producer({.idempotent = true, .too_large = [](std::uint64_t, const Error&) { FAIL(); }});
    ASSERT_TRUE(send({1}));
    one.fault = Fault::kClose;
    refusals = {Code::kNone, Code::kMessageTooLarge};
    const auto sent = send(std::vector(static_cast<std::size_t>(count), 100UZ));
    ASSERT_FALSE(sent);
    EXPECT_TRUE(sent.error().what.ends_with("may have written the batch"));
    EXPECT_TRUE(send({}));
    EXPECT_EQ(appended, (Batches{{0, 1}, {1, count}, {1, count}}));
  }
}

// Goal: a failed flush loses nothing, and says where it stands. Method: the leader is away longer
// than the timeout.
TEST_F(BufferedProducerTest, KeepsRecordsAfterAFailure) {
  BufferedProducer& sender = producer({});
  EXPECT_TRUE(send({1}));
  leader = -1;
  EXPECT_FALSE(send({1, 1}));
  EXPECT_EQ(sender.progress().first_pending, 1u);
  EXPECT_EQ(sender.progress().last_settled.at(0), 0u);
  leader = 1;
  EXPECT_TRUE(send({1}));
  EXPECT_EQ(delivered, (Indexes{0, 1, 2, 3}));
  EXPECT_EQ(sender.add({.partition = 1}, 1, 4).error().kind, Error::Kind::kUnknownPartition);
}

// Goal: no record overtakes a refused one, so there is one place to resume at. Method: a batch is
// refused once, and then a record is too large for a producer that skips nothing.
TEST_F(BufferedProducerTest, StopsAtARefusedRecord) {
  const BufferedProducer& sender = producer({.idempotent = true});
  refusals = {Code::kInvalidRecord};
  EXPECT_EQ(send({1, 1}).error().code, Code::kInvalidRecord);
  EXPECT_EQ(sender.progress().first_pending, 0u);
  EXPECT_EQ(send({1, 2000, 1}).error().code, Code::kMessageTooLarge);
  EXPECT_EQ(sender.progress().first_pending, 3u);
  EXPECT_EQ(delivered, (Indexes{0, 1, 2}));
}

// Goal: a lost sequence or ID is replaced, unless that could write a batch twice.
TEST_F(BufferedProducerTest, StartsOverOnlyWhereThatIsSafe) {
  producer({.idempotent = true});
  for (const Code code : {Code::kNone, Code::kUnknownProducerId, Code::kInvalidProducerEpoch}) {
    refusals = {code};
    EXPECT_TRUE(send({1}));
  }
  refusals = {Code::kRequestTimedOut, Code::kInvalidProducerEpoch};
  EXPECT_EQ(send({1}).error().code, Code::kInvalidProducerEpoch);
  EXPECT_EQ(appended, (Batches{{0, 1}, {0, 1}, {0, 1}}));
  EXPECT_EQ(id_count, 2);
}

// Goal: without a producer ID, records are sent only if the caller allows it, and it is told once.
TEST_F(BufferedProducerTest, DoesWithoutAnIdIfAllowed) {
  int warning_count = 0;
  for (const Code code : {Code::kClusterAuthorizationFailed, Code::kCoordinatorLoadInProgress}) {
    id_error = code;
    producer({.idempotent = true});
    EXPECT_EQ(send({1}).error().code, code);
    producer({.idempotent = true, .not_idempotent = [&] { ++warning_count; }});
    EXPECT_TRUE(send({1}) && send({1}));
  }
  producer({.idempotent = true, .not_idempotent = [&] { ++warning_count; }});
  one.fault = Fault::kSilence;
  EXPECT_TRUE(send({1}));
  EXPECT_EQ(appended, Batches(5, {-1, 1}));
  EXPECT_EQ(warning_count, 3);
}

// Goal: a producer without an ID asks again, though not at each flush, and then is idempotent.
TEST_F(BufferedProducerTest, AsksForAnIdAgain) {
  int warning_count = 0;
  producer({.idempotent = true, .not_idempotent = [&] { ++warning_count; }});
  for (const bool is_refused : {true, true, false, false}) {
    id_error = is_refused ? Code::kClusterAuthorizationFailed : Code::kNone;
    EXPECT_TRUE(send({1}) && send({1}));
    world.run_for(std::chrono::seconds(5));
  }
  EXPECT_EQ(appended,
            (Batches{{-1, 1}, {-1, 1}, {-1, 1}, {-1, 1}, {0, 1}, {1, 1}, {2, 1}, {3, 1}}));
  EXPECT_EQ(id_count, 3);
  EXPECT_EQ(warning_count, 1);
}

// Goal: with acks=0, a closed connection leads to the new leader, and drain() reports one. Method:
// the leader changes twice.
TEST_F(BufferedProducerTest, NoticesAClosedConnectionWithoutAcks) {
  BufferedProducer& sender = producer({.acks = 0});
  leader = 2;
  EXPECT_TRUE(send({1}));
  world.run_for(std::chrono::seconds(1));
  EXPECT_TRUE(send({1, 1}));
  EXPECT_FALSE(run(sender.drain())) << "the former leader dropped the first record";
  world.run_for(std::chrono::seconds(1));
  EXPECT_EQ(appended, (Batches{{-1, 2}}));
  EXPECT_TRUE(send({1}));
  EXPECT_TRUE(run(sender.drain()));
  leader = 1;
  EXPECT_TRUE(send({1}));
  world.run_for(std::chrono::seconds(1));
  EXPECT_FALSE(run(sender.drain()));
}

// Goal: with acks=0, a record counts as delivered only when it has left the process. Method: the
// connection takes no bytes for a while.
TEST_F(BufferedProducerTest, WaitsForUnsentBytesWithoutAcks) {
  BufferedProducer& sender = producer({.acks = 0});
  ASSERT_TRUE(send({1}));
  network.cut_one_way("client", "one");
  ASSERT_TRUE(sender.add({.value = "x"}, 1, 1));
  const auto flushed = start(sender.flush());
  world.run_for(std::chrono::seconds(1));
  EXPECT_FALSE(flushed->has_value());
  EXPECT_EQ(delivered, Indexes{0});
  network.heal();
  world.run_for(std::chrono::seconds(1));
  EXPECT_TRUE(flushed->has_value() && flushed->value());
  EXPECT_EQ(delivered, (Indexes{0, 1}));
  EXPECT_EQ(appended, (Batches{{-1, 1}, {-1, 1}}));
}

// Goal: records without a key go to all partitions in the client's rack, and to the others only if
// it has no leader or the option is off. Method: broker 2 leads partitions 1 and 2 of four.
TEST_F(BufferedProducerTest, PrefersLeadersInItsRack) {
  one.serve<wire::MetadataRequest>([](const auto&) {
    wire::MetadataResponse response{.topics = {{.name = "t"}}};
    response.brokers = {{.node_id = 1, .host = "one", .port = 9092, .rack = "a"},
                        {.node_id = 2, .host = "two", .port = 9092, .rack = "b"}};
    for (std::int32_t i = 0; i < 4; ++i)
      response.topics[0].partitions.push_back(
          {.partition_index = i, .leader_id = i % 3 == 0 ? 1 : 2});
    return response;
  });
  const auto chosen = [&](const std::string& rack, bool is_aware) {
    options.rack = [rack] { return rack; };
    options.partitions_by_rack = is_aware;
    Client client(executor, *net, base::Random(1), options);
    const auto info = std::make_shared<const TopicInfo>(run(client.topic("t")).value());
    std::set<std::int32_t> partitions;
    for (int i = 0; i < 50; ++i) partitions.insert(Producer(client, {}).sticky_partition(info));
    client.shut_down();
    return partitions;
  };
  EXPECT_EQ(chosen("b", true), (std::set{1, 2}));
  EXPECT_EQ(chosen("c", true), (std::set{0, 1, 2, 3}));
  EXPECT_EQ(chosen("b", false), (std::set{0, 1, 2, 3}));
}

}  // namespace
}  // namespace client
