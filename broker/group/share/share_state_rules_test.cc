#include <gtest/gtest.h>

#include "broker/group/limits.h"
#include "broker/group/share/test_shares.h"

namespace broker::group::testing {
namespace {

constexpr ErrorCode kShareOutage = ErrorCode::kCoordinatorNotAvailable;

// Goal: an order leaves only after the log has the intention, and its request does not wait longer
// than any other for a commit.
TEST(ShareState, OrdersOnlyWhatIsCommitted) {
  ShareBench bench;
  bench.auto_commit = false;
  const Token token = bench.send(SubscribeShareGroup{"g", bench.at("t", 0).topic_id}, 0);
  Output out;
  bench.shard->give_up_waiting(AppendNumber(1), out);
  bench.take(std::move(out));
  EXPECT_EQ(bench.answer<ShareStateChanged>(token).error.code, kShareOutage);
  EXPECT_TRUE(bench.orders.empty());
  bench.commit();
  bench.finish_order();
  EXPECT_EQ(bench.states.size(), 4U);
}

// Goal: a failed initialization is repeated after growing pauses, and at once after a move.
TEST(ShareState, RepeatsAFailedInitialization) {
  ShareBench bench;
  bench.share_beat("a", ShareBench::Names{"t"});
  for (const auto pause : {100ms, 200ms, 400ms}) {
    bench.finish_order(kShareOutage);
    bench.pass(pause - 1ms);
    bench.share_beat("a");
    EXPECT_TRUE(bench.orders.empty());
    bench.pass(1ms);
  }
  EXPECT_EQ(bench.shard->stats().share_state_failures, 3U);
  bench.restart();
  bench.pass(0s);
  bench.finish_order();
  bench.share_beat("a");
  EXPECT_EQ(bench.told["a"].size(), 4U);
}

// Goal: state that the share coordinator has lost is created again at the start of the log, and
// other state is kept.
TEST(ShareState, RestoresLostState) {
  ShareBench bench;
  bench.join_and_settle("a");
  bench.states.erase(bench.at("t", 1));
  bench.states[bench.at("t", 0)].start = 9;
  const std::size_t records = bench.log.size();
  bench.pass(30s);
  bench.share_beat("a");
  bench.finish_order();
  EXPECT_EQ(bench.states.size(), 4U);
  EXPECT_EQ(bench.states[bench.at("t", 0)].start, 9);
  EXPECT_EQ(bench.states[bench.at("t", 1)].start, 0);
  EXPECT_EQ(bench.states[bench.at("t", 2)].start, kNoStartOffset);
  EXPECT_EQ(bench.log.size(), records);
}

// Goal: a subscription without a member starts lost and added partitions at the start of the log.
TEST(ShareState, StartsLostAndAddedPartitionsAtTheBeginning) {
  ShareBench bench;
  const SubscribeShareGroup subscribe{"g", bench.at("t", 0).topic_id};
  bench.change(subscribe);
  bench.states.erase(bench.at("t", 1));
  bench.topics->set("t", 5);
  bench.restart();
  bench.change(subscribe);
  EXPECT_EQ(bench.states.at(bench.at("t", 0)).start, kNoStartOffset);
  EXPECT_EQ(bench.states.at(bench.at("t", 1)).start, 0);
  EXPECT_EQ(bench.states.at(bench.at("t", 4)).start, 0);
}

// Goal: beside members, only a link sets starts, and only in a topic that they do not read.
TEST(ShareState, ALinkSetsStartsInOtherTopics) {
  ShareBench bench;
  bench.topics->set("later", 1);
  bench.join_and_settle("a");
  const auto reset = [&](const char* topic, bool is_followed) {
    return bench.change(ResetShareOffsets{"g", {{bench.at(topic, 0), 5}}, is_followed}).error.code;
  };
  EXPECT_EQ(reset("t", true), ErrorCode::kNonEmptyGroup);
  EXPECT_EQ(reset("later", false), ErrorCode::kNonEmptyGroup);
  EXPECT_EQ(reset("later", true), ErrorCode::kNone);
  EXPECT_EQ(bench.states.at(bench.at("later", 0)).start, 5);
}

// Goal: a reset needs an empty group, keeps it empty meanwhile, and always raises the state epoch,
// even if the stored one is ahead of the group's.
TEST(ShareState, ResetsAboveTheStoredEpoch) {
  ShareBench bench;
  const PartitionId first = bench.at("t", 0);
  bench.join_and_settle("a");
  EXPECT_EQ(bench.change(ResetShareOffsets{"g", {{first, 5}}}).error.code,
            ErrorCode::kNonEmptyGroup);
  bench.leave("a");
  for (const std::int32_t ahead : {0, 0, 40}) {
    const std::int32_t stored = bench.states[first].state_epoch += ahead;
    const Token token = bench.send(ResetShareOffsets{"g", {{first, stored}}}, 0);
    EXPECT_EQ(bench.share_beat("b", ShareBench::Names{"t"}).error_code,
              ErrorCode::kCoordinatorLoadInProgress);
    bench.finish_orders();
    EXPECT_TRUE(bench.answer<ShareStateChanged>(token).partition_errors.empty());
    EXPECT_GT(bench.states[first].state_epoch, stored);
    EXPECT_EQ(bench.states[first].start, stored);
  }
}

// Goal: deleting offsets removes the state of the named topics only, and reports unknown ones.
TEST(ShareState, DeletesTheOffsetsOfTopics) {
  ShareBench bench;
  bench.topics->set("u", 1);
  bench.topics->set("unread", 1);
  const DeleteShareOffsets request{"g",
                                   {bench.at("t", 0).topic_id, bench.at("unread", 0).topic_id}};
  EXPECT_EQ(bench.change(request).error.code, ErrorCode::kGroupIdNotFound);
  bench.join_and_settle("a", {"t", "u"});
  bench.leave("a");
  const auto errors = bench.change(request).partition_errors;
  ASSERT_EQ(errors.size(), 1U);
  EXPECT_EQ(errors.at(bench.at("unread", 0)).code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(bench.states.size(), 1U);
  EXPECT_EQ(bench.shares()->shared_topics.size(), 1U);
}

// Goal: an interrupted deletion is finished by the next coordinator before the topic is read again,
// and a group goes only after its state.
TEST(ShareState, FinishesAnInterruptedDeletion) {
  ShareBench bench;
  bench.join_and_settle("a");
  EXPECT_EQ(bench.ask<GroupDeleted>(DeleteGroup{"g"}, 2).error, ErrorCode::kNonEmptyGroup);
  bench.leave("a");
  bench.states[bench.at("t", 0)].start = 9;
  const Token failed = bench.send(DeleteGroup{"g"}, 2);
  bench.finish_order(kShareOutage);
  EXPECT_EQ(bench.answer<GroupDeleted>(failed).error, kShareOutage);
  EXPECT_EQ(bench.change(SubscribeShareGroup{"g", bench.at("t", 0).topic_id}).error.code,
            ErrorCode::kCoordinatorLoadInProgress);
  bench.restart();
  bench.join_and_settle("a");
  EXPECT_TRUE(bench.states.empty());
  bench.finish_order();
  EXPECT_EQ(bench.states.at(bench.at("t", 0)).start, kNoStartOffset);
  bench.leave("a");
  const Token token = bench.send(DeleteGroup{"g"}, 2);
  bench.finish_order();
  EXPECT_EQ(bench.answer<GroupDeleted>(token).error, ErrorCode::kNone);
  EXPECT_TRUE(bench.states.empty());
  bench.restart();
  EXPECT_EQ(bench.group("g"), nullptr);
}

// Goal: equal subscriptions share an order, other requests take turns, and their number is bounded.
TEST(ShareState, QueuesRequestsBehindAnOrder) {
  ShareBench bench;
  const SubscribeShareGroup subscribe{"g", bench.at("t", 0).topic_id};
  for (std::size_t i = 1; i < kWaitingShareRequestsMax; ++i) bench.send(subscribe, 0);
  const Token deletion = bench.send(DeleteGroup{"g"}, 2);
  EXPECT_EQ(bench.ask<ShareStateChanged>(subscribe, 0).error.code,
            ErrorCode::kCoordinatorLoadInProgress);
  bench.finish_order();
  EXPECT_EQ(bench.answers.size(), kWaitingShareRequestsMax);
  bench.finish_order();
  EXPECT_EQ(bench.answer<GroupDeleted>(deletion).error, ErrorCode::kNone);
}

// Goal: waiting requests are answered when the share coordinator is down, and when the shard ends.
TEST(ShareState, FailsWaitingRequests) {
  ShareBench bench;
  const SubscribeShareGroup subscribe{"g", bench.at("t", 0).topic_id};
  bench.send(subscribe, 0);
  const Token queued = bench.send(DeleteGroup{"g"}, 2);
  bench.finish_order(kShareOutage);
  EXPECT_EQ(bench.answer<GroupDeleted>(queued).error, kShareOutage);
  const Token running = bench.send(subscribe, 0);
  Output out;
  bench.shard->fail(ErrorCode::kNotLeaderOrFollower, out);
  bench.take(std::move(out));
  EXPECT_EQ(bench.answer<ShareStateChanged>(running).error.code, ErrorCode::kNotCoordinator);
}

// Goal: a long group ID cannot be multiplied by a large number of partitions.
TEST(ShareState, LimitsThePartitionsOfALongId) {
  ShareBench bench;
  bench.topics->set("wide", 2'000);
  const SubscribeShareGroup request{std::string(kIdBytesMax, 'g'), bench.at("wide", 0).topic_id};
  EXPECT_EQ(bench.change(request).error.code, ErrorCode::kInvalidRequest);
  EXPECT_TRUE(bench.log.empty());
}

// Goal: a topic that is deleted while its initialization is under way does not come back.
TEST(ShareState, ForgetsADeletedTopic) {
  ShareBench bench;
  const base::Uuid id = bench.at("t", 0).topic_id;
  bench.send(SubscribeShareGroup{"g", id}, 0);
  bench.topics->set("t", 0);
  Output out;
  bench.shard->on_topic_deleted("t", id, bench.wall(), out);
  bench.take(std::move(out));
  bench.finish_order();
  bench.restart();
  EXPECT_TRUE(bench.shares()->shared_topics.at(id).is_gone());
}

// Changes topic t as the cluster would, and lets the group react. Zero partitions delete it.
void resize_queue(ShareBench& bench, std::int32_t partitions) {
  const auto before = bench.topics->find("t");
  bench.topics->set("t", partitions);
  Output out;
  if (partitions == 0) bench.shard->on_topic_deleted("t", before->id, bench.wall(), out);
  bench.shard->on_partitions_created(bench.now, bench.wall(), out);
  bench.take(std::move(out));
  bench.pass(0s);
}

// Goal: a group without workers takes up added partitions and a recreated topic from their
// beginning, also if the first attempt fails and the coordinator moves.
TEST(ShareState, FollowsItsTopicWithoutWorkers) {
  ShareBench bench;
  bench.change(SubscribeShareGroup{"g", bench.at("t", 0).topic_id});
  const auto start_of_last = [&](std::int32_t partitions) {
    resize_queue(bench, partitions);
    bench.finish_order(kShareOutage);
    bench.restart();
    bench.pass(0s);
    bench.finish_order();
    return bench.states.at(bench.at("t", partitions - 1)).start;
  };
  EXPECT_EQ(start_of_last(6), 0);
  resize_queue(bench, 0);
  bench.restart();
  EXPECT_EQ(start_of_last(1), 0);
  EXPECT_EQ(bench.shares()->shared_topics.size(), 1U);
}

// Goal: partitions that are added while an order is under way are not overlooked, and those that a
// reset has left out still follow share.auto.offset.reset.
TEST(ShareState, TellsAddedPartitionsFromUnreadOnes) {
  ShareBench bench;
  bench.send(ResetShareOffsets{"g", {{bench.at("t", 0), 7}}}, 0);
  resize_queue(bench, 5);
  bench.finish_order();
  bench.pass(0s);
  bench.finish_order();
  EXPECT_EQ(bench.states.size(), 2U);
  bench.join_and_settle("a");
  EXPECT_EQ(bench.states.at(bench.at("t", 3)).start, kNoStartOffset);
  EXPECT_EQ(bench.states.at(bench.at("t", 4)).start, 0);
}

// Goal: the wish for the existing records outlasts a failed initialization.
TEST(ShareState, RemembersToReadExistingRecords) {
  ShareBench bench;
  bench.send(SubscribeShareGroup{"g", bench.at("t", 0).topic_id, /*reads_existing=*/true}, 0);
  bench.finish_order(kShareOutage);
  bench.restart();
  bench.pass(0s);
  bench.finish_order();
  EXPECT_EQ(bench.states.at(bench.at("t", 3)).start, -2);
  bench.topics->set("t", 5);
  bench.change(SubscribeShareGroup{"g", bench.at("t", 0).topic_id, /*reads_existing=*/true});
  EXPECT_EQ(bench.states.at(bench.at("t", 4)).start, 0) << "An added partition counts removals.";
}

// Goal: a topic that is created while a member subscribes to its name is read from its start, also
// after a move of the coordinator. One that is created after the member has left is not.
TEST(ShareState, ReadsAnAwaitedTopicFromItsStart) {
  for (const bool stays : {true, false}) {
    ShareBench bench;
    resize_queue(bench, 0);
    bench.join_and_settle("a", {"s", "t"});
    if (!stays) bench.leave("a");
    bench.restart();
    resize_queue(bench, 2);
    bench.finish_orders();
    EXPECT_EQ(bench.states.size(), stays ? 2U : 0U);
    bench.join_and_settle("a");
    EXPECT_EQ(bench.states.at(bench.at("t", 1)).start, stays ? 0 : kNoStartOffset);
    EXPECT_EQ(bench.shares()->shared_topics.size(), 1U);
  }
}

// Goal: the record of an earlier feature version still tells a first use from growth.
TEST(ShareState, InfersAddedPartitionsFromAnOlderRecord) {
  const SharedTopics topics{{{1, 1}, {.name = "new", .initializing = {0, 1}}},
                            {{1, 2}, {.name = "grown", .initializing = {1}, .initialized = {0, 2}}},
                            {{1, 3}, {.name = "again", .initializing = {0, 1}}},
                            {{1, 4}, {.name = "again"}}};
  ShareGroup group("g");
  group.apply({"g", "", state_metadata_of(topics, base::kLossLevel - 1)});
  EXPECT_EQ(group.shared_topics.at({1, 1}).start_of(1), kNoStartOffset);
  EXPECT_EQ(group.shared_topics.at({1, 2}).start_of(1), 0);
  EXPECT_EQ(group.shared_topics.at({1, 3}).start_of(1), 0);
}

// Goal: the names of deleted topics are bounded.
TEST(ShareState, BoundsTheDeletedTopics) {
  SharedTopics topics;
  for (std::uint64_t i = 0; i < 5'000; ++i) topics[{1, i}].name = std::to_string(i);
  trim_gone(topics);
  EXPECT_GT(topics.size(), 1'000U);
  EXPECT_LT(topics.size(), 2'000U);
}

}  // namespace
}  // namespace broker::group::testing
