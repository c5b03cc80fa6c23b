#include "broker/link/sync/acl_names.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "broker/link/sync/cluster_reads.h"
#include "common/admin/coverage.h"
#include "common/admin/groups.h"
#include "common/admin/requests.h"
#include "common/base/return_if_error.h"
#include "common/meta/access.h"
#include "common/wire/msg/list_transactions_request.h"
#include "common/wire/msg/list_transactions_response.h"

namespace broker {
namespace {

io::Task<client::Try<void>> read_group_names(client::Client& client,
                                             std::vector<std::string>* names) {
  auto listing = co_await admin::list_all_groups(client);
  CO_RETURN_IF_ERROR(listing);
  if (!listing->errors.empty()) co_return std::unexpected(std::move(listing->errors.front()));
  for (admin::ListedGroup& group : listing->groups) names->push_back(std::move(group.name));
  co_return client::Try<void>();
}

io::Task<client::Try<void>> read_transactional_ids(client::Client& client,
                                                   std::vector<std::string>* names) {
  const auto listing = co_await read_topics(client, std::vector<std::string>());
  CO_RETURN_IF_ERROR(listing);
  std::vector<admin::Message> messages;
  messages.reserve(listing->brokers.size());
  for (const std::int32_t id : listing->brokers)
    messages.push_back(
        admin::message(client::Target::broker_id(id),
                       wire::ListTransactionsRequest{.moldau_wants_coverage = true}));
  const auto arrivals = co_await admin::send_all(client, std::move(messages), client.deadline());
  admin::Coverage coverage;
  for (const admin::Arrival& arrival : arrivals) {
    auto response = admin::decode<wire::ListTransactionsResponse>(arrival);
    CO_RETURN_IF_ERROR(response);
    CO_RETURN_IF_ERROR(admin::accepted("transactional IDs", response->error_code));
    coverage.add(response->moldau_coverage);
    for (auto& each : response->transaction_states)
      names->push_back(std::move(each.transactional_id));
  }
  co_return coverage.check("__transaction_state");
}

// Brokers of earlier releases do not tell which partitions their lists cover.
client::Try<void> check_coordinators_online(const meta::Image& image, const std::string& topic) {
  for (std::int32_t i = 0; const meta::Partition* each = image.partition(topic, i); ++i) {
    if (each->leader.value() >= 0) continue;
    return std::unexpected(
        client::Error{.what = topic + "-" + std::to_string(i) + " has no leader in this cluster"});
  }
  return {};
}

}  // namespace

io::Task<client::Try<void>> read_acl_names(client::Client& source, client::Client& local,
                                           meta::Link link, meta::ImagePtr image,
                                           SourceAcls* acls) {
  const auto has_uncopied = [&](auth::Resource resource) {
    return std::ranges::any_of(acls->acls, [&](const auth::Acl& acl) {
      return acl.resource == resource && image->access()->acls.find(acl) == nullptr;
    });
  };
  const bool guards_groups = !link.groups.empty() && has_uncopied(auth::Resource::kGroup);
  if (guards_groups) {
    CO_RETURN_IF_ERROR(check_coordinators_online(*image, "__consumer_offsets"));
    CO_RETURN_IF_ERROR(co_await read_group_names(local, &acls->groups_here));
  }
  if (guards_groups || acls_need_groups(link))
    CO_RETURN_IF_ERROR(co_await read_group_names(source, &acls->groups));
  if (!has_uncopied(auth::Resource::kTransactionalId)) co_return client::Try<void>();
  CO_RETURN_IF_ERROR(check_coordinators_online(*image, "__transaction_state"));
  CO_RETURN_IF_ERROR(co_await read_transactional_ids(local, &acls->transactional_ids_here));
  auto read = co_await read_transactional_ids(source, &acls->transactional_ids);
  // Apache Kafka before 3.0 cannot list them. All IDs here then count as this cluster's own.
  if (!read &&
      (read.error().code == wire::ErrorCode::kUnsupportedVersion || is_denied(read.error())))
    co_return client::Try<void>();
  co_return read;
}

}  // namespace broker
