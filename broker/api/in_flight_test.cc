// The choice of connections to close. broker/in_flight_test.cc tests the limit in a whole node.
#include "broker/api/in_flight.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <list>
#include <string>

#include "tests/sim/sim_executor.h"

namespace broker::api {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kStep = limits::kInFlightStepBytes;

class FakeHolder final : public InFlight::Holder {
 public:
  explicit FakeHolder(InFlight& in_flight) : account(in_flight, *this) {}

  void hold(std::size_t steps) {
    bytes = steps * kStep;
    account.set(bytes);
  }
  std::size_t held_bytes() override { return bytes; }
  bool is_peer_broker() const override { return is_broker; }
  void evict(const std::string&) override { ++evictions; }
  void on_turn(std::size_t wanted) override { hold(wanted / kStep); }
  // As a session does, it counts the memory of a request only once it may receive it.
  void ask(std::size_t steps) {
    if (account.take_turn(steps * kStep)) hold(steps);
  }
  void ask_slowly(sim::World& world, std::size_t steps) {
    account.begin_request();
    world.run_for(milliseconds(60));
    ask(steps);
  }
  void finish() {
    account.end_turn();
    hold(0);
  }

  std::size_t bytes = 0;
  bool is_broker = false;
  int evictions = 0;
  InFlight::Account account;
};

class InFlightTest : public testing::Test {
 protected:
  sim::World world{1};
  sim::SimExecutor executor{world, "broker"};
  InFlightTotal total{.bytes_max = 100 * kStep, .reactor_count = 2};
  InFlight in_flight{total, executor};
  InFlight other_reactor{total, executor};
};

// Goal: the holder with the most bytes times age is closed, and a broker is closed last. Method: an
// old broker, an old small client and a new large client exceed the limit together.
TEST_F(InFlightTest, EvictsOldClientsFirst) {
  FakeHolder peer(in_flight);
  FakeHolder old(in_flight);
  FakeHolder recent(in_flight);
  peer.is_broker = true;
  peer.hold(35);
  old.hold(30);
  world.run_for(milliseconds(20));
  recent.hold(40);
  EXPECT_EQ(old.evictions, 1);
  EXPECT_EQ(peer.evictions + recent.evictions, 0);
  recent.hold(41);
  EXPECT_EQ(old.evictions + recent.evictions, 1) << "memory that is being freed does not count";
}

// Goal: above half of the limit, requests are received in the order of their arrival, and one that
// has begun goes on first. Method: the third does not fit, and the fourth would.
TEST_F(InFlightTest, RequestsTakeTurns) {
  FakeHolder first(in_flight);
  FakeHolder second(in_flight);
  FakeHolder third(in_flight);
  FakeHolder fourth(in_flight);
  first.ask_slowly(world, 20);
  second.ask_slowly(world, 20);
  third.ask_slowly(world, 25);
  fourth.ask_slowly(world, 5);
  first.ask(40);
  world.run_for(milliseconds(100));
  EXPECT_EQ(total.bytes, 40 * kStep);
  second.finish();
  world.run_for(milliseconds(2));
  EXPECT_EQ(first.bytes, 40 * kStep);
  EXPECT_EQ(total.bytes, 40 * kStep);
  first.finish();
  world.run_for(milliseconds(2));
  EXPECT_EQ(total.bytes, 30 * kStep);
}

// Goal: clients that stall in their turns hold up another for a limited time only. Method: a
// hundred of them are ahead of it, and one leaves while it waits.
TEST_F(InFlightTest, NoRequestWaitsForEver) {
  std::list<FakeHolder> stalled;
  for (int i = 0; i < 100; ++i) stalled.emplace_back(in_flight).account.begin_request();
  FakeHolder last(in_flight);
  last.account.begin_request();
  world.run_for(milliseconds(60));
  for (FakeHolder& each : stalled) each.ask(30);
  last.ask(2);
  stalled.pop_back();
  world.run_for(limits::kTurnMax + milliseconds(100));
  EXPECT_EQ(total.bytes, 60 * kStep);
  EXPECT_TRUE(last.account.awaits_turn());
  world.run_for(limits::kTurnWaitMax);
  EXPECT_EQ(last.bytes, 2 * kStep);
  EXPECT_EQ(last.evictions, 0);
}

// Goal: a connection's previous turn decides its line, however its request begins. Method: while
// slow senders wait, one that was fast begins slowly, and one that was slow begins at once.
TEST_F(InFlightTest, ThePreviousTurnDecidesWhoIsSlow) {
  FakeHolder fast(in_flight);
  FakeHolder slow(in_flight);
  fast.ask(2);
  fast.finish();
  slow.ask(2);
  world.run_for(limits::kTurnMax);
  slow.finish();
  std::list<FakeHolder> others;
  for (int i = 0; i < 3; ++i) others.emplace_back(in_flight).ask_slowly(world, 50);
  slow.ask(2);
  fast.ask_slowly(world, 2);
  EXPECT_TRUE(slow.account.awaits_turn());
  EXPECT_EQ(fast.bytes, 2 * kStep);
}

// Goal: without room, a new connection gets all that it asks for only after a fast trial. Method:
// one asks again at once, and one late, when a slow sender has the turn.
TEST_F(InFlightTest, ATrialFindsSlowSenders) {
  FakeHolder slow(in_flight);
  FakeHolder fast(in_flight);
  FakeHolder bursty(in_flight);
  slow.ask_slowly(world, 50);
  EXPECT_TRUE(fast.account.take_turn(20 * kStep, kStep));
  EXPECT_EQ(fast.account.turn_bytes(), kStep);
  EXPECT_TRUE(fast.account.take_turn(20 * kStep, kStep));
  EXPECT_EQ(fast.account.turn_bytes(), 20 * kStep);
  fast.finish();
  EXPECT_TRUE(bursty.account.take_turn(20 * kStep, kStep));
  world.run_for(milliseconds(60));
  EXPECT_FALSE(bursty.account.take_turn(20 * kStep, kStep));
  slow.finish();
  world.run_for(milliseconds(2));
  EXPECT_EQ(bursty.bytes, 20 * kStep);
}

// Goal: fast senders cannot starve a slow one. Method: they fill the room and their own line.
TEST_F(InFlightTest, SlowSendersHaveTheirOwnTurn) {
  FakeHolder slow(in_flight);
  slow.account.begin_request();
  world.run_for(milliseconds(60));
  std::list<FakeHolder> fast;
  for (int i = 0; i < 10; ++i) fast.emplace_back(in_flight).ask(25);
  slow.ask(10);
  EXPECT_EQ(total.bytes, 60 * kStep);
}

// Goal: a reactor within its share closes nothing, and the other one makes room by itself. Method:
// the smaller reactor passes the limit.
TEST_F(InFlightTest, TheReactorOverItsShareMakesRoom) {
  FakeHolder large(other_reactor);
  FakeHolder medium(other_reactor);
  FakeHolder first(in_flight);
  FakeHolder second(in_flight);
  large.hold(60);
  medium.hold(30);
  first.hold(10);
  second.hold(10);
  world.run_for(milliseconds(100));
  EXPECT_EQ(large.evictions, 1);
  EXPECT_EQ(medium.evictions + first.evictions + second.evictions, 0);
}

// Goal: pressure comes only from others, and ends when they free memory without saying so. Method:
// a holder's queue empties unnoticed.
TEST_F(InFlightTest, NoticesFreedMemory) {
  FakeHolder holder(in_flight);
  const FakeHolder idle(in_flight);
  holder.hold(60);
  EXPECT_EQ(in_flight.pressure_on(holder.account), InFlight::Pressure::kLow);
  EXPECT_EQ(in_flight.pressure_on(idle.account), InFlight::Pressure::kHigh);
  holder.bytes = 0;
  world.run_for(milliseconds(100));
  EXPECT_EQ(total.bytes.load(), 0U);
}

}  // namespace
}  // namespace broker::api
