// DeleteRecords with replicas.
#include <gtest/gtest.h>

#include "broker/partition/test_replicas.h"

namespace broker {
namespace {

using namespace std::chrono_literals;
using base::Offset;
using test::Ear;
using test::Replica;
using test::Replicas;
using wire::ErrorCode;

using Heard = std::map<std::uint64_t, ErrorCode>;

// Goal: records are deleted once no replica that may lead would bring them back; one that is away
// does not hold that up. Method: the leader's start moves, the followers fetch step by step.
TEST(Deletion, WaitsForThoseThatMayLead) {
  Replicas replicas(1);
  Replica &one = replicas.at(1), &two = replicas.at(2), &three = replicas.at(3);
  for (const char* value : {"a", "b", "c"}) replicas.append(one, value);
  replicas.flush(one);
  const auto delete_to = [&](std::int64_t to) {
    one.partition->with_log([&](Log& log) { ASSERT_TRUE(log.advance_start(Offset(to))); });
  };
  const auto tell = [&](Replica& follower) {
    replicas.fetch(follower);  // hears of the new start
    replicas.fetch(follower);  // says that it has it
    replicas.world.run_for(1ms);
  };
  replicas.catch_up(two);
  replicas.catch_up(three);
  tell(two);

  auto ear = std::make_shared<Ear>();
  delete_to(2);
  EXPECT_FALSE(one.partition->await_start(Offset(2), *one.executor, ear, 1));
  tell(two);
  EXPECT_TRUE(ear->heard.empty()) << "3 would lead with what was deleted";
  tell(three);
  EXPECT_EQ(ear->heard, (Heard{{1, ErrorCode::kNone}}));
  EXPECT_TRUE(one.partition->await_start(Offset(2), *one.executor, ear, 2));

  three.crash();
  replicas.on_gone(3);
  replicas.announce();
  delete_to(3);
  EXPECT_FALSE(one.partition->await_start(Offset(3), *one.executor, ear, 3));
  tell(two);
  EXPECT_EQ(ear->heard, (Heard{{1, ErrorCode::kNone}, {3, ErrorCode::kNone}}));
}

// Goal: who waits for a deletion is told when another replica leads.
TEST(Deletion, EndsWithTheLeadership) {
  Replicas replicas(1);
  Replica& one = replicas.at(1);
  replicas.append(one, "a");
  replicas.flush(one);
  auto ear = std::make_shared<Ear>();
  EXPECT_FALSE(one.partition->await_start(Offset(1), *one.executor, ear, 1));
  replicas.elect(2);
  replicas.announce();
  replicas.world.run_for(1ms);
  EXPECT_EQ(ear->heard, (Heard{{1, ErrorCode::kNotLeaderOrFollower}}));
}

// Goal: a follower that has nothing catches up although the leader's log starts inside a batch.
// Method: the start moves to the second of three records before the follower fetches.
TEST(Deletion, EmptyFollowerCopiesTheBatchThatHoldsTheStart) {
  Replicas replicas(1);
  Replica &one = replicas.at(1), &two = replicas.at(2);
  replicas.append(one, "a");
  record::BatchBuilder builder({});
  for (const char* value : {"b", "c", "d"}) builder.add(1000, std::nullopt, base::as_bytes(value));
  base::Bytes bytes = builder.build();
  BatchAppend batch{.batch = bytes};
  one.partition->append(batch, 1000);
  one.partition->with_log([](Log& log) { ASSERT_TRUE(log.advance_start(Offset(2))); });

  replicas.catch_up(two);
  EXPECT_FALSE(replicas.world.failed());
  EXPECT_EQ(two.partition->bounds().start, Offset(2));
  EXPECT_EQ(two.content(), one.content());
}

}  // namespace
}  // namespace broker
