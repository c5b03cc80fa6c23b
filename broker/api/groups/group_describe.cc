// ListGroups 0-5, DescribeGroups 0-6, DeleteGroups 0-3: many groups, each asked of its coordinator.
#include <utility>

#include "broker/api/groups/find_repeats.h"
#include "broker/api/groups/group_ask.h"
#include "broker/api/handlers.h"
#include "broker/api/lookup.h"
#include "broker/group/list_filter.h"
#include "common/wire/msg/delete_groups_request.h"
#include "common/wire/msg/delete_groups_response.h"
#include "common/wire/msg/describe_groups_request.h"
#include "common/wire/msg/describe_groups_response.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

// A list that may lack groups is not given out: the first coordinator that cannot answer decides.
// Those of other brokers are asked there.
wire::ListGroupsResponse merged(std::vector<GroupAnswer> answers, bool wants_coverage) {
  wire::ListGroupsResponse response;
  for (GroupAnswer& answer : answers) {
    const ErrorCode error = answer ? std::get<group::ListedGroups>(*answer).error : answer.error();
    if (wants_coverage) response.moldau_coverage.push_back(error == ErrorCode::kNone ? 1 : 0);
    if (error == ErrorCode::kNotCoordinator) continue;
    if (error != ErrorCode::kNone) return {.error_code = error, .groups = {}};
    for (auto& group : std::get<group::ListedGroups>(*answer).groups) {
      response.groups.push_back({.group_id = std::move(group.group_id),
                                 .protocol_type = std::move(group.protocol_type),
                                 .group_state = std::move(group.state),
                                 .group_type = std::move(group.type)});
    }
  }
  return response;
}

// Every shard gets a copy of a filter, so it keeps only the words that can match, each once.
std::vector<std::string> known_words(const std::vector<std::string>& filter) {
  if (filter.empty()) return {};
  std::vector<std::string> known = {""};  // it matches nothing, whereas no word would match all
  for (const std::string_view word : group::kListedWords) {
    if (group::passes_filter(filter, word)) known.emplace_back(word);
  }
  return known;
}

void describe(group::DescribedGroup from, bool with_operations, const Permit& may,
              wire::DescribeGroupsResponse::DescribedGroup& to) {
  to.error_code = from.error;
  to.error_message = std::move(from.error_message);
  to.group_state = std::move(from.state);
  to.protocol_type = std::move(from.protocol_type);
  to.protocol_data = std::move(from.protocol);
  if (with_operations && from.error == ErrorCode::kNone) {
    to.authorized_operations = may.group_operations(to.group_id);
  }
  for (group::DescribedMember& member : from.members) {
    to.members.push_back({.member_id = std::move(member.member_id),
                          .group_instance_id = std::move(member.instance_id),
                          .client_id = std::move(member.client_id),
                          .client_host = std::move(member.client_host),
                          .member_metadata = std::move(member.metadata),
                          .member_assignment = std::move(member.assignment)});
  }
}

}  // namespace

void list_groups(Context& context, const wire::ListGroupsRequest& request,
                 Reply<wire::ListGroupsResponse> reply) {
  if (!request.moldau_repeat_topics.empty())
    return find_repeats(context, request, std::move(reply));
  context.node.groups->ask_all(
      nameless_caller(context),
      group::ListGroups{.states = known_words(request.states_filter),
                        .types = known_words(request.types_filter)},
      [wants_coverage = request.moldau_wants_coverage,
       reply = std::move(reply)](std::vector<GroupAnswer> answers) mutable {
        reply(merged(std::move(answers), wants_coverage));
      });
}

void describe_groups(Context& context, const wire::DescribeGroupsRequest& request,
                     Reply<wire::DescribeGroupsResponse> reply) {
  auto all = std::make_shared<GroupGather<wire::DescribeGroupsResponse>>(std::move(reply));
  all->response.groups.resize(request.groups.size());
  const bool with_operations = request.include_authorized_operations;
  for (std::size_t i = 0; i < request.groups.size(); ++i) {
    const std::string& group_id = request.groups[i];
    all->response.groups[i].group_id = group_id;
    all->wait_for_one();
    context.node.groups->ask(group_id, nameless_caller(context), group::DescribeGroup{group_id},
                             [all, i, with_operations, may = context.may](GroupAnswer answer) {
                               auto& to = all->response.groups[i];
                               if (answer) {
                                 describe(std::get<group::DescribedGroup>(std::move(*answer)),
                                          with_operations, may, to);
                               } else {
                                 to.error_code = answer.error();
                               }
                               all->one_done();
                             });
  }
  all->one_done();
}

void delete_groups(Context& context, const wire::DeleteGroupsRequest& request,
                   Reply<wire::DeleteGroupsResponse> reply) {
  auto all = std::make_shared<GroupGather<wire::DeleteGroupsResponse>>(std::move(reply));
  all->response.results.resize(request.groups_names.size());
  for (std::size_t i = 0; i < request.groups_names.size(); ++i) {
    const std::string& group_id = request.groups_names[i];
    all->response.results[i].group_id = group_id;
    all->wait_for_one();
    context.node.groups->ask(group_id, nameless_caller(context), group::DeleteGroup{group_id},
                             [all, i](GroupAnswer answer) {
                               auto& to = all->response.results[i];
                               to.error_code = answer ? std::get<group::GroupDeleted>(*answer).error
                                                      : answer.error();
                               if (to.error_code != ErrorCode::kNone) {
                                 to.error_message = std::string(default_message(to.error_code));
                               }
                               all->one_done();
                             });
  }
  all->one_done();
}

}  // namespace broker::api
