// OffsetFetch 1-10. Up to version 7 one group; later several, and from 10 topics by id. Null topics
// mean all that have an offset.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/api/groups/group_ask.h"
#include "broker/api/handlers.h"
#include "broker/link/links.h"
#include "broker/link/promotion_lookup.h"
#include "broker/membership/loss_reports.h"
#include "broker/replication/epoch_check.h"
#include "common/meta/topic_name.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;
using RequestGroup = wire::OffsetFetchRequest::OffsetFetchRequestGroup;
using ResponseGroup = wire::OffsetFetchResponse::OffsetFetchResponseGroup;
using ResponseTopic = wire::OffsetFetchResponse::OffsetFetchResponseTopics;
using ResponsePartition = wire::OffsetFetchResponse::OffsetFetchResponsePartitions;

constexpr std::int16_t kTopLevelErrorSince = 2;
constexpr std::int16_t kBatchSince = 8;
constexpr std::int16_t kTopicIdSince = 10;

ResponsePartition nothing(std::int32_t partition, ErrorCode error) {
  return {.partition_index = partition,
          .committed_offset = -1,
          .committed_leader_epoch = -1,
          .metadata = "",
          .error_code = error};
}

// The newer form of an older request.
RequestGroup only_group(const wire::OffsetFetchRequest& request) {
  RequestGroup group{.group_id = request.group_id};
  group.topics.reset();
  if (!request.topics) return group;
  group.topics.emplace();
  for (const auto& topic : *request.topics) {
    group.topics->push_back({.name = topic.name, .partition_indexes = topic.partition_indexes});
  }
  return group;
}

// The older form of the response.
wire::OffsetFetchResponse flattened(const wire::OffsetFetchResponse& batch) {
  wire::OffsetFetchResponse out;
  const ResponseGroup& only = batch.groups.front();
  out.error_code = only.error_code;
  for (const ResponseTopic& topic : only.topics) {
    auto& to = out.topics.emplace_back();
    to.name = topic.name;
    for (const ResponsePartition& partition : topic.partitions) {
      to.partitions.push_back({.partition_index = partition.partition_index,
                               .committed_offset = partition.committed_offset,
                               .committed_leader_epoch = partition.committed_leader_epoch,
                               .metadata = partition.metadata,
                               .error_code = partition.error_code});
    }
  }
  return out;
}

// One group's part of the request on its way.
struct Asked {
  RequestGroup request;
  std::int16_t version = 0;
  meta::ImagePtr image;
  bool require_stable = false;
  // A link reads the offsets as they are stored, with their marks, in order to replace them.
  bool wants_followed = false;

  bool by_id() const { return version >= kTopicIdSince; }
  const meta::Topic* find(const wire::OffsetFetchRequest::OffsetFetchRequestTopics& topic) const {
    return by_id() ? image->topic(topic.topic_id) : image->topic(topic.name);
  }
  // By name an offset may be read though its topic is gone or not known here yet. But a name that
  // no topic can have is not copied for each of its partitions.
  bool may_have_offsets(const wire::OffsetFetchRequest::OffsetFetchRequestTopics& topic) const {
    return by_id() ? find(topic) != nullptr : !meta::why_bad_topic_name(topic.name);
  }
};

group::FetchOffsets to_fetch(const Asked& asked) {
  group::FetchOffsets fetch{.group_id = asked.request.group_id,
                            .all = !asked.request.topics.has_value(),
                            .require_stable = asked.require_stable,
                            .partitions = {},
                            .member_id = asked.request.member_id,
                            .member_epoch = asked.request.member_epoch};
  if (fetch.all) return fetch;
  for (const auto& topic : *asked.request.topics) {
    const meta::Topic* known = asked.find(topic);
    if (!asked.may_have_offsets(topic)) continue;
    for (const std::int32_t partition : topic.partition_indexes) {
      fetch.partitions.push_back({.at = {known != nullptr ? known->name : topic.name, partition},
                                  .topic_id = known != nullptr ? known->id : base::Uuid{}});
    }
  }
  return fetch;
}

bool is_rewound(const group::FetchedOffset& offset) {
  return offset.is_followed && offset.metadata == kRewoundOffsetMetadata;
}

bool is_provisional(const group::FetchedOffset& offset) {
  return offset.is_followed && offset.metadata == kProvisionalOffsetMetadata;
}

bool rises_with_log_start(const meta::Image& image, const group::FetchedOffset& offset) {
  const auto& [topic, index] = offset.at;
  if (image.partition(topic, index) == nullptr || !image.topic(topic)->mirror) return false;
  return is_rewound(offset) || is_provisional(offset) ||
         may_be_held(image, {topic, index}, offset.leader_epoch);
}

ResponsePartition found(const Asked& asked, const group::FetchedOffset& offset) {
  return {.partition_index = offset.at.partition,
          .committed_offset = offset.offset,
          .committed_leader_epoch = offset.is_followed && !asked.wants_followed
                                        ? std::max(offset.leader_epoch, -1)
                                        : offset.leader_epoch,
          .metadata = (is_rewound(offset) || is_provisional(offset)) && !asked.wants_followed
                          ? ""
                          : offset.metadata,
          .error_code = offset.error,
          .moldau_is_followed = asked.wants_followed && offset.is_followed};
}

// The answers come in the order of to_fetch().
void put_asked(const Asked& asked, const group::FetchedOffsets& fetched, ResponseGroup& to) {
  std::size_t next = 0;
  for (const auto& topic : *asked.request.topics) {
    const bool was_asked = asked.may_have_offsets(topic);
    const ErrorCode otherwise = asked.by_id() ? ErrorCode::kUnknownTopicId : ErrorCode::kNone;
    auto& out = to.topics.emplace_back();
    out.name = topic.name;
    out.topic_id = topic.topic_id;
    for (const std::int32_t partition : topic.partition_indexes) {
      out.partitions.push_back(was_asked ? found(asked, fetched.partitions[next++])
                                         : nothing(partition, otherwise));
    }
  }
}

// They come sorted by topic. What was committed for a topic that had the name before is left out.
void put_all(const Asked& asked, const group::FetchedOffsets& fetched, ResponseGroup& to) {
  const std::string* last = nullptr;
  for (const group::FetchedOffset& offset : fetched.partitions) {
    const meta::Topic* known = asked.image->topic(offset.at.topic);
    if (known == nullptr && asked.by_id()) continue;
    if (known != nullptr && !offset.topic_id.is_zero() && known->id != offset.topic_id) continue;
    if (last == nullptr || *last != offset.at.topic) {
      auto& out = to.topics.emplace_back();
      out.name = offset.at.topic;
      if (known != nullptr) out.topic_id = known->id;
      last = &offset.at.topic;
    }
    to.topics.back().partitions.push_back(found(asked, offset));
  }
}

void put_error(const Asked& asked, ErrorCode error, ResponseGroup& to) {
  to.error_code = error;
  if (asked.version >= kTopLevelErrorSince || !asked.request.topics) return;
  for (const auto& topic : *asked.request.topics) {
    auto& out = to.topics.emplace_back();
    out.name = topic.name;
    for (const std::int32_t partition : topic.partition_indexes) {
      out.partitions.push_back(nothing(partition, error));
    }
  }
}

void put(const Asked& asked, const GroupAnswer& answer, ResponseGroup& to) {
  const ErrorCode error = answer ? std::get<group::FetchedOffsets>(*answer).error : answer.error();
  if (error != ErrorCode::kNone) return put_error(asked, error, to);
  const auto& fetched = std::get<group::FetchedOffsets>(*answer);
  if (asked.request.topics) {
    put_asked(asked, fetched, to);
  } else {
    put_all(asked, fetched, to);
  }
}

// With an offset below the log's start, auto.offset.reset could skip the records that are left. The
// consumer no longer notices the deleted ones, so they are reported when it asks for its
// partitions.
void raise_to_log_start(Node& node, const Asked& asked, std::int64_t start,
                        group::FetchedOffset& held) {
  const meta::ImagePtr image = node.image();
  if (held.offset >= start || !rises_with_log_start(*image, held)) return;
  // A group that had lost its place before the copy began behaves as it did at the source.
  const meta::Mirror& mirror = *image->topic(held.at.topic)->mirror;
  const auto index = static_cast<std::size_t>(held.at.partition);
  if (held.leader_epoch != kHeldOffsetEpoch && !is_provisional(held) && mirror.created_ms > 0 &&
      index < mirror.first_offsets.size() && held.offset < mirror.first_offsets[index])
    return;
  held.offset = start;
  held.leader_epoch = -1;
  if (!asked.request.topics) return;
  node.loss_reports->record(
      {.kind = meta::LossKind::kApplication,
       .application = asked.request.group_id,
       .message =
           "The records of " + held.at.topic +
           " at an offset that a link has copied for this group are deleted, so their results may "
           "be missing. The group goes on at the first record that is left. Check its output, and "
           "produce the missing input again. If nobody uses the group, delete it."});
}

// An offset whose limit is unknown is refused with an error at which consumers ask again. Tools
// that list all offsets without requiring stable ones get the stored one.
void limit_to_promotions(Node& node, const Asked& asked,
                         const std::set<client::TopicPartition>& looked_up,
                         const PromotionOffsets& limits, group::FetchedOffsets& fetched) {
  for (group::FetchedOffset& each : fetched.partitions) {
    const client::TopicPartition partition{each.at.topic, each.at.partition};
    if (!each.is_followed || !looked_up.contains(partition)) continue;
    if (const auto limit = limits.find(partition); limit != limits.end()) {
      each.offset = std::min(each.offset, limit->second.promotion);
      if (asked.require_stable || asked.request.topics)
        raise_to_log_start(node, asked, limit->second.log_start, each);
    } else if (asked.require_stable) {
      each = {.at = each.at, .topic_id = each.topic_id, .error = ErrorCode::kUnstableOffsetCommit};
    } else if (asked.request.topics) {
      fetched.error = ErrorCode::kCoordinatorLoadInProgress;
    }
  }
}

bool is_missing(const group::FetchedOffset& offset) {
  return offset.offset < 0 && offset.error == ErrorCode::kNone;
}

std::vector<FirstOffsetQuery> first_offset_queries(const Asked& asked, const GroupAnswer& answer) {
  std::vector<FirstOffsetQuery> queries;
  if (!answer || asked.wants_followed || !asked.request.topics) return queries;
  for (const auto& [name, link] : *asked.image->links()) {
    FirstOffsetQuery query{.image = asked.image, .link = name, .group = asked.request.group_id};
    for (const auto& each : std::get<group::FetchedOffsets>(*answer).partitions) {
      if (is_missing(each)) query.add({each.at.topic, each.at.partition});
    }
    if (!query.is_empty()) queries.push_back(std::move(query));
  }
  return queries;
}

// Consumers ask again after either error.
void refuse_for_now(const Asked& asked, group::FetchedOffsets& fetched, const auto& is_refused) {
  for (group::FetchedOffset& each : fetched.partitions) {
    if (!is_refused(each)) continue;
    each = {.at = each.at, .topic_id = each.topic_id, .error = ErrorCode::kUnstableOffsetCommit};
    if (!asked.require_stable) fetched.error = ErrorCode::kCoordinatorLoadInProgress;
  }
}

void refuse_provisional(const meta::Image& latest, const Asked& asked, GroupAnswer& answer) {
  if (!answer || asked.wants_followed || !asked.request.topics) return;
  refuse_for_now(asked, std::get<group::FetchedOffsets>(*answer), [&](const auto& each) {
    return is_provisional(each) &&
           (replaces_provisional_offset(*asked.image, asked.request.group_id, each.at.topic) ||
            replaces_provisional_offset(latest, asked.request.group_id, each.at.topic));
  });
}

struct Pending : std::enable_shared_from_this<Pending> {
  Pending(Context& context, Reply<wire::OffsetFetchResponse> to)
      : node(context.node), reactor(context.reactor), reply(std::move(to)) {}

  void check_missing(std::size_t place, Asked asked, GroupAnswer answer,
                     std::vector<FirstOffsetQuery> queries) {
    if (queries.empty()) return on_answer(place, std::move(asked), std::move(answer));
    FirstOffsetQuery query = std::move(queries.back());
    queries.pop_back();
    auto next = [self = shared_from_this(), place, asked = std::move(asked),
                 answer = std::move(answer), rest = std::move(queries)](bool is_expected) mutable {
      if (is_expected) {
        refuse_for_now(asked, std::get<group::FetchedOffsets>(*answer), is_missing);
        rest.clear();
      }
      self->check_missing(place, std::move(asked), std::move(answer), std::move(rest));
    };
    node.links->look_up_first_offset(std::move(query), reactor.executor, std::move(next));
  }

  void on_answer(std::size_t place, Asked asked, GroupAnswer answer) {
    const auto is_followed = [](const group::FetchedOffset& each) { return each.is_followed; };
    if (answer && !asked.wants_followed &&
        std::ranges::any_of(std::get<group::FetchedOffsets>(*answer).partitions, is_followed)) {
      followed.try_emplace(place, std::move(asked), std::move(answer));
    } else {
      put(asked, answer, response.groups[place]);
    }
    one_done();
  }

  void one_done() {
    if (--missing > 0) return;
    if (followed.empty()) return send();
    const auto image = node.image();
    std::set<client::TopicPartition> needed;
    for (const auto& [place, group] : followed) {
      for (const auto& each : std::get<group::FetchedOffsets>(*group.second).partitions) {
        const client::TopicPartition at{each.at.topic, each.at.partition};
        if (each.is_followed &&
            (needs_promotion_offset(*image, at) || rises_with_log_start(*image, each)))
          needed.insert(at);
      }
    }
    node.promotions->run(reactor, *image, needed,
                         [self = shared_from_this(), needed](auto& limits) {
                           for (auto& [place, group] : self->followed) {
                             auto& [asked, answer] = group;
                             limit_to_promotions(self->node, asked, needed, limits,
                                                 std::get<group::FetchedOffsets>(*answer));
                             put(asked, answer, self->response.groups[place]);
                           }
                           self->send();
                         });
  }

  void send() { reply(reply.version() >= kBatchSince ? response : flattened(response)); }

  Node& node;
  Reactor& reactor;
  Reply<wire::OffsetFetchResponse> reply;
  wire::OffsetFetchResponse response;
  std::size_t missing = 1;
  // These groups have offsets that a link has committed. Each has its place in the response.
  std::map<std::size_t, std::pair<Asked, GroupAnswer>> followed;
};

// These groups have the same coordinator partition. Each has its place in the response.
struct AskedTogether {
  std::shared_ptr<Partition> partition;
  std::map<std::size_t, Asked> groups;
};

// A client that does not require stable offsets gets them also if nobody can confirm the
// coordinator.
void ask_confirmed(Node& node, const GroupCaller& caller, AskedTogether together,
                   EpochCheck::Result result, const std::shared_ptr<Pending>& all) {
  for (auto& [i, asked] : together.groups) {
    const bool is_refused = result == EpochCheck::Result::kReplaced ||
                            (result == EpochCheck::Result::kUnknown && asked.require_stable);
    group::FetchOffsets fetch = to_fetch(asked);
    auto done = [all, i, is_refused, kept = std::move(asked)](GroupAnswer answer) mutable {
      if (answer && is_refused) answer = std::unexpected(ErrorCode::kNotCoordinator);
      refuse_provisional(*all->node.image(), kept, answer);
      auto queries = first_offset_queries(kept, answer);
      all->check_missing(i, std::move(kept), std::move(answer), std::move(queries));
    };
    const std::string group_id = fetch.group_id;
    node.groups->ask(group_id, caller, std::move(fetch), std::move(done));
  }
}

}  // namespace

void offset_fetch(Context& context, const wire::OffsetFetchRequest& request,
                  Reply<wire::OffsetFetchResponse> reply) {
  const std::vector<RequestGroup> groups =
      context.version >= kBatchSince ? request.groups : std::vector{only_group(request)};
  auto all = std::make_shared<Pending>(context, std::move(reply));
  all->response.groups.resize(groups.size());
  const auto image = context.node.image();
  std::map<std::int32_t, AskedTogether> by_partition;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    all->response.groups[i].group_id = groups[i].group_id;
    Asked asked{.request = groups[i],
                .version = context.version,
                .image = image,
                .require_stable = request.require_stable,
                .wants_followed = request.moldau_wants_followed};
    ++all->missing;
    const auto partition = context.node.groups->partition_of(groups[i].group_id);
    AskedTogether& together = by_partition[partition ? partition->index() : -1];
    together.partition = partition;
    together.groups.emplace(i, std::move(asked));
  }
  for (auto& [index, together] : by_partition) {
    const auto partition = together.partition;
    auto ask = [&node = context.node, caller = nameless_caller(context), all,
                kept = std::move(together)](EpochCheck::Result result) mutable {
      ask_confirmed(node, caller, std::move(kept), result, all);
    };
    if (partition == nullptr) {
      ask(EpochCheck::Result::kReplaced);
    } else {
      context.node.epoch_check->run(context.reactor, *partition, std::move(ask));
    }
  }
  all->one_done();
}

}  // namespace broker::api
