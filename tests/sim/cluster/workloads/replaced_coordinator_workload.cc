// A group's coordinator is cut off and replaced. It is asked for offsets when it reaches the other
// brokers again, but no controller that would tell it of its successor.
#include <memory>

#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/offset_commit_request.h"
#include "common/wire/msg/offset_commit_response.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"
#include "tests/sim/cluster/operated_cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

void commit_anywhere(OperatedCluster& run, std::int64_t offset,
                     const BrokerMachine* except = nullptr) {
  InsistentAdmin member(run.cluster, [&] {
    const BrokerMachine* broker = except;
    while (broker == except) broker = &run.any_broker();
    return broker->host();
  });
  wire::OffsetCommitRequest request{.group_id = "g"};
  request.topics.push_back({.name = "t", .partitions = {{.committed_offset = offset}}});
  const auto is_committed = [](const wire::OffsetCommitResponse& response) {
    return response.topics.at(0).partitions.at(0).error_code == wire::ErrorCode::kNone;
  };
  run.expect(member.insist<wire::OffsetCommitResponse>(request, 8, is_committed),
             "the group cannot commit");
}

// After a refusal, it asks any broker.
void expect_stable_offset(OperatedCluster& run, const BrokerMachine& first, std::int64_t offset) {
  wire::OffsetFetchRequest request{.require_stable = true};
  request.groups.push_back({.group_id = "g", .topics = std::nullopt});
  const auto is_answered = [&](const wire::OffsetFetchResponse& response) {
    run.asked = nullptr;
    const auto& group = response.groups.at(0);
    if (group.error_code != wire::ErrorCode::kNone) return false;
    run.expect(group.topics.at(0).partitions.at(0).committed_offset == offset,
               "a coordinator returns an outdated offset");
    return true;
  };
  run.asked = &first;
  run.expect(run.admin.insist<wire::OffsetFetchResponse>(request, 8, is_answered),
             "nobody returns the group's offset");
}

}  // namespace

void run_replaced_coordinator(World& world) {
  const auto run = std::make_unique<OperatedCluster>(world);
  Cluster& cluster = run->cluster;
  for (const auto& broker : cluster.brokers) broker->coordinator_partitions = 1;
  cluster.start();
  if (!run->admin.create({.name = "t"})) return;
  const auto is_found = [](const wire::FindCoordinatorResponse& response) {
    return response.coordinators.at(0).error_code == wire::ErrorCode::kNone;
  };
  run->expect(run->admin.insist<wire::FindCoordinatorResponse>(
                  wire::FindCoordinatorRequest{.coordinator_keys = {"g"}}, 4, is_found),
              "the group has no coordinator");
  commit_anywhere(*run, 1);
  run->settle("__consumer_offsets");
  if (world.failed()) return;

  const BrokerMachine& former = *run->leader_of("__consumer_offsets");
  for (const auto& each : cluster.controllers) cluster.rpc.cut(former.host(), each->host());
  for (const auto& each : cluster.brokers) cluster.facts.network.cut(former.host(), each->host());
  commit_anywhere(*run, 2, &former);
  cluster.facts.network.heal();
  expect_stable_offset(*run, former, 2);
}

}  // namespace sim
