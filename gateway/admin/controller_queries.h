// Asks the controller for the cluster's health, its links and its quorum. Apache Kafka has no
// request for the health, so its findings come from the metadata.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/admin/brokers.h"
#include "gateway/admin/routes.h"

namespace proto {
class DescribeLinksReply;
}  // namespace proto

namespace gateway::console_api {

// Only Moldau answers this. Apache Kafka would close the connection.
io::Task<client::Try<admin::Health>> ask_for_health(client::Client& client);

// The same applies here. An empty name asks for all links. `reply` outlives the task.
io::Task<client::Try<void>> ask_for_links(client::Client& client, std::string name,
                                          proto::DescribeLinksReply& reply);

struct Quorum {
  std::int32_t leader = -1;
  std::int64_t epoch = -1;
  std::int64_t high_watermark = -1;
  std::vector<admin::QuorumMember> members;
};
// It also adds the quorum's counts and findings to `health`, unless that is null.
io::Task<client::Try<Quorum>> ask_for_quorum(client::Client& client, bool is_moldau,
                                             admin::Health* health);

// Returns what a broker's metadata shows. `configs` has min.insync.replicas of some topics. Pure.
admin::Health health_from_metadata(const wire::MetadataResponse& metadata,
                                   const admin::ClusterFacts& facts, const TopicConfigs& configs);

// Returns a heading for a finding of this kind. Pure.
std::string_view title_of(std::string_view kind);

}  // namespace gateway::console_api
