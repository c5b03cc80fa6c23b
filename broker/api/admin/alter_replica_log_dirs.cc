// AlterReplicaLogDirs, versions 1-2 (KIP-113): into which log directory of this broker replicas go.
// Answered when they are on their way; DescribeLogDirs tells how far they are.
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/api/handlers.h"
#include "broker/hosting/hosting.h"
#include "broker/log/directories/log_directories.h"
#include "common/wire/msg/alter_replica_log_dirs_request.h"
#include "common/wire/msg/alter_replica_log_dirs_response.h"

namespace broker::api {
namespace {

// A name is refused from this length on, so no more of it is copied for each partition.
constexpr std::size_t kTooLongNameBytes = 256;

}  // namespace

void alter_replica_log_dirs(Context& context, const wire::AlterReplicaLogDirsRequest& request,
                            Reply<wire::AlterReplicaLogDirsResponse> reply) {
  // In order, each once: the last word counts, as in Kafka.
  std::map<std::string_view, std::map<std::int32_t, std::string_view>> paths;
  for (const auto& dir : request.dirs) {
    // No log directory has the empty path either, so the error is the same.
    const bool is_known = context.node.directories->is_configured(dir.path);
    const std::string_view path = is_known ? std::string_view(dir.path) : std::string_view();
    for (const auto& topic : dir.topics) {
      auto& of_topic = paths[topic.name];
      for (const std::int32_t index : topic.partitions) of_topic[index] = path;
    }
  }
  wire::AlterReplicaLogDirsResponse response;
  std::vector<Hosting::Alteration> wanted;
  for (const auto& [topic, partitions] : paths) {
    if (partitions.empty()) continue;
    auto& result = response.results.emplace_back();
    result.topic_name = topic;
    for (const auto& [index, path] : partitions) {
      result.partitions.push_back({.partition_index = index});
      wanted.push_back({.name = {std::string(topic.substr(0, kTooLongNameBytes)), index},
                        .path = std::string(path)});
    }
  }
  context.node.hosting->alter_directories(
      std::move(wanted), context.reactor.executor,
      [response = std::move(response),
       reply = std::move(reply)](std::vector<Hosting::Alteration> answers) mutable {
        std::size_t next = 0;
        for (auto& result : response.results) {
          for (auto& partition : result.partitions) partition.error_code = answers[next++].error;
        }
        reply(response);
      });
}

}  // namespace broker::api
