// Sends the orders of a shard of groups (broker/group/orders.h) to the share coordinator, and
// returns their results to the core that gave them.
#include <algorithm>
#include <utility>
#include <vector>

#include "broker/coordination/group_shard.h"
#include "broker/coordination/group_topics.h"
#include "broker/coordination/share_state_client.h"
#include "broker/share_state/state_batches.h"
#include "common/io/clock.h"

namespace broker {
namespace {

std::vector<share_state::Request> requests_of_order(const group::Order& order) {
  std::vector<share_state::Request> requests;
  const auto key_of = [&](const group::PartitionId& at) {
    return share_state::Key{
        .group = order.group_id, .topic_id = at.topic_id, .partition = at.partition};
  };
  for (const auto& [at, start] : order.work.to_initialize) {
    share_state::State state{.state_epoch = order.work.state_epoch};
    state.is_followed = order.work.is_followed;
    if (start >= 0 || (order.work.keeps_existing && start == share_state::kEarliestStart.value()))
      state.start = base::Offset(start);
    requests.push_back({.operation = share_state::Operation::kInitialize,
                        .key = key_of(at),
                        .state = std::move(state),
                        .keeps_existing = order.work.keeps_existing});
  }
  for (const group::PartitionId& at : order.work.to_delete) {
    requests.push_back({.operation = share_state::Operation::kDelete, .key = key_of(at)});
  }
  return requests;
}

// `results` are in the order of requests_of_order().
group::OrderResult result_of_order(const group::Order& order,
                                   const std::vector<share_state::Result>& results) {
  using wire::ErrorCode;
  group::OrderResult all{.number = order.number, .group_id = order.group_id};
  auto result = results.begin();
  for (const auto& [at, start_] : order.work.to_initialize) {
    const auto& [error, state] = *result++;
    if (error.code != ErrorCode::kNone) all.errors[at] = error;
    if (error.code == ErrorCode::kFencedStateEpoch) {
      all.fencing_state_epoch = std::max(all.fencing_state_epoch.value_or(0), state.state_epoch);
    }
  }
  for (const group::PartitionId& at : order.work.to_delete) {
    const wire::Error& error = (result++)->error;
    // The share coordinator drops the state of a deleted topic by itself.
    const bool is_gone =
        error.code == ErrorCode::kNone || error.code == ErrorCode::kUnknownTopicOrPartition;
    if (!is_gone) all.errors[at] = error;
  }
  return all;
}

}  // namespace

void GroupShard::carry_out(group::Output& out) {
  for (group::Order& order : out.orders) {
    auto requests = requests_of_order(order);
    node_.share_state->call_all(
        executor_, std::move(requests),
        [self = self(), core_incarnation = incarnation(),
         order = std::move(order)](const std::vector<share_state::Result>& results) {
          self->on_order_done(core_incarnation, result_of_order(order, results));
        },
        // A later attempt could undo what the next coordinator of the group has done.
        [self = self(), core_incarnation = incarnation()] {
          return self->state() == State::kServing && self->incarnation() == core_incarnation;
        });
  }
}

void GroupShard::on_order_done(std::uint64_t core_incarnation, const group::OrderResult& result) {
  if (state() != State::kServing || incarnation() != core_incarnation) return;
  if (!result.errors.empty()) {
    node_.diag.warn(GroupKind::kSubject,
                    "the state of a share group could not be initialized or deleted",
                    {{"group", result.group_id},
                     {"partitions", std::to_string(result.errors.size())},
                     {"error", std::string(result.errors.begin()->second.text())}});
  }
  group::Output out;
  core()->see_topics(group_topics(node_.image()));
  core()->on_order_done(result, executor_.now(), node_.clock.wall_ms(), out);
  take(std::move(out));
}

}  // namespace broker
