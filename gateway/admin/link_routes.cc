// Shows cluster links. Only Moldau has them, and the console does not change them.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/admin/link_json.h"
#include "common/base/level.h"
#include "gateway/admin/controller_queries.h"

namespace gateway::console_api {
namespace {

// Apache Kafka would close the connection if it were asked for links.
io::Task<client::Try<bool>> supports_links(Context& context) {
  const auto metadata =
      co_await admin::fetch_metadata(context.reads, std::vector<std::string>(), kBrokerTimeout);
  if (!metadata) co_return std::unexpected(metadata.error());
  const auto connection =
      co_await context.reads.connect(client::Target::any(), context.reads.deadline());
  if (!connection) co_return std::unexpected(connection.error());
  co_return std::ranges::any_of(
      (*connection)->capabilities().finalized_features, [](const auto& feature) {
        return feature.name == base::kLevelFeature && feature.max_version_level >= base::kLinkLevel;
      });
}

io::Task<Try<admin::LinkDescription>> link_in_path(Context& context) {
  const std::string name = context.call.path("link");
  const auto is_supported = co_await supports_links(context);
  if (!is_supported) co_return fail(is_supported.error());
  proto::DescribeLinksReply reply;
  if (*is_supported) {
    const auto done = co_await ask_for_links(context.controller, name, reply);
    if (!done) co_return fail(done.error());
  }
  for (admin::LinkDescription& link : *reply.mutable_links()) {
    if (link.link().name() == name) co_return std::move(link);
  }
  co_return fail(404, "The link " + name + " does not exist.");
}

SortKey mirror_sort_key(const admin::MirrorTopic& topic, const std::string& sort) {
  if (sort == "name") return {0, topic.name()};
  if (admin::is_promoted(topic) || !admin::has_known_lag(topic))
    return {std::nullopt, topic.name()};
  return {sort == "lag" ? topic.lag_records() : topic.lag_ms(), topic.name()};
}

}  // namespace

Page list_links(Context& context) {
  const auto query = list_query(context.call, {"name"});
  if (!query) co_return std::unexpected(query.error());
  const auto is_supported = co_await supports_links(context);
  if (!is_supported) co_return fail(is_supported.error());
  proto::DescribeLinksReply reply;
  if (*is_supported) {
    const auto done = co_await ask_for_links(context.controller, "", reply);
    if (!done) co_return fail(done.error());
  }
  std::vector<const admin::LinkDescription*> rows;
  std::vector<SortKey> keys;
  for (const admin::LinkDescription& link : reply.links()) {
    if (!query->matches(link.link().name())) continue;
    rows.push_back(&link);
    keys.push_back({0, link.link().name()});
  }
  Json items = Json::array();
  for (const std::size_t index : page_of(keys, *query))
    items.push_back(admin::summary_json(*rows[index]));
  Json page = list_json(*query, rows.size(), std::move(items));
  append_member(page, "supported", *is_supported);
  co_return page;
}

Page get_link(Context& context) {
  const auto link = co_await link_in_path(context);
  if (!link) co_return std::unexpected(link.error());
  Json problems = Json::array();
  for (const admin::MirrorTopic& topic : link->topics()) {
    for (const admin::MirrorPartition& partition : topic.partitions()) {
      if (admin::is_promoted(topic) || problems.size() == kFindingPartitionsMax) break;
      if (partition.problem() != admin::MirrorPartition::NONE)
        problems.push_back(admin::partition_json(link->link().name(), topic.name(), partition));
    }
  }
  Json page = admin::status_json(*link);
  append_member(page, "problems", std::move(problems));
  co_return page;
}

Page list_link_topics(Context& context) {
  const auto query = list_query(context.call, {"name", "lag", "lag_time"});
  if (!query) co_return std::unexpected(query.error());
  const auto link = co_await link_in_path(context);
  if (!link) co_return std::unexpected(link.error());
  std::vector<const admin::MirrorTopic*> rows;
  std::vector<SortKey> keys;
  for (const admin::MirrorTopic& topic : link->topics()) {
    if (!query->matches(topic.name())) continue;
    rows.push_back(&topic);
    keys.push_back(mirror_sort_key(topic, query->sort));
  }
  Json items = Json::array();
  for (const std::size_t index : page_of(keys, *query)) {
    items.push_back(admin::mirror_topic_json(link->link().name(), *rows[index]));
    items.back().erase("partitions");  // The link's own page has a bounded list of problems.
  }
  co_return list_json(*query, rows.size(), std::move(items));
}

}  // namespace gateway::console_api
