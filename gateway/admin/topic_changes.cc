// Creates and deletes topics, adds partitions, and deletes records.
#include <algorithm>

#include "common/admin/topics.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "gateway/admin/bodies.h"
#include "gateway/admin/routes.h"

namespace gateway::console_api {
namespace {

using client::Target;
using wire::ErrorCode;

io::Task<Try<wire::MetadataResponse>> unprotected_topic(Context& context, const std::string& name) {
  auto metadata = co_await topic_metadata(context, name);
  if (!metadata) co_return fail(metadata.error());
  if (!admin::holds_cluster_state(metadata->topics.front(),
                                  context.services.settings.schemas_topic))
    co_return std::move(*metadata);
  co_return fail(400, "The topic " + name +
                          " holds the state of the cluster or of the schema registry, so the "
                          "console does not delete it, empty it or add partitions to it.");
}

// With a count of 0, it waits until the topic is gone.
io::Task<void> await_partition_count(Context& context, std::string name, std::int32_t count) {
  VisibilityWait wait(context);
  do {
    const auto metadata = co_await topic_metadata(context, name);
    if (!metadata && (count == 0 || metadata.error().code != ErrorCode::kUnknownTopicOrPartition))
      co_return;
    if (metadata && count > 0 && std::ssize(metadata->topics.front().partitions) >= count)
      co_return;
  } while (co_await wait.again());
}

using NewStarts = std::map<std::int32_t, client::Try<std::int64_t>>;

void take_starts(const std::string& topic, const admin::Arrival& arrival,
                 const wire::DeleteRecordsRequest& request, NewStarts& starts) {
  const auto response = admin::decode<wire::DeleteRecordsResponse>(arrival);
  for (const auto& asked : request.topics.front().partitions) {
    const std::string subject = client::partition_name(topic, asked.partition_index);
    starts[asked.partition_index] =
        std::unexpected(response ? admin::missing_from_response(subject) : response.error());
  }
  if (!response) return;
  for (const auto& answered : response->topics) {
    for (const auto& partition : answered.partitions) {
      auto& start = starts[partition.partition_index] = partition.low_watermark;
      if (partition.error_code == ErrorCode::kNone) continue;
      start = std::unexpected(client::refusal(
          client::partition_name(topic, partition.partition_index), partition.error_code));
      if (partition.error_code == ErrorCode::kPolicyViolation)
        start.error().hint =
            "records can be deleted only if cleanup.policy includes delete and the topic is not a "
            "mirror";
      if (partition.error_code == ErrorCode::kOffsetOutOfRange)
        start.error().hint = "the offset must not lie beyond the end of the partition";
    }
  }
}

}  // namespace

Page create_topic(Context& context) {
  const auto wanted = context.body(read_new_topic);
  if (!wanted) co_return std::unexpected(wanted.error());
  admin::NewTopic topic{.name = wanted->name,
                        .num_partitions = wanted->partitions,
                        .replication_factor = wanted->replication_factor};
  for (const admin::ConfigChange& config : wanted->configs.changes)
    topic.configs.push_back({config.name, config.value});
  const auto response = co_await admin::create_topics(
      context.changes, {topic}, admin::OnRefusal::kFail, wanted->configs.validate_only);
  if (!response) co_return fail(response.error());
  if (!wanted->configs.validate_only) co_await await_partition_count(context, wanted->name, 1);
  const auto& created = response->topics.front();
  co_return Json{{"name", wanted->name},
                 {"partitions", null_if_negative(created.num_partitions)},
                 {"replication_factor", null_if_negative(created.replication_factor)}};
}

Page delete_topic(Context& context) {
  const std::string& name = context.call.path("topic");
  if (const auto found = co_await unprotected_topic(context, name); !found)
    co_return std::unexpected(found.error());
  const auto response =
      co_await admin::delete_topics(context.changes, {name}, admin::OnRefusal::kFail);
  if (!response) co_return fail(response.error());
  co_await await_partition_count(context, name, 0);
  co_return Json{{"name", name}};
}

Page add_partitions(Context& context) {
  const auto count = context.body(read_partition_count);
  if (!count) co_return std::unexpected(count.error());
  const std::string& name = context.call.path("topic");
  if (const auto found = co_await unprotected_topic(context, name); !found)
    co_return std::unexpected(found.error());
  const auto response = co_await admin::grow_topic(context.changes, name, *count);
  if (!response) co_return fail(response.error());
  co_await await_partition_count(context, name, *count);
  co_return Json{{"name", name}, {"partitions", *count}};
}

// It makes one attempt, because a later one would also delete the records that arrived meanwhile.
Page delete_records(Context& context) {
  auto deletion = context.body(read_record_deletion);
  if (!deletion) co_return std::unexpected(deletion.error());
  const std::string& name = context.call.path("topic");
  const auto metadata = co_await unprotected_topic(context, name);
  if (!metadata) co_return std::unexpected(metadata.error());
  const auto& partitions = metadata->topics.front().partitions;
  if (deletion->empty()) {
    for (const auto& partition : partitions) (*deletion)[partition.partition_index] = -1;
  }
  NewStarts starts;
  std::map<std::int32_t, wire::DeleteRecordsRequest> requests;
  for (const auto& [number, before] : *deletion) {
    const std::string subject = client::partition_name(name, number);
    if (number >= std::ssize(partitions))
      co_return fail(client::refusal(subject, ErrorCode::kUnknownTopicOrPartition));
    const std::int32_t leader = partitions[static_cast<std::size_t>(number)].leader_id;
    if (leader < 0) {
      starts[number] = std::unexpected(client::Error{.what = subject + " has no leader"});
      continue;
    }
    wire::DeleteRecordsRequest& request = requests[leader];
    request.timeout_ms = context.changes.timeout_ms();
    if (request.topics.empty()) request.topics.push_back({.name = name});
    request.topics.front().partitions.push_back({number, before});
  }
  std::vector<admin::Message> messages;
  messages.reserve(requests.size());
  for (const auto& [leader, request] : requests)
    messages.push_back(admin::message(Target::broker_id(leader), request));
  const auto arrivals =
      co_await admin::send_all(context.changes, std::move(messages), context.changes.deadline());
  auto arrival = arrivals.begin();
  for (const auto& [leader, request] : requests) take_starts(name, *arrival++, request, starts);
  PartitionResults results;
  for (const auto& [number, start] : starts) {
    results.add({{"partition", number}, {"start_offset", null_if_negative(start.value_or(-1))}},
                start ? client::Try<void>() : std::unexpected(start.error()));
  }
  co_return results.take();
}

}  // namespace gateway::console_api
