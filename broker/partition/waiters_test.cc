// Which waiters of a partition are woken by what, and when a follower counts as stalled.
#include "broker/partition/waiters.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "broker/partition/stalled_followers.h"
#include "broker/partition/test_replicas.h"

namespace broker {
namespace {

class WaitersTest : public testing::Test {
 protected:
  using Wanted = Waiters::Wanted;
  using Tags = std::vector<std::uint64_t>;

  Waiters::Waiter waiter(Wanted wanted, std::int64_t offset, std::uint64_t tag) const {
    return {.wanted = wanted,
            .offset = base::Offset(offset),
            .home = nullptr,
            .listener = listener,
            .tag = tag};
  }
  static Waiters::Ends all_at(std::int64_t value) {
    const base::Offset at(value);
    return {.visible = at, .stable = at, .written = at, .durable = at, .start = at};
  }
  Tags satisfied_at(std::int64_t value) {
    Waiters::Woken woken;
    waiters.take_satisfied(woken, all_at(value));
    return tags_of(woken);
  }
  static Tags tags_of(const Waiters::Woken& woken) {
    Tags tags;
    for (const Waiters::Waiter& each : woken) tags.push_back(each.tag);
    return tags;
  }

  std::shared_ptr<test::Ear> listener = std::make_shared<test::Ear>();
  Waiters waiters;
};

// Goal: each wait ends by its own offset. A reader needs a record at its offset, and a writer needs
// only the records below it.
TEST_F(WaitersTest, EachWaitEndsByItsOwnOffset) {
  const auto first_satisfying = [&](Wanted wanted, base::Offset& moved, const Waiters::Ends& ends) {
    moved = base::Offset(0);
    while (moved.value() < 9 && !Waiters::is_satisfied(waiter(wanted, 5, 0), ends))
      moved = moved + 1;
    return std::exchange(moved, base::Offset(0)).value();
  };
  Waiters::Ends ends = all_at(0);
  EXPECT_EQ(first_satisfying(Wanted::kCommitted, ends.visible, ends), 5);
  EXPECT_EQ(first_satisfying(Wanted::kDurable, ends.durable, ends), 5);
  EXPECT_EQ(first_satisfying(Wanted::kStart, ends.start, ends), 5);
  EXPECT_EQ(first_satisfying(Wanted::kVisible, ends.visible, ends), 6);
  EXPECT_EQ(first_satisfying(Wanted::kStable, ends.stable, ends), 6);
  EXPECT_EQ(first_satisfying(Wanted::kWritten, ends.written, ends), 6);
}

// Goal: a follower's fetch also returns without records when the high watermark has moved.
TEST_F(WaitersTest, WakesAFollowerForANewHighWatermark) {
  Waiters::Waiter fetch = waiter(Wanted::kWritten, 5, 1);
  fetch.watermark = base::Offset(3);
  waiters.add(fetch);
  EXPECT_FALSE(waiters.has_consumer());
  EXPECT_EQ(satisfied_at(3), Tags{});
  EXPECT_EQ(satisfied_at(4), Tags{1});
}

// Goal: a duplicate batch does not wait behind later appends, and equal offsets keep their order.
TEST_F(WaitersTest, WakesProducersInTheOrderOfTheirOffsets) {
  waiters.add(waiter(Wanted::kCommitted, 9, 1));
  waiters.add(waiter(Wanted::kCommitted, 4, 2));
  waiters.add(waiter(Wanted::kCommitted, 4, 3));
  EXPECT_EQ(satisfied_at(4), (Tags{2, 3}));
  EXPECT_EQ(satisfied_at(9), Tags{1});
  EXPECT_TRUE(waiters.empty());
}

// Goal: a queued request is woken only by its guard, and only once.
TEST_F(WaitersTest, WakesAQueuedRequestByItsGuard) {
  waiters.add_queued(7, waiter(Wanted::kTurn, 0, 1));
  EXPECT_EQ(satisfied_at(100), Tags{});
  EXPECT_EQ(tags_of(waiters.take_queued(8)), Tags{});
  EXPECT_EQ(tags_of(waiters.take_queued(7)), Tags{1});
  EXPECT_EQ(tags_of(waiters.take_queued(7)), Tags{});
}

// Goal: a failure reaches every kind of waiter, except those of a listener that has left.
TEST_F(WaitersTest, FailsAllWaitersThatRemain) {
  const auto first = listener;
  for (const std::uint64_t tag : {1U, 2U}) {
    waiters.add(waiter(Wanted::kCommitted, 5, tag));
    waiters.add(waiter(Wanted::kStable, 5, tag));
    waiters.add_queued(tag, waiter(Wanted::kTurn, 0, tag));
    listener = std::make_shared<test::Ear>();
  }
  waiters.forget(first.get());
  EXPECT_TRUE(waiters.has_consumer());
  Waiters::Woken woken;
  waiters.take(woken, wire::ErrorCode::kNotLeaderOrFollower,
               [](const Waiters::Waiter&) { return true; });
  EXPECT_EQ(tags_of(woken), (Tags{2, 2, 2}));
  for (const auto& each : woken) EXPECT_EQ(each.error, wire::ErrorCode::kNotLeaderOrFollower);
  EXPECT_TRUE(waiters.empty());
}

// Goal: a stall is reported once, and a follower that makes progress hides no other one's stall.
TEST(StalledFollowers, ReportsEachStallOnce) {
  StalledFollowers followers;
  for (const std::int64_t stalled_at : {10, 11}) {
    std::vector<int> reported;
    for (int answer = 1; answer <= 20; ++answer) {
      if (followers.note_answer(base::BrokerId(2), base::Offset(stalled_at))) {
        reported.push_back(answer);
      }
      EXPECT_FALSE(followers.note_answer(base::BrokerId(3), base::Offset(answer)));
    }
    EXPECT_EQ(reported, std::vector<int>{6});
  }
}

}  // namespace
}  // namespace broker
