#include "broker/api/repeats.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/wire/msg/consumer_group_describe_request.h"
#include "common/wire/msg/delete_share_group_offsets_request.h"
#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/describe_groups_request.h"
#include "common/wire/msg/describe_producers_request.h"
#include "common/wire/msg/describe_share_group_offsets_request.h"
#include "common/wire/msg/describe_transactions_request.h"
#include "common/wire/msg/metadata_request.h"
#include "common/wire/msg/moldau_describe_tiers_request.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/share_group_describe_request.h"
#include "common/wire/msg/streams_group_describe_request.h"

namespace broker::api {
namespace {

// Keeps the first item of each key; `merge(first, repeat)` takes what a repeat adds to it.
template <class Item, class KeyOf, class Merge>
void fold_by(std::vector<Item>& items, KeyOf key_of, Merge merge) {
  if (items.size() < 2) return;
  std::map<std::invoke_result_t<KeyOf, const Item&>, std::size_t> places;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < items.size(); ++i) {
    const auto [place, is_first] = places.try_emplace(key_of(items[i]), kept);
    if (!is_first) {
      merge(items[place->second], items[i]);
    } else if (kept++ != i) {
      items[kept - 1] = std::move(items[i]);
    }
  }
  items.resize(kept);
}

template <class Item>
void fold_equal(std::vector<Item>& items) {
  fold_by(items, [](const Item& item) { return item; }, [](Item&, Item&) {});
}

template <class Item>
void move_behind(std::vector<Item>& first, std::vector<Item>& repeat) {
  std::ranges::move(repeat, std::back_inserter(first));
}

template <class Topic>
std::pair<base::Uuid, std::string> fold_key_of_topic(const Topic& topic) {
  if constexpr (requires { topic.topic_id; }) {
    return {topic.topic_id, topic.name};
  } else {
    return {base::Uuid{}, topic.name};
  }
}

template <class Topic>
void fold_partitions(std::vector<Topic>& topics) {
  fold_by(topics, fold_key_of_topic<Topic>, [](Topic& first, Topic& repeat) {
    move_behind(first.partition_indexes, repeat.partition_indexes);
  });
  for (Topic& topic : topics) fold_equal(topic.partition_indexes);
}

}  // namespace

void fold_repeats(wire::MetadataRequest& request) {
  if (!request.topics) return;
  // The name is ignored if the topic has an ID.
  const auto key_of = [](const auto& topic) {
    return std::pair(topic.topic_id, topic.topic_id.is_zero() ? topic.name.value_or("") : "");
  };
  fold_by(*request.topics, key_of, [](auto&, auto&) {});
}

void fold_repeats(wire::DescribeConfigsRequest& request) {
  const auto key_of = [](const auto& it) { return std::pair(it.resource_type, it.resource_name); };
  const auto wants_all = [](const auto& it) {
    return !it.configuration_keys || it.configuration_keys->empty();
  };
  fold_by(request.resources, key_of, [&](auto& first, auto& repeat) {
    if (wants_all(first) || wants_all(repeat)) return first.configuration_keys.reset();
    move_behind(*first.configuration_keys, *repeat.configuration_keys);
  });
}

void fold_repeats(wire::DescribeGroupsRequest& request) { fold_equal(request.groups); }

void fold_repeats(wire::StreamsGroupDescribeRequest& request) { fold_equal(request.group_ids); }

void fold_repeats(wire::ConsumerGroupDescribeRequest& request) { fold_equal(request.group_ids); }

// A group that is asked for all offsets and also for some gets both answers: only the second names
// partitions without an offset.
void fold_repeats(wire::OffsetFetchRequest& request) {
  if (request.topics) fold_partitions(*request.topics);
  const auto key_of = [](const auto& it) { return std::pair(it.group_id, it.topics.has_value()); };
  fold_by(request.groups, key_of, [](auto& first, auto& repeat) {
    if (first.topics) move_behind(*first.topics, *repeat.topics);
  });
  for (auto& each : request.groups) {
    if (each.topics) fold_partitions(*each.topics);
  }
}

void fold_repeats(wire::ShareGroupDescribeRequest& request) { fold_equal(request.group_ids); }

void fold_repeats(wire::DescribeShareGroupOffsetsRequest& request) {
  const auto key_of = [](const auto& it) { return std::pair(it.group_id, it.topics.has_value()); };
  fold_by(request.groups, key_of, [](auto& first, auto& repeat) {
    if (first.topics) move_behind(*first.topics, *repeat.topics);
  });
  for (auto& each : request.groups) {
    if (!each.topics) continue;
    fold_by(
        *each.topics, [](const auto& it) { return it.topic_name; },
        [](auto& first, auto& repeat) { move_behind(first.partitions, repeat.partitions); });
    for (auto& topic : *each.topics) fold_equal(topic.partitions);
  }
}

void fold_repeats(wire::DeleteShareGroupOffsetsRequest& request) {
  fold_by(request.topics, [](const auto& it) { return it.topic_name; }, [](auto&, auto&) {});
}

void fold_repeats(wire::DescribeProducersRequest& request) { fold_partitions(request.topics); }

void fold_repeats(wire::MoldauDescribeTiersRequest& request) { fold_partitions(request.topics); }

void fold_repeats(wire::DescribeTransactionsRequest& request) {
  fold_equal(request.transactional_ids);
}

}  // namespace broker::api
