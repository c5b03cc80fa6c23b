#include "broker/api/groups/copied_offsets.h"

#include <algorithm>
#include <utility>

#include "broker/link/repeat_notices.h"
#include "broker/membership/loss_reports.h"
#include "common/base/level.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

bool is_rewound(const group::FetchedOffset& offset) {
  return offset.is_followed && offset.metadata == kRewoundOffsetMetadata;
}

bool is_provisional(const group::FetchedOffset& offset) {
  return offset.is_followed && offset.metadata.starts_with(kProvisionalOffsetMetadata);
}

// Consumers ask again at both errors. Tools that list all offsets without requiring stable ones get
// the stored one.
void refuse_for_now(const AskedOffsets& asked, group::FetchedOffset& offset,
                    group::FetchedOffsets& fetched) {
  if (asked.require_stable) {
    offset = {
        .at = offset.at, .topic_id = offset.topic_id, .error = ErrorCode::kUnstableOffsetCommit};
  } else if (asked.request.topics) {
    fetched.error = ErrorCode::kCoordinatorLoadInProgress;
  }
}

// With an offset below the log's start, auto.offset.reset could skip the records that are left. The
// consumer no longer notices the deleted ones, so they are reported when it asks for its
// partitions.
void raise_to_log_start(Node& node, const AskedOffsets& asked, const meta::Topic& topic,
                        std::int64_t start, group::FetchedOffset& held) {
  const std::int64_t first = first_copied_offset(topic, held.at.partition);
  // A group that had lost its place before the copy began behaves as it did at the source.
  if (held.offset >= start ||
      (held.leader_epoch != kHeldOffsetEpoch && !is_provisional(held) && held.offset < first))
    return;
  const bool has_lost_nothing = is_provisional(held) && start <= first;
  // The link is still going to raise this one, and a notice protects its consumers meanwhile.
  if (is_provisional(held) && !has_lost_nothing && topic.is_mirror() &&
      asked.image->level() >= base::kLossLevel)
    return;
  held.offset = start;
  held.leader_epoch = -1;
  if (!asked.request.topics || has_lost_nothing) return;
  node.loss_reports->record(
      {.kind = meta::LossKind::kApplication,
       .application = asked.request.group_id,
       .message =
           "The records of " + held.at.topic +
           " at an offset that a link has copied for this group are deleted, so their results may "
           "be missing. The group goes on at the first record that is left. Check its output, and "
           "produce the missing input again. If nobody uses the group, delete it."});
}

// A paused link cannot tell how far the group has come at the source.
bool may_be_outdated(const meta::Image& image, const meta::Topic& topic,
                     const AskedOffsets& asked) {
  const meta::Link* link = topic.is_mirror() ? image.link(topic.mirror->link) : nullptr;
  return link != nullptr && link->paused && asked.request.topics;
}

bool rises_with_log_start(const meta::Image& image, const group::FetchedOffset& offset) {
  return is_rewound(offset) || is_provisional(offset) ||
         may_be_held(image, {offset.at.topic, offset.at.partition}, offset.leader_epoch);
}

// Returns null unless the group has an offset in the partition, and its topic is or was a mirror.
const meta::Topic* mirrored_topic_of(const meta::Image& image, const group::FetchedOffset& offset) {
  const meta::Topic* topic = offset.offset >= 0 ? image.topic(offset.at.topic) : nullptr;
  return topic != nullptr && topic->mirror && image.partition(topic->name, offset.at.partition)
             ? topic
             : nullptr;
}

// Returns whether the link has set the offset back.
bool limit_followed(Node& node, const AskedOffsets& asked, const meta::Image& image,
                    const FollowedBounds& bounds, group::FetchedOffset& each) {
  const std::int64_t limited = each.offset = std::min(each.offset, bounds.promotion);
  if ((!asked.require_stable && !asked.request.topics) || !rises_with_log_start(image, each))
    return false;
  const meta::Topic& topic = *image.topic(each.at.topic);
  raise_to_log_start(node, asked, topic, bounds.log_start, each);
  // An empty mirror may start below its first offset for a moment. See continues_at_log_start().
  if (is_provisional(each) && topic.is_mirror() && image.level() >= base::kLossLevel &&
      each.offset < first_copied_offset(topic, each.at.partition))
    each.offset = 0;
  return is_rewound(each) || is_provisional(each) || each.leader_epoch == kHeldOffsetEpoch ||
         each.offset > limited;
}

// Sarama compares its offset with the log's start itself. Without members, the client may be a
// monitor, for which a provisional offset that the link is about to raise must not cause a loss.
bool may_reset_without_fetch(const AskedOffsets& asked, const group::FetchedOffsets& fetched,
                             const group::FetchedOffset& offset) {
  return fetched.has_members || (!asked.require_stable && !is_provisional(offset));
}

RepeatNotices notices_of(Node& node, const AskedOffsets& asked,
                         const group::FetchedOffsets& fetched) {
  return {*node.loss_reports,
          node.image(),
          {asked.request.group_id, fetched.has_members, asked.client_id},
          node.clock.wall_ms()};
}

}  // namespace

std::string visible_metadata(const AskedOffsets& asked, const group::FetchedOffset& offset) {
  if (asked.wants_followed || (!is_rewound(offset) && !is_provisional(offset)))
    return offset.metadata;
  const std::string own =
      is_rewound(offset) ? "" : offset.metadata.substr(kProvisionalOffsetMetadata.size());
  return asked.is_link ? std::string(kProvisionalOffsetMetadata) + own : own;
}

std::set<client::TopicPartition> partitions_to_look_up(Node& node, const AskedOffsets& asked,
                                                       const group::FetchedOffsets& fetched) {
  std::set<client::TopicPartition> needed;
  if (asked.wants_followed || fetched.error != ErrorCode::kNone) return needed;
  const meta::ImagePtr image = node.image();
  RepeatNotices notices = notices_of(node, asked, fetched);
  for (const group::FetchedOffset& each : fetched.partitions) {
    const meta::Topic* topic = mirrored_topic_of(*image, each);
    if (topic == nullptr) continue;
    const client::TopicPartition at{each.at.topic, each.at.partition};
    const bool is_limited = each.is_followed && (needs_promotion_offset(*image, at) ||
                                                 rises_with_log_start(*image, each) ||
                                                 may_be_outdated(*image, *topic, asked));
    if (is_limited || (asked.request.topics && !each.is_followed && notices.applies_to(*topic)))
      needed.insert(at);
  }
  return needed;
}

void limit_to_promotions(Node& node, const AskedOffsets& asked,
                         const std::set<client::TopicPartition>& looked_up,
                         const PromotionOffsets& limits, group::FetchedOffsets& fetched) {
  const meta::ImagePtr image = node.image();
  RepeatNotices notices = notices_of(node, asked, fetched);
  for (group::FetchedOffset& each : fetched.partitions) {
    const client::TopicPartition at{each.at.topic, each.at.partition};
    if (!looked_up.contains(at)) continue;
    const meta::Topic* topic = mirrored_topic_of(*image, each);
    const auto limit = limits.find(at);
    if (limit == limits.end() || topic == nullptr) {
      if (each.is_followed || !asked.require_stable) refuse_for_now(asked, each, fetched);
      continue;
    }
    const bool is_set_back =
        each.is_followed && (limit_followed(node, asked, *image, limit->second, each) ||
                             may_be_outdated(*image, *topic, asked));
    if (!asked.request.topics || (each.is_followed && !is_set_back)) continue;
    if (!notices.store(*topic, is_set_back)) {
      refuse_for_now(asked, each, fetched);
    } else if (const std::int64_t start = limit->second.log_start;
               may_reset_without_fetch(asked, fetched, each) &&
               notices.passes(*topic, at.second, base::Offset(each.offset), base::Offset(start))) {
      each.offset = start;
      each.leader_epoch = -1;
    }
  }
}

// Tools that watch a group which has not moved do not wait for a provisional offset's replacement.
std::vector<FirstOffsetQuery> first_offset_queries(const AskedOffsets& asked,
                                                   const GroupAnswer& answer) {
  std::vector<FirstOffsetQuery> queries;
  if (!answer || asked.wants_followed || !asked.request.topics) return queries;
  const auto& fetched = std::get<group::FetchedOffsets>(*answer);
  for (const auto& [name, link] : *asked.image->links()) {
    FirstOffsetQuery missing{.image = asked.image, .link = name, .group = asked.request.group_id};
    FirstOffsetQuery unknown = missing;
    FirstOffsetQuery provisional = missing;
    provisional.is_provisional = true;
    for (const group::FetchedOffset& each : fetched.partitions) {
      const client::TopicPartition at{each.at.topic, each.at.partition};
      if (each.offset < 0 && each.error == ErrorCode::kNone) missing.add(at);
      if (is_provisional(each) && fetched.has_members) provisional.add(at);
    }
    provisional.unknown.clear();
    unknown.unknown.swap(missing.unknown);  // These have no first record at which to start.
    for (FirstOffsetQuery* each : {&missing, &unknown, &provisional}) {
      if (!each->is_empty()) queries.push_back(std::move(*each));
    }
  }
  return queries;
}

void apply_first_offset(const AskedOffsets& asked, const FirstOffsetQuery& query, FirstOffset first,
                        group::FetchedOffsets& fetched) {
  for (group::FetchedOffset& each : fetched.partitions) {
    const client::TopicPartition at{each.at.topic, each.at.partition};
    if (!query.mirrored.contains(at) && !query.unknown.contains(at)) continue;
    if (first == FirstOffset::kExpected) {
      refuse_for_now(asked, each, fetched);
    } else if (first == FirstOffset::kOverdue && !query.is_provisional) {
      each = {.at = each.at,
              .offset = 0,
              .metadata = std::string(kProvisionalOffsetMetadata),
              .is_followed = true};
    }
  }
}

}  // namespace broker::api
