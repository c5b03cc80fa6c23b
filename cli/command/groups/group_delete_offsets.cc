// moldau group delete-offsets: removes what a group has committed for some topics.
#include <fmt/format.h>

#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "cli/client/group_offsets.h"
#include "cli/command/groups/group_seek.h"
#include "cli/command/leaf.h"
#include "cli/command/refusals.h"
#include "common/admin/share_groups.h"
#include "common/wire/msg/offset_delete_request.h"
#include "common/wire/msg/offset_delete_response.h"

namespace cli {
namespace {

struct DeleteOffsetsOptions {
  std::string group;
  std::vector<std::string> topics;
  bool yes = false;
};

wire::OffsetDeleteRequest offset_delete_request(const DeleteOffsetsOptions& options,
                                                Cluster& cluster) {
  const auto committed = fetch_committed(cluster, options.group, false);
  std::map<std::string, std::set<std::int32_t>> chosen;
  for (const std::string& text : options.topics) {
    const auto [topic, only] = parse_topic_partition(text);
    bool has_any = false;
    for (const auto& [where, offset] : committed) {
      if (where.first != topic || only.value_or(where.second) != where.second) continue;
      chosen[topic].insert(where.second);
      has_any = true;
    }
    if (!has_any) {
      throw Failure(fmt::format("group {} has no committed offsets for {}", options.group, text),
                    "`moldau group describe` shows its offsets");
    }
  }
  wire::OffsetDeleteRequest request{.group_id = options.group};
  for (const auto& [topic, partitions] : chosen) {
    request.topics.push_back({.name = topic});
    for (const std::int32_t each : partitions) request.topics.back().partitions.push_back({each});
  }
  return request;
}

void confirm_deletion(const DeleteOffsetsOptions& options, Context& context) {
  const std::string what =
      fmt::format("the offsets of group {} for {}", options.group, joined(options.topics));
  context.confirm(options.yes, "Delete " + what + "?", "deleting " + what + " needs confirmation");
}

void report_deleted(const std::string& group, const Json& deleted, std::string_view noun,
                    Context& context) {
  if (context.json()) {
    context.print_json({{"group", group}, {"deleted", deleted}});
  } else if (!deleted.empty()) {
    context.print(
        fmt::format("deleted {} of group {}\n", counted(std::ssize(deleted), noun), group));
  }
}

void delete_share_offsets(const DeleteOffsetsOptions& options, Context& context) {
  Cluster& cluster = context.cluster();
  const auto offsets =
      Cluster::value_of(cluster.run(admin::fetch_start_offsets(cluster.client(), options.group)));
  std::map<std::string, std::vector<std::int32_t>> chosen;
  for (const std::string& topic : options.topics) {
    if (parse_topic_partition(topic).second) {
      throw usage_failure("a share group can only delete the offsets of whole topics",
                          "`moldau group seek` resets single partitions");
    }
    std::vector<std::int32_t> partitions;
    for (const auto& [where, offset] : offsets) {
      if (where.first == topic) partitions.push_back(where.second);
    }
    if (partitions.empty()) {
      throw Failure(fmt::format("group {} has no start offsets for {}", options.group, topic),
                    "`moldau group describe` shows its offsets");
    }
    chosen[topic] = std::move(partitions);
  }
  confirm_deletion(options, context);
  Refusals refusals;
  Json deleted = Json::array();
  for (const auto& [topic, partitions] : chosen) {
    const auto done =
        cluster.run(admin::delete_start_offsets(cluster.client(), options.group, topic));
    if (!done) {
      refusals.add(explained(done.error()));
      break;
    }
    for (const std::int32_t each : partitions)
      deleted.push_back({{"topic", topic}, {"partition", each}});
  }
  report_deleted(options.group, deleted, "start offset", context);
  refusals.throw_if_any();
}

void delete_offsets(const DeleteOffsetsOptions& options, Context& context) {
  Cluster& cluster = context.cluster();
  if (Cluster::value_of(cluster.run(admin::is_share_group(cluster.client(), options.group))))
    return delete_share_offsets(options, context);
  const auto request = offset_delete_request(options, cluster);
  confirm_deletion(options, context);
  const auto response = context.cluster().call<wire::OffsetDeleteResponse>(
      Target::coordinator(options.group), request,
      [&](const wire::OffsetDeleteResponse& answer) -> std::optional<ClientError> {
        if (answer.error_code == wire::ErrorCode::kNone) return std::nullopt;
        return refusal("group " + options.group, answer.error_code);
      });
  Refusals refusals;
  Json deleted = Json::array();
  for (const auto& topic : response.topics) {
    std::set<wire::ErrorCode> errors;
    for (const auto& each : topic.partitions) {
      if (each.error_code == wire::ErrorCode::kNone) {
        deleted.push_back({{"topic", topic.name}, {"partition", each.partition_index}});
      } else if (errors.insert(each.error_code).second) {
        refusals.add(refusal("topic " + topic.name, each.error_code));
      }
    }
  }
  report_deleted(options.group, deleted, "committed offset", context);
  refusals.throw_if_any();
}

}  // namespace

void add_delete_offsets_command(CLI::App& group, Context& context) {
  auto options = std::make_shared<DeleteOffsetsOptions>();
  CLI::App* command = add_leaf(group, context, "delete-offsets",
                               "Delete a group's offsets for topics that it does not consume",
                               options, delete_offsets);
  command->add_option("GROUP", options->group, "The group")->required();
  add_repeatable(*command, "--topic", options->topics, "The topic, or TOPIC:PARTITION", "TOPIC")
      ->allow_extra_args(false)
      ->required();
  command->add_flag("-y,--yes", options->yes, "Do not ask for confirmation");
}

}  // namespace cli
