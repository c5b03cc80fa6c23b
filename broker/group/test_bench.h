// Drives one shard of the group coordinator in tests.
#pragma once

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordination/core/test_bench.h"
#include "broker/group/group_coordinator.h"

namespace broker::group::testing {

using wire::ErrorCode;
using namespace std::chrono_literals;

class Bench : public CoordinatorBench<GroupCoordinator, Output> {
 public:
  explicit Bench(Config config = {}) : config_(config) { restart(); }

  // A new shard that knows only what is committed.
  void restart() {
    shard.emplace(config_, base::Random(seed_++));
    load();
  }

  // Sends; the answer is in answers[token] at once or later.
  template <class Request>
  Token send(const Request& request, std::int16_t version) {
    return submit(Call{.version = version, .client_id = client_id, .client_host = "/127.0.0.1"},
                  request);
  }
  // Sends what is answered at once.
  template <class Answer, class Request>
  Answer ask(const Request& request, std::int16_t version) {
    const Token token = send(request, version);
    EXPECT_TRUE(answered(token));
    return answers.contains(token) ? answer<Answer>(token) : Answer{};
  }

  const Group* group(const std::string& id) const { return shard->groups().find(id); }
  const ClassicGroup* classic_group(const std::string& id) const {
    return group_cast<ClassicGroup>(group(id));
  }
  const ConsumerGroup* consumer_group(const std::string& id) const {
    return group_cast<ConsumerGroup>(group(id));
  }

  std::string client_id = "client";

 private:
  Config config_;
  std::uint64_t seed_ = 1;
};

inline base::Bytes bytes(std::string_view text) {
  const auto view = base::as_bytes(text);
  return {view.begin(), view.end()};
}
inline std::string text(const base::Bytes& bytes) { return std::string(base::as_text(bytes)); }

inline wire::JoinGroupRequest join(const std::string& group, const std::string& member_id = "") {
  return {.group_id = group,
          .session_timeout_ms = 10'000,
          .rebalance_timeout_ms = 60'000,
          .member_id = member_id,
          .protocol_type = "consumer",
          .protocols = {{.name = "range", .metadata = bytes("r")}}};
}
inline wire::SyncGroupRequest sync(
    const wire::JoinGroupResponse& joined, const std::string& group,
    std::vector<wire::SyncGroupRequest::SyncGroupRequestAssignment> assignments = {}) {
  return {.group_id = group,
          .generation_id = joined.generation_id,
          .member_id = joined.member_id,
          .protocol_type = joined.protocol_type,
          .protocol_name = joined.protocol_name,
          .assignments = std::move(assignments)};
}
inline wire::HeartbeatRequest heartbeat(const wire::JoinGroupResponse& joined,
                                        const std::string& group) {
  return {.group_id = group, .generation_id = joined.generation_id, .member_id = joined.member_id};
}
inline CommitOffsets commit_one(const std::string& group, std::int64_t offset,
                                std::int32_t generation = -1, const std::string& member_id = "") {
  CommitOffsets request{.group_id = group, .generation = generation, .member_id = member_id};
  request.partitions.push_back({.at = {"t", 0}, .offset = offset});
  return request;
}

}  // namespace broker::group::testing
