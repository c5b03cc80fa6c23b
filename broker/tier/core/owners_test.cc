// Tests the names of owner objects and the meaning of their listings. The last test interleaves the
// steps of competing clusters in every order.
#include "broker/tier/core/owners.h"

#include <gtest/gtest.h>

#include <bit>
#include <vector>

namespace broker::tier {
namespace {

using std::chrono::seconds;

constexpr base::Uuid kOwnId{1, 1};
constexpr base::Uuid kOtherId{2, 2};

OwnerObject owner_object(std::int64_t generation, base::Uuid id, bool is_claim = false) {
  return {.name = {generation, {7, 7}, id, is_claim}};
}

TEST(Owners, KeysRoundTripAndPutHigherGenerationsFirst) {
  const OwnerName name{12, {3, 4}, {5, 6}, true};
  EXPECT_EQ(parse_owner_key("a/", owner_key("a/", name)), name);
  EXPECT_LT(owner_key("", owner_object(10, kOtherId).name),
            owner_key("", owner_object(9, kOwnId).name));
  const std::string key = owner_key("a/", name);
  for (const std::string& bad : {key + "x", key + ".claim", "b" + key.substr(1), key.substr(0, 30),
                                 owner_key("a/", owner_object(0, kOwnId).name)}) {
    EXPECT_FALSE(parse_owner_key("a/", bad)) << bad;
  }
  EXPECT_FALSE(parse_descending_digits("-00000000000001"));
}

TEST(Owners, SessionKeysRoundTripAndAreNoOwnerKeys) {
  const SessionName name{kOwnId, {3, 77}};
  const std::string key = session_key("a/", name);
  EXPECT_EQ(parse_session_key("a/", key), name);
  EXPECT_FALSE(parse_session_key("a/", key + "x"));
  EXPECT_FALSE(parse_owner_key("a/", key));
}

TEST(Owners, HeartbeatRoundTripsAndRefusesDamage) {
  const Heartbeat heartbeat{seconds(30), {3, 77}, 1234, "here"};
  EXPECT_EQ(decode_heartbeat(encode_heartbeat(heartbeat) + "later=1\n"), heartbeat);
  // This is all that earlier releases write and read.
  EXPECT_TRUE(encode_heartbeat(heartbeat).starts_with("timeout.ms=30000\n"));
  EXPECT_EQ(decode_heartbeat("timeout.ms=30000\n"), Heartbeat{.timeout = seconds(30)});
  for (const char* bad : {"", "timeout.ms=", "timeout.ms=-1", "timeout.ms=9999999999999999", "30"})
    EXPECT_FALSE(decode_heartbeat(bad)) << bad;
}

TEST(Owners, LeaseAllowsForWholeSecondsAndForClocksThatWereSetBack) {
  struct Case {
    int age, at_least, at_most;
  };
  for (const Case each :
       {Case{0, 29, 30}, {10, 19, 21}, {30, 0, 1}, {31, 0, 0}, {900, 0, 0}, {-60, 0, 30}}) {
    const OwnerObject object{.age = seconds(each.age)};
    EXPECT_EQ(object.lease_left_at_least(seconds(30)), seconds(each.at_least)) << each.age;
    EXPECT_EQ(object.lease_left_at_most(seconds(30)), seconds(each.at_most)) << each.age;
  }
}

TEST(Owners, OnlyTheHighestOwnerObjectOwns) {
  struct Case {
    std::vector<OwnerObject> objects;
    bool is_owner;
    bool has_rival;
    std::int64_t next;
  };
  const std::vector<Case> cases{
      {{}, false, false, 1},
      {{owner_object(1, kOwnId, true)}, false, false, 1},
      {{owner_object(1, kOtherId, true)}, false, true, 2},
      {{owner_object(1, kOtherId, true), owner_object(1, kOwnId)}, true, false, 2},
      {{owner_object(2, kOtherId, true), owner_object(1, kOwnId)}, true, true, 3},
      {{owner_object(2, kOtherId), owner_object(1, kOwnId)}, false, false, 3},
      {{owner_object(3, kOwnId, true), owner_object(1, kOtherId)}, false, false, 3}};
  for (std::size_t i = 0; i < cases.size(); ++i) {
    const Owners owners{kOwnId, cases[i].objects};
    EXPECT_EQ(owners.is_owner(), cases[i].is_owner) << i;
    EXPECT_EQ(owners.rival() != nullptr, cases[i].has_rival) << i;
    EXPECT_EQ(owners.next_generation(0), cases[i].next) << i;
    EXPECT_EQ(owners.next_generation(5), 6) << i;
  }
}

// Each cluster writes its claim, lists, and writes its owner object if it has won. The bits of
// `order` say whose step comes next.
TEST(Owners, TwoClaimsOfOneGenerationNeverBothWin) {
  int runs_with_a_winner = 0;
  for (unsigned order = 0; order < 64; ++order) {
    if (std::popcount(order) != 3) continue;
    std::vector<OwnerObject> bucket;
    std::vector<int> steps(2);
    std::vector<bool> has_won(2);
    for (unsigned turn = 0; turn < 6; ++turn) {
      const std::size_t who = (order >> turn) & 1U;
      const base::Uuid id = who == 0 ? kOwnId : kOtherId;
      const int step = steps[who]++;
      if (step == 1) has_won[who] = Owners{id, bucket}.has_won(1);
      if (step == 0 || (step == 2 && has_won[who]))
        bucket.push_back(owner_object(1, id, step == 0));
    }
    EXPECT_FALSE(has_won[0] && has_won[1]) << order;
    runs_with_a_winner += has_won[0] || has_won[1] ? 1 : 0;
  }
  EXPECT_GT(runs_with_a_winner, 0);
}

}  // namespace
}  // namespace broker::tier
