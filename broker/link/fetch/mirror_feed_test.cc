// A FetchLoop that feeds the leader of a mirror, against a source that is played by hand.
#include "broker/link/fetch/mirror_feed.h"

#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "broker/partition/test_replicas.h"
#include "broker/replication/fetch_loop.h"
#include "broker/replication/test_leader.h"
#include "common/record/control.h"

namespace broker {
namespace {

class FeedFromSource : public testing::Test {
 protected:
  using Data = wire::FetchResponse::PartitionData;
  using Stops = std::vector<FeedStop::Kind>;
  static constexpr base::BrokerId kSourceLeader{7};
  static constexpr base::Uuid kSourceTopic{8, 9};

  FeedFromSource() {
    replicas.role.is_mirror = true;
    replicas.role.set.leader_epoch = base::LeaderEpoch(100);
    replicas.announce();
    loop->set_leader(io::Address{"source", TestLeader::kPort}, true);
  }
  ~FeedFromSource() override {
    loop->stop();
    executor.kill();
  }

  // The loop does not care that all indexes feed the same partition.
  void assign(std::int32_t index = 0, std::int32_t source_epoch = 5) {
    feed = std::make_shared<MirrorFeed>(MirrorFeed::Options{
        .partition = replicas.leader().partition,
        .leader_epoch = replicas.role.set.leader_epoch,
        .source_leader = kSourceLeader,
        .source_leader_epoch = base::LeaderEpoch(source_epoch),
        .needs_last_batch = needs_last_batch,
        .comparison = comparison,
        .mirrored_bytes = bytes,
        .record_loss =
            [this](meta::LossKind kind, OffsetRange lost) {
              (kind == meta::LossKind::kAborted ? aborts : losses)
                  .push_back({lost.start, lost.end});
              return stores_losses;
            },
        .stopped = [this](const FeedStop& stop) { stops.push_back(stop.kind); }});
    loop->assign({{{{1, 1}, index}, feed, {"t", kSourceTopic}}});
    run();
  }
  static base::Bytes batch(std::int64_t offset, std::int32_t epoch) {
    record::BatchBuilder builder(
        {.base_offset = base::Offset(offset), .leader_epoch = base::LeaderEpoch(epoch)});
    builder.add(1000, std::nullopt, std::nullopt);
    return builder.build();
  }
  void answer(Data data, base::BytesView records = {}) {
    data.high_watermark = source_end;
    data.records = wire::Records::of(records);
    wire::FetchResponse response;
    response.responses.push_back({.topic_id = kSourceTopic, .partitions = {data}});
    source.answer(response);
    run();
  }
  void run() { replicas.world.run_for(std::chrono::milliseconds(20)); }
  void replicate() {
    for (const int id : {2, 3}) replicas.catch_up(replicas.at(id));
    run();
  }
  const wire::FetchRequest& asked() const { return source.asked.at(0).request; }
  std::set<int> asked_partitions() const {
    std::set<int> indexes;
    for (const auto& each : asked().topics.at(0).partitions) indexes.insert(each.partition);
    return indexes;
  }
  base::Offset end() { return replicas.leader().partition->bounds().end; }

  test::Replicas replicas{1};
  sim::SimNetwork network{replicas.world};
  base::SilentDiag diag;
  sim::SimExecutor executor{replicas.world, "mirror"};
  std::unique_ptr<io::Net> net = network.join("mirror", executor);
  TestLeader source{replicas.world, network, "source"};
  std::shared_ptr<FetchLoop> loop = std::make_shared<FetchLoop>(
      executor, *net, diag, base::Random(1),
      FetchLoop::Options{.leader = kSourceLeader,
                         .response_bytes_max = 100,  // One batch fills a response.
                         .source = FetchLoop::Source{.peer = {.versions = {12, 17}},
                                                     .timeout = std::chrono::seconds(60)}});
  std::shared_ptr<std::atomic<std::uint64_t>> bytes =
      std::make_shared<std::atomic<std::uint64_t>>();
  std::shared_ptr<MirrorFeed> feed;
  std::int64_t source_end = 10;
  bool needs_last_batch = false;
  MirrorFeed::Comparison comparison = MirrorFeed::Comparison::kNever;
  Stops stops;
  bool stores_losses = false;
  std::vector<Gap> losses;
  std::vector<Gap> aborts;
};

TEST_F(FeedFromSource, AsksAsAConsumerWithTheSourcesIdAndEpochs) {
  assign();
  EXPECT_FALSE(feed->has_agreed());
  answer({}, batch(0, 4));
  EXPECT_TRUE(feed->has_agreed());
  EXPECT_EQ(*bytes, batch(0, 4).size());
  EXPECT_EQ(asked().replica_state.replica_id, -1);
  EXPECT_EQ(asked().topics.at(0).topic_id, kSourceTopic);
  const auto& position = asked().topics.at(0).partitions.at(0);
  EXPECT_EQ(position.fetch_offset, 1);
  EXPECT_EQ(position.last_fetched_epoch, 4);
  EXPECT_EQ(position.current_leader_epoch, 5);
}

TEST_F(FeedFromSource, PassesALossOfTheSourceOnlyOnceItIsStored) {
  const Data lossy{.moldau_losses = {{.start_offset = 0, .end_offset = 3}}};
  assign();
  answer(lossy, batch(0, 5));
  EXPECT_TRUE(losses.empty());
  answer(lossy, batch(3, 5));
  EXPECT_EQ(stops, Stops{FeedStop::Kind::kPassesLoss});
  EXPECT_EQ(end(), base::Offset(1));
  stores_losses = true;
  assign();
  answer(lossy, batch(3, 5));
  EXPECT_EQ(losses.back(), (Gap{base::Offset(1), base::Offset(3)}));
  EXPECT_EQ(end(), base::Offset(4));
}

TEST_F(FeedFromSource, StoresAnAbortOfTheSourceUntilItsRecordsAreStable) {
  const Data aborting{.moldau_losses = {{.start_offset = 1, .end_offset = 2, .is_aborted = true}}};
  assign();
  answer(aborting, batch(0, 5));
  EXPECT_TRUE(aborts.empty());
  answer(aborting, batch(1, 5));
  record::BatchBuilder open({.base_offset = base::Offset(1),
                             .leader_epoch = base::LeaderEpoch(5),
                             .transactional = true,
                             .producer_id = base::ProducerId(2),
                             .producer_epoch = base::ProducerEpoch(0),
                             .base_sequence = 0});
  open.add(1000, std::nullopt, std::nullopt);
  const auto copy = [&](const Data& data, base::BytesView records) {
    replicate();
    assign();
    answer(data, records);
  };
  const base::Bytes marker =
      record::build_end_txn_marker({.commit = true}, base::ProducerId(2), base::ProducerEpoch(0),
                                   1000, base::Offset(2), base::LeaderEpoch(5));
  copy({}, open.build());
  copy(aborting, marker);
  copy({}, marker);
  copy(aborting, batch(3, 5));
  EXPECT_EQ(end(), base::Offset(4));
  EXPECT_EQ(stops, Stops(2, FeedStop::Kind::kPassesLoss));
  EXPECT_EQ(aborts, std::vector(2, Gap{base::Offset(1), base::Offset(2)}));
  EXPECT_TRUE(losses.empty());
}

TEST_F(FeedFromSource, TellsLostRecordsThatItHasFromDeletedOnes) {
  assign();
  answer({}, batch(0, 5));
  for (const std::int64_t start : {1, 0}) {
    assign();
    answer({.log_start_offset = 3, .moldau_losses = {{.start_offset = start, .end_offset = 3}}},
           batch(3, 5));
  }
  EXPECT_EQ(stops, (Stops{FeedStop::Kind::kOutOfRange, FeedStop::Kind::kHasLastCopy}));
}

TEST_F(FeedFromSource, StopsInsideAGapThatTheSourceNoLongerLists) {
  assign();
  answer({}, batch(0, 5));
  answer({}, record::build_empty_batch({.leader_epoch = base::LeaderEpoch(5)}, 3, 1000));
  EXPECT_EQ(stops, Stops{FeedStop::Kind::kLostLast});
}

TEST_F(FeedFromSource, StopsWithoutAppendingAtAnythingUnusual) {
  using enum FeedStop::Kind;
  assign();
  answer({.error_code = wire::ErrorCode::kOffsetOutOfRange, .log_start_offset = -1});
  assign();
  answer({.error_code = wire::ErrorCode::kNotLeaderOrFollower});
  assign();
  answer({.diverging_epoch = {.epoch = 3, .end_offset = 0}});
  assign();
  answer({}, batch(0, 6));
  assign();
  answer({}, batch(10, 5));
  answer({}, batch(10, 5));
  assign(0, 100);
  answer({}, batch(0, 100));
  assign();
  feed->refuse_compacted(true);
  answer({}, batch(2, 5));
  assign();
  source.break_connection();
  run();
  EXPECT_EQ(stops, (Stops{kOutOfRange, kFetchFailed, kDiverged, kImpossible, kImpossible,
                          kNeedsEpoch, kCompacted, kFetchFailed}));
  EXPECT_EQ(end(), base::Offset(0));
}

// Goal: the owner learns of skipped offsets even if the source answers without an error.
TEST_F(FeedFromSource, StopsBelowTheSourcesStart) {
  for (const base::Bytes& records : {base::Bytes(), batch(3, 5)}) {
    assign();
    answer({.log_start_offset = 3}, records);
  }
  EXPECT_EQ(stops, Stops(2, FeedStop::Kind::kOutOfRange));
  EXPECT_EQ(end(), base::Offset(0));
}

// Goal: a source that starts at the mirror's end continues its log only in the same epoch.
TEST_F(FeedFromSource, StopsIfTheSourceHasDeletedWhatCouldDiverge) {
  for (const auto& [offset, epoch] : {std::pair(0, 4), {1, 4}, {2, 5}}) {
    assign();
    answer({.log_start_offset = offset}, batch(offset, epoch));
    replicate();
  }
  EXPECT_EQ(stops, Stops{FeedStop::Kind::kAllDeleted});
  EXPECT_EQ(end(), base::Offset(2));
}

// Goal: a compacted log goes on in another epoch only if the source has its last batch.
TEST_F(FeedFromSource, LooksForItsLastBatchInACompactedSource) {
  needs_last_batch = true;
  assign();
  answer({}, batch(0, 3));
  replicate();
  assign();
  answer({}, batch(1, 4));
  EXPECT_EQ(asked().topics.at(0).partitions.at(0).fetch_offset, 0);
  answer({}, batch(0, 3));
  EXPECT_TRUE(feed->has_agreed());
  answer({}, batch(1, 4));
  replicate();
  assign();
  answer({}, batch(2, 5));
  answer({}, batch(2, 5));
  EXPECT_EQ(stops, Stops{FeedStop::Kind::kLacksLast});
  EXPECT_EQ(end(), base::Offset(2));
}

// Goal: an idle partition agrees before its comparison, unless its source has reused an epoch.
TEST_F(FeedFromSource, AppendsNothingBeforeAComparison) {
  comparison = MirrorFeed::Comparison::kBeforeAppending;
  source_end = 0;
  assign();
  answer({});
  EXPECT_TRUE(feed->has_agreed());
  source_end = 10;
  answer({}, batch(0, 4));
  comparison = MirrorFeed::Comparison::kBeforeAgreeing;
  source_end = 0;
  assign();
  answer({});
  source_end = 10;
  EXPECT_FALSE(feed->has_agreed());
  EXPECT_EQ(stops, Stops(2, FeedStop::Kind::kUncompared));
  EXPECT_EQ(end(), base::Offset(0));
  assign();
  feed->note_compared();
  answer({}, batch(0, 4));
  EXPECT_EQ(end(), base::Offset(1));
}

// Goal: a backlog is not fetched twice, which would use up a quota at the source.
TEST_F(FeedFromSource, FetchesNoBacklogBeforeAComparison) {
  comparison = MirrorFeed::Comparison::kBeforeAppending;
  assign();
  EXPECT_EQ(asked().topics.at(0).partitions.at(0).partition_max_bytes, 1);
  answer({});
  EXPECT_EQ(stops, Stops{FeedStop::Kind::kUncompared});
}

// Goal: the word of the source's leader alone deletes no record.
TEST_F(FeedFromSource, LeavesANewLogStartToItsOwner) {
  assign();
  answer({}, batch(0, 4));
  replicate();
  answer({.log_start_offset = 1}, batch(1, 4));
  EXPECT_EQ(feed->source_start(), base::Offset(1));
  EXPECT_EQ(replicas.leader().partition->bounds().start, base::Offset(0));
}

TEST_F(FeedFromSource, FetchesOnlyOneResponseAheadOfTheFollowers) {
  assign();
  answer({}, batch(0, 4));
  answer({}, batch(1, 4));
  EXPECT_TRUE(source.asked.empty());
  replicate();
  EXPECT_EQ(asked().topics.at(0).partitions.at(0).fetch_offset, 2);
}

TEST_F(FeedFromSource, GoesOnWithoutAPartitionThatDoesNotCommit) {
  assign(1);
  assign(0);
  answer({}, batch(0, 4));
  answer({}, batch(1, 4));
  replicas.world.run_for(std::chrono::seconds(5));
  EXPECT_EQ(asked_partitions(), std::set{1});
  replicate();
  replicas.world.run_for(std::chrono::milliseconds(100));
  answer({.partition_index = 1});
  EXPECT_EQ(asked_partitions(), (std::set{0, 1}));
  EXPECT_EQ(stops, Stops{});
}

TEST_F(FeedFromSource, CopiesWithoutWaitingBelowMinInSyncReplicas) {
  replicas.config->min_insync_replicas = 2;
  replicas.role.set.isr = {base::BrokerId(1)};
  replicas.role.set.leader_epoch = base::LeaderEpoch(101);
  replicas.announce();
  assign();
  for (const int offset : {0, 1, 2, 3}) answer({}, batch(offset, 4));
  EXPECT_EQ(end(), base::Offset(4));
  EXPECT_EQ(replicas.leader().partition->bounds().visible, base::Offset(0));
}

TEST_F(FeedFromSource, LeavesBatchesAboveTheReportedHighWatermarkForLater) {
  assign();
  base::Bytes both = batch(9, 4);
  const base::Bytes later = batch(10, 4);
  both.insert(both.end(), later.begin(), later.end());
  answer({}, both);
  answer({}, later);
  EXPECT_EQ(asked().topics.at(0).partitions.at(0).fetch_offset, 10);
  EXPECT_EQ(stops, Stops{});
}

TEST_F(FeedFromSource, AWaitForACommitEndsWithTheLeadership) {
  assign();
  answer({}, batch(0, 4));
  answer({}, batch(1, 4));
  replicas.elect(2);
  replicas.announce();
  run();
  EXPECT_EQ(stops, Stops{FeedStop::Kind::kStale});
}

// This source grants no session, so it serves each request from its first partition on.
TEST_F(FeedFromSource, EachPartitionComesFirstInTurn) {
  for (const std::int32_t index : {0, 1, 2}) assign(index);
  std::set<std::int32_t> firsts;
  for (int i = 0; i < 3; ++i) {
    firsts.insert(asked().topics.at(0).partitions.at(0).partition);
    answer({});
  }
  EXPECT_EQ(firsts.size(), 3);
}

}  // namespace
}  // namespace broker
