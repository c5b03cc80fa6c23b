#include <set>

#include "broker/share/core/test_window.h"
#include "common/base/random.h"

namespace broker::share {
namespace {

using namespace std::chrono_literals;
using enum AcknowledgeType;
using wire::ErrorCode;

// Goal: the start moves over finished records only, and released ones come again.
TEST_F(WindowTest, MovesOverTheFinishedPrefix) {
  append(0, 5);
  EXPECT_EQ(fetch(ann), "0-4x1");
  EXPECT_EQ(fetch(bob), "");
  EXPECT_EQ(acknowledge(ann, 0, 4, {kAccept, kGap, kRelease, kReject, kAccept}), ErrorCode::kNone);
  EXPECT_EQ(window->start().value(), 2);
  EXPECT_EQ(window->begin_write().state.complete_count, 2);
  window->end_write(true);
  EXPECT_EQ(fetch(bob), "2-2x2");
  EXPECT_EQ(acknowledge(bob, 2, 2, {kAccept}), ErrorCode::kNone);
  EXPECT_EQ(window->start().value(), 5);
}

// Goal: an acknowledgement that is wrong in any part changes nothing, and has Kafka's error.
TEST_F(WindowTest, RefusesAcknowledgementsAsAWhole) {
  append(0, 10);
  EXPECT_EQ(acknowledge(ann, 0, 0, {kAccept}), ErrorCode::kInvalidRecordState);
  fetch(ann, 4);
  fetch(bob, 4);
  acknowledge(ann, 0, 0, {kAccept});
  acknowledge(ann, 2, 2, {kAccept});
  store();
  EXPECT_EQ(acknowledge(ann, 3, 4, {kAccept}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(ann, 1, 2, {kAccept}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(bob, 4, 8, {kAccept}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(acknowledge(holder_of(0, 1), 1, 1, {kAccept}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(bob, 0, 0, {kReject}), ErrorCode::kNone) << "it is below the start";
  EXPECT_FALSE(window->has_changes());
  EXPECT_EQ(window->ranges().totals().acquired, 6);
}

// Goal: a caller without a session is known by its ID, and may repeat what has taken effect.
TEST_F(WindowTest, LetsCallersWithoutSessionsRepeat) {
  append(0, 4);
  fetch(holder_of(0, 7));
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(acknowledge(holder_of(0, 7), 1, 2, {kAccept, kReject}), ErrorCode::kNone);
  }
  EXPECT_EQ(acknowledge(holder_of(0, 7), 1, 1, {kReject}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(holder_of(0, 8), 3, 3, {kAccept}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(holder_of(0, 7), 3, 3, {kUnsent}), ErrorCode::kNone);
  EXPECT_EQ(fetch(ann), "3-3x1");
}

// Goal: a lock ends at its time unless it was renewed, which the group may forbid.
TEST_F(WindowTest, ExpiresAndRenewsLocks) {
  append(0, 2);
  fetch(ann);
  pass(20s);
  EXPECT_EQ(acknowledge(ann, 1, 1, {kRenew}), ErrorCode::kNone);
  EXPECT_FALSE(window->has_changes());
  pass(10s);
  EXPECT_EQ(acknowledge(ann, 0, 0, {kAccept}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(fetch(bob), "0-0x2");
  config.renew_enabled = false;
  window->configure(std::make_shared<config::ShareGroupConfig>(config), now);
  EXPECT_EQ(acknowledge(ann, 1, 1, {kRenew}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(stats.locks_expired.value(), 1u);
}

// Goal: a record that takes its leader down with each delivery is given up all the same.
TEST_F(WindowTest, KeepsCountsAcrossLeaders) {
  append(0, 1);
  for (int count = 1; count <= 5; ++count) {
    EXPECT_EQ(fetch(ann), "0-0x" + std::to_string(count));
    load();
  }
  EXPECT_EQ(fetch(ann), "");
  EXPECT_EQ(stored_start.value(), 1);
}

// Goal: failed writes use up no deliveries, and no lock runs while a response waits for its write.
TEST_F(WindowTest, DoesNotCountWhatNeverLeft) {
  append(0, 1);
  for (int i = 0; i < 10; ++i) {
    const auto records = acquire(ann, {1, 1, true});
    EXPECT_EQ(text_of(records), "0-0x1");
    merge(window->begin_write());
    pass(1h);
    window->release_all(*ann);
    EXPECT_EQ(window->next_offset(), base::Offset(1));
    window->end_write(false);
    window->withdraw(*ann, records);
  }
  EXPECT_EQ(stats.acquired.value(), 0u);
}

// Goal: delays grow, outlive the leader, and do not apply at the end of a session.
TEST_F(WindowTest, DelaysRedeliveries) {
  config.redelivery_delay_ms = 1000;
  load();
  append(0, 1);
  fetch(ann);
  acknowledge(ann, 0, 0, {kRelease});
  pass(999ms);
  EXPECT_EQ(fetch(bob), "");
  pass(1ms);
  EXPECT_EQ(fetch(bob), "0-0x2");
  pass(kLock);
  store();
  load();
  pass(1999ms);
  EXPECT_EQ(fetch(ann), "");
  pass(1ms);
  EXPECT_EQ(fetch(ann), "0-0x3");
  window->release_all(*ann);
  EXPECT_EQ(fetch(bob), "0-0x4");
}

// Goal: a dead letter is copied only after Archiving is stored, and holds the window until then.
TEST_F(WindowTest, ArchivesOnlyAfterTheCopy) {
  config.dead_letter_topic = "dlq.t";
  load();
  append(0, 3);
  fetch(ann);
  acknowledge(ann, 0, 2, {kReject, kReject, kAccept});
  EXPECT_TRUE(window->due_dead_letters().empty());
  store();
  load();
  window->skip({{span_of(0, 3)}});
  ASSERT_EQ(window->due_dead_letters().size(), 1u);
  EXPECT_TRUE(window->due_dead_letters()[0].is_rejected);
  window->archive_dead_letters(span_of(0, 1));
  EXPECT_EQ(window->start().value(), 1);
  window->archive_dead_letters(span_of(1, 2));
  EXPECT_EQ(window->start().value(), 3);
}

// Goal: records that take the offsets of lost ones are delivered, also if the first write fails.
TEST_F(WindowTest, ForgetsWhatTheLogHasLost) {
  append(0, 10);
  fetch(ann);
  acknowledge(ann, 0, 9, {kAccept});
  store();
  window->truncate(base::Offset(6));
  window->begin_write();
  window->end_write(false);
  store();
  load();
  EXPECT_EQ(fetch(bob), "6-9x1");
}

// Goal: every malformed acknowledgement is refused before it reaches a window.
TEST(AcknowledgementForm, IsChecked) {
  const auto of = [](std::int64_t first, std::int64_t last, std::vector<std::int8_t> types) {
    return Acknowledgement{base::Offset(first), base::Offset(last), std::move(types)};
  };
  const std::vector<std::vector<Acknowledgement>> malformed = {
      {of(2, 1, {1})},         {of(0, 0, {})},     {of(0, 2, {1, 1})},
      {of(0, 0, {4})},         {of(0, 0, {-1})},   {of(INT64_MIN, 0, {1})},
      {of(0, INT64_MAX, {1})}, {of(0, 1, {1, 9})}, {of(3, 4, {1}), of(0, 1, {1})}};
  for (const auto& each : malformed) {
    EXPECT_EQ(check_form(each, kReject).code, ErrorCode::kInvalidRequest);
  }
  EXPECT_EQ(check_form({{of(0, 1, {4, 0}), of(5, 9, {3})}}, kRenew).code, ErrorCode::kNone);
}

class RandomWindow : public WindowTest, public ::testing::WithParamInterface<std::uint64_t> {
 protected:
  struct Lock {
    HolderPtr holder;
    base::Instant end;
  };

  void deliver(const HolderPtr& holder, const std::vector<Acquired>& records) {
    window->deliver(*holder, records, terms());
    for (const auto& [span, count] : records) {
      for (std::int64_t at = span.start.value(); at < span.end.value(); ++at) {
        EXPECT_TRUE(deliverable.contains(at) && !accepted.contains(at)) << at;
        EXPECT_TRUE(!locks.contains(at) || locks[at].end <= now.instant) << at;
        EXPECT_GT(count, std::exchange(counts[at], count)) << at;
        EXPECT_LE(count, config.delivery_count_limit) << at;
        locks[at] = {holder, now.instant + kLock};
      }
    }
  }

  void try_fetch(const HolderPtr& holder) {
    const auto records = acquire(holder, {random.between(1, 20), 3500, random.below(2) == 0});
    const auto write = window->begin_write();
    const bool is_stored = random.below(8) != 0;
    if (is_stored || random.below(2) == 0) merge(write);
    window->end_write(is_stored);
    if (is_stored) return deliver(holder, records);
    window->withdraw(*holder, records);
  }

  void acknowledge_one(AcknowledgeType type) {
    const auto [at, lock] =
        *std::next(locks.begin(), static_cast<std::ptrdiff_t>(random.below(locks.size())));
    locks.erase(at);
    const ErrorCode error = acknowledge(lock.holder, at, at, {type});
    if (lock.end <= now.instant) return;
    EXPECT_EQ(error, ErrorCode::kNone) << at;
    store();
    if (type == kAccept) accepted.insert(at);
  }

  base::Random random{GetParam()};
  std::set<std::int64_t> deliverable;
  std::set<std::int64_t> accepted;
  std::map<std::int64_t, Lock> locks;
  std::map<std::int64_t, std::int16_t> counts;
};

// Goal: no record has two holders, counts rise, accepted records never return, and the window
// passes the whole log. Method: random steps over a log with gaps and markers, against a model.
TEST_P(RandomWindow, KeepsItsPromises) {
  config.record_locks_max = 20;
  config.redelivery_delay_ms = random.below(2) == 0 ? 0 : 500;
  load();
  std::int64_t end = 0;
  while (end < 200) {
    const std::int64_t start = end + (random.below(6) == 0 ? random.between(1, 40) : 0);
    end = start + random.between(1, random.below(8) == 0 ? 50 : 6);
    append(start, end, random.below(5) != 0);
    for (std::int64_t at = start; at < end && log.back().is_deliverable; ++at)
      deliverable.insert(at);
  }
  for (int step = 0; step < 20'000 && window->start().value() < end; ++step) {
    const std::uint64_t choice = random.below(100);
    const HolderPtr& holder = choice % 2 == 0 ? ann : bob;
    if (choice < 25) {
      try_fetch(holder);
    } else if (choice < 92) {
      if (!locks.empty()) acknowledge_one(choice < 75 ? kAccept : kRelease);
    } else if (choice < 97) {
      pass(std::chrono::milliseconds(random.between(0, 20'000)));
    } else if (choice < 99) {
      window->release_all(*holder);
      std::erase_if(locks, [&](const auto& each) { return each.second.holder == holder; });
    } else {
      store();
      load();
      locks.clear();
    }
  }
  EXPECT_EQ(window->start().value(), end);
  for (const std::int64_t at : deliverable) {
    // A delivery that was stored but never left is counted by the next leader.
    EXPECT_TRUE(accepted.contains(at) || counts[at] >= config.delivery_count_limit - 1) << at;
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomWindow, ::testing::Range<std::uint64_t>(1, 31));

// Goal: a window that a wrong acquisition has spoiled names the first bad offset.
TEST_F(WindowTest, FindsBrokenInvariants) {
  config.stores_locks = false;
  load();
  window->acquire(ann, {{Acquired{span_of(5, 7), 0}}}, terms());
  EXPECT_EQ(window->check_invariants().message,
            "The record at offset 5 has an impossible delivery count.");
  window->acquire(nullptr, {{Acquired{span_of(2, 3), 1}}}, terms());
  EXPECT_EQ(window->check_invariants().message,
            "The record at offset 2 has a state that contradicts its holder.");
}

// Goal: records that are held or finished are never given to a second holder.
TEST_F(WindowTest, AcquiresOnlyAvailableRecords) {
  append(0, 5);
  EXPECT_EQ(fetch(ann), "0-4x1");
  EXPECT_EQ(acknowledge(ann, 0, 1, {kAccept}), ErrorCode::kNone);
  EXPECT_DEATH(window->acquire(bob, {{Acquired{span_of(4, 6), 2}}}, terms()), "is_ready");
  EXPECT_DEATH(window->acquire(bob, {{Acquired{span_of(0, 1), 2}}}, terms()), "start");
}

// Goal: a worker whose record was finished by another one learns that it has no lock.
TEST_F(WindowTest, RefusesToRenewAFinishedRecord) {
  append(0, 1);
  fetch(holder_of(0, 7));
  pass(kLock);
  fetch(bob);
  acknowledge(bob, 0, 0, {kReject});
  EXPECT_EQ(acknowledge(holder_of(0, 7), 0, 0, {kRenew}), ErrorCode::kInvalidRecordState);
}

// Goal: each record that nobody accepted is counted once, by its cause.
TEST_F(WindowTest, CountsWhatItDrops) {
  append(0, 10);
  fetch(ann, 4);
  acknowledge(ann, 1, 3, {kAccept, kReject, kRelease});
  for (int i = 0; i < 2; ++i) window->remove_below(base::Offset(8));
  EXPECT_EQ(dropped, (Dropped{.rejected = 1, .removed = 5}));
  pass(kLock);
  window->remove_below(base::Offset(8));
  EXPECT_EQ(dropped.removed, 6);
}

}  // namespace
}  // namespace broker::share
