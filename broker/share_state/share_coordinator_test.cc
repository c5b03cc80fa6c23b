// Checks the rules of the share coordinator. The test plays its log: it keeps the appended records,
// commits them, prunes them as told, and replays them into a new core.
#include "broker/share_state/share_coordinator.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>

#include "common/base/random.h"

namespace broker::share_state {
namespace {

using base::LeaderEpoch;
using base::Offset;
using wire::ErrorCode;

class ShareCoordinatorTest : public ::testing::Test {
 protected:
  ShareCoordinatorTest() { reload(); }

  void reload() {
    core = std::make_unique<ShareCoordinator>(config);
    for (const Record& record : log) core->replay(record.key, record.value);
    core->finish_replay(now);
    last = {};
  }
  void take(Output out) {
    if (out.sweep_began) sweep_start = log.size();
    for (Append& append : out.append) {
      log.push_back(std::move(append.record));
      last = append.number;
    }
    if (out.sweep_committed) {
      log.erase(log.begin(), log.begin() + static_cast<std::ptrdiff_t>(sweep_start));
    }
    for (Reply& reply : out.reply) results.push_back(std::move(reply.response));
  }
  void submit(Request request) {
    request.key = key;
    Output out;
    core->handle({.partition_exists = exists}, std::move(request), out);
    take(std::move(out));
  }
  void commit() {
    Output out;
    core->on_committed(last, out);
    take(std::move(out));
  }
  void sweep() {
    now += config.sweep_interval;
    Output out;
    core->step(now, 0, [&](const Key&) { return exists; }, out);
    take(std::move(out));
  }
  Result ask(Request request) {
    results.clear();
    submit(std::move(request));
    commit();
    return results.at(results.size() - 1);
  }
  Result initialize(std::int32_t epoch, std::optional<Offset> start, bool keeps_existing = false) {
    return ask({.operation = Operation::kInitialize,
                .state = {.state_epoch = epoch, .start = start},
                .keeps_existing = keeps_existing});
  }
  Result read(std::int32_t leader = 0) {
    return ask({.operation = Operation::kRead, .state = {.leader_epoch = LeaderEpoch(leader)}});
  }
  static Request write_of(std::int32_t epoch, std::int32_t leader, std::int64_t start,
                          std::vector<StateBatch> batches = {}) {
    return {.operation = Operation::kWrite,
            .state = {epoch, LeaderEpoch(leader), Offset(start), 0, std::move(batches)}};
  }
  ErrorCode write(std::int32_t epoch, std::int32_t leader, std::int64_t start,
                  std::vector<StateBatch> batches = {}) {
    return ask(write_of(epoch, leader, start, std::move(batches))).error.code;
  }
  static StateBatch accepted(std::int64_t first, std::int64_t last_offset) {
    return {Offset(first), Offset(last_offset), DeliveryState::kAcknowledged, 1};
  }

  Config config{.updates_per_snapshot = 5};
  Key key{.group = "g", .topic_id = {1, 2}};
  bool exists = true;
  base::Instant now{};
  std::vector<Record> log;
  std::size_t sweep_start = 0;
  AppendNumber last;
  std::vector<Result> results;
  std::unique_ptr<ShareCoordinator> core;
};

TEST_F(ShareCoordinatorTest, NeedsAnInitializationAndAKnownPartition) {
  EXPECT_EQ(read().error.code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(write(0, 0, 0), ErrorCode::kInvalidRequest);
  EXPECT_EQ(ask({}).state, (State{.state_epoch = 0, .leader_epoch = LeaderEpoch(0)}));
  EXPECT_EQ(ask({.operation = Operation::kDelete}).error.code, ErrorCode::kNone);
  exists = false;
  EXPECT_EQ(initialize(1, {}).error.code, ErrorCode::kUnknownTopicOrPartition);
  key.partition = -1;
  EXPECT_EQ(initialize(1, {}).error.code, ErrorCode::kInvalidRequest);
  EXPECT_TRUE(log.empty());
  EXPECT_FALSE(core->wake_at().has_value());
}

TEST_F(ShareCoordinatorTest, EpochsFenceAlsoAfterAReload) {
  initialize(3, Offset(10));
  read(2);
  reload();
  EXPECT_EQ(read(1).error.code, ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(read(1).state.leader_epoch, LeaderEpoch(2));
  EXPECT_EQ(write(3, 1, 11), ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(write(2, 2, 11), ErrorCode::kFencedStateEpoch);
  EXPECT_EQ(write(4, 2, 11), ErrorCode::kFencedStateEpoch);
  EXPECT_EQ(initialize(2, {}).error.code, ErrorCode::kFencedStateEpoch);
  EXPECT_EQ(initialize(2, {}).state.state_epoch, 3);
  EXPECT_EQ(write(3, 2, 11), ErrorCode::kNone);
  EXPECT_EQ(initialize(9, {}, true).state.state_epoch, 3);
  EXPECT_EQ(read(2).state.start, Offset(11));
}

TEST_F(ShareCoordinatorTest, LeaderOfADeletedGroupCannotWriteIntoItsSuccessor) {
  initialize(1, {});
  read();
  ask({.operation = Operation::kDelete});
  initialize(1, {});
  sweep();
  commit();
  reload();
  EXPECT_EQ(ask({}).state.leader_epoch, LeaderEpoch(-1));
  EXPECT_EQ(write(1, 0, 50), ErrorCode::kFencedStateEpoch);
  EXPECT_FALSE(read().state.start.has_value());
  EXPECT_EQ(write(1, 0, 50), ErrorCode::kNone);
}

TEST_F(ShareCoordinatorTest, OnlyAReplacingWriteLowersTheStart) {
  initialize(1, {});
  read();
  write(1, 0, 20, {accepted(25, 29)});
  write(1, 0, 10, {accepted(15, 21)});
  reload();
  EXPECT_EQ(read().state.start, Offset(20));
  EXPECT_EQ(read().state.batches, (std::vector{accepted(20, 21), accepted(25, 29)}));
  Request truncated = write_of(1, 0, 10, {accepted(12, 12)});
  truncated.replaces = true;
  ask(truncated);
  reload();
  EXPECT_EQ(read().state, truncated.state);
}

TEST_F(ShareCoordinatorTest, RefusesWhatItCouldNotStore) {
  config.batch_bytes_max = 275;
  reload();
  initialize(1, {});
  read();
  EXPECT_EQ(write(1, 0, 0, {accepted(5, 4)}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(write(1, 0, 0, {accepted(1, 1), accepted(3, 3), accepted(5, 5)}), ErrorCode::kNone);
  EXPECT_EQ(write(1, 0, 0, {accepted(7, 7)}), ErrorCode::kInvalidRequest);
  // With a lower limit the snapshot does not fit, so nothing may be pruned.
  config.batch_bytes_max = 250;
  reload();
  sweep();
  commit();
  reload();
  EXPECT_EQ(read().state.batches.size(), 3U);
}

TEST_F(ShareCoordinatorTest, ResultsWaitForTheCommitOfWhatTheyShow) {
  submit({.operation = Operation::kInitialize});
  submit({.operation = Operation::kSummarize});
  EXPECT_TRUE(results.empty());
  Output out;
  core->give_up_waiting(last, out);
  take(std::move(out));
  submit({.operation = Operation::kSummarize});
  submit({.operation = Operation::kDelete});
  submit({.operation = Operation::kSummarize});
  ASSERT_EQ(results.size(), 3U);
  for (const Result& each : results) {
    EXPECT_EQ(each.error.code, ErrorCode::kCoordinatorNotAvailable);
  }
  Output failed;
  core->fail(ErrorCode::kKafkaStorageError, failed);
  ASSERT_EQ(failed.reply.size(), 2U);
  EXPECT_EQ(failed.reply[1].response.error.code, ErrorCode::kNotCoordinator);
}

TEST_F(ShareCoordinatorTest, SweepLeavesOneSnapshotAndThenWritesNothing) {
  initialize(1, {});
  read();
  sweep();
  EXPECT_EQ(log.size(), 3U);
  commit();
  EXPECT_EQ(log.size(), 1U);
  reload();
  sweep();
  EXPECT_EQ(last, AppendNumber(0));
  exists = false;
  sweep();
  EXPECT_EQ(core->state_count(), 1U);
  sweep();
  commit();
  reload();
  EXPECT_EQ(core->state_count(), 0U);
}

TEST_F(ShareCoordinatorTest, CountsRecordsThatItCannotRead) {
  initialize(1, {});
  log.resize(4, log.front());
  log[1].key[1] = std::byte{9};
  log[2].value = base::Bytes{std::byte{0}, std::byte{1}};
  log[3].value = base::Bytes{std::byte{0}, std::byte{0}};
  reload();
  EXPECT_EQ(core->later_records(), 2U);
  EXPECT_EQ(core->malformed_records(), 1U);
  EXPECT_EQ(core->state_count(), 1U);
}

TEST_F(ShareCoordinatorTest, ReplayOfAPrunedLogGivesTheSameStates) {
  base::Random random(37);
  for (std::int32_t step = 0; step < 1500; ++step) {
    key.partition = static_cast<std::int32_t>(random.below(3));
    const std::int64_t first = step / 4 + random.between(0, 20);
    const StateBatch batch{Offset(first), Offset(first + random.between(0, 5)),
                           static_cast<DeliveryState>(random.below(5)),
                           static_cast<std::int16_t>(random.below(3)), random.between(0, 3)};
    const auto choice = random.below(100);
    if (choice < 5) initialize(1, {}, random.below(4) > 0);
    if (choice == 5) ask({.operation = Operation::kDelete});
    if (choice > 5 && choice < 10) sweep();
    if (choice >= 10) submit(write_of(1, step, step / 4 + random.between(0, 4), {batch}));
    if (step % 10 != 0) continue;
    const Result before = read(step);
    reload();
    ASSERT_EQ(read(step).state, before.state) << "step " << step;
  }
}

// Goal: the count of removed records outlasts a late write and a load, and ends with a reset.
TEST_F(ShareCoordinatorTest, KeepsTheHighestRemovedCount) {
  initialize(1, Offset(0));
  read();
  for (const bool is_snapshot : {false, true}) {
    Request request = write_of(1, 0, 9);
    request.state.removed_count = is_snapshot ? 3 : 7;
    request.replaces = is_snapshot;
    EXPECT_EQ(ask(std::move(request)).error.code, ErrorCode::kNone);
    reload();
    EXPECT_EQ(read().state.removed_count, 7);
  }
  initialize(2, Offset(9));
  EXPECT_EQ(read().state.removed_count, 0);
}

TEST_F(ShareCoordinatorTest, KeepsTheRecordEpochOfTheWriteThatReachesFurthest) {
  initialize(1, Offset(0));
  read();
  const auto epoch_after = [&](Request request, std::int32_t epoch, bool replaces = false) {
    request.state.last_record_epoch = LeaderEpoch(epoch);
    request.replaces = replaces;
    EXPECT_EQ(ask(std::move(request)).error.code, ErrorCode::kNone);
    const State before = read().state;
    reload();
    EXPECT_EQ(read().state, before);
    return before.last_record_epoch.value();
  };
  EXPECT_EQ(epoch_after(write_of(1, 0, 0, {accepted(5, 9)}), 3), 3);
  EXPECT_EQ(epoch_after(write_of(1, 0, 0, {accepted(2, 3)}), 2), 3);
  EXPECT_EQ(epoch_after(write_of(1, 0, 12), 4), 4);
  EXPECT_EQ(epoch_after(write_of(1, 0, 10), 3), 4);
  EXPECT_EQ(epoch_after(write_of(1, 0, 4), 2, true), 2);
  EXPECT_EQ(epoch_after(write_of(1, 0, 20), -1), -1);
}

// Goal: a link raises the start, but does not undo what a worker has done since the link looked.
TEST_F(ShareCoordinatorTest, ALinkKeepsTheProgressOfWorkers) {
  const auto follow = [&](std::int32_t epoch, std::int64_t start) {
    ask({.operation = Operation::kInitialize,
         .state = {.state_epoch = epoch, .start = Offset(start), .is_followed = true},
         .keeps_existing = true});
    reload();
    return read().state;
  };
  follow(1, 2);
  EXPECT_EQ(follow(2, 3).start, Offset(3));
  const StateBatch done{Offset(8), Offset(9), DeliveryState::kAcknowledged, 1};
  ask({.operation = Operation::kWrite,
       .state = {.state_epoch = 2,
                 .leader_epoch = LeaderEpoch(0),
                 .start = Offset(5),
                 .batches = {done}}});
  EXPECT_EQ(follow(3, 4).start, Offset(5));
  const State raised = follow(4, 7);
  EXPECT_EQ(raised.start, Offset(7));
  EXPECT_EQ(raised.batches, std::vector{done});
  EXPECT_EQ(raised.complete_count, 2);
  EXPECT_TRUE(follow(5, 10).batches.empty());
}

}  // namespace
}  // namespace broker::share_state
