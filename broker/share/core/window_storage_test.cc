#include "broker/share/core/limits.h"
#include "broker/share/core/test_window.h"
#include "broker/share_state/limits.h"
#include "broker/share_state/state_batches.h"

namespace broker::share {
namespace {

using namespace std::chrono_literals;
using enum AcknowledgeType;
using wire::ErrorCode;

class WindowStorage : public WindowTest {
 protected:
  void change_leader() {
    store();
    load();
  }

  const HolderPtr worker = holder_of(0, 7);
};

// Goal: the next leader has the last state of each lock, also if that ends before an earlier one.
TEST_F(WindowStorage, KeepsLocksWithoutASession) {
  append(0, 5);
  asked.lock = 5h;
  fetch(worker);
  change_leader();
  asked = {.lock = 2h, .delay_ms = 3'600'000};
  EXPECT_EQ(acknowledge(worker, 0, 3, {kRelease, kUnsent, kReleaseWithDelay, kRenew}),
            ErrorCode::kNone);
  change_leader();
  asked.lock = 9h;
  EXPECT_EQ(fetch(ann), "0-1x2");
  for (const char* next : {"2-2x2", "3-3x2"}) {
    pass(1h - 1ms);
    EXPECT_EQ(fetch(ann), "");
    pass(1ms);
    EXPECT_EQ(fetch(ann), next);
  }
  EXPECT_EQ(acknowledge(holder_of(0, 8), 4, 4, {kAccept}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(worker, 4, 4, {kAccept}), ErrorCode::kNone);
}

// Goal: a lower limit frees the records that their producer has delayed, and a higher one does not
// delay them again.
TEST_F(WindowStorage, ShortensFirstDelaysToTheirLimit) {
  append(0, 1);
  window->defer({{Deferred{span_of(0, 1), 3'600'000}}}, now);
  config.delivery_delay_max_ms = 60'000;
  change_leader();
  EXPECT_EQ(window->ranges().next_deadline(), now.instant + 1min);
  config.delivery_delay_max_ms = 0;
  window->configure(std::make_shared<config::ShareGroupConfig>(config), now);
  EXPECT_EQ(window->ranges().next_deadline(), now.instant);
  config.delivery_delay_max_ms = 3'600'000;
  change_leader();
  EXPECT_EQ(fetch(ann), "0-0x1");
}

// Goal: a lower limit counts from the record's timestamp, and not from when the leader read it.
TEST_F(WindowStorage, ShortensADelayFromItsTimestamp) {
  config.delivery_delay_max_ms = 9000;
  load();
  const RecordRun runs[] = {{span_of(0, 1), 8000, now.wall_ms - 5000}};
  append(0, 1);
  log.back().runs = runs;
  EXPECT_EQ(fetch(ann), "");
  config.delivery_delay_max_ms = 6000;
  change_leader();
  EXPECT_EQ(window->ranges().next_deadline(), now.instant + 1s);
}

// Goal: the rest of a lock from before the feature version is stored when that is finalized.
TEST_F(WindowStorage, StoresEarlierLocksAtFinalization) {
  config.stores_locks = false;
  load();
  append(0, 2);
  asked.lock = 5h;
  fetch(worker, 1);
  fetch(ann);
  pass(1h);
  config.stores_locks = true;
  window->configure(std::make_shared<config::ShareGroupConfig>(config), now);
  change_leader();
  EXPECT_EQ(window->ranges().next_deadline(), now.instant + 4h);
  EXPECT_EQ(fetch(bob), "1-1x2");
  EXPECT_EQ(acknowledge(worker, 0, 0, {kAccept}), ErrorCode::kNone);
}

// Goal: neither a response that never left nor a wrong clock hides a record for long.
TEST_F(WindowStorage, BoundsRestoredLocks) {
  append(0, 1);
  asked.lock = 5h;
  acquire(worker, {1, 1, true});
  now.wall_ms -= 86'400'000;
  change_leader();
  EXPECT_EQ(fetch(ann), "");
  pass(kLock);
  EXPECT_EQ(fetch(ann), "0-0x2");
}

// Goal: a lock that no renewal will confirm outlasts a leader that ends as its response leaves.
TEST_F(WindowStorage, StoresUnconfirmedLocksBeforeTheResponse) {
  config.record_lock_duration_ms = 15'000;
  append(0, 2);
  for (const auto& [may_renew, lock] : {std::pair(false, 18'000s), std::pair(true, 30s)}) {
    config.renew_enabled = may_renew;
    load();
    asked.lock = lock;
    fetch(worker, 1);
    load();
    EXPECT_EQ(window->ranges().next_deadline(), now.instant + lock);
  }
}

// Goal: the write that passes removed records has their count, and the next leader adds to it.
TEST_F(WindowStorage, KeepsTheRemovedCount) {
  window->remove_below(base::Offset(7));
  config.stores_locks = false;
  window.emplace(window->begin_write().state, std::make_shared<config::ShareGroupConfig>(config),
                 stats, dropped, now);
  window->remove_below(base::Offset(9));
  EXPECT_EQ(window->removed_count(), 9);
  EXPECT_EQ(window->begin_write().state.removed_count, 0) << "below the feature version";
}

// Goal: a new leader lets the last delivery run, and its reason outlives that leader too.
TEST_F(WindowStorage, KeepsTheLastDeliveryAndItsReason) {
  config.delivery_count_limit = 2;
  config.dead_letter_topic = "dlq.t";
  append(0, 1);
  fetch(ann);
  change_leader();
  EXPECT_EQ(fetch(worker), "0-0x2");
  change_leader();
  asked.reason = std::make_shared<std::string>("no such user");
  acknowledge(worker, 0, 0, {kRejectWithReason});
  change_leader();
  ASSERT_TRUE(window->due_dead_letters().at(0).is_rejected);
  EXPECT_EQ(*window->due_dead_letters()[0].reason, "no such user");
}

// Goal: below the feature version, the state has no field that earlier releases lack.
TEST_F(WindowStorage, StoresNoLocksBeforeTheFeatureVersion) {
  config.stores_locks = false;
  load();
  append(0, 1);
  fetch(worker);
  acknowledge(worker, 0, 0, {kRenew});
  store();
  EXPECT_EQ(stored.at(base::Offset(0)),
            (share_state::StateBatch{
                .first = base::Offset(0), .last = base::Offset(0), .delivery_count = 1}));
}

// Goal: one held record stops nothing, and the ranges and the stored batches stay few. Method: the
// later records are accepted and rejected in turn, so that no neighbors are equal.
TEST_F(WindowStorage, PassesASlowRecordInBoundedSpace) {
  append(0, 3001);
  fetch(worker, 1);
  for (std::int64_t at = 1; at < 3001; at += 2) {
    ASSERT_EQ(fetch(ann, 2), text_of({{span_of(at, at + 2), 1}}));
    acknowledge(ann, at, at + 1, {kAccept, kReject});
    ASSERT_LT(window->ranges().all().size(), limits::kFinishedPairsMax + 9);
  }
  change_leader();
  EXPECT_LT(window->ranges().all().size(), limits::kFinishedPairsMax + 9);
  EXPECT_EQ(fetch(ann), "");
  EXPECT_EQ(acknowledge(worker, 2, 2, {kRenew}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(worker, 0, 2, {kAccept, kAccept, kReject}), ErrorCode::kNone);
  EXPECT_EQ(window->start().value(), 3001);
}

// Goal: the largest window fits into one record of the share coordinator, with the longest group
// ID.
TEST_F(WindowStorage, FitsIntoOneRecord) {
  const std::size_t held = share_state::encoded_size({{share_state::StateBatch{
      .not_before_ms = 1, .duration_ms = 1, .revision = 1, .holder_id = {1, 1}}}});
  const std::size_t finished = share_state::encoded_size({{share_state::StateBatch{}}});
  EXPECT_LT((limits::kUnfinishedMax * (held + finished)) + (limits::kFinishedPairsMax * finished) +
                share_state::limits::kReasonBytesPerStateMax + UINT16_MAX,
            std::size_t{share_state::limits::kRecordBatchBytesMax});
  config.record_locks_max = 9000;
  load();
  append(0, 50'000);
  EXPECT_EQ(text_of(acquire(ann, {1, 1, false})), "0-9999x1");
}

}  // namespace
}  // namespace broker::share
