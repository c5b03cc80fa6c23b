// The peak memory of requests against the factors in broker/limits.h, for every served API.
// MOLDAU_COST_SEED chooses other versions and field values, and MOLDAU_COST_ROUNDS tries more
// seeds.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/api/table.h"
#include "broker/fetch/fetch_session.h"
#include "broker/limits.h"
#include "broker/test_node.h"
#include "broker/test_request_shapes.h"
#include "common/wire/msg/alter_partition_reassignments_request.h"
#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/describe_configs_response.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/join_group_request.h"
#include "common/wire/msg/join_group_response.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "common/wire/msg/offset_commit_request.h"
#include "common/wire/msg/offset_commit_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "common/wire/msg/sync_group_request.h"
#include "common/wire/msg/sync_group_response.h"
#include "common/wire/test_heap.h"

namespace broker::test {
namespace {

using wire::ErrorCode;

constexpr std::size_t kWideEntries = 400;
constexpr std::int32_t kPartitions = 40;
// For describing once all that this node has, and for what it does meanwhile.
constexpr std::size_t kStateBytes = 512 << 10;
// Topics and groups have these names.
const std::string kShortName = "a";
const std::string kLongestName(249, 'n');

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::stoull(text);
}

std::map<std::string, wire::OracleMessage> read_schemas() {
  std::map<std::string, wire::OracleMessage> messages;
  for (const auto& file : std::filesystem::directory_iterator("../common/wire/schema/api")) {
    messages.merge(wire::read_oracle_file(file.path().string()));
  }
  return messages;
}

std::vector<Shape> shapes_of(const wire::OracleMessage& message, int version) {
  const std::string too_long(30'000, 'x');
  std::vector<Shape> shapes = {{.outer_name = too_long}};
  for (const wire::OracleField* array : arrays_of(message, message.fields, version)) {
    shapes.push_back({array, kWideEntries, too_long, "", true});
    shapes.push_back({array, kWideEntries, kLongestName, kShortName, false});
    shapes.push_back({array, kWideEntries, kLongestName, "", true});
    shapes.push_back({array, kWideEntries, kShortName, "", true});
  }
  return shapes;
}

// These two answer with all configs of topics and groups that need not exist.
std::size_t config_bytes(const api::ApiEntry& api, const Shape& shape) {
  const bool has_configs = api.name == "CreateTopics" || api.name == "DescribeConfigs";
  const bool names_many = shape.wide != nullptr && shape.are_distinct &&
                          (shape.wide->name == "Topics" || shape.wide->name == "Resources");
  return has_configs && names_many ? shape.entry_count * limits::kCostPerConfigSet : 0;
}

// Has the batch 40 times for one partition.
wire::ProduceRequest repeated(const std::string& topic, const base::Bytes& batch) {
  wire::ProduceRequest request{.acks = 1};
  request.topic_data.emplace_back().name = topic;
  request.topic_data[0].partition_data.resize(40, {.records = wire::Records::of(batch)});
  return request;
}

class RequestCost : public NodeTest {
 protected:
  RequestCost() {
    start({{"auto.create.topics.enable", {"false"}}});
    create_topics();
    for (const std::int8_t kind : {std::int8_t{0}, std::int8_t{1}}) {
      call<wire::FindCoordinatorResponse>(
          wire::FindCoordinatorRequest{.key = "a", .key_type = kind}, 2);
    }
    world.run_for(std::chrono::seconds(1));
    commit_offsets(kShortName);
    commit_offsets(kLongestName);
    join_group();
  }

  void restart_with_authorizer(bool allows_everyone) {
    start({{"auto.create.topics.enable", {"false"}},
           {"authorizer.class.name", {"moldau"}},
           {"allow.everyone.if.no.acl.found", {allows_everyone ? "true" : "false"}}});
    world.run_for(std::chrono::seconds(1));
  }

  void check_every_api() {
    const auto schemas = read_schemas();
    const std::uint64_t first = from_environment("MOLDAU_COST_SEED", 1);
    for (std::uint64_t seed = first; seed < first + from_environment("MOLDAU_COST_ROUNDS", 1);
         ++seed) {
      std::vector<api::ApiEntry> apis(api::served_apis().begin(), api::served_apis().end());
      for (std::int16_t key = 20'000; api::find_api(key) != nullptr; ++key)
        apis.push_back(*api::find_api(key));
      // The others need the topics and groups.
      std::ranges::sort(apis, {}, [](const auto& api) {
        return std::pair(api.name.contains("Delete"), api.key);
      });
      for (const api::ApiEntry& api : apis) {
        check_api(api, schemas.at(std::string(api.name) + "Request"),
                  base::Random(seed).split(api.name));
      }
    }
  }

 private:
  void check_api(const api::ApiEntry& api, const wire::OracleMessage& message,
                 base::Random random) {
    const auto drawn =
        static_cast<std::int16_t>(random.between(api.version_min, api.version_max + 1));
    for (const std::int16_t version : std::set{api.version_min, drawn, api.version_max}) {
      for (const Shape& shape : shapes_of(message, version)) {
        SCOPED_TRACE(testing::Message() << api.name << " v" << version << ", many "
                                        << (shape.wide == nullptr ? "nothing" : shape.wide->name)
                                        << ", names of " << shape.outer_name.size() << " bytes");
        ShapedRequest request(message, api.key, version, shape, topic_ids_,
                              base::Random(random.next()));
        check_request(request, config_bytes(api, shape));
      }
    }
  }

  void check_request(ShapedRequest& request, std::size_t extra_bytes) {
    base::Bytes frame = request.take_frame();
    const std::size_t allowed = limits::kCostPerRequestByte * frame.size() +
                                limits::kCostPerRequestEntry * request.entry_count() + kStateBytes +
                                extra_bytes;
    const Client client = connect();
    const std::size_t peak = wire::heap::peak_of([&] {
      client->write(std::move(frame));
      EXPECT_TRUE(is_answered(client));
    });
    EXPECT_LE(peak, allowed);
    client->close(false);
  }

  void create_topics() {
    for (const std::string& name : {kShortName, kLongestName}) {
      create_topic(name, kPartitions);
      topic_ids_[name] = node.broker()->node().image()->topic(name)->id;
    }
  }

  void commit_offsets(const std::string& group) {
    wire::OffsetCommitRequest request{.group_id = group};
    auto& topic = request.topics.emplace_back();
    topic.name = kShortName;
    for (std::int32_t i = 0; i < kPartitions; ++i) {
      topic.partitions.push_back(
          {.partition_index = i, .committed_metadata = std::string(1'000, 'm')});
    }
    const auto response = call<wire::OffsetCommitResponse>(request, 8);
    EXPECT_EQ(response.topics.at(0).partitions.at(0).error_code, ErrorCode::kNone);
  }

  void join_group() {
    wire::JoinGroupRequest join{.group_id = kShortName,
                                .session_timeout_ms = 1'800'000,
                                .rebalance_timeout_ms = 1'000,
                                .protocol_type = "test"};
    join.protocols.push_back({.name = "p", .metadata = base::Bytes(20'000)});
    const auto joined = call<wire::JoinGroupResponse>(join, 3);
    const wire::SyncGroupRequest sync{.group_id = kShortName,
                                      .generation_id = joined.generation_id,
                                      .member_id = joined.member_id};
    EXPECT_EQ(call<wire::SyncGroupResponse>(sync, 2).error_code, ErrorCode::kNone);
  }

  std::map<std::string, base::Uuid> topic_ids_;
};

// Goal: no request costs a product of two sizes that its client chooses. Method: for three versions
// of each API and each of its arrays, requests in the shapes above go to a node that has topics,
// offsets and a group. Each must be answered within the bound.
TEST_F(RequestCost, IsProportionalOnAnUnsecuredCluster) { check_every_api(); }

// Goal: the same where the guards check every name and allow it.
TEST_F(RequestCost, IsProportionalWithPermissions) {
  restart_with_authorizer(true);
  check_every_api();
}

// Goal: the same where the guards deny everything.
TEST_F(RequestCost, IsProportionalWithoutPermissions) {
  restart_with_authorizer(false);
  check_every_api();
}

// Goal: the defaults are described for a bounded number of groups, and the rest is told why not.
TEST_F(RequestCost, OfDescribingManyGroupsIsBounded) {
  wire::DescribeConfigsRequest request;
  for (std::size_t i = 0; i <= limits::kDescribedDefaultGroupsMax; ++i) {
    request.resources.push_back({.resource_type = 32, .resource_name = std::to_string(i)});
  }
  const auto results = call<wire::DescribeConfigsResponse>(request, 4).results;
  ASSERT_EQ(results.size(), request.resources.size());
  EXPECT_FALSE(results[results.size() - 2].configs.empty());
  EXPECT_EQ(results.back().error_code, ErrorCode::kInvalidRequest);
  EXPECT_TRUE(results.back().configs.empty());
}

// Goal: a filter means the same after it was reduced to known words.
TEST_F(RequestCost, OfAGroupFilterIsReducedWithoutChangingIt) {
  const auto count = [&](std::vector<std::string> states) {
    return call<wire::ListGroupsResponse>(
               wire::ListGroupsRequest{.states_filter = std::move(states)}, 5)
        .groups.size();
  };
  EXPECT_EQ(count({}), 2u);
  EXPECT_EQ(count({"unknown", "STABLE", "stable"}), 1u);
  EXPECT_EQ(count({"unknown"}), 0u);
}

// Goal: searches beyond those that run at a time are answered too.
TEST_F(RequestCost, OfManySearchesIsSpreadOverTime) {
  record::BatchBuilder builder;
  builder.add(7, std::nullopt, std::nullopt);
  call<wire::ProduceResponse>(repeated(kShortName, builder.build()), 9);
  wire::ListOffsetsRequest request{.replica_id = -1};
  request.topics.emplace_back().name = kShortName;
  request.topics[0].partitions.resize(3 * limits::kOffsetSearchesMax, {.timestamp = 5});
  const auto response = call<wire::ListOffsetsResponse>(request, 7);
  const auto& answers = response.topics.at(0).partitions;
  EXPECT_TRUE(std::ranges::all_of(answers, [](const auto& each) { return each.timestamp == 7; }));
  EXPECT_EQ(answers.size(), 3 * limits::kOffsetSearchesMax);
}

using ProduceCost = NodeTest;

// Goal: batches that grow when the topic converts them stop at socket.request.max.bytes.
TEST_F(ProduceCost, OfConvertedBatchesIsBounded) {
  start({{"socket.request.max.bytes", {"1000000"}}, {"compression.type", {"uncompressed"}}});
  create_topic("t", 1);
  record::BatchBuilder builder({.codec = record::Codec::kGzip});
  builder.add(1, std::nullopt, base::Bytes(100'000));
  const auto response = call<wire::ProduceResponse>(repeated("t", builder.build()), 9);
  const auto& answers = response.responses.at(0).partition_responses;
  EXPECT_EQ(answers.at(9).error_code, ErrorCode::kNone);
  EXPECT_EQ(answers.at(10).error_code, ErrorCode::kMessageTooLarge);
}

// Goal: a response names a bounded number of invalid records, but every batch gets its error.
// Method: records without keys for a compacted topic.
TEST_F(ProduceCost, OfInvalidRecordsIsBounded) {
  start({{"log.cleanup.policy", {"compact"}}});
  create_topic("t", 1);
  record::BatchBuilder builder({.codec = record::Codec::kGzip});
  for (int i = 0; i < 100; ++i) builder.add(1, std::nullopt, std::nullopt);
  const auto response = call<wire::ProduceResponse>(repeated("t", builder.build()), 9);
  std::size_t named = 0;
  for (const auto& answer : response.responses.at(0).partition_responses) {
    EXPECT_EQ(answer.error_code, ErrorCode::kInvalidRecord);
    named += answer.record_errors.size();
  }
  EXPECT_EQ(named, limits::kRecordErrorsPerRequestMax);
}

// Goal: the limit on entries leaves room for a reassignment of 100,000 topics with five replicas.
TEST(RequestEntries, SufficeForALargeReassignment) {
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.resize(100'000,
                        {.name = "t", .partitions = {{.replicas = std::vector{1, 2, 3, 4, 5}}}});
  const base::Bytes frame = sim::framed(request, 0, 1);
  wire::Reader in(base::BytesView(frame).subspan(wire::kFrameSizeBytes));
  wire::RequestHeader header;
  ASSERT_EQ(wire::decode_request_header(in, header), wire::HeaderResult::kOk);
  EXPECT_TRUE(request.decode(in, 0)) << in.error();
}

// Goal: no fetch session is built when there is no room for it. Method: the peak is compared with
// that of a request that asks for none.
TEST(FetchSessionCost, IsNothingWithoutRoom) {
  FetchSessions sessions(10, base::Random(1), 10'000);
  wire::FetchRequest request;
  auto& partitions = request.topics.emplace_back().partitions;
  for (std::int32_t i = 0; i < 1'000; ++i) partitions.push_back({.partition = i});
  const auto peak_with_epoch = [&](std::int32_t epoch) {
    request.session_epoch = epoch;
    return wire::heap::peak_of(
        [&] { EXPECT_EQ(sessions.begin(request, 12, {}).session, nullptr); });
  };
  EXPECT_LE(peak_with_epoch(0), peak_with_epoch(-1) + 1'000);
}

// Goal: a request with too many entries is refused before they are allocated.
TEST_F(RequestCost, OfTooManyEntriesIsNothing) {
  wire::FindCoordinatorRequest request;
  request.coordinator_keys.resize(wire::kRequestEntriesMax + 1);
  base::Bytes frame = sim::framed(request, 4, 1);
  const Client client = connect();
  const std::size_t peak = wire::heap::peak_of([&] {
    client->write(std::move(frame));
    EXPECT_FALSE(is_answered(client));
  });
  EXPECT_TRUE(client->is_closed);
  EXPECT_LE(peak, kStateBytes);
}

}  // namespace
}  // namespace broker::test
