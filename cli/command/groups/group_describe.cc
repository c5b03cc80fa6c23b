#include "cli/command/groups/group_describe.h"

#include <fmt/format.h>

#include "cli/command/topics/topic_lookup.h"
#include "cli/text/shared.h"
#include "cli/text/table.h"
#include "common/admin/groups.h"

namespace cli {
namespace {

using admin::Group;
using admin::Member;

Group gather(Context& context, const std::string& name) {
  Cluster& cluster = context.cluster();
  Try<Group> group = cluster.run(admin::describe_with_lag(cluster.client(), name));
  if (!group && group.error().code == wire::ErrorCode::kGroupIdNotFound) {
    throw Failure(fmt::format("group {} does not exist{}", escape_control(name),
                              did_you_mean(name, group_names(context))),
                  std::string(hint_for(wire::ErrorCode::kGroupIdNotFound)));
  }
  return Cluster::value_of(std::move(group));
}

Json json_of(const std::optional<std::int64_t>& number) {
  return number ? Json(*number) : Json(nullptr);
}
Json json_of(const std::optional<std::string>& text) { return text ? Json(*text) : Json(nullptr); }

Json group_json(const Group& facts) {
  Json members = Json::array();
  for (const Member& member : facts.members) {
    members.push_back({{"member_id", member.id},
                       {"instance_id", json_of(member.instance_id)},
                       {"client_id", member.client_id},
                       {"host", member.host},
                       {"assignment", member.assignment}});
  }
  Json partitions = Json::array();
  for (const auto& [where, partition] : facts.partitions) {
    partitions.push_back(
        {{"topic", where.first},
         {"partition", where.second},
         {"current_offset", json_of(partition.committed)},
         {"log_end_offset", json_of(partition.end)},
         {"lag", json_of(partition.lag())},
         {"member_id", partition.member ? Json(facts.member_of(partition)->id) : Json(nullptr)}});
  }
  return {{"group", facts.name},
          {"type", facts.type},
          {"state", facts.state},
          {"assignor", facts.assignor},
          {"coordinator", facts.coordinator ? Json(*facts.coordinator) : Json(nullptr)},
          {"total_lag", facts.total_lag()},
          {"partitions_with_unknown_lag", facts.unknown_lags()},
          {"members", std::move(members)},
          {"partitions", std::move(partitions)}};
}

std::string text_of(const std::optional<std::int64_t>& number) {
  return number ? std::to_string(*number) : "-";
}

Table partition_table(const Group& facts) {
  Table table({{"GROUP"},
               {"TOPIC"},
               {"PARTITION", true},
               {"CURRENT-OFFSET", true},
               {"LOG-END-OFFSET", true},
               {"LAG", true},
               {"CONSUMER-ID"},
               {"HOST"},
               {"CLIENT-ID"}});
  for (const auto& [where, partition] : facts.partitions) {
    const Member* member = facts.member_of(partition);
    table.add({facts.name, where.first, std::to_string(where.second), text_of(partition.committed),
               text_of(partition.end), text_of(partition.lag()), member ? member->id : "-",
               member ? member->host : "-", member ? member->client_id : "-"});
  }
  return table;
}

Table member_table(const Group& facts) {
  Table table({{"GROUP"},
               {"CONSUMER-ID"},
               {"INSTANCE-ID"},
               {"HOST"},
               {"CLIENT-ID"},
               {"PARTITIONS", true},
               {"ASSIGNMENT"}});
  for (const Member& member : facts.members) {
    std::size_t count = 0;
    std::vector<std::string> parts;
    for (const auto& [topic, partitions] : member.assignment) {
      count += partitions.size();
      parts.push_back(fmt::format("{}({})", topic, joined(partitions)));
    }
    table.add({facts.name, member.id, member.instance_id.value_or("-"), member.host,
               member.client_id, std::to_string(count), joined(parts)});
  }
  return table;
}

std::string total_lag_text(const Group& facts) {
  if (facts.unknown_lags() == 0) return human_count(facts.total_lag());
  return fmt::format("at least {} (unknown for {})", human_count(facts.total_lag()),
                     counted(facts.unknown_lags(), "unavailable partition"));
}

std::string group_text(const Group& facts, const DescribeGroupOptions& options, bool color) {
  Facts head;
  head.add("Group", facts.name);
  head.add("Type", facts.type);
  head.add("State", facts.state);
  if (!facts.assignor.empty()) head.add("Assignor", facts.assignor);
  if (facts.coordinator) head.add("Coordinator", fmt::format("broker {}", *facts.coordinator));
  head.add("Members", human_count(static_cast<std::int64_t>(facts.members.size())));
  head.add("Total lag", total_lag_text(facts));
  Table table = options.members ? member_table(facts) : partition_table(facts);
  if (!options.wide) {
    table.remove_column("GROUP");
    table.remove_column("CONSUMER-ID");
    if (!options.members) table.remove_column("HOST");
  }
  return head.draw(color) + (table.empty() ? "" : "\n" + table.draw(color));
}

}  // namespace

void describe_groups(const DescribeGroupOptions& options, Context& context) {
  Json json = Json::array();
  std::string text;
  for (const std::string& name : options.names) {
    Group facts = gather(context, name);
    if (context.json()) {
      json.push_back(group_json(facts));
    } else {
      if (!text.empty()) text += '\n';
      text += group_text(facts, options, context.color());
    }
  }
  if (context.json()) return context.print_json(json);
  context.print(text);
}

}  // namespace cli
