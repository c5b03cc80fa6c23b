#include "broker/api/groups/find_repeats.h"

#include <memory>
#include <set>
#include <utility>

#include "broker/api/groups/group_ask.h"
#include "broker/hosting/partition_table.h"
#include "broker/replication/epoch_check.h"

namespace broker::api {
namespace {

// A coordinator that has been replaced may lack a repeat, so its search does not count.
void confirm_searches(Node& node, Reactor& reactor, std::vector<GroupAnswer> answers,
                      Reply<wire::ListGroupsResponse> reply) {
  const auto table = node.partitions->snapshot();
  const TopicPartitions* topic = table->find(kOffsetsTopic);
  if (topic == nullptr || topic->partitions.size() != answers.size())
    return reply({.error_code = wire::ErrorCode::kCoordinatorNotAvailable});
  const auto all = std::make_shared<GroupGather<wire::ListGroupsResponse>>(std::move(reply));
  all->response.moldau_shards.resize(answers.size());
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i] || topic->partitions[i] == nullptr) continue;
    for (auto& each : std::get<group::FoundRepeats>(*answers[i]).entries) {
      all->response.moldau_shards[i].repeats.push_back(
          {std::move(each.group_id), std::move(each.at.topic), each.at.partition, each.start,
           each.end, std::to_underlying(each.match)});
    }
    all->wait_for_one();
    node.epoch_check->run(reactor, *topic->partitions[i], [all, i](EpochCheck::Result result) {
      all->response.moldau_shards[i].is_searched = result == EpochCheck::Result::kCurrent;
      all->one_done();
    });
  }
  all->one_done();
}

}  // namespace

void find_repeats(Context& context, const wire::ListGroupsRequest& request,
                  Reply<wire::ListGroupsResponse> reply) {
  if (!context.may.act_as_broker())
    return reply({.error_code = wire::ErrorCode::kClusterAuthorizationFailed});
  const auto& names = request.moldau_repeat_topics;
  const group::FindRepeats search{
      std::make_shared<std::set<std::string>>(names.begin(), names.end()), request.moldau_reader,
      request.moldau_member};
  context.node.groups->ask_all(
      nameless_caller(context), search,
      [&node = context.node, &reactor = context.reactor,
       reply = std::move(reply)](std::vector<GroupAnswer> answers) mutable {
        confirm_searches(node, reactor, std::move(answers), std::move(reply));
      });
}

}  // namespace broker::api
