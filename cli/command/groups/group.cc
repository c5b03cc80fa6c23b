// moldau group list | delete (describe: group_describe.cc; seek: group_seek.cc).
#include <fmt/format.h>

#include <algorithm>

#include "cli/client/group_offsets.h"
#include "cli/client/offsets.h"
#include "cli/command/context.h"
#include "cli/command/groups/group_describe.h"
#include "cli/command/groups/group_seek.h"
#include "cli/command/leaf.h"
#include "cli/command/refusals.h"
#include "cli/text/quantity.h"
#include "cli/text/table.h"
#include "common/wire/msg/delete_groups_request.h"
#include "common/wire/msg/delete_groups_response.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"

namespace cli {
namespace {

struct ListOptions {
  std::vector<std::string> states;
  std::vector<std::string> patterns;
  bool lag = false;
};
struct DeleteOptions {
  std::vector<std::string> names;
  bool yes = false;
};

struct ListedGroup {
  wire::ListGroupsResponse::ListedGroup facts;
  std::int32_t coordinator = -1;
};

// Each broker knows the groups that it coordinates.
std::vector<ListedGroup> all_groups(Cluster& cluster, const ListOptions& options) {
  auto metadata = cluster.metadata(std::vector<std::string>());
  std::vector<ListedGroup> groups;
  wire::ListGroupsRequest request;
  request.states_filter = options.states;
  Versions versions;
  if (!options.states.empty()) versions.min = 4;
  for (const auto& broker : metadata.brokers) {
    auto response = cluster.call<wire::ListGroupsResponse>(
        Target::broker_id(broker.node_id), request,
        [&](const wire::ListGroupsResponse& answer) -> std::optional<ClientError> {
          if (answer.error_code == wire::ErrorCode::kNone) return std::nullopt;
          return refusal(fmt::format("groups of broker {}", broker.node_id), answer.error_code);
        },
        versions);
    for (auto& group : response.groups) groups.push_back({std::move(group), broker.node_id});
  }
  std::ranges::sort(groups, {}, [](const ListedGroup& group) { return group.facts.group_id; });
  return groups;
}

// Asks for the ends of each topic once.
class Lags {
 public:
  explicit Lags(Cluster& cluster) : cluster_(cluster) {}

  // Over all that it has committed. Nothing when that is nothing, or an end is not known.
  std::optional<std::int64_t> of(const std::string& group) {
    std::optional<std::int64_t> sum;
    for (const auto& [where, committed] : fetch_committed(cluster_, group, false)) {
      const auto [known, is_new] = ends_.try_emplace(where.first);
      if (is_new) {
        if (const auto topic = cluster_.try_topic(where.first, false, cluster_.deadline()))
          known->second = list_offsets_leniently(cluster_, *topic, kLatest);
      }
      const auto at = static_cast<std::size_t>(where.second);
      const auto end = at < known->second.size() ? known->second[at] : std::nullopt;
      if (!end) return std::nullopt;
      sum = sum.value_or(0) + std::max<std::int64_t>(0, *end - committed.offset);
    }
    return sum;
  }

 private:
  Cluster& cluster_;
  std::map<std::string, std::vector<std::optional<std::int64_t>>> ends_;
};

void list_groups(const ListOptions& options, Context& context) {
  auto groups = all_groups(context.cluster(), options);
  std::vector<Table::Column> columns{
      {"GROUP"}, {"TYPE"}, {"PROTOCOL"}, {"STATE"}, {"COORDINATOR", true}};
  if (options.lag) columns.push_back({"LAG", true});
  Table table(columns);
  Lags lags(context.cluster());
  Json json = Json::array();
  for (const ListedGroup& group : groups) {
    const auto& facts = group.facts;
    auto or_dash = [](const std::string& text) { return text.empty() ? "-" : text; };
    if (!matches_any(options.patterns, facts.group_id)) continue;
    std::vector<std::string> row{facts.group_id, or_dash(facts.group_type),
                                 or_dash(facts.protocol_type), or_dash(facts.group_state),
                                 std::to_string(group.coordinator)};
    json.push_back({{"group", facts.group_id},
                    {"type", facts.group_type},
                    {"protocol", facts.protocol_type},
                    {"state", facts.group_state},
                    {"coordinator", group.coordinator}});
    if (options.lag) {
      const auto lag = lags.of(facts.group_id);
      row.push_back(lag ? human_count(*lag) : "-");
      json.back()["lag"] = lag ? Json(*lag) : Json();
    }
    table.add(row);
  }
  if (context.json()) return context.print_json(json);
  if (table.empty()) return context.remark("no consumer groups match");
  context.print(table.draw(context.color()));
}

void delete_groups(const DeleteOptions& options, Context& context) {
  std::string what =
      fmt::format("{} {} with {} committed offsets", options.names.size() == 1 ? "group" : "groups",
                  joined(options.names), options.names.size() == 1 ? "its" : "their");
  context.confirm(options.yes, fmt::format("Delete {}?", what),
                  fmt::format("deleting {} needs confirmation", what));
  Refusals refusals;
  Json json = Json::array();
  std::string text;
  for (const std::string& name : options.names) {
    wire::DeleteGroupsRequest request;
    request.groups_names = {name};
    auto response = context.cluster().call<wire::DeleteGroupsResponse>(
        Target::coordinator(name), request,
        [&](const wire::DeleteGroupsResponse& answer) -> std::optional<ClientError> {
          if (answer.results.empty())
            return ClientError{"group " + name + " is missing from the broker's response"};
          const auto& result = answer.results.front();
          ClientError trouble = refusal("group " + name, result.error_code, result.error_message);
          // What will not change by asking again is told with the other groups' results.
          if (result.error_code == wire::ErrorCode::kNone || !trouble.retriable)
            return std::nullopt;
          return trouble;
        });
    const auto& result = response.results.front();
    if (result.error_code != wire::ErrorCode::kNone) {
      refusals.add(refusal("group " + name, result.error_code, result.error_message));
      continue;
    }
    text += fmt::format("deleted group {}\n", escape_control(name));
    json.push_back({{"group", name}, {"deleted", true}});
  }
  if (context.json()) {
    context.print_json(json);
  } else {
    context.print(text);
  }
  refusals.throw_if_any();
}

}  // namespace

std::vector<std::string> group_names(Context& context) {
  std::vector<std::string> names;
  for (const ListedGroup& group : all_groups(context.cluster(), {})) {
    names.push_back(group.facts.group_id);
  }
  return names;
}

void add_group_commands(CLI::App& root, Context& context) {
  CLI::App* group = root.add_subcommand(
      "group", "List, describe and delete consumer groups, and reset their offsets");
  group->require_subcommand(1);

  auto list = std::make_shared<ListOptions>();
  CLI::App* command = add_leaf(*group, context, "list", "List consumer groups", list, list_groups);
  add_repeatable(*command, "--state", list->states, "List only groups in this state", "STATE");
  command->add_option("PATTERN", list->patterns, "List only names that match, such as 'billing-*'");
  command->add_flag("-l,--lag", list->lag, "Show the total lag of each group");

  auto describe = std::make_shared<DescribeGroupOptions>();
  command = add_leaf(*group, context, "describe", "Show offsets, lag and members", describe,
                     describe_groups);
  command->add_option("GROUP", describe->names, "The groups")->required();
  command->add_flag("-m,--members", describe->members, "Show the members instead of the offsets");
  command->add_flag("--wide", describe->wide,
                    "Also show the group, consumer ID and host in each row");

  auto seek = std::make_shared<SeekGroupOptions>();
  command = add_leaf(*group, context, "seek",
                     "Reset the offsets of a group that has no active members", seek, seek_group);
  command->add_option("GROUP", seek->group, "The group")->required();
  command
      ->add_option(
          "--to", seek->to,
          "Reset to beginning, end, an offset, -N (N before the end), a date, or an age such as 2h")
      ->type_name("WHERE");
  command
      ->add_option("--shift-by", seek->shift_by,
                   "Add N to each committed offset; N may be negative")
      ->type_name("N")
      ->excludes("--to");
  add_repeatable(*command, "--topic", seek->topics, "Reset only this topic, or TOPIC:PARTITION",
                 "TOPIC");
  command->add_flag("--execute", seek->execute,
                    "Commit the new offsets; without it they are only shown");
  add_delete_offsets_command(*group, context);

  auto remove = std::make_shared<DeleteOptions>();
  command = add_leaf(*group, context, "delete",
                     "Delete groups that have no active members, and their offsets", remove,
                     delete_groups);
  command->add_option("GROUP", remove->names, "The groups")->required();
  command->add_flag("-y,--yes", remove->yes, "Do not ask for confirmation");
}

}  // namespace cli
