// A fixture for the passes of a link's coordinator. The scripted broker "one" is the source, and
// "two" is this cluster. The controller only records what it is asked.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/group/offsets/conditional_commit.h"
#include "broker/group/offsets/repeat.h"
#include "broker/link/core/test_link_image.h"
#include "broker/link/sync/cluster_reads.h"
#include "broker/link/sync/sync_host.h"
#include "common/client/test_cluster.h"
#include "common/config/security_config.h"
#include "common/wire/msg/describe_acls_request.h"
#include "common/wire/msg/describe_acls_response.h"
#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/describe_configs_response.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "common/wire/msg/offset_commit_request.h"
#include "common/wire/msg/offset_commit_response.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"
#include "common/wire/msg/offset_for_leader_epoch_request.h"
#include "common/wire/msg/offset_for_leader_epoch_response.h"
#include "proto/link.pb.h"

namespace broker {

// The state of a cluster of one broker. Each group has offsets only in partitions 0.
struct ScriptedCluster {
  using Code = wire::ErrorCode;
  struct Group {
    std::map<std::string, std::int64_t> offsets;  // by topic
    std::string state = "Empty";
    std::string protocol;
    std::set<std::string> unstable;
    Code error = Code::kNone;
    std::int32_t leader_epoch = -1;
    // The coordinator stores marks, and has one on this offset.
    std::optional<std::int64_t> marked = std::nullopt;
    std::string metadata;
    group::Repeat repeat;
  };

  std::string id;
  std::optional<std::string> other_host;      // The metadata names it as a second broker.
  std::map<std::string, std::size_t> topics;  // Each has so many partitions.
  std::set<std::string> recreated;
  std::set<std::string> without_config_permission;
  std::string cleanup_policy = "delete";
  std::int64_t start = 7;
  std::int64_t end = 100;
  // These topics have another high watermark than `end`, and an earlier last stable offset.
  std::map<std::string, std::int64_t> topic_ends;
  std::map<std::string, std::int64_t> open_from;
  std::int64_t epoch_end = 60;
  // These are the ends of leader epochs. Any other epoch is unknown, and ends at `epoch_end`.
  std::map<std::int32_t, std::int64_t> epochs;
  std::int32_t leader = 1;
  std::int32_t leader_epoch = 0;  // Each further partition's is one more.
  std::map<std::string, Group> groups;
  Code list_groups_error = Code::kNone;
  wire::DescribeAclsResponse acls{.error_code = Code::kSecurityDisabled};
  std::function<void()> before_commit = [] {};
  int commit_count = 0;

  void serve(client::TestBroker& broker, const std::string& host) {
    broker.serve<wire::MetadataRequest>([this, host](const auto&) { return metadata(host); });
    broker.serve<wire::ListOffsetsRequest>([this](const auto& asked) { return offsets(asked); });
    broker.serve<wire::OffsetForLeaderEpochRequest>([this](const auto& to) { return ends(to); });
    broker.serve<wire::DescribeConfigsRequest>([this](const auto& to) { return configs(to); });
    broker.serve<wire::DescribeAclsRequest>([this](const auto&) { return acls; });
    broker.serve<wire::ListGroupsRequest>([this](const auto&) { return list(); });
    broker.serve<wire::OffsetFetchRequest>([this](const auto& asked) { return fetch(asked); });
    broker.serve<wire::OffsetCommitRequest>([this](const auto& asked) { return commit(asked); });
    broker.serve<wire::FindCoordinatorRequest>([host](const wire::FindCoordinatorRequest& request) {
      wire::FindCoordinatorResponse response{.node_id = 1};
      for (const auto& key : request.coordinator_keys)
        response.coordinators.push_back({key, 1, host, 9092});
      return response;
    });
  }

 private:
  wire::MetadataResponse metadata(const std::string& host) const {
    wire::MetadataResponse response{.brokers = {{1, host, 9092}}, .cluster_id = id};
    if (other_host) response.brokers.push_back({2, *other_host, 9092});
    for (const auto& [name, count] : topics) {
      const std::string origin = recreated.contains(name) ? "new " : "source ";
      response.topics.push_back({.name = name, .topic_id = test_topic_id(origin + name)});
      for (std::int32_t i = 0; std::cmp_less(i, count); ++i) {
        response.topics.back().partitions.push_back({.partition_index = i,
                                                     .leader_id = leader,
                                                     .leader_epoch = leader_epoch + i,
                                                     .replica_nodes = {1}});
      }
    }
    return response;
  }

  wire::ListOffsetsResponse offsets(const wire::ListOffsetsRequest& request) const {
    wire::ListOffsetsResponse response;
    for (const auto& topic : request.topics) {
      response.topics.push_back({.name = topic.name});
      std::int64_t latest = topic_ends.contains(topic.name) ? topic_ends.at(topic.name) : end;
      if (request.isolation_level == 1 && open_from.contains(topic.name))
        latest = open_from.at(topic.name);
      for (const auto& each : topic.partitions) {
        response.topics.back().partitions.push_back(
            {.partition_index = each.partition_index,
             .offset = each.timestamp == client::kLatest ? latest : start});
      }
    }
    return response;
  }

  wire::OffsetForLeaderEpochResponse ends(const wire::OffsetForLeaderEpochRequest& request) const {
    wire::OffsetForLeaderEpochResponse response;
    for (const auto& topic : request.topics) {
      std::pair<std::int32_t, std::int64_t> found(topic.partitions.at(0).leader_epoch, epoch_end);
      if (const auto next = epochs.upper_bound(found.first); next != epochs.begin())
        found = *std::prev(next);
      found.first = std::max(found.first, 0);
      response.topics.push_back(
          {topic.topic, {{.leader_epoch = found.first, .end_offset = found.second}}});
    }
    return response;
  }

  wire::DescribeConfigsResponse configs(const wire::DescribeConfigsRequest& request) const {
    wire::DescribeConfigsResponse response;
    for (const auto& each : request.resources) {
      const bool is_refused = without_config_permission.contains(each.resource_name);
      response.results.push_back(
          {.error_code = is_refused ? Code::kTopicAuthorizationFailed : Code::kNone,
           .resource_name = each.resource_name,
           .configs = {{.name = "cleanup.policy", .value = cleanup_policy}}});
    }
    return response;
  }

  wire::ListGroupsResponse list() const {
    wire::ListGroupsResponse response{.error_code = list_groups_error};
    for (const auto& [name, group] : groups)
      response.groups.push_back({name, group.protocol, group.state});
    return response;
  }

  template <class Entry>
  void put_offsets(const std::string& name, bool is_stable, Entry& entry) const {
    const auto group = groups.find(name);
    if (group == groups.end()) return;
    entry.error_code = group->second.error;
    for (const auto& [topic, offset] : group->second.offsets) {
      const bool is_refused = is_stable && group->second.unstable.contains(topic);
      entry.topics.push_back(
          {.name = topic,
           .partitions = {{.committed_offset = offset,
                           .committed_leader_epoch = group->second.leader_epoch,
                           .metadata = group->second.metadata,
                           .error_code = is_refused ? Code::kUnstableOffsetCommit : Code::kNone}}});
      auto& partition = entry.topics.back().partitions.back();
      if constexpr (requires { partition.moldau_is_followed; }) {
        partition.moldau_is_followed = group->second.marked == offset;
        partition.moldau_repeat_start = group->second.repeat.start;
        partition.moldau_repeat_end = group->second.repeat.end;
      }
    }
  }

  wire::OffsetFetchResponse fetch(const wire::OffsetFetchRequest& request) const {
    wire::OffsetFetchResponse response;
    put_offsets(request.group_id, request.require_stable, response);
    for (const auto& each : request.groups) {
      response.groups.push_back({.group_id = each.group_id});
      put_offsets(each.group_id, request.require_stable, response.groups.back());
    }
    return response;
  }

  wire::OffsetCommitResponse commit(const wire::OffsetCommitRequest& request) {
    if (request.member_id == group::kRepeatCommitId) {
      groups[request.group_id].repeat.end = request.topics.at(0).partitions.at(0).moldau_repeat_end;
      return {};
    }
    ++commit_count;
    before_commit();
    auto& stored = groups[request.group_id].offsets;
    const bool is_empty = groups[request.group_id].state == "Empty";
    std::string present(is_empty ? group::kConditionalCommitPrefix : group::kBesideMembersPrefix);
    for (const auto& topic : request.topics)
      group::append_expected_offset(present, stored.contains(topic.name) ? stored[topic.name] : -1);
    const Code code = present == request.member_id ? Code::kNone : Code::kUnknownMemberId;
    wire::OffsetCommitResponse response;
    for (const auto& topic : request.topics) {
      const auto& asked = topic.partitions.at(0);
      if (code == Code::kNone) stored[topic.name] = asked.committed_offset;
      if (code == Code::kNone && asked.committed_offset < 0) stored.erase(topic.name);
      if (code == Code::kNone)
        groups[request.group_id].metadata = asked.committed_metadata.value_or("");
      if (auto& marked = groups[request.group_id].marked; marked && code == Code::kNone)
        marked = asked.moldau_is_followed ? asked.committed_offset : -1;
      response.topics.push_back({.name = topic.name, .partitions = {{.error_code = code}}});
    }
    return response;
  }
};

class TestLinkClusters : public client::TestCluster, public SyncHost {
 protected:
  TestLinkClusters() {
    there.serve(one, "one");
    ours.serve(two, "two");
    security->has_authorizer = true;
    config_.security = security;
    config_.offsets_retention_minutes = 4;
  }
  ~TestLinkClusters() override { local_.shut_down(); }

  client::Client& source() override { return kafka(); }
  client::Client& local() override { return local_; }
  const config::BrokerConfig& config() const override { return config_; }
  meta::ImagePtr image_for(const meta::Link&) const override { return here.image; }
  io::Task<client::Try<proto::SyncLinkReply>> submit(proto::SyncLinkRequest request) override {
    submitted.push_back(std::move(request));
    if (is_cut_off) co_return std::unexpected(client::Error{.what = "no controller answers"});
    proto::SyncLinkReply reply;
    reply.set_offset(controller_offset);
    co_return reply;
  }
  bool record(meta::Loss loss) override {
    losses.push_back(std::move(loss));
    return !is_cut_off;
  }

  void add_mirror(const std::string& name) {
    there.topics[name] = 1;
    here.add_topic(name, TestLinkImage::mirror(name));
  }

  ScriptedCluster there{.id = "source"};
  ScriptedCluster ours;
  TestLinkImage here;
  std::shared_ptr<config::SecurityConfig> security = std::make_shared<config::SecurityConfig>();
  std::vector<proto::SyncLinkRequest> submitted;
  std::vector<meta::Loss> losses;
  bool is_cut_off = false;
  std::int64_t controller_offset = -1;

 private:
  config::BrokerConfig config_;
  client::Client local_{executor, *net, base::Random(2), {.bootstrap = {{"two", 9092}}}};
};

}  // namespace broker
