// Share partitions (broker/share) through their APIs, in a whole simulated node.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/coordination/share_state_client.h"
#include "broker/share/share_partitions.h"
#include "broker/test_node.h"
#include "common/record/batch_view.h"
#include "common/record/builder.h"
#include "common/wire/msg/create_acls_request.h"
#include "common/wire/msg/create_acls_response.h"
#include "common/wire/msg/delete_groups_request.h"
#include "common/wire/msg/delete_groups_response.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "common/wire/msg/moldau_share_acknowledge_request.h"
#include "common/wire/msg/moldau_share_acknowledge_response.h"
#include "common/wire/msg/moldau_share_describe_request.h"
#include "common/wire/msg/moldau_share_describe_response.h"
#include "common/wire/msg/moldau_share_receive_request.h"
#include "common/wire/msg/moldau_share_receive_response.h"
#include "common/wire/msg/moldau_share_subscribe_request.h"
#include "common/wire/msg/moldau_share_subscribe_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "common/wire/msg/share_fetch_request.h"
#include "common/wire/msg/share_fetch_response.h"
#include "common/wire/msg/update_features_request.h"
#include "common/wire/msg/update_features_response.h"

namespace broker::test {
namespace {

using namespace std::chrono_literals;
using wire::ErrorCode;

class ShareApi : public NodeTest {
 protected:
  enum : std::int8_t { kAccept = 1, kRelease = 2, kReject = 3, kUnsent = 5 };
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

  share_state::Result ask_coordinator(share_state::Request request) {
    Node& broker = node.broker()->node();
    std::optional<share_state::Result> result;
    request.key = {"g", topic, 0};
    broker.share_state->call(broker.reactors[0]->executor, std::move(request),
                             [&](share_state::Result got) { result = std::move(got); });
    EXPECT_TRUE(world.run_until([&] { return result.has_value(); }, 60s));
    EXPECT_EQ(result->error.code, ErrorCode::kNone) << result->error.message;
    return *result;
  }
  void reset_to(std::optional<base::Offset> start) {
    ask_coordinator({.operation = share_state::Operation::kInitialize,
                     .state = {.state_epoch = ++state_epoch, .start = start}});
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
    const base::Bytes batch = builder.build();
    wire::ProduceRequest request{.acks = -1, .timeout_ms = 10'000};
    request.topic_data.push_back({.name = "t"});
    request.topic_data[0].partition_data.push_back({.records = wire::Records::of(batch)});
    const auto response = call<wire::ProduceResponse>(request, 9);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, ErrorCode::kNone);
  }

  Client connect_reader() {
    const Client client = connect();
    client->keeps_records = true;
    return client;
  }

  // Gives "0-4x1" for offsets 0 to 4 in their first delivery, or the name of the error. The batches
  // must be whole, and reach from the first acquired record to the last.
  template <class Response>
  std::string records_at(const Client& client, std::int16_t version) {
    if (!is_answered(client, 120s)) return "no response";
    base::Bytes frame;
    for (const auto& piece : std::exchange(client->received, {})) {
      frame.insert(frame.end(), piece.begin(), piece.end());
    }
    wire::Reader in(base::BytesView(frame).subspan(wire::kFrameSizeBytes));
    wire::decode_response_header(in, Response::kApiKey, version);
    Response response;
    EXPECT_TRUE(response.decode(in, version)) << in.error();
    if (response.error_code != ErrorCode::kNone) return std::string(name(response.error_code));
    if (response.responses.empty()) return "";
    const auto& data = response.responses.at(0).partitions.at(0);
    if (data.error_code != ErrorCode::kNone) return std::string(name(data.error_code));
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
                        std::int8_t type) {
    wire::MoldauShareAcknowledgeRequest request{.group_id = "g", .holder_id = {1, holder}};
    request.topics.push_back({topic, {{0, {{first, last, {type}}}}}});
    return call<wire::MoldauShareAcknowledgeResponse>(request, 0)
        .responses.at(0)
        .partitions.at(0)
        .error_code;
  }
  wire::MoldauShareDescribeResponse::PartitionData describe() {
    const wire::MoldauShareDescribeRequest request{.group_id = "g", .topics = {{topic, {0}}}};
    return call<wire::MoldauShareDescribeResponse>(request, 0).responses.at(0).partitions.at(0);
  }

  base::Uuid topic;
  std::int32_t state_epoch = 0;
  Member ann{"ann"};
  Member bob{"bob"};
};

// Goal: members share a partition, and a waiting one gets the records of one that disconnects.
TEST_F(ShareApi, HandsOverRecordsWhenAConnectionEnds) {
  for (int i = 0; i < 40; ++i) produce(1);
  EXPECT_EQ(fetch(ann), "0-39x1");
  EXPECT_EQ(fetch(ann, {{0, 9, {kAccept}}}), "");
  EXPECT_EQ(describe().ranges.at(0).member_id, "ann");
  begin_fetch(bob, {.max_wait_ms = 20'000, .max_records = 500});
  ann.client->close(false);
  EXPECT_EQ(end_fetch(bob), "10-39x2");
  bob.epoch = -1;
  EXPECT_EQ(fetch(bob, {{10, 19, {kAccept}}}), "");
  EXPECT_EQ(receive(1), "20-39x3");
}

// Goal: waiting members get new records in turn, and MinBytes holds a response back.
TEST_F(ShareApi, WakesWaitingFetchesInOrder) {
  begin_fetch(ann, {.max_wait_ms = 50'000, .max_records = 500});
  begin_fetch(bob, {.max_wait_ms = 50'000, .min_bytes = 1000, .max_records = 500});
  produce(3);
  EXPECT_EQ(end_fetch(ann), "0-2x1");
  produce(3);
  EXPECT_FALSE(is_answered(bob.client, 1s));
  produce(7);
  EXPECT_TRUE(is_answered(bob.client, 1s));
  EXPECT_EQ(end_fetch(bob), "3-12x1");
}

// Goal: counts, acknowledgements and delays outlive the process, and locks do not.
TEST_F(ShareApi, ContinuesAfterACrash) {
  configure("moldau.share.redelivery.delay.ms", "50000");
  produce(4);
  EXPECT_EQ(receive(1), "0-3x1");
  EXPECT_EQ(acknowledge(1, 1, 1, kAccept), ErrorCode::kNone);
  EXPECT_EQ(acknowledge(1, 2, 2, kRelease), ErrorCode::kNone);
  restart();
  EXPECT_EQ(acknowledge(1, 0, 0, kAccept), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(receive(2), "0-0x2 3-3x2");
  EXPECT_EQ(describe().delayed_count, 1);
  EXPECT_EQ(receive(3, 500, 60'000), "2-2x2");
}

// Goal: a lock without a session outlasts its connection, and ends by time.
TEST_F(ShareApi, KeepsLocksWithoutASession) {
  const Client waiting = begin_receive(1, 0, 50'000);
  EXPECT_FALSE(is_answered(waiting, 5s));
  produce(3);
  EXPECT_TRUE(is_answered(waiting, 1s));
  EXPECT_EQ(receive(1, 2), "0-1x1");
  EXPECT_EQ(acknowledge(2, 0, 0, kAccept), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(acknowledge(1, 0, 0, kAccept), ErrorCode::kNone);
  EXPECT_EQ(describe().ranges.at(0).member_id, std::nullopt);
  world.run_for(30s);
  EXPECT_EQ(receive(2), "1-1x2 2-2x1");
}

// Goal: a reset reaches a leader that has nothing to write, also while a caller waits, and a
// deletion ends the deliveries.
TEST_F(ShareApi, NoticesResetOffsets) {
  produce(3);
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(receive(1, 2 + i), i == 0 ? "0-1x1" : "0-2x1");
    reset_to(base::Offset(0));
  }
  EXPECT_EQ(fetch(ann), "0-2x1");
  const Client waiting = begin_receive(2, 500, 20'000);
  world.run_for(1s);
  reset_to(base::Offset(1));
  EXPECT_EQ(records_at<wire::MoldauShareReceiveResponse>(waiting, 0), "1-2x1");
  ask_coordinator({.operation = share_state::Operation::kDelete});
  EXPECT_EQ(receive(3), "UNKNOWN_TOPIC_OR_PARTITION");
  EXPECT_EQ(fetch(bob), "UNKNOWN_SERVER_ERROR");
}

// Goal: the first fetch, and not a description, chooses the start offset and stores it.
TEST_F(ShareApi, StartsByTheResetPolicy) {
  produce(2, 7'200'000);
  produce(2);
  for (const auto& [policy, start] :
       {std::pair("latest", 4), std::pair("earliest", 0), std::pair("by_duration:PT1H", 2)}) {
    reset_to(std::nullopt);
    configure("share.auto.offset.reset", policy);
    EXPECT_EQ(describe().start_offset, -1);
    receive(1);
    EXPECT_EQ(ask_coordinator({}).state.start, base::Offset(start)) << policy;
  }
}

// Goal: deleted records do not stall the window, and an idle share partition leaves memory.
TEST_F(ShareApi, FollowsTheLogStartOffset) {
  produce(10);
  EXPECT_EQ(receive(1, 2), "0-1x1");
  wire::DeleteRecordsRequest request;
  request.topics.push_back({.name = "t", .partitions = {{.offset = 7}}});
  call<wire::DeleteRecordsResponse>(request, 2);
  EXPECT_EQ(receive(2), "7-9x1");
  world.run_for(40s);
  EXPECT_EQ(ask_coordinator({}).state.start, base::Offset(7));
  EXPECT_EQ(node.broker()->node().shares->gauges().size(), 1u);
  world.run_for(40s);
  EXPECT_TRUE(node.broker()->node().shares->gauges().empty());
}

// Goal: records that took the offsets of lost ones are delivered. Method: the stored state says
// that an earlier leader got further than its epoch reaches in the log.
TEST_F(ShareApi, DeliversWhatReplacedLostRecords) {
  produce(3);
  EXPECT_EQ(receive(1), "0-2x1");
  ask_coordinator(
      {.operation = share_state::Operation::kWrite, .state = {.start = base::Offset(6)}});
  restart();
  produce(5);
  EXPECT_EQ(receive(2), "3-7x1");
  EXPECT_EQ(ask_coordinator({}).state.start, base::Offset(3));
}

// Goal: the window is also cut after an earlier attempt has stored the new leader's epoch, or if
// the log's epochs are not those of its leaders, as in a mirror.
TEST_F(ShareApi, CutsByTheEpochOfTheLastRecord) {
  const auto leader_epoch = [&] {
    return node.broker()->node().partitions->find("t", 0)->bounds().leader_epoch;
  };
  produce(3);
  EXPECT_EQ(receive(1), "0-2x1");
  EXPECT_EQ(ask_coordinator({}).state.last_record_epoch, leader_epoch());
  ask_coordinator({.operation = share_state::Operation::kWrite,
                   .state = {.start = base::Offset(6), .last_record_epoch = leader_epoch()}});
  restart();
  produce(5);
  ask_coordinator(
      {.operation = share_state::Operation::kRead, .state = {.leader_epoch = leader_epoch()}});
  restart();
  EXPECT_EQ(receive(2), "3-7x1");
}

// Goal: a new leader does not take offsets beyond the end of the log for a cut.
TEST_F(ShareApi, WaitsForOffsetsBeyondTheEnd) {
  produce(3);
  reset_to(base::Offset(6));
  EXPECT_EQ(receive(1, 500, 1000), "");
  restart();
  EXPECT_EQ(receive(1), "");
  produce(5);
  EXPECT_EQ(receive(1), "6-7x1");
}

// Goal: a rejected record waits, with the cause visible, until its dead letter is written.
TEST_F(ShareApi, ArchivesOnlyWithADeadLetter) {
  configure("errors.deadletterqueue.topic.name", "dlq.t");
  produce(2);
  receive(1);
  EXPECT_EQ(acknowledge(1, 0, 1, kReject), ErrorCode::kNone);
  world.run_for(100s);
  EXPECT_EQ(describe().archiving_count, 2);
  EXPECT_TRUE(describe().dead_letter_error.value_or("").contains("dlq.t"));
  EXPECT_EQ(node.broker()->node().shares->gauges().at(0).blocked, 2);
  set_share_version(1);
  create_topic("dlq.t", 1);
  configure("errors.deadletterqueue.group.enable", "true", "dlq.t");
  configure("errors.deadletterqueue.topic.name", "dlq.other", "g", ErrorCode::kInvalidConfig);
  configure("errors.deadletterqueue.copy.record.enable", "true");
  world.run_for(10s);
  EXPECT_EQ(describe().archiving_count, 2);
  EXPECT_TRUE(describe().dead_letter_error.value_or("").contains("share.version 2"));
  set_share_version(2);
  world.run_for(10s);
  EXPECT_EQ(describe().start_offset, 2);
  EXPECT_EQ(node.broker()->node().partitions->find("dlq.t", 0)->bounds().visible.value(), 2);
}

// Goal: a topic's permission is checked in every request, also if only the session names the topic,
// and so is the group's. Method: everybody may do everything until a resource gets an ACL.
TEST_F(ShareApi, ChecksPermissions) {
  start({{"authorizer.class.name", {"moldau"}}, {"allow.everyone.if.no.acl.found", {"true"}}});
  const auto allow_only_describe = [&](std::int8_t resource_type, const std::string& name) {
    const wire::CreateAclsRequest request{{{resource_type, name, 3, "User:*", "*", 8, 3}}};
    EXPECT_EQ(call<wire::CreateAclsResponse>(request, 3).results.at(0).error_code,
              ErrorCode::kNone);
  };
  produce(2);
  EXPECT_EQ(receive(1, 1), "0-0x1");
  EXPECT_EQ(fetch(ann), "1-1x1");
  allow_only_describe(2, "t");
  const wire::ShareFetchRequest without_topics{
      .group_id = "g", .member_id = "ann", .share_session_epoch = ann.epoch++, .max_records = 1};
  ann.client->write(sim::framed(without_topics, 2, 1));
  EXPECT_EQ(end_fetch(ann), "TOPIC_AUTHORIZATION_FAILED");
  EXPECT_EQ(receive(2), "TOPIC_AUTHORIZATION_FAILED");
  EXPECT_EQ(acknowledge(1, 0, 0, kAccept), ErrorCode::kTopicAuthorizationFailed);
  allow_only_describe(3, "g");
  EXPECT_EQ(fetch(ann), "GROUP_AUTHORIZATION_FAILED");
  EXPECT_EQ(receive(2), "GROUP_AUTHORIZATION_FAILED");
  EXPECT_EQ(describe().acquired_count, 2);
}

// Goal: an outage of the share coordinator delivers nothing and uses up no delivery. Method: its
// disk is full for a while.
TEST_F(ShareApi, KeepsCountsWhileWritesFail) {
  produce(2);
  EXPECT_EQ(receive(1, 1), "0-0x1");
  node.disk.faults.capacity_bytes = 0;
  for (int i = 0; i < 6; ++i) EXPECT_EQ(receive(2), "COORDINATOR_NOT_AVAILABLE");
  EXPECT_EQ(fetch(ann), "");
  node.disk.faults.capacity_bytes.reset();
  world.run_for(40s);
  EXPECT_EQ(receive(3, 500, 60'000), "0-0x2 1-1x1");
}

// Goal: a group that is deleted while the feature is off leaves no state to a later one.
TEST_F(ShareApi, DeletesStateWhileTheFeatureIsOff) {
  const wire::MoldauShareSubscribeRequest subscribe{.group_id = "g", .topic_name = "t"};
  call<wire::FindCoordinatorResponse>(wire::FindCoordinatorRequest{.key = "g"}, 1);
  world.run_for(5s);
  EXPECT_EQ(call<wire::MoldauShareSubscribeResponse>(subscribe, 0).error_code, ErrorCode::kNone);
  set_share_version(0);
  const wire::DeleteGroupsRequest request{.groups_names = {"g"}};
  EXPECT_EQ(call<wire::DeleteGroupsResponse>(request, 2).results.at(0).error_code,
            ErrorCode::kNone);
  set_share_version(2);
  EXPECT_EQ(ask_coordinator({}).state.start, std::nullopt);
}

// Goal: a delivery that never left is not counted after the share partition has left memory.
TEST_F(ShareApi, ForgetsUnsentDeliveriesWhenIdle) {
  produce(2);
  EXPECT_EQ(receive(1), "0-1x1");
  EXPECT_EQ(acknowledge(1, 0, 0, kUnsent), ErrorCode::kNone);
  world.run_for(70s);
  EXPECT_TRUE(node.broker()->node().shares->gauges().empty());
  EXPECT_EQ(receive(2), "0-0x1 1-1x2");
}

}  // namespace
}  // namespace broker::test
