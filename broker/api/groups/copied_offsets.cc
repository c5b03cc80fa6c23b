#include "broker/api/groups/copied_offsets.h"

#include <algorithm>
#include <utility>

#include "common/base/mutant.h"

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

// Any admin client may pass the offset to a consumer, as Flink's does. Moldau's own tools do not.
bool may_start_consumer(const AskedOffsets& asked) {
  return asked.request.topics || !asked.wants_repeats;
}

// A provisional offset passes the records that were never copied, and no client gets a lower one
// afterwards. The link may replace it with one of those records, and then reports a loss itself.
void pass_uncopied_records(const meta::Topic& topic, std::int64_t start,
                           group::FetchedOffset& offset) {
  const std::int64_t first = first_copied_offset(topic, offset.at.partition);
  const group::Repeat& repeat = offset.repeat;
  std::int64_t least = repeat.is_used() && repeat.end > first ? first : 0;
  if (is_provisional(offset))
    least = std::max(std::min(least, repeat.start), start <= first ? start : 0);
  if (offset.offset >= least) return;
  offset.offset = least;
  offset.leader_epoch = -1;
}

// With an offset below the log's start, auto.offset.reset could skip the records that are left. The
// consumer no longer notices the deleted ones, so they are reported.
void raise_to_log_start(const AskedOffsets& asked, const meta::Topic& topic, std::int64_t start,
                        group::FetchedOffset& held, std::vector<meta::Loss>& losses) {
  const std::int64_t first = first_copied_offset(topic, held.at.partition);
  // A group that had lost its place before the copy began behaves as it did at the source.
  if (held.offset >= start ||
      (held.leader_epoch != kHeldOffsetEpoch && !is_provisional(held) && held.offset < first))
    return;
  // The link is still going to raise this one, and a repeat protects its consumers meanwhile.
  if (is_provisional(held) && topic.is_mirror()) return;
  held.offset = start;
  held.leader_epoch = -1;
  if (!may_start_consumer(asked) || (!asked.request.topics && topic.is_mirror())) return;
  losses.push_back(
      {.kind = meta::LossKind::kApplication,
       .application = asked.request.group_id,
       .message =
           "The records of " + held.at.topic +
           " at an offset that a link has copied for this group are deleted, so their results may "
           "be missing. The group goes on at the first record that is left. Check its output, and "
           "produce the missing input again. If nobody uses the group, delete it."});
}

bool may_consume(const AskedOffsets& asked, const meta::Topic& topic) {
  return asked.request.topics && asked.may_read(topic);
}

// A monitor should cause no write while the link is healthy.
bool may_be_outdated(const meta::Image& image, const meta::Topic& topic, const AskedOffsets& asked,
                     const group::FetchedOffsets& fetched) {
  return topic.is_mirror() && may_start_consumer(asked) &&
         may_lack_commits(image, topic, asked.request.group_id) &&
         ((fetched.has_members && may_consume(asked, topic)) || !fetched.is_link_current ||
          image.link(topic.mirror->link)->paused);
}

bool is_marked_as_earlier(const group::FetchedOffset& offset) {
  return is_rewound(offset) || is_provisional(offset) ||
         (offset.is_followed && offset.leader_epoch == kHeldOffsetEpoch);
}

bool rises_with_log_start(const meta::Image& image, const group::FetchedOffset& offset) {
  return is_rewound(offset) || is_provisional(offset) ||
         may_be_held(image, {offset.at.topic, offset.at.partition}, offset.leader_epoch);
}

bool needs_bounds(const meta::Image& image, const group::FetchedOffset& offset) {
  return offset.is_followed &&
         (rises_with_log_start(image, offset) ||
          needs_promotion_offset(image, {offset.at.topic, offset.at.partition}));
}

// Returns null unless the group has an offset in the partition, and may have been set back there.
const meta::Topic* copied_topic_of(const meta::Image& image, const group::FetchedOffset& offset) {
  const meta::Topic* topic = offset.offset >= 0 ? image.topic(offset.at.topic) : nullptr;
  return topic != nullptr && may_have_repeats(image, *topic) &&
                 image.partition(topic->name, offset.at.partition)
             ? topic
             : nullptr;
}

// Returns whether the offset may be below the group's at the source.
bool limit_followed(const AskedOffsets& asked, const meta::Image& image,
                    const FollowedBounds& bounds, group::FetchedOffset& each,
                    std::vector<meta::Loss>& losses) {
  const meta::Topic& topic = *image.topic(each.at.topic);
  pass_uncopied_records(topic, bounds.log_start, each);
  each.offset = std::min(each.offset, bounds.promotion);
  if (!rises_with_log_start(image, each)) return false;
  const bool is_set_back =
      is_marked_as_earlier(each) ||
      each.offset >= std::min(bounds.log_start, first_copied_offset(topic, each.at.partition));
  // While the link can still raise the offset, a listing shows the stored one.
  if (!asked.require_stable && !asked.request.topics &&
      (!may_start_consumer(asked) || topic.is_mirror()))
    return is_set_back && may_start_consumer(asked);
  raise_to_log_start(asked, topic, bounds.log_start, each, losses);
  return is_set_back;
}

// Gives the offset's repeat this end and this client, and adds it to `repeats` if that changes it.
void extend_repeat(const AskedOffsets& asked, const meta::Topic& topic, std::int64_t end,
                   group::FetchedOffset& each, group::CommitOffsets& repeats) {
  const group::Repeat stored =
      std::exchange(each.repeat, each.repeat.with(each.offset, end, asked.reader));
  if (each.repeat == stored) return;
  const bool is_covered = stored.is_used() && stored.start <= each.offset && end <= stored.end;
  if (is_covered && !asked.can_commit && !may_consume(asked, topic)) return;
  // The metadata is used only for an overdue offset, which is not stored yet. An unchanged end is
  // left out, because another request may have changed it meanwhile.
  repeats.partitions.push_back({.at = each.at,
                                .topic_id = topic.id,
                                .offset = each.offset,
                                .metadata = std::string(kProvisionalOffsetMetadata),
                                .is_followed = is_marked_as_earlier(each),
                                .repeat_end = end == stored.end ? 0 : end});
}

// Sarama compares its offset with the log's start itself. Without members, the client may be a
// monitor, for which an offset that the link is about to raise must not cause a loss.
bool may_reset_without_fetch(const AskedOffsets& asked, const group::FetchedOffsets& fetched,
                             const group::FetchedOffset& offset) {
  return fetched.has_members || (!asked.require_stable && !offset.is_followed);
}

DeletedPosition continue_repeat(const AskedOffsets& asked, const meta::Topic& topic,
                                std::int64_t start, group::FetchedOffset& each) {
  const GroupRepeat repeat{asked.request.group_id, topic.name, each.at.partition, each.offset,
                           each.repeat.end};
  DeletedPosition position{topic, repeat, each.offset, start};
  if (position.continues_at_log_start()) {
    each.offset = start;
    each.leader_epoch = -1;
  }
  return position;
}

}  // namespace

std::string visible_metadata(const AskedOffsets& asked, const group::FetchedOffset& offset) {
  if (asked.wants_followed || (!is_rewound(offset) && !is_provisional(offset)))
    return offset.metadata;
  const std::string own =
      is_rewound(offset) ? "" : offset.metadata.substr(kProvisionalOffsetMetadata.size());
  return asked.is_link ? std::string(kProvisionalOffsetMetadata) + own : own;
}

std::int64_t visible_repeat_end(const AskedOffsets& asked, const group::FetchedOffset& offset) {
  if (asked.wants_followed) return offset.repeat.end;
  if (!asked.wants_repeats) return 0;
  if (is_marked_as_earlier(offset)) return group::Repeat::kUnknownEnd;
  // A consumer passes given-up records here, and must not be reset at them in another cluster.
  const meta::Topic* topic = asked.image->topic(offset.at.topic);
  std::int64_t end = offset.repeat.end;
  if (topic != nullptr && offset.offset >= 0 && !MUTANT("link-resets-at-lost-records")) {
    end = std::max(end,
                   meta::given_up_end(meta::losses_of(*asked.image, topic->id, offset.at.partition),
                                      base::Offset(offset.offset), /*counts_not_restored=*/true)
                       .value());
  }
  return offset.offset < end ? end : 0;
}

std::set<client::TopicPartition> partitions_to_look_up(const meta::Image& image,
                                                       const AskedOffsets& asked,
                                                       const group::FetchedOffsets& fetched) {
  std::set<client::TopicPartition> needed;
  if (asked.wants_followed || fetched.error != ErrorCode::kNone) return needed;
  for (const group::FetchedOffset& each : fetched.partitions) {
    const meta::Topic* topic = copied_topic_of(image, each);
    if (topic == nullptr) continue;
    const client::TopicPartition at{each.at.topic, each.at.partition};
    const bool lacks_end = each.repeat.end == group::Repeat::kUnknownEnd && !topic->is_mirror();
    if (needs_bounds(image, each) || lacks_end ||
        (may_start_consumer(asked) && each.offset < each.repeat.end) ||
        (each.is_followed && may_be_outdated(image, *topic, asked, fetched)))
      needed.insert(at);
  }
  return needed;
}

OffsetFetchEffects apply_bounds(const meta::Image& image, const AskedOffsets& asked,
                                const std::set<client::TopicPartition>& looked_up,
                                const PromotionOffsets& bounds, group::FetchedOffsets& fetched) {
  OffsetFetchEffects effects{.repeats = {.group_id = asked.request.group_id,
                                         .member_id = std::string(group::kRepeatCommitId),
                                         .reader = asked.reader}};
  for (group::FetchedOffset& each : fetched.partitions) {
    const client::TopicPartition at{each.at.topic, each.at.partition};
    if (!looked_up.contains(at)) continue;
    const meta::Topic* topic = copied_topic_of(image, each);
    if (topic == nullptr ||
        (!bounds.contains(at) &&
         (needs_bounds(image, each) || (!asked.require_stable && !each.is_followed)))) {
      refuse_for_now(asked, each, fetched);
      if (topic == nullptr || asked.require_stable || asked.request.topics) continue;
    }
    const FollowedBounds known = bounds.contains(at) ? bounds.at(at) : FollowedBounds();
    const bool is_set_back =
        each.is_followed &&
        (limit_followed(asked, image, known, each, effects.losses) ||
         (each.offset >= known.log_start && may_be_outdated(image, *topic, asked, fetched)));
    // Only an unknown end makes the link check whether the group had lost its place at the source.
    const FollowedBounds limits =
        awaits_first_offsets(image, *topic, asked.request.group_id) ? FollowedBounds() : known;
    const std::int64_t end =
        std::max(limited_repeat_end(each.repeat.end, limits),
                 is_set_back ? limited_repeat_end(group::Repeat::kUnknownEnd, limits) : 0);
    if (may_start_consumer(asked))
      extend_repeat(asked, *topic, end, each, effects.repeats);
    else
      each.repeat.end = end;
    if (each.offset < std::min(end, known.log_start) && may_consume(asked, *topic) &&
        may_reset_without_fetch(asked, fetched, each))
      effects.deleted.push_back(continue_repeat(asked, *topic, known.log_start, each));
  }
  return effects;
}

void apply_stored_repeats(const AskedOffsets& asked, const GroupAnswer& stored,
                          group::FetchedOffsets& fetched) {
  const auto succeeded = [](const auto& each) { return each.error == ErrorCode::kNone; };
  if (stored &&
      std::ranges::all_of(std::get<group::OffsetsCommitted>(*stored).partitions, succeeded))
    return;
  for (group::FetchedOffset& each : fetched.partitions) {
    if (each.repeat.is_empty()) continue;
    if (!asked.require_stable) fetched.error = ErrorCode::kCoordinatorLoadInProgress;
    refuse_for_now(asked, each, fetched);
  }
}

void describe_committer(const Context& context, group::CommitOffsets& commit) {
  const meta::ImagePtr image = context.node.image();
  for (auto& each : commit.partitions) {
    const meta::Topic* topic = image->topic(each.at.topic);
    if (topic == nullptr || !may_have_repeats(*image, *topic)) continue;
    each.may_lack_commits = may_lack_commits(*image, *topic, commit.group_id);
    if (!commit.reader)
      commit.reader = group::reader_id_of(context.caller.user(), context.client_id);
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
