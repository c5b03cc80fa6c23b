#include "broker/api/groups/copied_offsets.h"

#include <algorithm>
#include <utility>

#include "broker/membership/loss_reports.h"
#include "common/base/mutant.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

bool is_rewound(const group::FetchedOffset& offset) {
  return offset.is_followed && offset.metadata == kRewoundOffsetMetadata;
}

bool is_provisional(const group::FetchedOffset& offset) {
  return offset.is_followed && offset.metadata == kProvisionalOffsetMetadata;
}

// With an offset below the log's start, auto.offset.reset could skip the records that are left. The
// consumer no longer notices the deleted ones, so they are reported when it asks for its
// partitions.
void raise_to_log_start(Node& node, const AskedOffsets& asked, std::int64_t start,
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
  if (!asked.request.topics || is_provisional(held)) return;  // The latter has its own report.
  node.loss_reports->record(
      {.kind = meta::LossKind::kApplication,
       .application = asked.request.group_id,
       .message =
           "The records of " + held.at.topic +
           " at an offset that a link has copied for this group are deleted, so their results may "
           "be missing. The group goes on at the first record that is left. Check its output, and "
           "produce the missing input again. If nobody uses the group, delete it."});
}

void report_provisional_start(Node& node, const AskedOffsets& asked,
                              const group::FetchedOffset& offset) {
  node.loss_reports->record(
      {.kind = meta::LossKind::kApplication,
       .application = asked.request.group_id,
       .message = "The group has started in " + offset.at.topic +
                  " before the link could copy its offset, so it repeats records. If retention "
                  "passes it meanwhile, auto.offset.reset can skip unread ones. Check its output, "
                  "or stop it and move it with `moldau group seek`."});
}

bool is_missing(const group::FetchedOffset& offset) {
  return (offset.offset < 0 && offset.error == ErrorCode::kNone) ||
         (is_provisional(offset) && !MUTANT("link-shows-provisional-offsets"));
}

}  // namespace

bool has_link_metadata(const group::FetchedOffset& offset) {
  return is_rewound(offset) || is_provisional(offset);
}

bool rises_with_log_start(const meta::Image& image, const group::FetchedOffset& offset) {
  const auto& [topic, index] = offset.at;
  if (image.partition(topic, index) == nullptr || !image.topic(topic)->mirror) return false;
  return is_rewound(offset) || is_provisional(offset) ||
         may_be_held(image, {topic, index}, offset.leader_epoch);
}

// An offset whose limit is unknown is refused with an error at which consumers ask again. Tools
// that list all offsets without requiring stable ones get the stored one.
void limit_to_promotions(Node& node, const AskedOffsets& asked,
                         const std::set<client::TopicPartition>& looked_up,
                         const PromotionOffsets& limits, group::FetchedOffsets& fetched) {
  for (group::FetchedOffset& each : fetched.partitions) {
    const client::TopicPartition partition{each.at.topic, each.at.partition};
    if (!each.is_followed || !looked_up.contains(partition)) continue;
    if (const auto limit = limits.find(partition); limit != limits.end()) {
      each.offset = std::min(each.offset, limit->second.promotion);
      if (is_provisional(each) && asked.request.topics) report_provisional_start(node, asked, each);
      if (asked.require_stable || asked.request.topics)
        raise_to_log_start(node, asked, limit->second.log_start, each);
    } else if (asked.require_stable) {
      each = {.at = each.at, .topic_id = each.topic_id, .error = ErrorCode::kUnstableOffsetCommit};
    } else if (asked.request.topics) {
      fetched.error = ErrorCode::kCoordinatorLoadInProgress;
    }
  }
}

std::vector<FirstOffsetQuery> first_offset_queries(const AskedOffsets& asked,
                                                   const GroupAnswer& answer) {
  std::vector<FirstOffsetQuery> queries;
  if (!answer || asked.wants_followed || !asked.request.topics) return queries;
  for (const auto& [name, link] : *asked.image->links()) {
    FirstOffsetQuery query{.image = asked.image, .link = name, .group = asked.request.group_id};
    for (const auto& each : std::get<group::FetchedOffsets>(*answer).partitions) {
      if (is_missing(each)) query.add({each.at.topic, each.at.partition}, is_provisional(each));
    }
    if (!query.is_empty()) queries.push_back(std::move(query));
  }
  return queries;
}

void refuse_missing(const AskedOffsets& asked, group::FetchedOffsets& fetched) {
  if (!asked.require_stable) fetched.error = ErrorCode::kCoordinatorLoadInProgress;
  for (group::FetchedOffset& each : fetched.partitions) {
    if (is_missing(each))
      each = {.at = each.at, .topic_id = each.topic_id, .error = ErrorCode::kUnstableOffsetCommit};
  }
}

}  // namespace broker::api
