// Checks which waiting calls share a request, and in which order the requests leave.
#include "broker/share_state/call_queue.h"

#include <gtest/gtest.h>

#include "broker/share_state/limits.h"

namespace broker::share_state {
namespace {

using CallNumbers = std::vector<CallQueue::Number>;

Request queued_call(Operation operation, std::string group, std::int32_t partition) {
  return {.operation = operation, .key = {.group = std::move(group), .partition = partition}};
}

TEST(CallQueue, WritesDoNotWaitForAllCallsOfALargeGroup) {
  CallQueue queue;
  for (std::uint16_t i = 0; i < 1000; ++i)
    queue.add(i, queued_call(Operation::kInitialize, "a", i));
  queue.add(1000, queued_call(Operation::kWrite, "a", 0));
  queue.add(1001, queued_call(Operation::kWrite, "b", 0));
  queue.add(1002, queued_call(Operation::kWrite, "a", 1));
  EXPECT_EQ(queue.take_request().size(), limits::kCallsPerRequestMax);
  EXPECT_EQ(queue.take_request(), (CallNumbers{1000, 1002}));
  EXPECT_EQ(queue.take_request(), CallNumbers{1001});
  EXPECT_EQ(queue.take_request().front(), limits::kCallsPerRequestMax);
}

TEST(CallQueue, NamesAPartitionOncePerRequestAndFindsTheOldestCall) {
  CallQueue queue;
  queue.add(5, queued_call(Operation::kRead, "a", 0));
  queue.add(6, queued_call(Operation::kRead, "a", 0));
  queue.add(2, queued_call(Operation::kRead, "b", 0));
  queue.add(3, queued_call(Operation::kRead, "a", 1));
  EXPECT_EQ(queue.take_oldest(), 2u);
  EXPECT_EQ(queue.take_request(), (CallNumbers{3, 5}));
  EXPECT_EQ(queue.oldest(), 6u);
  EXPECT_EQ(queue.take_request(), CallNumbers{6});
  EXPECT_TRUE(queue.is_empty());
}

TEST(CallQueue, UsesFewerConnectionsToEachOfManyPeers) {
  EXPECT_EQ(connections_per_peer(0), 8u);
  EXPECT_EQ(connections_per_peer(3), 8u);
  EXPECT_EQ(connections_per_peer(16), 2u);
  EXPECT_EQ(connections_per_peer(100), 1u);
}

}  // namespace
}  // namespace broker::share_state
