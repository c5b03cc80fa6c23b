// The part of OffsetRules that stores and finds repeats.
#include "broker/group/offsets/repeat.h"

#include <map>
#include <utility>

#include "broker/group/limits.h"
#include "broker/group/offsets/offset_rules.h"
#include "broker/group/record_codec.h"
#include "common/base/mutant.h"

namespace broker::group {
namespace {

// The marks of the offsets that a link holds back begin alike (promotion_query.h).
bool has_link_mark(const CommittedOffset& value) { return value.metadata.starts_with("moldau-"); }

}  // namespace

Repeat OffsetRules::repeat_after(const CommitOffsets& request,
                                 const CommitOffsets::Partition& partition,
                                 const CommittedOffset* stored) {
  const Repeat before = stored != nullptr ? stored->repeat : Repeat();
  // OffsetFetch cannot tell every consumer from a monitor, but its first commit does.
  const bool begins = request.reader && stored != nullptr && stored->is_followed &&
                      !partition.is_followed &&
                      (before.end <= stored->offset || !before.is_used()) &&
                      (partition.may_lack_commits || has_link_mark(*stored));
  const std::int64_t end =
      begins ? Repeat::kUnknownEnd : std::max(before.end, partition.repeat_end);
  // A link's commit does not move the consumers that are already running.
  if (!partition.is_followed && (partition.offset >= end || MUTANT("group-forgets-repeats")))
    return {};
  const std::int64_t start =
      begins && stored->offset >= 0 ? std::min(stored->offset, partition.offset) : partition.offset;
  // A producer fetches nothing, so it only shows that the repeat is used.
  return before.with(start, end,
                     request.producer && before.is_used() ? std::nullopt : request.reader);
}

// The source has deleted these offsets, but consumers may be running here. So a used repeat stays
// without its offset.
void OffsetRules::remove_followed(Group& group, std::vector<TopicPartition> partitions,
                                  Turn& turn) {
  std::map<TopicPartition, CommittedOffset> kept;
  for (const TopicPartition& at : partitions) {
    const CommittedOffset* stored = store_.of(group.id).find(at);
    if (stored == nullptr || !stored->repeat.is_used()) continue;
    kept[at] = {.is_followed = true,
                .commit_ms = turn.wall_ms,
                .topic_id = stored->topic_id,
                .repeat = stored->repeat};
  }
  store(group, kept, turn);
  std::erase_if(partitions, [&](const auto& at) { return kept.contains(at); });
  if (!partitions.empty()) remove(group, partitions, turn);
}

void OffsetRules::store(Group& group, const std::map<TopicPartition, CommittedOffset>& values,
                        Turn& turn) {
  if (values.empty()) return;
  std::vector<Record> records;
  records.reserve(values.size());
  for (const auto& [at, value] : values) records.push_back(encode_offset(group.id, at, value));
  group.logged = true;
  std::vector<OffsetStore::Commit> commits(values.begin(), values.end());
  store_.put(group.id, std::nullopt, commits);
  log_.append_in_parts(group, std::move(records), turn);
}

// A missing offset is created only if it has a link's mark, which lets the link replace it.
void OffsetRules::commit_repeats(const Call& call, const CommitOffsets& request, Turn& turn) {
  using wire::ErrorCode;
  const GroupOffsets& offsets = store_.of(request.group_id);
  const Group* known = groups_.find(request.group_id);
  const bool has_room = known != nullptr ? known->type() != GroupType::kShare : !groups_.is_full();
  OffsetsCommitted response;
  std::map<TopicPartition, CommittedOffset> changed;
  for (const auto& each : request.partitions) {
    ErrorCode& error = response.partitions.emplace_back(each.at).error;
    const CommittedOffset* stored = offsets.find(each.at, each.topic_id);
    const bool may_create = each.is_followed && has_room &&
                            each.metadata.size() <= kLinkMarkBytesMax &&
                            offsets.committed_count + changed.size() < kOffsetsPerGroupMax;
    const bool is_unstable = offsets.unstable.contains(each.at);
    // The first client of an offset that is set back needs a record, so it waits for the
    // transaction.
    const bool needs_record = stored == nullptr || (each.is_followed && !stored->repeat.is_used());
    if ((stored == nullptr && !may_create) || (needs_record && is_unstable) ||
        has_too_many_id_bytes(request)) {
      error = ErrorCode::kUnknownMemberId;
      continue;
    }
    CommittedOffset value = stored != nullptr ? *stored : CommittedOffset();
    if (value.offset < 0 && may_create) {
      value = {.offset = each.offset,
               .is_followed = true,
               .metadata = each.metadata,
               .commit_ms = turn.wall_ms,
               .topic_id = each.topic_id,
               .repeat = value.repeat};
    }
    const bool keeps_end = request.reader && each.repeat_end == 0;
    value.repeat = value.repeat.with(each.offset, keeps_end ? value.repeat.end : each.repeat_end,
                                     request.reader);
    if (is_unstable) {
      // A record would win over the open transaction's, so the group's next commit writes this.
      store_.set_repeat(request.group_id, each.at, value.repeat);
    } else if (stored == nullptr || value != *stored) {
      changed[each.at] = std::move(value);
    }
  }
  if (!changed.empty()) store(groups_.find_or_create(request.group_id), changed, turn);
  log_.answer_after(log_.last_append(), call.token, std::move(response), turn);
}

// The ranges of several groups in one partition become one for each match, which bounds the answer.
FoundRepeats OffsetRules::find_repeats(const Call& call, const FindRepeats& request) const {
  constexpr std::size_t kNamedGroupBytesMax = 255;
  std::map<std::pair<TopicPartition, RepeatMatch>, FoundRepeats::Entry> widest;
  const auto add = [&](const FoundRepeats::Entry& range) {
    auto& entry = widest.try_emplace({range.at, range.match}, range).first->second;
    if (std::pair(range.end, entry.start) > std::pair(entry.end, range.start))
      entry.group_id = range.group_id;
    entry.start = std::min(entry.start, range.start);
    entry.end = std::max(entry.end, range.end);
  };
  for (const auto& [group_id, offsets] : store_.groups()) {
    for (const auto& [topic, partitions] : offsets.committed) {
      if (!request.topics->contains(topic)) continue;
      const Group* group = groups_.find(group_id);
      const bool consumes =
          group != nullptr &&
          (group->readers.contains(request.reader, call.now) || group->has_member(request.member));
      const std::string name = group_id.substr(0, kNamedGroupBytesMax);
      for (const auto& [index, value] : partitions) {
        if (consumes && value.offset >= 0)
          add({name, {topic, index}, value.offset, INT64_MAX, RepeatMatch::kOwnPosition});
        const Repeat& repeat = value.repeat;
        if (!repeat.is_used()) continue;
        add({name,
             {topic, index},
             repeat.start,
             repeat.end,
             consumes || repeat.has_reader(request.reader) ? RepeatMatch::kOwnRepeat
                                                           : RepeatMatch::kOtherRepeat});
      }
    }
  }
  FoundRepeats found;
  for (auto& [at, entry] : widest) found.entries.push_back(std::move(entry));
  return found;
}

}  // namespace broker::group
