#include "broker/link/sync/copied_ends.h"

#include <algorithm>
#include <map>
#include <utility>

#include "broker/link/sync/group_pass.h"
#include "common/admin/requests.h"
#include "common/client/record_calls.h"
#include "common/meta/link_pattern.h"
#include "common/meta/topic_name.h"
#include "common/wire/msg/describe_producers_request.h"
#include "common/wire/msg/describe_producers_response.h"
#include "common/wire/msg/list_transactions_request.h"
#include "common/wire/msg/list_transactions_response.h"

namespace broker {
namespace {

using ProducersByPartition = std::map<client::TopicPartition, std::set<std::int64_t>>;

// A finished transaction counts too, because its marker may be above the high watermark. A topic
// that was a mirror at the source also has producers of another cluster, in another range of IDs.
std::set<std::int64_t> transactional_producers_in(
    const wire::DescribeProducersResponse::PartitionResponse& partition) {
  std::set<std::int64_t> ranges;
  for (const auto& each : partition.active_producers) {
    if (each.current_txn_start_offset >= 0)
      ranges.insert(meta::producer_id_range(each.producer_id));
  }
  std::set<std::int64_t> ids;
  for (const auto& each : partition.active_producers) {
    const bool is_transactional = each.coordinator_epoch >= 0 || each.current_txn_start_offset >= 0;
    if (is_transactional && ranges.contains(meta::producer_id_range(each.producer_id)))
      ids.insert(each.producer_id);
  }
  return ids;
}

// The result lacks the partitions whose leaders do not answer.
io::Task<ProducersByPartition> read_transactional_producers(client::Client& source,
                                                            std::vector<OffsetQuestion> asked) {
  std::map<std::int32_t, wire::DescribeProducersRequest> requests;
  for (const OffsetQuestion& each : asked) {
    auto& topics = requests[each.leader.leader].topics;
    if (topics.empty() || topics.back().name != each.partition.first)
      topics.push_back({.name = each.partition.first});
    topics.back().partition_indexes.push_back(each.partition.second);
  }
  std::vector<admin::Message> messages;
  messages.reserve(requests.size());
  for (auto& [leader, request] : requests)
    messages.push_back(admin::message(client::Target::broker_id(leader), std::move(request)));
  const auto arrivals =
      co_await admin::send_all(source, std::move(messages), source.now() + kSourceSilentAfter);
  ProducersByPartition producers;
  for (const admin::Arrival& arrival : arrivals) {
    const auto response = admin::decode<wire::DescribeProducersResponse>(arrival);
    if (!response) continue;
    for (const auto& topic : response->topics) {
      if (meta::why_bad_topic_name(topic.name)) continue;
      for (const auto& partition : topic.partitions) {
        if (auto ids = transactional_producers_in(partition); !ids.empty())
          producers[{topic.name, partition.partition_index}] = std::move(ids);
      }
    }
  }
  co_return producers;
}

// Returns the partitions of `asked` that have the markers of all committed transactions. A source
// hides the transactional IDs that the link's user may not describe, so each must be listed.
io::Task<std::set<client::TopicPartition>> read_settled_partitions(
    client::Client& source, std::vector<std::int32_t> brokers, std::vector<OffsetQuestion> asked) {
  const auto producers = co_await read_transactional_producers(source, std::move(asked));
  std::set<std::int64_t> ids;
  for (const auto& [partition, some] : producers) ids.insert(some.begin(), some.end());
  std::set<client::TopicPartition> settled;
  if (ids.empty()) co_return settled;
  wire::ListTransactionsRequest request;
  request.producer_id_filters.assign(ids.begin(), ids.end());
  std::vector<admin::Message> messages;
  messages.reserve(brokers.size());
  for (const std::int32_t broker : brokers)
    messages.push_back(admin::message(client::Target::broker_id(broker), request));
  const auto arrivals =
      co_await admin::send_all(source, std::move(messages), source.now() + kSourceSilentAfter);
  std::map<std::int64_t, bool> is_committing;
  for (const admin::Arrival& arrival : arrivals) {
    // A coordinator may not know that it was replaced, so its successor must answer too.
    const auto response = admin::decode<wire::ListTransactionsResponse>(arrival);
    if (!response || response->error_code != wire::ErrorCode::kNone) co_return settled;
    for (const auto& each : response->transaction_states)
      is_committing[each.producer_id] |= each.transaction_state == "PrepareCommit";
  }
  const auto is_settled = [&](std::int64_t id) {
    return is_committing.contains(id) && !is_committing.at(id);
  };
  for (const auto& [partition, some] : producers) {
    if (std::ranges::all_of(some, is_settled)) settled.insert(partition);
  }
  co_return settled;
}

ListedTopic::Partition listed_leader(const TopicListing& listing,
                                     const client::TopicPartition& partition) {
  return listing.find(partition.first)->partitions.at(static_cast<std::size_t>(partition.second));
}

bool may_hold_offsets(const meta::Link& link, const meta::Image& image, const ListedTopic& source,
                      bool is_skipped) {
  if (source.error == wire::ErrorCode::kUnknownTopicOrPartition ||
      meta::matches_any(link.excluded_topics, source.name)) {
    return false;
  }
  const meta::Topic* here = image.topic(source.name);
  if (is_topic_of(link, here)) {
    // After a migration, the link's user may lose its permissions on the old topic.
    if (is_denied(source.error)) return here->mirror->state != meta::MirrorState::kPromoted;
    return source.error != wire::ErrorCode::kNone || is_same_topic(*here->mirror, source.id);
  }
  // A topic that the link names in full is also skipped until the source has created it.
  if (is_skipped && (here != nullptr || std::ranges::count(link.topics, source.name) == 0))
    return false;
  if (here != nullptr) return link.reverse && meta::follows_topic(link, source.name);
  return plan_topic(link, image, source, {}).action == TopicPlan::Action::kCreate;
}

}  // namespace

io::Task<client::Try<CopyBarrier::Copies>> CopiedEnds::read(meta::Link link,
                                                            std::set<std::string> skipped) {
  const auto listing = co_await list_source(link);
  if (!listing) co_return std::unexpected(listing.error());
  const meta::ImagePtr image = host_.image_for(link);
  if (image == nullptr) co_return std::unexpected(client::cancelled());
  CopyBarrier::Copies copies;
  std::vector<OffsetQuestion> questions;
  for (const ListedTopic& topic : listing->topics) {
    if (!may_hold_offsets(link, *image, topic, skipped.contains(topic.name))) continue;
    copies.try_emplace({topic.name, 0});
    if (topic.error == wire::ErrorCode::kNone)
      ask_each_partition(topic, client::kLatest, questions);
  }
  co_await read_source(*listing, std::move(questions), copies);
  co_await read_here(std::move(link), *listing, copies);
  co_return copies;
}

// Only a request by name tells a deleted topic from one that the source hides.
io::Task<client::Try<TopicListing>> CopiedEnds::list_source(meta::Link link) {
  auto listing = co_await read_newest_topics(host_.source());
  const meta::ImagePtr image = host_.image_for(link);
  if (!listing || image == nullptr) co_return listing;
  std::vector<std::string> missing;
  for (const auto& [name, topic] : image->topics()) {
    if (is_topic_of(link, topic.get()) && listing->find(name) == nullptr) missing.push_back(name);
  }
  if (missing.empty()) co_return listing;
  auto named = co_await read_topics(host_.source(), std::move(missing));
  if (!named) co_return named;
  std::erase_if(named->topics,
                [&](const auto& each) { return listing->find(each.name) != nullptr; });
  listing->topics.insert(listing->topics.end(), named->topics.begin(), named->topics.end());
  std::ranges::sort(listing->topics, {}, &ListedTopic::name);
  co_return listing;
}

// The ends are read last, so that they include the markers that the other answers vouch for.
io::Task<void> CopiedEnds::read_source(const TopicListing& listing,
                                       std::vector<OffsetQuestion> questions,
                                       CopyBarrier::Copies& copies) {
  const OffsetAnswers stable = co_await read_stable_offsets(host_.source(), questions);
  for (const OffsetQuestion& each : questions) copies.try_emplace(each.partition);
  std::erase_if(questions, [&](const auto& each) { return !stable.at(each.partition); });
  std::vector<OffsetQuestion> lasting;
  for (const OffsetQuestion& each : questions) {
    const auto before = open_from_.find(each.partition);
    if (before != open_from_.end() && before->second == *stable.at(each.partition))
      lasting.push_back(each);
  }
  const auto settled =
      co_await read_settled_partitions(host_.source(), listing.brokers, std::move(lasting));
  const OffsetAnswers ends = co_await read_offsets(host_.source(), std::move(questions));
  open_from_.clear();
  for (const auto& [partition, end] : ends) {
    if (!end) continue;
    const bool is_open = *stable.at(partition) < *end;
    if (is_open) open_from_[partition] = *stable.at(partition);
    copies.at(partition).source = {*end, is_open && !settled.contains(partition)};
  }
}

io::Task<void> CopiedEnds::read_here(meta::Link link, const TopicListing& listing,
                                     CopyBarrier::Copies& copies) {
  const meta::ImagePtr image = host_.image_for(link);
  if (image == nullptr) co_return;
  std::set<client::TopicPartition> partitions;
  for (auto& [partition, copy] : copies) {
    const meta::Topic* topic = image->topic(partition.first);
    if (!is_topic_of(link, topic) || !copy.source.offset) continue;
    copy.is_final = !topic->is_mirror();
    if (std::cmp_less(partition.second, topic->mirror->first_offsets.size())) {
      partitions.insert(partition);
    } else {
      copy.end = 0;
    }
  }
  client::FirstError errors;  // The barrier names a partition whose end is missing.
  auto limits = co_await read_offset_limits(host_.local(), image, std::move(partitions), &errors);
  co_await limit_to_shared_records(host_, image, &listing, &limits, &errors);
  std::vector<OffsetQuestion> mirrors;
  for (const auto& [partition, limit] : limits) {
    copies.at(partition).end = limit.end;
    // A promotion writes markers of its own.
    if (!limit.is_final) mirrors.push_back(question_here(*image, partition, client::kLatest));
  }
  const OffsetAnswers stable = co_await read_stable_offsets(host_.local(), std::move(mirrors));
  for (const auto& [partition, end] : stable) copies.at(partition).stable_end = end.value_or(0);
  co_await doubt_deleted_promotions(image, listing, copies);
  co_await pass_aborted_tails(listing, copies);
}

// The end of an epoch is never below the log's start, so a promotion there may have been earlier.
// Unless its offset is stored, any record that the source still has may then be one that was never
// copied.
io::Task<void> CopiedEnds::doubt_deleted_promotions(meta::ImagePtr image,
                                                    const TopicListing& listing,
                                                    CopyBarrier::Copies& copies) {
  std::vector<OffsetQuestion> ours;
  for (const auto& [partition, copy] : copies) {
    if (copy.is_final && copy.end > 0)
      ours.push_back(question_here(*image, partition, client::kEarliest));
  }
  std::vector<OffsetQuestion> theirs;
  const OffsetAnswers own_starts = co_await read_offsets(host_.local(), std::move(ours));
  for (const auto& [partition, start] : own_starts) {
    if (!start) {
      copies.at(partition).end.reset();
    } else if (*start >= copies.at(partition).end) {
      const auto stored = image->topic(partition.first)->mirror->promotion_offset(partition.second);
      if (stored) copies.at(partition).end = std::min(*stored, *start);
      if (!stored)
        theirs.push_back({partition, listed_leader(listing, partition), client::kEarliest});
    }
  }
  const OffsetAnswers starts = co_await read_offsets(host_.source(), std::move(theirs));
  for (const auto& [partition, start] : starts) {
    CopyBarrier::Copy& copy = copies.at(partition);
    copy.may_have_had_more = start && *start < copy.end;
    if (copy.may_have_had_more) copy.end = *start;
    if (!start) copy.end.reset();
  }
}

// A transaction that was open at a promotion leaves at least its abort marker at the source.
io::Task<void> CopiedEnds::pass_aborted_tails(const TopicListing& listing,
                                              CopyBarrier::Copies& copies) {
  constexpr std::int32_t kFetchBytesMax = 1 << 20;
  std::erase_if(tails_, [&](const auto& each) { return !copies.contains(each.first); });
  client::Client& source = host_.source();
  const base::Instant until = source.now() + kSourceSilentAfter;
  for (auto& [partition, copy] : copies) {
    if (!copy.is_final || !copy.end || copy.end >= copy.source.offset) continue;
    AbortedTail& tail = tails_[partition];
    if (tail.start != *copy.end) tail = {*copy.end, *copy.end};
    const bool is_open = open_from_.contains(partition) && open_from_.at(partition) <= tail.end;
    if (!tail.is_final && !is_open && tail.end < copy.source.offset && source.now() < until) {
      const auto& [topic, index] = partition;
      const base::Uuid id = listing.find(topic)->id;
      const ListedTopic::Partition leader = listed_leader(listing, partition);
      client::FetchCall call{.request = {.max_bytes = kFetchBytesMax, .isolation_level = 1}};
      call.add(topic, id,
               {.partition = index,
                .current_leader_epoch = leader.leader_epoch,
                .fetch_offset = tail.end,
                .partition_max_bytes = kFetchBytesMax});
      const auto reply = co_await source.try_call<wire::FetchResponse>(
          client::Target::broker_id(leader.leader), std::move(call.request),
          source.now() + kSourceSilentAfter, call.versions);
      if (const auto* answer =
              reply ? client::answers_in(reply->body).find(topic, id, index) : nullptr)
        tail.extend(*answer);
    }
    copy.end = tail.end;
  }
}

}  // namespace broker
