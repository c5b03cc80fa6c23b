// DescribeShareGroupOffsets 0-1 (KIP-932, KIP-1226). The start offsets come from the share
// coordinator, and the lag from the high watermarks of the partitions' leaders. The group's
// coordinator is asked only if the request names no topics.
#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/api/groups/group_ask.h"
#include "broker/api/handlers.h"
#include "broker/api/lookup.h"
#include "broker/coordination/share_state_client.h"
#include "broker/replication/broker_peers.h"
#include "common/meta/features.h"
#include "common/wire/msg/describe_share_group_offsets_request.h"
#include "common/wire/msg/describe_share_group_offsets_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;
using ShareOffsets = wire::DescribeShareGroupOffsetsResponse;
using ShareOffsetsOfGroup = ShareOffsets::DescribeShareGroupOffsetsResponseGroup;
using ShareOffsetsOfPartition = ShareOffsets::DescribeShareGroupOffsetsResponsePartition;

constexpr std::int16_t kShareLagSince = 1;
constexpr std::int64_t kLatestOffsetForLag = -1;
constexpr std::int32_t kLagTimeoutMs = 1'000;
// Each partition's call holds a copy of the group ID. A request that needs more gets
// INVALID_REQUEST.
constexpr std::size_t kShareSummaryBytesMax = 64 << 20;

void fail_share_offset(ShareOffsetsOfPartition& partition, const wire::Error& error) {
  partition.error_code = error.code;
  partition.error_message = std::string(error.text());
}

// Fills in one response. It lives on the connection's reactor, as long as any call is under way.
class ShareOffsetsQuery : public std::enable_shared_from_this<ShareOffsetsQuery> {
 public:
  ShareOffsetsQuery(const Context& context, Reply<ShareOffsets> reply)
      : node_(context.node),
        reactor_(context.reactor),
        wants_lag_(context.version >= kShareLagSince),
        all_(std::move(reply)) {}

  void run(const wire::DescribeShareGroupOffsetsRequest& request, const GroupCaller& caller) {
    const auto image = node_.image();
    all_.response.groups.resize(request.groups.size());
    for (std::size_t i = 0; i < request.groups.size(); ++i) {
      const auto& asked = request.groups[i];
      ShareOffsetsOfGroup& result = all_.response.groups[i];
      result.group_id = asked.group_id;
      if (!image->has_share_groups()) {
        result.error_code = ErrorCode::kUnsupportedVersion;
        result.error_message = meta::disabled_feature_message(base::kShareFeature);
      } else if (asked.topics) {
        for (const auto& topic : *asked.topics) {
          add_topic(result, image->topic(topic.topic_name), topic.partitions).topic_name =
              topic.topic_name;
        }
        summarize(result);
      } else {
        list_partitions(result, caller);
      }
    }
    all_.one_done();
  }

 private:
  // A partition whose lag waits for its leader.
  struct AwaitedLag {
    ShareOffsetsOfPartition* partition = nullptr;
    std::int32_t complete_count = 0;
  };
  using AwaitedLags = std::map<std::pair<std::string, std::int32_t>, AwaitedLag>;

  static ShareOffsets::DescribeShareGroupOffsetsResponseTopic& add_topic(
      ShareOffsetsOfGroup& result, const meta::Topic* topic,
      const std::vector<std::int32_t>& indexes) {
    auto& added = result.topics.emplace_back();
    if (topic != nullptr) added.topic_id = topic->id;
    for (const std::int32_t index : indexes) {
      added.partitions.push_back({.partition_index = index, .start_offset = -1});
    }
    return added;
  }

  void list_partitions(ShareOffsetsOfGroup& result, const GroupCaller& caller) {
    all_.wait_for_one();
    node_.groups->ask(result.group_id, caller, group::ListSharePartitions{result.group_id},
                      [self = shared_from_this(), &result](const GroupAnswer& answer) {
                        self->on_listed(result, answer);
                        self->all_.one_done();
                      });
  }

  void on_listed(ShareOffsetsOfGroup& result, const GroupAnswer& answer) {
    const auto* listed = answer ? &std::get<group::SharePartitionsListed>(*answer) : nullptr;
    result.error_code = listed != nullptr ? listed->error : answer.error();
    if (listed == nullptr || result.error_code != ErrorCode::kNone) {
      result.error_message = std::string(default_message(result.error_code));
      return;
    }
    std::map<base::Uuid, std::vector<std::int32_t>> by_topic;
    for (const auto& at : listed->partitions) by_topic[at.topic_id].push_back(at.partition);
    const auto image = node_.image();
    for (const auto& [topic_id, indexes] : by_topic) {
      const meta::Topic* topic = image->topic(topic_id);
      if (topic != nullptr) add_topic(result, topic, indexes).topic_name = topic->name;
    }
    summarize(result);
  }

  // As in Kafka, an unknown partition has no error and the start offset -1.
  void summarize(ShareOffsetsOfGroup& result) {
    const auto image = node_.image();
    std::vector<share_state::Request> requests;
    std::vector<std::pair<const std::string*, ShareOffsetsOfPartition*>> places;
    for (auto& topic : result.topics) {
      for (auto& partition : topic.partitions) {
        if (image->partition(topic.topic_name, partition.partition_index) == nullptr) continue;
        summary_bytes_ += sizeof(share_state::Request) + result.group_id.size();
        if (summary_bytes_ > kShareSummaryBytesMax) {
          result.topics.clear();
          result.error_code = ErrorCode::kInvalidRequest;
          result.error_message = "The request covers too many partitions. Ask for fewer at a time.";
          return;
        }
        requests.push_back({.operation = share_state::Operation::kSummarize,
                            .key = {result.group_id, topic.topic_id, partition.partition_index}});
        places.emplace_back(&topic.topic_name, &partition);
      }
    }
    if (requests.empty()) return;
    all_.wait_for_one();
    node_.share_state->call_all(
        reactor_.executor, std::move(requests),
        [self = shared_from_this(),
         places = std::move(places)](const std::vector<share_state::Result>& results) {
          std::map<base::BrokerId, AwaitedLags> by_leader;
          for (std::size_t i = 0; i < results.size(); ++i) {
            self->on_summary(*places[i].first, *places[i].second, results[i], by_leader);
          }
          for (auto& [leader, awaited] : by_leader) self->ask_leader(leader, std::move(awaited));
          self->all_.one_done();
        });
  }

  // Kafka hides a failed summary behind the start offset -1, which looks like an unread partition.
  void on_summary(const std::string& topic, ShareOffsetsOfPartition& partition,
                  const share_state::Result& summary,
                  std::map<base::BrokerId, AwaitedLags>& by_leader) const {
    if (summary.error.code != ErrorCode::kNone) return fail_share_offset(partition, summary.error);
    const share_state::State& state = summary.state;
    partition.leader_epoch = std::max(state.leader_epoch.value(), 0);  // Kafka shows 0 if unread.
    partition.moldau_is_followed = state.is_followed;
    if (!state.start) return;
    partition.start_offset = state.start->value();
    if (!wants_lag_ || state.complete_count < 0) return;
    const auto image = node_.image();
    const meta::Partition* known = image->partition(topic, partition.partition_index);
    if (known == nullptr || known->leader == meta::kNoBroker) {
      return fail_share_offset(partition, {.code = ErrorCode::kLeaderNotAvailable});
    }
    by_leader[known->leader][{topic, partition.partition_index}] = {
        .partition = &partition, .complete_count = state.complete_count};
  }

  void ask_leader(base::BrokerId leader, AwaitedLags awaited) {
    if (leader == node_.broker_id) {
      for (const auto& [at, lag] : awaited) read_own_lag(at.first, lag);
      return;
    }
    wire::ListOffsetsRequest request{.replica_id = node_.broker_id.value(),
                                     .timeout_ms = kLagTimeoutMs};
    for (const auto& [at, lag_] : awaited) {
      if (request.topics.empty() || request.topics.back().name != at.first) {
        request.topics.emplace_back().name = at.first;
      }
      request.topics.back().partitions.push_back(
          {.partition_index = at.second, .timestamp = kLatestOffsetForLag});
    }
    all_.wait_for_one();
    node_.peers->call<wire::ListOffsetsResponse>(
        reactor_, leader, std::move(request),
        [self = shared_from_this(), awaited = std::move(awaited)](
            wire::ListOffsetsResponse* response, const io::IoError&) mutable {
          if (response != nullptr) take_offsets(*response, awaited);
          for (const auto& [at_, lag] : awaited) {
            fail_share_offset(*lag.partition, {ErrorCode::kNetworkException,
                                               "The partition's leader did not report its end."});
          }
          self->all_.one_done();
        });
  }

  // Removes from `awaited` what the response answers.
  static void take_offsets(const wire::ListOffsetsResponse& response, AwaitedLags& awaited) {
    for (const auto& topic : response.topics) {
      for (const auto& each : topic.partitions) {
        const auto entry = awaited.extract({topic.name, each.partition_index});
        if (!entry.empty()) set_lag(entry.mapped(), each.error_code, each.offset);
      }
    }
  }

  void read_own_lag(const std::string& topic, const AwaitedLag& lag) const {
    const auto partition = node_.partitions->find(topic, lag.partition->partition_index);
    if (partition == nullptr) return set_lag(lag, ErrorCode::kNotLeaderOrFollower, 0);
    const auto bounds = partition->bounds();
    ErrorCode error = check_leader(bounds);
    // As in ListOffsets, a new leader's high watermark may still be below its predecessor's.
    if (error == ErrorCode::kNone && bounds.visible < bounds.epoch_start) {
      error = ErrorCode::kOffsetNotAvailable;
    }
    set_lag(lag, error, bounds.visible.value());
  }

  // After a reset, the start offset may lie beyond the end.
  static void set_lag(const AwaitedLag& lag, ErrorCode error, std::int64_t end) {
    if (error != ErrorCode::kNone) return fail_share_offset(*lag.partition, {.code = error});
    const std::int64_t from_start = std::max<std::int64_t>(end, 0) - lag.partition->start_offset;
    lag.partition->lag =
        std::max<std::int64_t>(from_start, lag.complete_count) - lag.complete_count;
  }

  Node& node_;
  Reactor& reactor_;
  const bool wants_lag_;
  std::size_t summary_bytes_ = 0;
  GroupGather<ShareOffsets> all_;
};

}  // namespace

void describe_share_group_offsets(Context& context,
                                  const wire::DescribeShareGroupOffsetsRequest& request,
                                  Reply<wire::DescribeShareGroupOffsetsResponse> reply) {
  std::make_shared<ShareOffsetsQuery>(context, std::move(reply))
      ->run(request, nameless_caller(context));
}

}  // namespace broker::api
