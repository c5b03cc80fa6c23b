// Broker 1 leads both partitions, and sends a client with a rack to broker 2 for partition 1.
#include "gateway/records/fetch.h"

#include <string>
#include <vector>

#include "common/client/record_calls.h"
#include "common/client/test_cluster.h"

namespace gateway {
namespace {

class FetchNearby : public client::TestCluster {
 protected:
  FetchNearby() {
    options.rack = [] { return "b"; };
    one.serve<wire::FetchRequest>([this](const auto& request) { return answer(1, request); });
    two.serve<wire::FetchRequest>([this](const auto& request) { return answer(2, request); });
  }

  // The records are one byte, which names the broker.
  wire::FetchResponse answer(std::int32_t broker, const wire::FetchRequest& request) const {
    if (broker == 2 && is_throttled) return {.throttle_time_ms = 60'000};
    wire::FetchResponse response{.responses = {{.topic = "t"}}};
    for (const auto& asked : request.topics.at(0).partitions) {
      auto& data = response.responses[0].partitions.emplace_back();
      data.partition_index = asked.partition;
      if (broker == 1 && asked.partition == 1 && !request.rack_id.empty()) {
        data.preferred_read_replica = 2;
      } else if (broker == 1 || !is_behind) {
        data.records = wire::Records::of(base::as_bytes(std::string_view(broker == 1 ? "1" : "2")));
      }
    }
    return response;
  }

  // Returns a character for each partition: its source, "-" without records, or "!" for an error.
  std::string read(const std::vector<std::int32_t>& partitions, std::int32_t size_max = 100) {
    const auto info = std::make_shared<const client::TopicInfo>(topic().value());
    std::vector<FetchAsk> asks;
    asks.reserve(partitions.size());
    for (const std::int32_t each : partitions) asks.push_back({.topic = info, .partition = each});
    std::string sources;
    for (const Fetched& each : run(fetch_nearby(kafka(), 1, asks, {.size_max = size_max}))) {
      if (each.batches.empty()) {
        sources += each.error ? '!' : '-';
      } else {
        sources += static_cast<char>(each.batches.front());
      }
    }
    return sources;
  }

  bool is_behind = false;
  bool is_throttled = false;
};

// Goal: the size limits all replicas together, but the first partition always gets records.
TEST_F(FetchNearby, AsksEachPartitionsReplica) {
  EXPECT_EQ(read({1, 0}, 1), "21");
  EXPECT_EQ(read({0, 1}), "12");
  EXPECT_EQ(read({0, 1}, 1), "1-");
  EXPECT_EQ(read({1, 0}, 1), "2-");
}

// Goal: the caller never sees that a follower lacks the records.
TEST_F(FetchNearby, AsksTheLeaderIfTheFollowerIsBehind) {
  is_behind = true;
  EXPECT_EQ(read({0, 1}), "11");
}

// Goal: the caller never sees the failure of a follower.
TEST_F(FetchNearby, AsksTheLeaderIfTheFollowerFails) {
  EXPECT_EQ(read({1}), "2");
  two.fault = Fault::kClose;
  EXPECT_EQ(read({1}), "1");
}

// Goal: a follower's quota holds, and shows in the first result only if that has no records.
TEST_F(FetchNearby, ReportsThrottling) {
  is_throttled = true;
  EXPECT_EQ(read({0, 1}), "1-");
  EXPECT_EQ(read({1, 0}), "!!");
}

}  // namespace
}  // namespace gateway
