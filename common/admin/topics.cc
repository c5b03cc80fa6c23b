#include "common/admin/topics.h"

#include "common/base/return_if_error.h"
#include "common/wire/msg/create_partitions_request.h"
#include "common/wire/msg/create_partitions_response.h"
#include "common/wire/msg/delete_topics_request.h"

namespace admin {
namespace {

template <class Results>
Try<void> check_topics(const Results& results, const std::string& first_name,
                       OnRefusal on_refusal) {
  if (results.empty()) return std::unexpected(missing_from_response("topic " + first_name));
  for (const auto& result : results) {
    if (on_refusal == OnRefusal::kReport && result.error_code != wire::ErrorCode::kNotController)
      continue;
    const std::string name = std::optional<std::string>(result.name).value_or(first_name);
    RETURN_IF_ERROR(accepted("topic " + name, result.error_code, result.error_message));
  }
  return {};
}

}  // namespace

io::Task<Try<wire::CreateTopicsResponse>> create_topics(Client& client,
                                                        std::vector<NewTopic> topics,
                                                        OnRefusal on_refusal, bool validate_only) {
  client::Versions versions;
  for (const NewTopic& topic : topics) {
    // Leaving the counts to the broker came with version 4.
    if (topic.num_partitions < 0 || topic.replication_factor < 0) versions.min = 4;
  }
  wire::CreateTopicsRequest request{
      .topics = topics, .timeout_ms = client.timeout_ms(), .validate_only = validate_only};
  const auto check = [&](const auto& response) {
    return check_topics(response.topics, topics.at(0).name, on_refusal);
  };
  co_return co_await client.call<wire::CreateTopicsResponse>(Target::controller(),
                                                             std::move(request), check, versions);
}

io::Task<Try<wire::DeleteTopicsResponse>> delete_topics(Client& client,
                                                        std::vector<std::string> names,
                                                        OnRefusal on_refusal) {
  wire::DeleteTopicsRequest request{.topic_names = names, .timeout_ms = client.timeout_ms()};
  for (const std::string& name : names) request.topics.push_back({.name = name});
  const auto check = [&](const auto& response) {
    return check_topics(response.responses, names.at(0), on_refusal);
  };
  co_return co_await client.call<wire::DeleteTopicsResponse>(Target::controller(),
                                                             std::move(request), check);
}

io::Task<Try<void>> grow_topic(Client& client, std::string name, std::int32_t count,
                               bool validate_only) {
  wire::CreatePartitionsRequest request{.timeout_ms = client.timeout_ms(),
                                        .validate_only = validate_only};
  request.topics.push_back({.name = name, .count = count, .assignments = std::nullopt});
  const auto check = [&](const auto& response) {
    return check_topics(response.results, name, OnRefusal::kFail);
  };
  CO_RETURN_IF_ERROR(co_await client.call<wire::CreatePartitionsResponse>(
      Target::controller(), std::move(request), check));
  co_return Try<void>();
}

bool holds_cluster_state(const wire::MetadataResponse::MetadataResponseTopic& topic,
                         std::string_view schemas_topic) {
  return topic.is_internal || topic.name == schemas_topic;
}

}  // namespace admin
