#include "cli/verify/verdict.h"

#include <gmock/gmock.h>

namespace cli {
namespace {

PartitionVerdict verdict_against(const BrokerIds& wrong) {
  PartitionVerdict verdict{.topic = "t", .partition = 4, .replicas = {3, 1, 2}};
  for (const std::int32_t id : wrong)
    verdict.add({.kind = ReplicaDifference::Kind::kStaleValue, .brokers = {id}});
  return verdict;
}

// Goal: all wrong replicas go at once, so that none is copied from another, and the order returns.
TEST(PartitionVerdict, RebuildsFromTheRightReplicas) {
  EXPECT_THAT(verdict_against({3, 2}).rebuild_commands(" -b b:1"),
              testing::ElementsAre("moldau partition move t 4 --to 1 --yes -b b:1",
                                   "moldau partition move t 4 --to 3,1,2 --yes -b b:1"));
}

// Goal: nothing is to be deleted unless a replica is known to be right.
TEST(PartitionVerdict, AdvisesNoRebuildInDoubt) {
  PartitionVerdict incomplete = verdict_against({3});
  incomplete.gaps.emplace_back("broker 1 is not in sync");
  PartitionVerdict undecided = verdict_against({3});
  undecided.add({.kind = ReplicaDifference::Kind::kConflict, .brokers = {1}});
  for (const auto& each : {incomplete, undecided, verdict_against({1, 2, 3}), verdict_against({})})
    EXPECT_THAT(each.rebuild_commands(""), testing::IsEmpty());
}

}  // namespace
}  // namespace cli
