#include "broker/api/groups/copied_offsets.h"

#include <algorithm>
#include <utility>

#include "broker/link/core/repeated_records.h"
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
  held.offset = start;
  held.leader_epoch = -1;
  // The results of a mirror's deleted records are still going to be copied.
  if (!asked.request.topics || (is_provisional(held) && (topic.is_mirror() || start <= first)))
    return;
  node.loss_reports->record(
      {.kind = meta::LossKind::kApplication,
       .application = asked.request.group_id,
       .message =
           "The records of " + held.at.topic +
           " at an offset that a link has copied for this group are deleted, so their results may "
           "be missing. The group goes on at the first record that is left. Check its output, and "
           "produce the missing input again. If nobody uses the group, delete it."});
}

// Returns whether consumers may get an offset that the link has set back.
bool store_repeat_notice(Node& node, const AskedOffsets& asked, const meta::Topic& topic,
                         bool has_members) {
  const meta::Image& image = *asked.image;
  if (image.level() < base::kLossLevel && has_members)
    node.loss_reports->record(loss_by_unstored_notice(topic, asked.request.group_id));
  const RepeatingReader reader{asked.request.group_id, has_members, asked.client_id};
  const std::vector<meta::Loss> earlier = node.loss_reports->of(topic.id, -1);
  return node.loss_reports->record(repeat_notice(topic, reader, earlier, node.clock.wall_ms())) ||
         image.losses().size() >= meta::kLossesMax;
}

}  // namespace

std::string visible_metadata(const AskedOffsets& asked, const group::FetchedOffset& offset) {
  if (asked.wants_followed || (!is_rewound(offset) && !is_provisional(offset)))
    return offset.metadata;
  const std::string own =
      is_rewound(offset) ? "" : offset.metadata.substr(kProvisionalOffsetMetadata.size());
  return asked.is_link ? std::string(kProvisionalOffsetMetadata) + own : own;
}

bool rises_with_log_start(const meta::Image& image, const group::FetchedOffset& offset) {
  const auto& [topic, index] = offset.at;
  if (image.partition(topic, index) == nullptr || !image.topic(topic)->mirror) return false;
  return is_rewound(offset) || is_provisional(offset) ||
         may_be_held(image, {topic, index}, offset.leader_epoch);
}

void limit_to_promotions(Node& node, const AskedOffsets& asked,
                         const std::set<client::TopicPartition>& looked_up,
                         const PromotionOffsets& limits, group::FetchedOffsets& fetched) {
  if (fetched.error != ErrorCode::kNone) return;
  const meta::ImagePtr image = node.image();
  std::set<base::Uuid> with_notice;
  for (group::FetchedOffset& each : fetched.partitions) {
    const client::TopicPartition partition{each.at.topic, each.at.partition};
    if (!each.is_followed || !looked_up.contains(partition)) continue;
    const auto limit = limits.find(partition);
    if (limit == limits.end()) {
      refuse_for_now(asked, each, fetched);
      continue;
    }
    const std::int64_t limited = each.offset = std::min(each.offset, limit->second.promotion);
    if ((!asked.require_stable && !asked.request.topics) || !rises_with_log_start(*image, each))
      continue;
    const meta::Topic& topic = *image->topic(each.at.topic);
    raise_to_log_start(node, asked, topic, limit->second.log_start, each);
    // An empty mirror may start below its first offset for a moment. See continues_at_log_start().
    if (is_provisional(each) && topic.is_mirror() && image->level() >= base::kLossLevel &&
        each.offset < first_copied_offset(topic, each.at.partition))
      each.offset = 0;
    const bool is_set_back = is_rewound(each) || is_provisional(each) ||
                             each.leader_epoch == kHeldOffsetEpoch || each.offset > limited;
    if (!is_set_back || !asked.request.topics || with_notice.contains(topic.id)) continue;
    if (store_repeat_notice(node, asked, topic, fetched.has_members)) {
      with_notice.insert(topic.id);
    } else {
      refuse_for_now(asked, each, fetched);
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
