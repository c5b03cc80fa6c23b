#include "common/admin/group_json.h"

namespace admin {

nlohmann::ordered_json member_json(const Member& member, nlohmann::ordered_json assignment) {
  nlohmann::ordered_json json{{"member_id", member.id},
                              {"instance_id", or_null(member.instance_id)},
                              {"client_id", member.client_id},
                              {"host", member.host},
                              {"assignment", std::move(assignment)}};
  if (!member.streams) return json;
  json["process_id"] = member.streams->process_id;
  json["endpoint"] = or_null(member.streams->endpoint);
  json["active_tasks"] = task_names(member.streams->active_tasks);
  json["standby_tasks"] = task_names(member.streams->standby_tasks);
  json["warmup_tasks"] = task_names(member.streams->warmup_tasks);
  return json;
}

nlohmann::ordered_json topology_json(const Group& group) {
  nlohmann::ordered_json json = nlohmann::ordered_json::array();
  for (const Subtopology& each : group.topology) {
    nlohmann::ordered_json& item = json.emplace_back();
    item["subtopology"] = each.id;
    item["source_topics"] = each.source_topics;
    item["repartition_sink_topics"] = each.repartition_sink_topics;
    item["changelog_topics"] = each.changelog_topics;
  }
  return json;
}

void add_range_json(const InFlightRange& range, nlohmann::ordered_json& json) {
  json["first_offset"] = range.first_offset;
  json["last_offset"] = range.last_offset;
  json["state"] = name_of(range.state);
  json["delivery_count"] = range.delivery_count;
  json["member_id"] = or_null(range.member_id);
  json["client_id"] = range.client_id;
  json["host"] = range.host;
  json["remaining_ms"] = or_null(range.remaining_ms);
}

}  // namespace admin
