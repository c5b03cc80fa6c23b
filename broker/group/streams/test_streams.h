// Drives Streams groups in tests, with members that behave like Kafka Streams' threads.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/group/consumer/test_consumers.h"

namespace broker::group::testing {

using StreamsAsk = wire::StreamsGroupHeartbeatRequest;
using StreamsSaid = wire::StreamsGroupHeartbeatResponse;

// One subtopology reads the topic "t". With a changelog topic, its tasks are stateful.
inline StreamsAsk::Topology simple_topology(const std::string& changelog = "") {
  StreamsAsk::Topology topology;
  topology.subtopologies.push_back({.subtopology_id = "0", .source_topics = {"t"}});
  if (!changelog.empty()) {
    topology.subtopologies[0].state_changelog_topics.push_back({.name = changelog});
  }
  return topology;
}

struct StreamThread {
  std::string id;
  std::string process = id;
  std::optional<std::string> instance = std::nullopt;
  StreamsAsk::Topology topology = simple_topology();
  std::int32_t epoch = 0;
  std::int32_t endpoints_epoch = -1;
  TaskAssignment tasks = {};

  // With epoch 0 the heartbeat joins.
  StreamsAsk heartbeat() const {
    StreamsAsk request{.group_id = "g",
                       .member_id = id,
                       .member_epoch = epoch,
                       .endpoint_information_epoch = endpoints_epoch,
                       .instance_id = instance,
                       .active_tasks = task_list<StreamsAsk::TaskIds>(tasks.active),
                       .standby_tasks = task_list<StreamsAsk::TaskIds>(tasks.standby),
                       .warmup_tasks = task_list<StreamsAsk::TaskIds>(tasks.warmup)};
    if (epoch != 0) return request;
    request.rebalance_timeout_ms = 30'000;
    request.topology = topology;
    request.process_id = process;
    return request;
  }
  void take(const StreamsSaid& said) {
    if (said.error_code != ErrorCode::kNone) return;
    epoch = said.member_epoch;
    endpoints_epoch = said.endpoint_information_epoch;
    if (!said.active_tasks) return;
    tasks = {task_set(*said.active_tasks), task_set(*said.standby_tasks),
             task_set(*said.warmup_tasks)};
  }
};

class StreamsBench : public Bench {
 public:
  explicit StreamsBench(Config config = {}) : Bench(std::move(config)) { topics->set("t", 4); }

  // The order that came with the response is left in `order`.
  StreamsSaid beat(const StreamsAsk& request) {
    auto said = ask<StreamsHeartbeatAnswer>(StreamsHeartbeat{request, topics, settings}, 1);
    order = std::move(said.order);
    return said.response;
  }
  StreamsSaid beat(StreamThread& thread, const StreamsAsk& request) {
    StreamsSaid said = beat(request);
    thread.take(said);
    return said;
  }
  StreamsSaid beat(StreamThread& thread) { return beat(thread, thread.heartbeat()); }
  StreamsSaid leave(StreamThread& thread, std::int32_t epoch = kLeaveEpoch) {
    thread.epoch = epoch;
    return beat(thread);
  }
  void settle(const std::vector<StreamThread*>& threads) {
    for (int round = 0; round < 6; ++round) {
      for (StreamThread* thread : threads) EXPECT_EQ(beat(*thread).error_code, ErrorCode::kNone);
    }
  }
  const StreamsGroup& streams() const { return *group_cast<StreamsGroup>(group("g")); }
  wire::StreamsGroupDescribeResponse::DescribedGroup describe() {
    return ask<DescribedStreamsGroup>(DescribeStreamsGroup{"g", topics}, 1).group;
  }

  std::shared_ptr<TestTopics> topics = std::make_shared<TestTopics>();
  StreamsSettings settings{.initial_rebalance_delay = {}};
  std::optional<CreateStreamsTopics> order;
};

using StatusCodes = std::vector<StreamsStatusCode>;
inline StatusCodes status_codes(const StreamsSaid& said) {
  StatusCodes codes;
  for (const auto& each : *said.status) codes.push_back(StreamsStatusCode{each.status_code});
  return codes;
}

}  // namespace broker::group::testing
