#include "common/admin/link_json.h"

#include <optional>
#include <utility>
#include <vector>

namespace admin {
namespace {

using LinkJson = nlohmann::ordered_json;

LinkJson number_or_null(std::optional<std::int64_t> number) {
  return number ? LinkJson(*number) : LinkJson();
}

LinkJson number_if(bool is_known, std::int64_t number) {
  return is_known && number >= 0 ? LinkJson(number) : LinkJson();
}

LinkJson text_or_null(const std::string& text) {
  return text.empty() ? LinkJson() : LinkJson(text);
}

LinkJson names_json(const google::protobuf::RepeatedPtrField<std::string>& names) {
  return std::vector<std::string>(names.begin(), names.end());
}

}  // namespace

LinkJson settings_json(const proto::LinkRecord& link) {
  return {{"source", names_json(link.source())},
          {"source_cluster_id", text_or_null(link.source_cluster_id())},
          {"credentials", text_or_null(link.credentials())},
          {"topics", names_json(link.topics())},
          {"exclude_topics", names_json(link.excluded_topics())},
          {"groups", names_json(link.groups())},
          {"exclude_groups", names_json(link.excluded_groups())},
          {"acls", link.acls()},
          {"forward_writes", link.forward_writes()},
          {"tier_mirrors", link.tier_mirrors()},
          {"throttle_bytes_per_second",
           number_if(link.bytes_per_second() > 0, link.bytes_per_second())},
          {"paused", link.paused()},
          {"reverse", link.reverse()}};
}

LinkJson summary_json(const LinkDescription& link) {
  const LinkSummary summary = summarize(link);
  return {{"name", link.link().name()},
          {"state", name_of(summary.state)},
          {"caught_up", summary.is_caught_up()},
          {"has_problem", summary.has_problem()},
          {"topic_count", link.topics_size()},
          {"promoted_count", summary.promoted_count},
          {"partitions_with_problems", summary.partitions_with_problems},
          {"lag_records", number_or_null(summary.lag_records)},
          {"lag_ms", number_or_null(summary.lag_ms)},
          {"settings", settings_json(link.link())}};
}

LinkJson status_json(const LinkDescription& link) {
  LinkJson groups = LinkJson::array();
  for (const auto& group : link.sync().groups()) {
    groups.push_back({{"name", group.name()},
                      {"state", name_of(group.state())},
                      {"share", group.is_share()},
                      {"source_members", group.source_members()},
                      {"topics", names_json(group.topics())}});
  }
  LinkJson skipped = LinkJson::array();
  for (const auto& each : link.sync().skipped())
    skipped.push_back({{"kind", each.kind()}, {"name", each.name()}, {"reason", each.reason()}});
  LinkJson json = summary_json(link);
  json["errors"] = summarize(link).errors;
  json["topics_age_ms"] = number_or_null(topics_age_ms(link));
  json["groups_age_ms"] = number_or_null(groups_age_ms(link));
  json["group_count"] = link.sync().group_count();
  json["groups_behind"] = link.sync().groups_behind();
  json["offsets_held_by"] = text_or_null(link.sync().offsets_held_by());
  json["offsets_delay_ms"] = link.sync().offsets_delay_ms();
  json["acl_count"] = link.acl_count();
  json["groups"] = std::move(groups);
  json["skipped"] = std::move(skipped);
  return json;
}

LinkJson mirror_topic_json(const std::string& link, const MirrorTopic& topic) {
  LinkJson partitions = LinkJson::array();
  for (const MirrorPartition& each : topic.partitions())
    partitions.push_back(partition_json(link, topic.name(), each));
  return {{"name", topic.name()},
          {"state", name_of(state_of(topic))},
          {"partition_count", topic.partition_count()},
          {"lag_records", number_if(has_known_lag(topic), topic.lag_records())},
          {"lag_ms", number_if(has_known_lag(topic), topic.lag_ms())},
          {"partitions_with_problems", topic.partitions_with_problems()},
          {"partitions_unknown", topic.partitions_unknown()},
          {"open_transactions", topic.open_transactions()},
          {"skipped_offsets", topic.skipped_offsets()},
          {"partitions", std::move(partitions)}};
}

LinkJson partition_json(const std::string& link, const std::string& topic,
                        const MirrorPartition& partition) {
  const bool is_known = is_reported(partition);
  const bool has_problem = partition.problem() != MirrorPartition::NONE;
  return {{"topic", topic},
          {"partition", partition.partition()},
          {"leader", number_if(true, partition.leader())},
          {"start_offset", number_if(is_known, partition.start_offset())},
          {"end_offset", number_if(is_known, partition.end_offset())},
          {"source_end_offset", number_if(is_known, partition.source_end_offset())},
          {"lag_records", number_or_null(lag_records(partition))},
          {"lag_ms", number_if(is_known, partition.lag_ms())},
          {"contact_age_ms", number_or_null(contact_age_ms(partition))},
          {"open_transactions", number_if(is_known, partition.open_transactions())},
          {"skipped_offsets", number_if(is_known, partition.skipped_offsets())},
          {"problem", has_problem ? LinkJson(name_of(partition.problem())) : LinkJson()},
          {"message", text_or_null(partition.message())},
          {"command", text_or_null(command_for(link, topic, partition))}};
}

}  // namespace admin
