#include "broker/link/sync/share_offsets.h"

#include <utility>

#include "common/admin/requests.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"
#include "common/wire/msg/alter_share_group_offsets_request.h"
#include "common/wire/msg/alter_share_group_offsets_response.h"

namespace broker {

io::Task<client::Try<void>> set_share_starts(client::Client& local, std::int32_t coordinator,
                                             std::string group, client::Positions starts) {
  wire::AlterShareGroupOffsetsRequest request{.group_id = group, .moldau_is_followed = true};
  for (const auto& [partition, start] : starts) {
    if (request.topics.empty() || request.topics.back().topic_name != partition.first)
      request.topics.push_back({.topic_name = partition.first});
    request.topics.back().partitions.push_back({partition.second, start});
  }
  auto message = admin::message(client::Target::broker_id(coordinator), std::move(request));
  const auto response = admin::decode<wire::AlterShareGroupOffsetsResponse>(
      co_await admin::send(local, std::move(message), local.deadline()));
  if (!response) co_return std::unexpected(response.error());
  const std::string subject = "group " + group;
  CO_RETURN_IF_ERROR(admin::accepted(subject, response->error_code, response->error_message));
  for (const auto& topic : response->responses) {
    for (const auto& each : topic.partitions)
      CO_RETURN_IF_ERROR(admin::accepted(subject, each.error_code, each.error_message));
  }
  co_return client::Try<void>();
}

void add_missing_share_starts(const meta::Link& link, const meta::Image& image,
                              const GroupOffsets& here, GroupOffsets& source) {
  for (const std::string& name : source.shared_topics) {
    const meta::Topic* topic = image.topic(name);
    if (!is_topic_of(link, topic) || MUTANT("link-skips-unread-share-partitions")) continue;
    for (std::int32_t i = 0; std::cmp_less(i, topic->mirror->first_offsets.size()); ++i) {
      const auto ours = here.committed.find({name, i});
      source.committed.try_emplace({name, i}, ours != here.committed.end()
                                                  ? ours->second
                                                  : client::CommittedOffset{.offset = 0});
    }
  }
}

}  // namespace broker
