// OffsetFetch 1-10. Up to version 7 one group; later several, and from 10 topics by id. Null topics
// mean all that have an offset.
#include <algorithm>
#include <charconv>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "broker/api/groups/copied_offsets.h"
#include "broker/api/groups/group_ask.h"
#include "broker/api/handlers.h"
#include "broker/link/core/repeated_records.h"
#include "broker/link/links.h"
#include "broker/link/promotion_lookup.h"
#include "broker/link/repeat_lookup.h"
#include "broker/membership/loss_reports.h"
#include "broker/replication/epoch_check.h"
#include "common/base/level.h"
#include "common/base/min_in_sync.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;
using Asked = AskedOffsets;
using RequestGroup = wire::OffsetFetchRequest::OffsetFetchRequestGroup;
using ResponseGroup = wire::OffsetFetchResponse::OffsetFetchResponseGroup;
using ResponseTopic = wire::OffsetFetchResponse::OffsetFetchResponseTopics;
using ResponsePartition = wire::OffsetFetchResponse::OffsetFetchResponsePartitions;

constexpr std::int16_t kTopLevelErrorSince = 2;
constexpr std::int16_t kBatchSince = 8;
// Many clients that do not require stable offsets give up after a few errors. Their request waits
// for a link instead, but only briefly, because their heartbeats wait behind it.
constexpr std::chrono::seconds kFirstOffsetHold{3};
constexpr std::chrono::seconds kOffsetFetchHoldMax{5};
constexpr std::chrono::milliseconds kOffsetFetchRetryPause{100};

// A link's software version is the highest feature version that its broker supports.
bool is_link_with_marks(const ConnectionUse& use) {
  const std::string& version = use.software_version;
  int level = 0;
  std::from_chars(version.data(), version.data() + version.size(), level);
  return use.software_name == "moldau-link" && level >= base::kLossLevel;
}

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

group::FetchOffsets to_fetch(const Asked& asked) {
  group::FetchOffsets fetch{.group_id = asked.request.group_id,
                            .all = !asked.request.topics.has_value(),
                            .require_stable = asked.require_stable,
                            .partitions = {},
                            .member_id = asked.request.member_id,
                            .member_epoch = asked.request.member_epoch,
                            .is_from_link = asked.wants_followed};
  if (fetch.all && !asked.wants_repeats) fetch.reader = asked.reader;
  if (fetch.all) return fetch;
  for (const auto& topic : *asked.request.topics) {
    const meta::Topic* known = asked.find(topic);
    if (!asked.may_have_offsets(topic)) continue;
    if (known != nullptr && may_have_repeats(*asked.image, *known)) fetch.reader = asked.reader;
    for (const std::int32_t partition : topic.partition_indexes) {
      fetch.partitions.push_back({.at = {known != nullptr ? known->name : topic.name, partition},
                                  .topic_id = known != nullptr ? known->id : base::Uuid{}});
    }
  }
  return fetch;
}

ResponsePartition found(const Asked& asked, const group::FetchedOffset& offset) {
  return {.partition_index = offset.at.partition,
          .committed_offset = offset.offset,
          .committed_leader_epoch = offset.is_followed && !asked.wants_followed
                                        ? std::max(offset.leader_epoch, -1)
                                        : offset.leader_epoch,
          .metadata = visible_metadata(asked, offset),
          .error_code = offset.error,
          .moldau_is_followed = asked.wants_followed && offset.is_followed,
          .moldau_repeat_end = visible_repeat_end(asked, offset),
          .moldau_has_commits = asked.wants_followed && offset.has_commits,
          .moldau_repeat_start = asked.wants_followed ? offset.repeat.start : 0};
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
  // aiokafka ignores the group's error, and takes an answer without partitions for missing offsets.
  constexpr std::int16_t kAiokafkaVersionMax = 3;
  const bool is_temporary = error == ErrorCode::kCoordinatorLoadInProgress ||
                            error == ErrorCode::kNotCoordinator ||
                            error == ErrorCode::kCoordinatorNotAvailable;
  const bool repeats_error =
      asked.version < kTopLevelErrorSince || (is_temporary && asked.version <= kAiokafkaVersionMax);
  if (!repeats_error || !asked.request.topics) return;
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

// A failed write makes a coordinator load its groups again, which a read should not cause.
bool can_commit(const Node& node, const std::string& group_id) {
  const auto partition = node.groups->partition_of(group_id);
  const auto image = node.image();
  const meta::Partition* state =
      partition ? image->partition(kOffsetsTopic, partition->index()) : nullptr;
  return state != nullptr &&
         state->isr.size() >= base::min_in_sync(partition->config()->min_insync_replicas,
                                                state->replicas.size(), state->adding.size());
}

struct Pending : std::enable_shared_from_this<Pending> {
  struct Limited {
    Asked asked;
    GroupAnswer answer;
    std::set<client::TopicPartition> needed;
  };

  Pending(Context& context, Reply<wire::OffsetFetchResponse> to)
      : node(context.node),
        reactor(context.reactor),
        caller(nameless_caller(context)),
        reply(std::move(to)) {}

  void ask_coordinators(std::map<std::size_t, Asked> groups);
  base::Duration waited() const { return reactor.executor.now() - began; }

  void check_first_offsets(std::size_t place, Asked asked, GroupAnswer answer,
                           std::vector<FirstOffsetQuery> queries) {
    if (queries.empty()) return on_answer(place, std::move(asked), std::move(answer));
    FirstOffsetQuery query = queries.back();
    auto next = [self = shared_from_this(), place, asked = std::move(asked),
                 answer = std::move(answer), rest = std::move(queries)](FirstOffset first) mutable {
      if (first == FirstOffset::kExpected && !asked.require_stable && rest.back().unknown.empty() &&
          self->waited() >= kFirstOffsetHold)
        first = FirstOffset::kOverdue;
      apply_first_offset(asked, rest.back(), first, std::get<group::FetchedOffsets>(*answer));
      rest.pop_back();
      self->check_first_offsets(place, std::move(asked), std::move(answer), std::move(rest));
    };
    node.links->look_up_first_offset(std::move(query), reactor.executor, std::move(next));
  }

  void on_answer(std::size_t place, Asked asked, GroupAnswer answer) {
    const auto needed = answer ? partitions_to_look_up(*node.image(), asked,
                                                       std::get<group::FetchedOffsets>(*answer))
                               : std::set<client::TopicPartition>();
    if (needed.empty()) {
      put_or_hold(place, std::move(asked), answer);
    } else {
      limited.try_emplace(place, Limited{std::move(asked), std::move(answer), needed});
    }
    one_done();
  }

  // A coordinator that is loading gives no answer at all, so this error is the link's.
  void put_or_hold(std::size_t place, Asked asked, const GroupAnswer& answer) {
    if (answer && waited() < kOffsetFetchHoldMax &&
        std::get<group::FetchedOffsets>(*answer).error == ErrorCode::kCoordinatorLoadInProgress) {
      held.emplace(place, std::move(asked));
    } else {
      put(asked, answer, response.groups[place]);
    }
  }

  void one_done() {
    if (--missing > 0) return;
    if (limited.empty()) return finish();
    std::set<client::TopicPartition> needed;
    const auto image = node.image();
    for (const auto& [place, group] : limited)
      needed.insert(group.needed.begin(), group.needed.end());
    std::erase_if(needed,
                  [&](const auto& each) { return !image->partition(each.first, each.second); });
    node.promotions->run(reactor, *image, std::move(needed),
                         [self = shared_from_this()](auto& limits) {
                           self->missing = self->limited.size() + 1;
                           for (auto& [place, group] : std::exchange(self->limited, {}))
                             self->on_bounds(place, std::move(group), limits);
                           self->one_done();
                         });
  }

  void on_bounds(std::size_t place, Limited each, const PromotionOffsets& bounds) {
    const bool is_writable = each.asked.can_commit = can_commit(node, each.asked.request.group_id);
    const meta::ImagePtr image = node.image();
    auto [repeats, losses, deleted] = apply_bounds(*image, each.asked, each.needed, bounds,
                                                   std::get<group::FetchedOffsets>(*each.answer));
    for (meta::Loss& loss : losses) node.loss_reports->record(std::move(loss));
    for (const DeletedPosition& position : deleted) node.links->repeats().report(position);
    auto done = [self = shared_from_this(), place,
                 each = std::move(each)](const GroupAnswer& stored) mutable {
      apply_stored_repeats(each.asked, stored, std::get<group::FetchedOffsets>(*each.answer));
      self->put_or_hold(place, std::move(each.asked), each.answer);
      self->one_done();
    };
    if (repeats.partitions.empty()) return done(group::OffsetsCommitted());
    const std::string group_id = repeats.group_id;
    if (!is_writable) return done(std::unexpected(ErrorCode::kNotEnoughReplicas));
    node.groups->ask(group_id, caller, std::move(repeats), std::move(done));
  }

  void finish() {
    if (held.empty()) return reply(reply.version() >= kBatchSince ? response : flattened(response));
    reactor.after(kOffsetFetchRetryPause, [self = shared_from_this()] {
      self->ask_coordinators(std::exchange(self->held, {}));
    });
  }

  Node& node;
  Reactor& reactor;
  const GroupCaller caller;
  const base::Instant began = reactor.executor.now();
  Reply<wire::OffsetFetchResponse> reply;
  wire::OffsetFetchResponse response;
  std::size_t missing = 0;
  // The keys are the groups' places in the response.
  std::map<std::size_t, Limited> limited;  // These need the bounds of their partitions.
  std::map<std::size_t, Asked> held;       // These are asked for again.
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
      auto queries = first_offset_queries(kept, answer);
      all->check_first_offsets(i, std::move(kept), std::move(answer), std::move(queries));
    };
    const std::string group_id = fetch.group_id;
    node.groups->ask(group_id, caller, std::move(fetch), std::move(done));
  }
}

void Pending::ask_coordinators(std::map<std::size_t, Asked> groups) {
  missing = groups.size() + 1;
  const auto image = node.image();
  std::map<std::int32_t, AskedTogether> by_partition;
  while (!groups.empty()) {
    Asked& asked = groups.begin()->second;
    asked.image = image;
    const auto partition = node.groups->partition_of(asked.request.group_id);
    AskedTogether& together = by_partition[partition ? partition->index() : -1];
    together.partition = partition;
    together.groups.insert(groups.extract(groups.begin()));
  }
  for (auto& [index, together] : by_partition) {
    const auto partition = together.partition;
    auto ask = [all = shared_from_this(),
                kept = std::move(together)](EpochCheck::Result result) mutable {
      ask_confirmed(all->node, all->caller, std::move(kept), result, all);
    };
    if (partition == nullptr) {
      ask(EpochCheck::Result::kReplaced);
    } else {
      node.epoch_check->run(reactor, *partition, std::move(ask));
    }
  }
  one_done();
}

}  // namespace

void offset_fetch(Context& context, const wire::OffsetFetchRequest& request,
                  Reply<wire::OffsetFetchResponse> reply) {
  const std::vector<RequestGroup> groups =
      context.version >= kBatchSince ? request.groups : std::vector{only_group(request)};
  auto all = std::make_shared<Pending>(context, std::move(reply));
  all->response.groups.resize(groups.size());
  const group::ReaderId reader = group::reader_id_of(context.caller.user(), context.client_id);
  const auto may_read = [caller = &context.caller](const meta::Topic& topic) {
    return caller->permissions().allows(auth::Operation::kRead, auth::Resource::kTopic, topic.name);
  };
  std::map<std::size_t, Asked> asked;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    all->response.groups[i].group_id = groups[i].group_id;
    asked[i] = {.request = groups[i],
                .version = context.version,
                .require_stable = request.require_stable,
                .wants_followed = request.moldau_wants_followed,
                .is_link = is_link_with_marks(context.use),
                .wants_repeats = context.use.software_name.starts_with("moldau"),
                .reader = reader,
                .may_read = may_read};
  }
  all->ask_coordinators(std::move(asked));
}

}  // namespace broker::api
