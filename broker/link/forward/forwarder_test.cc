// Each test forwards batches to a scripted source, and looks at the answers and at both logs.
#include <gmock/gmock.h>

#include "broker/link/core/limits.h"
#include "broker/link/core/mirror_write.h"
#include "broker/link/forward/test_source.h"

namespace broker {
namespace {

using namespace std::chrono_literals;
using meta::MirrorState;
using testing::ElementsAre;
using testing::HasSubstr;
using Forwarding = test::ForwardingFixture;

TEST_F(Forwarding, AcknowledgesOnlyWhatHasComeBack) {
  store_at_source(batch_of("old"));
  const Result result = write("a");
  world.run_for(5s);
  EXPECT_THAT(source_values(), ElementsAre("old", "a"));
  EXPECT_FALSE(result->has_value());
  EXPECT_EQ(finish(result).error, Code::kNone);
  EXPECT_EQ(finish(result).base_offset, base::Offset(1));
}

TEST_F(Forwarding, NamesTopicsForASourceWithoutIds) {
  source_topic_id = {};
  for (auto& api : one.capabilities.api_keys) api.max_version = std::min<short>(api.max_version, 9);
  EXPECT_EQ(finish(write("a", 0)).error, Code::kNone);
}

TEST_F(Forwarding, SharesAndPipelinesRequests) {
  for (std::size_t index = 0; index < 3; ++index) write("a", 0, index);
  finish(write("b", 1));
  EXPECT_THAT(request_sizes, ElementsAre(3, 1));
  network.faults = {.delay_min = 40ms, .delay_max = 40ms};
  for (std::int32_t sequence = 2; sequence < 7; ++sequence) write("c", sequence);
  world.run_for(60ms);
  EXPECT_EQ(source_values().size(), 7U) << "no batch waits for the answer to the one before";
}

// The source would take the second batch as the first one of a producer that it does not know.
TEST_F(Forwarding, KeepsTheOrderAcrossRefusals) {
  source[0].refusals = {Code::kNotEnoughReplicas, Code::kNone, Code::kRequestTimedOut};
  std::vector<Result> results;
  for (const char* value : {"a", "b", "c", "d"})
    results.push_back(write(value, static_cast<std::int32_t>(results.size())));
  for (const Result& result : results) EXPECT_EQ(finish(result).error, Code::kNone);
  EXPECT_THAT(source_values(), ElementsAre("a", "b", "c", "d"));
}

TEST_F(Forwarding, RefusesABatchThatOvertakesAFailedOne) {
  observe_source();
  world.run_for(2 * kForwardEarlyBatchWindow);
  source[0].leader = -1;
  const Result first = write("a", 0);
  world.run_for(10s);
  const Result second = write("b", 1);
  EXPECT_EQ(finish(first).error, Code::kNotEnoughReplicas);
  EXPECT_THAT(finish(first).message, HasSubstr("has no leader"));
  EXPECT_TRUE(second->has_value());
  source[0].leader = 2;
  EXPECT_EQ(finish(write("c", 2)).error, Code::kNotLeaderOrFollower);
  write("a", 0);
  write("b", 1);
  EXPECT_EQ(finish(write("c", 2)).error, Code::kNone);
  EXPECT_THAT(source_values(), ElementsAre("a", "b", "c"));
}

TEST_F(Forwarding, ANewLeaderContinuesFromTheMirrorAndAcceptsAGapLater) {
  store_at_source(batch_of("a", 4));
  mirror();
  EXPECT_EQ(finish(write("c", 6)).error, Code::kNotLeaderOrFollower);
  EXPECT_EQ(finish(write("b", 5)).error, Code::kNone);
  world.run_for(kForwardEarlyBatchWindow);
  EXPECT_EQ(finish(write("e", 8)).error, Code::kOutOfOrderSequenceNumber);
}

TEST_F(Forwarding, RepeatsOnlyIdempotentBatchesAfterALostAnswer) {
  finish(write("a", 0));
  observe_source();
  one.fault = client::TestBroker::Fault::kClose;
  const Result repeated = write("b", 1);
  world.run_for(5ms);
  EXPECT_FALSE(observe_source().is_idle);
  EXPECT_EQ(finish(repeated).base_offset, base::Offset(1));
  EXPECT_FALSE(observe_source().saw_direct_write);
  EXPECT_EQ(finish(write("a", 0)).base_offset, base::Offset(0)) << "the producer repeats a batch";
  one.fault = client::TestBroker::Fault::kClose;
  EXPECT_EQ(finish(write("c")).error, Code::kRequestTimedOut);
  EXPECT_THAT(source_values(), ElementsAre("a", "b", "c"));
}

TEST_F(Forwarding, SendsNothingToALeaderThatIsOlderThanTheMirror) {
  store_at_source(batch_of("a", 0));
  mirror();
  source[0].listed_epoch = 0;
  const Result waiting = write("b", 1);
  world.run_for(100ms);
  EXPECT_THAT(source_values(), ElementsAre("a"));
  source[0].listed_epoch = 1;
  EXPECT_EQ(finish(waiting).error, Code::kNone);
}

TEST_F(Forwarding, GoesOnAfterAllWritesHaveEndedDuringALookup) {
  network.faults = {.delay_min = 300ms, .delay_max = 300ms};
  const Result refused = write("a");
  world.run_for(10ms);
  enter(MirrorState::kResyncing);
  EXPECT_NE(finish(refused).error, Code::kNone);
  world.run_for(5s);
  enter(MirrorState::kMirroring);
  EXPECT_EQ(finish(write("b")).error, Code::kNone);
  EXPECT_THAT(source_values(), ElementsAre("b"));
}

TEST_F(Forwarding, LeavesASilentBrokerOnceAnotherLeads) {
  finish(write("a", 0));
  network.cut("mirror", "one");
  const Result stuck = write("b", 1);
  source[0].leader = 2;
  EXPECT_EQ(finish(stuck).error, Code::kNone);
  EXPECT_THAT(source_values(), ElementsAre("a", "b"));
}

TEST_F(Forwarding, LooksTheLeaderUpAgainAfterALongPause) {
  finish(write("a"));
  source[0].leader = 2;
  world.run_for(kForwardLeaderAgeMax + 1s);
  EXPECT_EQ(finish(write("b")).error, Code::kNone);
}

TEST_F(Forwarding, ADeadBrokerDelaysNoOther) {
  source[1].leader = 2;
  network.cut("mirror", "two");
  const Result stuck = write("a", 0, 1);
  EXPECT_EQ(finish(write("a", 0)).error, Code::kNone);
  EXPECT_FALSE(stuck->has_value());
  EXPECT_EQ(finish(stuck).error, Code::kNotEnoughReplicas);
}

TEST_F(Forwarding, TranslatesTheSourcesErrors) {
  const std::tuple<Code, Code, const char*> cases[] = {
      {Code::kMessageTooLarge, Code::kMessageTooLarge, "MESSAGE_TOO_LARGE"},
      {Code::kTopicAuthorizationFailed, Code::kNotEnoughReplicas, "the permission Write"},
      {Code::kNotLeaderOrFollower, Code::kRequestTimedOut, "NOT_LEADER_OR_FOLLOWER"},
      {Code::kUnknownServerError, Code::kRequestTimedOut, "link old"},
      {Code::kUnknownProducerId, Code::kOutOfOrderSequenceNumber, "UNKNOWN_PRODUCER_ID"},
      {Code::kUnknownTopicOrPartition, Code::kNone, ""}};
  for (const auto& [answered, told, words] : cases) {
    source[0].refusals = {answered};
    const ForwardResult result = finish(write("a"));
    EXPECT_EQ(result.error, told) << words;
    EXPECT_THAT(result.message, HasSubstr(words));
  }
}

TEST_F(Forwarding, SendsNothingThatCannotComeBack) {
  const std::pair<const char*, std::function<void()>> cases[] = {
      {"paused", [&] { metadata.link.paused = true; }},
      {"any more", [&] { metadata.link.forward_writes = false; }},
      {"resynchronized", [&] { metadata.mirror.state = MirrorState::kResyncing; }},
      {"min.insync.replicas", [&] { metadata.replicas = {1, 2, 3}; }},
      {"created again", [&] { metadata.mirror.source_topic_id = {8, 8}; }},
      {"another cluster", [&] { metadata.link.source_cluster_id = "other"; }},
      {"it lags", [&] { forwarder->set_obstacle(*partitions[0], "it lags"); }}};
  for (const auto& [words, change] : cases) {
    metadata = {.partition_count = kPartitionCount};
    change();
    publish();
    const ForwardResult result = finish(write("a", 0));
    EXPECT_EQ(result.error, Code::kNotEnoughReplicas) << words;
    EXPECT_THAT(result.message, HasSubstr(words));
  }
  EXPECT_TRUE(source_values().empty());
}

TEST_F(Forwarding, DoesNotAcknowledgeABatchThatTheSourceHasLost) {
  const Result result = write("a");
  world.run_for(1s);
  source[0].batches.clear();
  store_at_source(batch_of("other"));
  EXPECT_EQ(finish(result).error, Code::kNotEnoughReplicasAfterAppend);
}

TEST_F(Forwarding, TimesOutIfTheMirrorIsStuck) {
  is_mirroring = false;
  EXPECT_THAT(finish(write("a")).message, HasSubstr("has not reached the mirror in time"));
}

TEST_F(Forwarding, HoldsWritesDuringAPromotionAndThenAppendsThem) {
  finish(write("a", 0));
  enter(MirrorState::kPromoting);
  const Result held = write("b", 1);
  write("plain");
  world.run_for(1s);
  EXPECT_TRUE(observe_source().is_idle && !held->has_value());
  enter(MirrorState::kPromoted);
  EXPECT_EQ(held->value().appended_end, base::Offset(2));
  EXPECT_EQ(write("d", 3)->value().error, Code::kOutOfOrderSequenceNumber);
  EXPECT_EQ(write("a", 0)->value().base_offset, base::Offset(0)) << "it is a duplicate";
  EXPECT_EQ(write("c", 2)->value().error, Code::kNone);
  EXPECT_THAT(local_values(), ElementsAre("a", "b", "plain", "c"));
  EXPECT_THAT(source_values(), ElementsAre("a"));
}

TEST_F(Forwarding, SendsHeldWritesWhenAPromotionIsAbandoned) {
  enter(MirrorState::kPromoting);
  const Result held = write("a", 0);
  world.run_for(1s);
  enter(MirrorState::kMirroring);
  world.run_for(20ms);
  EXPECT_THAT(source_values(), ElementsAre("a"));
  EXPECT_EQ(finish(held).error, Code::kNone);
}

// The first batch is at the source only, so the others have to wait for its repetition.
TEST_F(Forwarding, AppendsNothingAheadOfWhatAFailoverLoses) {
  const Result stored = write("a", 0);
  world.run_for(1s);
  enter(MirrorState::kPromoting);
  const Result held = write("b", 1);
  enter(MirrorState::kFailedOver);
  EXPECT_EQ(finish(stored).error, Code::kNotLeaderOrFollower);
  EXPECT_EQ(finish(held).error, Code::kNotEnoughReplicas);
  EXPECT_EQ(finish(write("c", 2)).error, Code::kNotLeaderOrFollower);
  EXPECT_EQ(finish(write("a", 0)).error, Code::kNone);
  EXPECT_THAT(local_values(), ElementsAre("a"));
}

TEST_F(Forwarding, AnswersEverythingWhenDeposedOrStopped) {
  const Result stored = write("a", 0);
  world.run_for(1s);
  const Result waiting = write("b", 1);
  metadata.leader = 2;
  publish();
  EXPECT_EQ(finish(stored).error, Code::kNotLeaderOrFollower);
  EXPECT_EQ(finish(waiting).error, Code::kNotLeaderOrFollower);
  EXPECT_EQ(finish(write("b", 1)).error, Code::kNotLeaderOrFollower);
  metadata.leader = 1;
  forwarder->on_image(*metadata.image());
  const Result stopped = write("a", 0);
  forwarder->stop();
  EXPECT_EQ(stopped->value().error, Code::kRequestTimedOut);
  EXPECT_EQ(write("a", 0)->value().error, Code::kNotEnoughReplicas);
}

TEST_F(Forwarding, BoundsTheQueuedBytes) {
  enter(MirrorState::kPromoting);
  const auto write_large = [&](std::size_t index) {
    return write(std::string(kForwardQueueBytesMax / 3, 'x'), -1, index)->has_value();
  };
  EXPECT_FALSE(write_large(0));
  world.run_for(kForwardStalledAfter);
  EXPECT_TRUE(write_large(0)) << "a stalled partition gets only half";
  EXPECT_FALSE(write_large(1));
  EXPECT_TRUE(write_large(2));
}

TEST_F(Forwarding, TellsDirectWritesFromForwardedOnes) {
  finish(write("a", 0));
  observe_source();
  world.run_for(4s);
  network.cut_one_way("one", "mirror");
  const Result result = write("b", 1);
  world.run_for(10ms);
  EXPECT_EQ(observe_source().quiet_for, 0s) << "the observation waits for the answer";
  network.heal();
  finish(result);
  EXPECT_GE(forwarder->activity(*partitions[0]).quiet_for, 4s);
  store_at_source(batch_of("direct"));
  finish(write("c", 2));
  const Forwarder::Activity activity = observe_source();
  EXPECT_TRUE(activity.is_idle && activity.saw_direct_write);
  EXPECT_EQ(activity.quiet_for, 0s);
}

TEST(MirrorWrite, GivesEarlyProducersIdsOutsideBothClustersRanges) {
  const auto image = test::MirrorMetadata{.shared_range_end = 1000}.image();
  const auto id = forwarded_producer_id(*image, base::ProducerId(999));
  ASSERT_TRUE(id);
  EXPECT_NE(id, forwarded_producer_id(*image, base::ProducerId(0)));
  EXPECT_NE(meta::producer_id_range(id->value()), 0);
  EXPECT_NE(meta::producer_id_range(id->value()),
            meta::producer_id_range(image->next_producer_id()));
  for (const int other : {-1, 1000})
    EXPECT_FALSE(forwarded_producer_id(*image, base::ProducerId(other)));
  const auto twin = test::MirrorMetadata{.shared_range_end = 1000, .cluster_id = {1, 5000}}.image();
  EXPECT_GT(forwarded_producer_id(*twin, base::ProducerId(0)), id) << "it has drawn the same range";
  const auto mixed = test::MirrorMetadata{.shared_range_end = 1000, .level = 10}.image();
  EXPECT_FALSE(forwarded_producer_id(*mixed, base::ProducerId(999)));
}

TEST(MirrorWrite, IsForwardedOrRefusedWithAdvice) {
  using Code = wire::ErrorCode;
  struct Case {
    test::MirrorMetadata metadata;
    MirrorWrite write;
    Code error;
    const char* words;
  };
  const meta::Link plain{.name = "old"};
  const meta::Mirror promoting{.link = "old", .state = MirrorState::kPromoting};
  const meta::Mirror promoted{.link = "old", .state = MirrorState::kPromoted};
  const base::ProducerId early(999);
  const Case cases[] = {
      {{.shared_range_end = 999}, {.producer_id = early}, Code::kNone, "old"},
      {{.shared_range_end = 1000}, {}, Code::kNone, "old"},
      {{.mirror = promoted}, {}, Code::kNone, "old"},
      {{.shared_range_end = 1000}, {.producer_id = early}, kMirrorIsReadOnly, "Restart the"},
      {{.link = plain}, {}, kMirrorIsReadOnly, "moldau link promote old --topics t"},
      {{.link = plain}, {.is_transactional = true}, kMirrorIsReadOnly, "read-only mirror"},
      {{}, {.is_transactional = true}, Code::kNotEnoughReplicas, "transactions"},
      {{.topic = "_schemas"}, {}, kMirrorIsReadOnly, "source's registry"},
      {{}, {.producer_id = base::ProducerId(0x4d6f6c6461750000)}, kMirrorIsReadOnly, "registry"},
      {{.link = plain, .mirror = promoting}, {}, Code::kNotEnoughReplicas, "being promoted"},
      {{.link = plain, .mirror = promoted}, {}, Code::kNotEnoughReplicas, "being promoted"},
      {{.link = plain, .leader = 2, .replicas = {2}}, {}, Code::kNotLeaderOrFollower, ""},
      {{}, {.partition = 1}, Code::kNotLeaderOrFollower, ""}};
  for (const Case& each : cases) {
    MirrorWrite write = each.write;
    write.topic_id = {1, 1};
    write.receiver = base::BrokerId(1);
    const auto link = link_for_write(*each.metadata.image(), write);
    EXPECT_EQ(link ? Code::kNone : link.error().error, each.error) << &each - cases;
    EXPECT_THAT(link ? *link : link.error().message, HasSubstr(each.words));
  }
}

}  // namespace
}  // namespace broker
