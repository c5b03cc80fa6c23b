// A whole simulated node with the share partition of group "g" and topic "t", and its clients.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/coordination/share_state_client.h"
#include "broker/test_node.h"
#include "common/record/batch_view.h"
#include "common/record/builder.h"
#include "common/wire/msg/create_acls_request.h"
#include "common/wire/msg/create_acls_response.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "common/wire/msg/moldau_share_acknowledge_request.h"
#include "common/wire/msg/moldau_share_acknowledge_response.h"
#include "common/wire/msg/moldau_share_describe_request.h"
#include "common/wire/msg/moldau_share_describe_response.h"
#include "common/wire/msg/moldau_share_receive_request.h"
#include "common/wire/msg/moldau_share_receive_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "common/wire/msg/share_fetch_request.h"
#include "common/wire/msg/share_fetch_response.h"
#include "common/wire/msg/update_features_request.h"
#include "common/wire/msg/update_features_response.h"

namespace broker::test {

using namespace std::chrono_literals;
using wire::ErrorCode;

class ShareApi : public NodeTest {
 protected:
  enum : std::int8_t {
    kAccept = 1,
    kRelease = 2,
    kReject = 3,
    kRenew = 4,
    kUnsent = 5,
    kReleaseWithDelay = 6
  };
  struct Member {
    std::string id;
    Client client;
    std::int32_t epoch = 0;
  };

  ShareApi() {
    restart();
    create_topic("t", 1);
    topic = node.broker()->node().image()->topic("t")->id;
    reset_to(base::Offset(0));
  }

  void restart() { start({{"share.coordinator.state.topic.num.partitions", {"1"}}}); }

  share_state::Result ask_coordinator(share_state::Request request, std::int32_t partition = 0) {
    Node& broker = node.broker()->node();
    std::optional<share_state::Result> result;
    request.key = {"g", topic, partition};
    broker.share_state->call(broker.reactors[0]->executor, std::move(request),
                             [&](share_state::Result got) { result = std::move(got); });
    EXPECT_TRUE(world.run_until([&] { return result.has_value(); }, 60s));
    EXPECT_EQ(result->error.code, ErrorCode::kNone) << result->error.message;
    return *result;
  }
  void reset_to(std::optional<base::Offset> start, std::int32_t partition = 0) {
    ask_coordinator({.operation = share_state::Operation::kInitialize,
                     .state = {.state_epoch = ++state_epoch, .start = start}},
                    partition);
  }

  void configure(const std::string& key, const std::string& value, const std::string& name = "g",
                 ErrorCode expected = ErrorCode::kNone) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources.push_back({.resource_type = static_cast<std::int8_t>(name == "g" ? 32 : 2),
                                 .resource_name = name,
                                 .configs = {{.name = key, .value = value}}});
    EXPECT_EQ(call<wire::IncrementalAlterConfigsResponse>(request, 1).responses.at(0).error_code,
              expected);
  }

  void set_share_version(std::int16_t level) {
    const bool falls = level < node.broker()->node().image()->feature("share.version");
    wire::UpdateFeaturesRequest request;
    request.feature_updates.push_back({.feature = "share.version",
                                       .max_version_level = level,
                                       .upgrade_type = static_cast<std::int8_t>(falls ? 2 : 1)});
    EXPECT_EQ(call<wire::UpdateFeaturesResponse>(request, 1).error_code, ErrorCode::kNone);
    world.run_for(2s);
  }

  void produce(int count, base::WallMs age_ms = 0) {
    const base::WallMs timestamp = node.broker()->node().clock.wall_ms() - age_ms;
    record::BatchBuilder builder;
    for (int i = 0; i < count; ++i) builder.add(timestamp, std::nullopt, base::Bytes(100));
    produce(builder.build());
  }
  void produce(const base::Bytes& batch, const std::string& name = "t",
               std::int32_t partition = 0) {
    wire::ProduceRequest request{.acks = -1, .timeout_ms = 10'000};
    request.topic_data.push_back({.name = name});
    request.topic_data[0].partition_data.push_back(
        {.index = partition, .records = wire::Records::of(batch)});
    const auto response = call<wire::ProduceResponse>(request, 9);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, ErrorCode::kNone);
  }

  Client connect_reader() {
    const Client client = connect();
    client->keeps_records = true;
    return client;
  }

  // The response's records refer to `frame`.
  template <class Response>
  Response response_at(const Client& client, std::int16_t version, base::Bytes& frame) {
    for (const auto& piece : std::exchange(client->received, {})) {
      frame.insert(frame.end(), piece.begin(), piece.end());
    }
    Response response;
    if (frame.empty()) return response;
    wire::Reader in(base::BytesView(frame).subspan(wire::kFrameSizeBytes));
    wire::decode_response_header(in, Response::kApiKey, version);
    EXPECT_TRUE(response.decode(in, version)) << in.error();
    return response;
  }

  // Gives "0-4x1" for offsets 0 to 4 in their first delivery, or the name of the error. The batches
  // must be whole, and reach from the first acquired record to the last.
  template <class Response>
  std::string records_at(const Client& client, std::int16_t version) {
    if (!is_answered(client, 120s)) return "no response";
    base::Bytes frame;
    const auto response = response_at<Response>(client, version, frame);
    if (response.error_code != ErrorCode::kNone) return std::string(name(response.error_code));
    if (response.responses.empty()) return "";
    const auto& data = response.responses.at(0).partitions.at(0);
    if (data.error_code != ErrorCode::kNone) return std::string(name(data.error_code));
    received_size = data.records.size();
    std::string text;
    for (const auto& [first, last, count] : data.acquired_records) {
      text += (text.empty() ? "" : " ") + std::to_string(first) + "-" + std::to_string(last) + "x" +
              std::to_string(count);
    }
    std::vector<record::BatchView> batches;
    record::BatchReader reader(data.records.bytes);
    while (const auto batch = reader.next()) batches.push_back(*batch);
    EXPECT_FALSE(reader.error());
    EXPECT_EQ(batches.empty(), text.empty());
    if (batches.empty() || text.empty()) return text;
    const base::Offset first(data.acquired_records.front().first_offset);
    const base::Offset last(data.acquired_records.back().last_offset);
    EXPECT_TRUE(batches.front().base_offset() <= first && first <= batches.front().last_offset());
    EXPECT_TRUE(batches.back().base_offset() <= last && last <= batches.back().last_offset());
    return text;
  }

  void begin_fetch(Member& member, wire::ShareFetchRequest request,
                   std::vector<wire::ShareFetchRequest::AcknowledgementBatch> acknowledged = {}) {
    if (member.client == nullptr) member.client = connect_reader();
    request.group_id = "g";
    request.member_id = member.id;
    request.share_session_epoch = member.epoch++;
    request.topics.push_back({topic, {{.acknowledgement_batches = std::move(acknowledged)}}});
    member.client->write(sim::framed(request, 2, 1));
    world.run_for(100ms);
  }
  std::string end_fetch(const Member& member) {
    return records_at<wire::ShareFetchResponse>(member.client, 2);
  }
  std::string fetch(Member& member,
                    std::vector<wire::ShareFetchRequest::AcknowledgementBatch> acknowledged = {}) {
    begin_fetch(member, {.max_records = 500}, std::move(acknowledged));
    return end_fetch(member);
  }

  Client begin_receive(std::uint64_t holder, std::int32_t count, std::int32_t wait_ms) {
    const Client client = connect_reader();
    client->write(sim::framed(wire::MoldauShareReceiveRequest{.group_id = "g",
                                                              .holder_id = {1, holder},
                                                              .max_wait_ms = wait_ms,
                                                              .max_records = count,
                                                              .topics = {{topic, {0}}}},
                              0, 1));
    return client;
  }
  std::string receive(std::uint64_t holder, std::int32_t count = 500, std::int32_t wait_ms = 0) {
    const Client client = begin_receive(holder, count, wait_ms);
    std::string records = records_at<wire::MoldauShareReceiveResponse>(client, 0);
    client->close(false);
    return records;
  }
  ErrorCode acknowledge(std::uint64_t holder, std::int64_t first, std::int64_t last,
                        std::int8_t type, wire::MoldauShareAcknowledgeRequest request = {}) {
    request.group_id = "g";
    request.holder_id = {1, holder};
    request.topics.push_back({topic, {{0, {{first, last, {type}}}}}});
    const auto response = call<wire::MoldauShareAcknowledgeResponse>(request, 0);
    if (response.error_code != ErrorCode::kNone) return response.error_code;
    return response.responses.at(0).partitions.at(0).error_code;
  }
  wire::MoldauShareDescribeResponse::PartitionData describe() {
    const wire::MoldauShareDescribeRequest request{.group_id = "g", .topics = {{topic, {0}}}};
    return call<wire::MoldauShareDescribeResponse>(request, 0).responses.at(0).partitions.at(0);
  }

  base::Uuid topic;
  std::uint64_t received_size = 0;  // The last response had so many bytes of batches.
  std::int32_t state_epoch = 0;
  Member ann{"ann"};
  Member bob{"bob"};
};

}  // namespace broker::test
