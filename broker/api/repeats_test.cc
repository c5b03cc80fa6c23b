#include "broker/api/repeats.h"

#include <gtest/gtest.h>

#include "common/wire/msg/consumer_group_describe_request.h"
#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/describe_groups_request.h"
#include "common/wire/msg/describe_producers_request.h"
#include "common/wire/msg/describe_share_group_offsets_request.h"
#include "common/wire/msg/describe_transactions_request.h"
#include "common/wire/msg/metadata_request.h"
#include "common/wire/msg/offset_fetch_request.h"

namespace broker::api {
namespace {

using Names = std::vector<std::string>;
using Indexes = std::vector<std::int32_t>;

// Goal: each id stays once, where it first stood.
TEST(Repeats, OfIdsAreDropped) {
  const Names asked = {"b", "b", "a", "b", "c", "a"};
  wire::DescribeGroupsRequest groups{.groups = asked};
  wire::ConsumerGroupDescribeRequest consumers{.group_ids = asked};
  wire::DescribeTransactionsRequest transactions{.transactional_ids = asked};
  fold_repeats(groups);
  fold_repeats(consumers);
  fold_repeats(transactions);
  EXPECT_EQ(groups.groups, (Names{"b", "a", "c"}));
  EXPECT_EQ(consumers.group_ids, groups.groups);
  EXPECT_EQ(transactions.transactional_ids, groups.groups);
}

// Goal: a share group's offsets are described once for each partition, however often it is named.
TEST(Repeats, OfSharePartitionsAreMerged) {
  wire::DescribeShareGroupOffsetsRequest request;
  for (const std::int32_t index : {1, 0, 1}) {
    auto& group = request.groups.emplace_back();
    group.group_id = "g";
    group.topics.emplace().push_back({.topic_name = "t", .partitions = {index, index}});
  }
  fold_repeats(request);
  ASSERT_EQ(request.groups.size(), 1U);
  ASSERT_EQ(request.groups[0].topics->size(), 1U);
  EXPECT_EQ(request.groups[0].topics->front().partitions, (std::vector<std::int32_t>{1, 0}));
}

// Goal: a topic id does not get past by coming with other names.
TEST(Repeats, OfATopicIdAreDroppedWhateverTheName) {
  wire::MetadataRequest request;
  request.topics.emplace();
  for (const char* name : {"a", "b", "a"}) {
    request.topics->push_back({.topic_id = {1, 1}, .name = name});
    request.topics->push_back({.name = name});
  }
  fold_repeats(request);
  EXPECT_EQ(request.topics->size(), 3u);
}

// Goal: nothing that a repeat asks for beyond the first is lost.
TEST(Repeats, AddTheirKeysToTheFirst) {
  wire::DescribeConfigsRequest request;
  request.resources = {{.resource_type = 2, .resource_name = "t", .configuration_keys = Names{"a"}},
                       {.resource_type = 4, .resource_name = "t", .configuration_keys = Names{"a"}},
                       {.resource_type = 2, .resource_name = "t", .configuration_keys = Names{"b"}},
                       {.resource_type = 4, .resource_name = "t", .configuration_keys = Names{}}};
  fold_repeats(request);
  ASSERT_EQ(request.resources.size(), 2u);
  EXPECT_EQ(request.resources[0].configuration_keys, (Names{"a", "b"}));
  EXPECT_EQ(request.resources[1].configuration_keys, std::nullopt);
}

// Goal: likewise for partitions, within a topic and across repeats of topics and groups.
TEST(Repeats, AddTheirPartitionsToTheFirst) {
  wire::DescribeProducersRequest producers;
  producers.topics = {{.name = "t", .partition_indexes = {1, 1}},
                      {.name = "t", .partition_indexes = {0, 1}}};
  fold_repeats(producers);
  ASSERT_EQ(producers.topics.size(), 1u);
  EXPECT_EQ(producers.topics[0].partition_indexes, (Indexes{1, 0}));

  wire::OffsetFetchRequest offsets;
  for (const std::int32_t index : {2, 3, 2}) {
    auto& some = offsets.groups.emplace_back();
    some.group_id = "g";
    some.topics.emplace().push_back({.name = "t", .partition_indexes = {index, index}});
    auto& all = offsets.groups.emplace_back();
    all.group_id = "g";
    all.topics.reset();
  }
  fold_repeats(offsets);
  ASSERT_EQ(offsets.groups.size(), 2u);
  ASSERT_EQ(offsets.groups[0].topics->size(), 1u);
  EXPECT_EQ(offsets.groups[0].topics->front().partition_indexes, (Indexes{2, 3}));
  EXPECT_FALSE(offsets.groups[1].topics.has_value());
}

}  // namespace
}  // namespace broker::api
