#include "broker/link/core/repeated_records.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

#include "common/base/mutant.h"
#include "common/meta/link_pattern.h"
#include "common/meta/reportable_text.h"
#include "common/meta/tier/bucket.h"

namespace broker {
namespace {

using group::RepeatMatch;

constexpr std::string_view kClientLossPrefix = "client.id=";

// Many applications share these IDs. The Java consumer's default includes its group.
bool is_default_client_id(std::string_view id) {
  constexpr auto kPrefixes = std::to_array<std::string_view>(
      {"rdkafka", "sarama", "kafkajs", "kafka-python-", "aiokafka-", "kgo"});
  return id.empty() ||
         std::ranges::any_of(kPrefixes, [&](auto each) { return id.starts_with(each); });
}

}  // namespace

bool may_have_repeats(const meta::Image& image, const meta::Topic& topic) {
  return topic.mirror || (image.bucket() != nullptr && image.bucket()->restored_ms != 0);
}

bool may_lack_commits(const meta::Image& image, const meta::Topic& topic,
                      const std::string& group) {
  if (!topic.mirror) return false;
  if (!topic.is_mirror()) return topic.mirror->state == meta::MirrorState::kFailedOver;
  const meta::Link* link = image.link(topic.mirror->link);
  return link != nullptr && meta::follows_group(*link, group);
}

bool awaits_first_offsets(const meta::Image& image, const meta::Topic& topic,
                          const std::string& group) {
  if (!topic.mirror || topic.mirror->state == meta::MirrorState::kFailedOver) return false;
  const meta::Link* link = image.link(topic.mirror->link);
  return link != nullptr && link->first_offsets_since != 0 && meta::follows_group(*link, group);
}

std::int64_t first_copied_offset(const meta::Topic& topic, std::int32_t partition) {
  const auto index = static_cast<std::size_t>(partition);
  if (!topic.mirror || topic.mirror->taken_over_ms()) return 0;
  return index < topic.mirror->first_offsets.size() ? topic.mirror->first_offsets[index] : 0;
}

std::int64_t limited_repeat_end(std::int64_t end, const FollowedBounds& bounds) {
  const bool is_deleted = end == INT64_MAX && bounds.promotion <= bounds.log_start;
  return is_deleted ? bounds.log_start - 1 : std::min(end, bounds.promotion);
}

RepeatSearch::RepeatSearch(const meta::Image& image, std::string client_id)
    : client_id_(std::move(client_id)) {
  const meta::Topic* offsets = image.topic(meta::kCoordinatorTopics[0]);
  if (offsets == nullptr) return;
  for (const meta::Partition& each : offsets->partitions) unsearched_[shard_count_++] = each.leader;
}

std::set<base::BrokerId> RepeatSearch::coordinators() const {
  std::set<base::BrokerId> all;
  for (const auto& [shard, leader] : unsearched_) all.insert(leader);
  all.erase(meta::kNoBroker);
  return all;
}

void RepeatSearch::on_response(base::BrokerId coordinator,
                               const wire::ListGroupsResponse& response) {
  const auto& shards = response.moldau_shards;
  // An earlier release ignores the question, and has no repeats.
  if (shards.empty() && response.error_code == wire::ErrorCode::kNone)
    std::erase_if(unsearched_, [&](const auto& each) { return each.second == coordinator; });
  for (std::size_t i = 0; i < shards.size(); ++i) {
    // Groups move between the shards when their number changes.
    if (shards[i].is_searched && shards.size() == shard_count_) unsearched_.erase(i);
    for (const GroupRepeat& each : shards[i].repeats)
      repeats_.emplace(std::pair(each.topic, each.partition), each);
  }
}

std::optional<DeletedPosition> RepeatSearch::decide(const meta::Topic& topic,
                                                    std::int32_t partition, std::int64_t offset,
                                                    const FollowedBounds& bounds) const {
  const auto within = [&](GroupRepeat range) {
    range.end = limited_repeat_end(range.end, bounds);
    return DeletedPosition{topic, std::move(range), offset, bounds.log_start};
  };
  const NamedPartition at{topic.name, partition};
  const GroupRepeat* own = find(at, offset, RepeatMatch::kOwnRepeat);
  if (own != nullptr && within(*own).continues_at_log_start()) return within(*own);
  if (!is_complete()) return std::nullopt;
  const GroupRepeat* other = find(at, offset, RepeatMatch::kOtherRepeat);
  if (other == nullptr || other->end < bounds.log_start || MUTANT("link-resets-unknown-consumers"))
    return own != nullptr ? std::optional(within(*own)) : std::nullopt;
  const GroupRepeat* position = find(at, offset, RepeatMatch::kOwnPosition);
  if (position != nullptr &&
      (!is_default_client_id(client_id_) || (offset == position->start && offset != other->start)))
    return within(*position);
  DeletedPosition of_unknown_group = within(*other);
  of_unknown_group.repeat.group_id = std::string(kClientLossPrefix) + client_id_;
  return of_unknown_group;
}

const GroupRepeat* RepeatSearch::find(const NamedPartition& partition, std::int64_t offset,
                                      RepeatMatch match) const {
  const GroupRepeat* longest = nullptr;
  for (auto [at, last] = repeats_.equal_range(partition); at != last; ++at) {
    const GroupRepeat& each = at->second;
    if (RepeatMatch(each.match) == match && each.start <= offset &&
        each.end > (longest != nullptr ? longest->end : offset))
      longest = &each;
  }
  return longest;
}

bool DeletedPosition::continues_at_log_start() const {
  return RepeatMatch(repeat.match) != RepeatMatch::kOwnPosition && log_start <= repeat.end &&
         !MUTANT("link-resets-repeating-consumers");
}

// Retention may pass a slow consumer again and again, which must not fill the metadata.
std::optional<meta::Loss> DeletedPosition::new_loss(const meta::Image& image,
                                                    std::span<const meta::Loss> unrecorded) const {
  constexpr std::size_t kNamesPerTopicMax = 16;
  const meta::Loss loss{
      .kind = meta::LossKind::kRepeated,
      .topic = topic.name,
      .topic_id = topic.id,
      .partition = repeat.partition,
      .start = base::Offset(std::max(offset, first_copied_offset(topic, repeat.partition))),
      .end = base::Offset(log_start),
      .application = repeat.group_id,
      .message = continues_at_log_start()
                     ? "These records, and perhaps others of the topic, were deleted while the "
                       "application may have been repeating them. It goes on at the first record "
                       "that is left, as do other consumers with its client ID. Check that the "
                       "results of these records exist."
                     : "These records, and perhaps others of the topic, were deleted before the "
                       "application had committed them, so it has lost its place. Consumers with "
                       "its client ID follow their auto.offset.reset. Check where they are."};
  std::set<std::string_view> named;
  // One parallel job has many client IDs, which must leave room for the groups.
  const bool is_of_client = loss.application.starts_with(kClientLossPrefix);
  const auto see = [&](const meta::Loss& each) {
    if (!each.is_acknowledged && each.topic_id == topic.id && each.message == loss.message &&
        each.application.starts_with(kClientLossPrefix) == is_of_client)
      named.insert(each.application);
  };
  for (const auto& [id, each] : image.losses()) see(*each);
  std::ranges::for_each(unrecorded, see);
  if (loss.start >= loss.end || named.size() >= kNamesPerTopicMax ||
      named.contains(meta::reportable_text(loss.application, meta::kLossTextBytesMax)))
    return std::nullopt;
  return loss;
}

}  // namespace broker
