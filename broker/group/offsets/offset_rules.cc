// OffsetCommit 2-10, OffsetFetch 1-10 and OffsetDelete 0, for one group each.
#include "broker/group/offsets/offset_rules.h"

#include <chrono>
#include <set>
#include <utility>

#include "broker/group/limits.h"
#include "broker/group/offsets/conditional_commit.h"
#include "broker/group/partition_of.h"
#include "broker/group/record_codec.h"
#include "common/base/mutant.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

// A transaction may still change what the offset is (KIP-447).
void mark_unstable(const FetchOffsets& request, const GroupOffsets& offsets,
                   FetchedOffset& answer) {
  const bool is_unstable = offsets.unstable.contains(answer.at);
  if (!request.require_stable || !is_unstable || MUTANT("group-answers-unstable-offsets")) return;
  answer = {.at = std::move(answer.at),
            .topic_id = answer.topic_id,
            .error = ErrorCode::kUnstableOffsetCommit};
}

// Which partitions get a record: of those that are named again, the last whose metadata fits.
std::vector<bool> find_last_commits(const OffsetsCommitted& response) {
  const auto& partitions = response.partitions;
  const auto by_value = [](const TopicPartition* a, const TopicPartition* b) { return *a < *b; };
  std::set<const TopicPartition*, decltype(by_value)> seen;
  std::vector<bool> is_last(partitions.size());
  for (std::size_t i = partitions.size(); i-- > 0;) {
    is_last[i] = partitions[i].error == ErrorCode::kNone && seen.insert(&partitions[i].at).second;
  }
  return is_last;
}

OffsetsCommitted answer_for_all(const CommitOffsets& request, ErrorCode error) {
  OffsetsCommitted response;
  for (const auto& partition : request.partitions) {
    response.partitions.push_back({.at = partition.at, .error = error});
  }
  return response;
}

CommittedOffset offset_to_store(const CommitOffsets& request,
                                const CommitOffsets::Partition& partition,
                                const CommittedOffset* stored, base::WallMs wall_ms) {
  const bool had_commits = stored != nullptr && stored->has_commits;
  CommittedOffset value{.offset = partition.offset,
                        .leader_epoch = partition.leader_epoch,
                        .is_followed = partition.is_followed,
                        .has_commits = request.reader ? partition.may_lack_commits : had_commits,
                        .metadata = partition.metadata,
                        .commit_ms = wall_ms,
                        .expire_ms = std::nullopt,
                        .topic_id = partition.topic_id};
  if (request.retention) {
    using std::chrono::milliseconds;
    value.expire_ms =
        wall_ms + std::chrono::duration_cast<milliseconds>(*request.retention).count();
  }
  return value;
}

bool is_conditional(const CommitOffsets& request) {
  return request.generation < 0 && !request.producer &&
         request.member_id.starts_with(kConditionalCommitPrefix);
}

std::vector<TopicPartition> removed_by(const CommitOffsets& request) {
  std::vector<TopicPartition> removed;
  for (const auto& partition : request.partitions) {
    if (partition.offset >= 0 || !is_conditional(request)) return {};
    removed.push_back(partition.at);
  }
  return removed;
}

bool allows_members(const CommitOffsets& request) {
  return request.member_id.starts_with(kBesideMembersPrefix);
}

bool has_expected_offsets(const CommitOffsets& request, const GroupOffsets& offsets) {
  std::string present(allows_members(request) ? kBesideMembersPrefix : kConditionalCommitPrefix);
  for (const auto& partition : request.partitions) {
    if (offsets.unstable.contains(partition.at)) return false;
    const CommittedOffset* value = offsets.find(partition.at, partition.topic_id);
    if (value != nullptr && allows_members(request) && !value->is_followed) return false;
    append_expected_offset(present, value != nullptr ? value->offset : -1);
  }
  return present == request.member_id;
}

// Since version 9 a commit to a group that does not exist is told so.
constexpr std::int16_t kGroupIdNotFoundSince = 9;

}  // namespace

// Each record repeats the group id, so a short request could take tens of MB. Apache Kafka refuses
// every commit of more than 1 MiB by default; here only one with a very long id is refused.
bool OffsetRules::has_too_many_id_bytes(const CommitOffsets& request) {
  constexpr std::size_t kUsualIdBytesMax = 255;
  constexpr std::size_t kRepeatedBytesMax = 1 << 20;
  const std::size_t id_bytes = request.group_id.size();
  return id_bytes > kUsualIdBytesMax && id_bytes * request.partitions.size() > kRepeatedBytesMax;
}

ErrorCode OffsetRules::check_commit(const Call& call, const CommitOffsets& request,
                                    const Group* group) const {
  if (is_conditional(request)) {
    if (!has_expected_offsets(request, store_.of(request.group_id)))
      return ErrorCode::kUnknownMemberId;
    if (group != nullptr) {
      const bool is_open = group->is_empty() || allows_members(request);
      return is_open && group->type() != GroupType::kShare ? ErrorCode::kNone
                                                           : ErrorCode::kUnknownMemberId;
    }
  }
  if (group != nullptr) return group->check_commit(call, request);
  // An administrator or a simple consumer creates the group with its first commit.
  if (request.generation < 0) {
    return groups_.is_full() ? ErrorCode::kCoordinatorNotAvailable : ErrorCode::kNone;
  }
  return call.version >= kGroupIdNotFoundSince ? ErrorCode::kGroupIdNotFound
                                               : ErrorCode::kIllegalGeneration;
}

bool OffsetRules::commit(const Call& call, const CommitOffsets& request, Turn& turn) {
  const auto refuse = [&](ErrorCode error) {
    turn.answer(call.token, answer_for_all(request, error));
    return false;
  };
  Group* group = groups_.find(request.group_id);
  const ErrorCode refusal = check_commit(call, request, group);
  if (refusal != ErrorCode::kNone) return refuse(refusal);
  if (has_too_many_id_bytes(request)) return refuse(ErrorCode::kInvalidCommitOffsetSize);

  if (const auto removed = removed_by(request); group != nullptr && !removed.empty()) {
    remove_followed(*group, removed, turn);
    log_.answer_after(group->last_append, call.token, answer_for_all(request, ErrorCode::kNone),
                      turn);
    return true;
  }

  OffsetsCommitted response;
  for (const auto& partition : request.partitions) {
    const std::size_t mark_size = partition.is_followed ? kLinkMarkBytesMax : 0;
    const bool is_too_large =
        utf16_length(partition.metadata) >
        static_cast<std::size_t>(config_.offset_metadata_bytes_max) + mark_size;
    response.partitions.push_back(
        {.at = partition.at,
         .error = is_too_large ? ErrorCode::kOffsetMetadataTooLarge : ErrorCode::kNone});
  }
  const std::vector<bool> is_last = find_last_commits(response);
  std::vector<Record> records;
  std::vector<OffsetStore::Commit> stored;
  for (std::size_t i = 0; i < is_last.size(); ++i) {
    if (!is_last[i]) continue;
    const auto& partition = request.partitions[i];
    const auto* before = store_.of(request.group_id).find(partition.at, partition.topic_id);
    CommittedOffset value = offset_to_store(request, partition, before, turn.wall_ms);
    value.repeat = repeat_after(request, partition, before);
    records.push_back(encode_offset(request.group_id, partition.at, value));
    stored.emplace_back(partition.at, std::move(value));
  }
  const std::size_t held = store_.of(request.group_id).committed_count;
  if (!log_.fits(records) || held + stored.size() > kOffsetsPerGroupMax) {
    return refuse(ErrorCode::kInvalidCommitOffsetSize);
  }
  if (records.empty()) {
    turn.answer(call.token, std::move(response));
    return true;
  }

  if (group == nullptr) group = &groups_.find_or_create(request.group_id);
  group->logged = true;
  const auto producer_id = request.producer.transform([](const Producer& each) { return each.id; });
  store_.put(request.group_id, producer_id, stored);
  if (request.reader && !request.producer) group->readers.add(*request.reader, call.now, held);
  stats_.offset_commits += records.size();
  log_.append(*group, std::move(records), turn);
  turn.out.append.back().producer = request.producer;
  log_.answer_after(group->last_append, call.token, std::move(response), turn);
  return true;
}

void OffsetRules::fetch(const Call& call, const FetchOffsets& request, Turn& turn) {
  constexpr std::chrono::seconds kLinkPassAgeMax{3};
  Group* group = groups_.find(request.group_id);
  FetchedOffsets response;
  if (group != nullptr) {
    if (request.is_from_link) group->link_read_at = call.now;
    if (request.reader)
      group->readers.add(*request.reader, call.now, store_.of(group->id).committed_count);
    response = {.error = group->check_fetch(request),
                .has_members = !group->is_empty(),
                .is_link_current = group->link_read_at > call.now - kLinkPassAgeMax};
  }
  if (response.error != ErrorCode::kNone) return turn.answer(call.token, std::move(response));
  auto put = [&](std::string_view topic, std::int32_t partition, const CommittedOffset& value) {
    response.partitions.push_back({.at = {.topic = std::string(topic), .partition = partition},
                                   .topic_id = value.topic_id,
                                   .offset = value.offset,
                                   .leader_epoch = value.leader_epoch,
                                   .metadata = value.metadata,
                                   .is_followed = value.is_followed,
                                   .has_commits = value.has_commits,
                                   .repeat = value.repeat});
  };
  const GroupOffsets& offsets = store_.of(request.group_id);
  if (request.all) {
    for (const auto& [topic, partitions] : offsets.committed) {
      for (const auto& [partition, value] : partitions) {
        if (value.is_followed && value.offset < 0) continue;  // Only its repeat is left.
        put(topic, partition, value);
        mark_unstable(request, offsets, response.partitions.back());
      }
    }
  }
  for (const auto& asked : request.partitions) {
    const CommittedOffset* value = offsets.find(asked.at);
    // An offset of a deleted topic that had the same name means nothing here.
    const bool is_other_topic = value != nullptr && !asked.topic_id.is_zero() &&
                                !value->topic_id.is_zero() && asked.topic_id != value->topic_id;
    const bool is_there = value != nullptr && !is_other_topic;
    put(asked.at.topic, asked.at.partition, is_there ? *value : CommittedOffset{});
    mark_unstable(request, offsets, response.partitions.back());
  }
  // Whoever reads must not see what a crash can take back: this is requireStable, too.
  const AppendNumber after = group == nullptr ? log_.last_append() : group->last_append;
  log_.answer_after(after, call.token, std::move(response), turn);
}

void OffsetRules::delete_offsets(const Call& call, const DeleteOffsets& request, Turn& turn) {
  auto refuse = [&](ErrorCode error) {
    turn.answer(call.token, OffsetsDeleted{.error = error, .partitions = {}});
  };
  if (request.group_id.empty()) return refuse(ErrorCode::kInvalidGroupId);
  Group* group = groups_.find(request.group_id);
  if (group == nullptr) return refuse(ErrorCode::kGroupIdNotFound);
  if (const auto error = group->check_offset_delete(); error != ErrorCode::kNone)
    return refuse(error);
  OffsetsDeleted response;
  std::vector<TopicPartition> unused;
  for (const TopicPartition& at : request.partitions) {
    const bool is_in_use = group->is_subscribed_to(at.topic);
    response.partitions.push_back(
        {.at = at, .error = is_in_use ? ErrorCode::kGroupSubscribedToTopic : ErrorCode::kNone});
    if (!is_in_use) unused.push_back(at);
  }
  remove(*group, unused, turn);
  log_.answer_after(group->last_append, call.token, std::move(response), turn);
}

}  // namespace broker::group
