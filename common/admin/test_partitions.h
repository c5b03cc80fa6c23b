// A fixture whose brokers answer ListOffsets and OffsetFetch for any partition and group.
#pragma once

#include "common/client/offsets.h"
#include "common/client/test_cluster.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"

namespace admin {

class TestPartitions : public client::TestCluster {
 protected:
  static constexpr std::int64_t kStart = 10;
  static constexpr std::int64_t kEnd = 50;

  TestPartitions() {
    for (client::TestBroker* broker : {&one, &two}) {
      broker->serve<wire::ListOffsetsRequest>([this](const auto& asked) { return offsets(asked); });
      broker->serve<wire::OffsetFetchRequest>([this](const auto& asked) { return commits(asked); });
    }
  }

  int refusal_count = 0;        // So many more ListOffsets requests are refused.
  std::int64_t committed = 20;  // Every group has committed this in partition t-0.
  std::vector<std::size_t> fetched_group_counts;  // It has an entry for each OffsetFetch.

 private:
  // The record at offset n has the time 100 n.
  static std::int64_t offset_at(std::int64_t timestamp) {
    if (timestamp < 0) return timestamp == client::kLatest ? kEnd : kStart;
    return timestamp / 100 < kEnd ? std::max(kStart, timestamp / 100) : -1;
  }

  wire::ListOffsetsResponse offsets(const wire::ListOffsetsRequest& request) {
    const Code code = refusal_count-- > 0 ? Code::kNotLeaderOrFollower : Code::kNone;
    wire::ListOffsetsResponse response;
    for (const auto& topic : request.topics) {
      response.topics.push_back({.name = topic.name});
      for (const auto& each : topic.partitions) {
        response.topics.back().partitions.push_back({.partition_index = each.partition_index,
                                                     .error_code = code,
                                                     .offset = offset_at(each.timestamp)});
      }
    }
    return response;
  }

  // It answers in the opposite order, and denies the group "denied".
  wire::OffsetFetchResponse commits(const wire::OffsetFetchRequest& request) {
    fetched_group_counts.push_back(request.groups.size());
    wire::OffsetFetchResponse response;
    for (auto group = request.groups.rbegin(); group != request.groups.rend(); ++group) {
      response.groups.push_back(
          {.group_id = group->group_id,
           .topics = {{.name = "t", .partitions = {{.committed_offset = committed}}}},
           .error_code =
               group->group_id == "denied" ? Code::kGroupAuthorizationFailed : Code::kNone});
    }
    return response;
  }
};

}  // namespace admin
