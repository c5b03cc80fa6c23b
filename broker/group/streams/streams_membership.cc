// Members of Streams groups that join, return, leave, miss a deadline or are replayed.
#include <chrono>
#include <limits>
#include <utility>

#include "broker/group/streams/streams_rules.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::group {
namespace {

bool is_assigned_alike(const wire::StreamsGroupMemberMetadataValue& a,
                       const wire::StreamsGroupMemberMetadataValue& b) {
  return a.process_id == b.process_id && a.client_tags == b.client_tags && a.rack_id == b.rack_id &&
         a.topology_epoch == b.topology_epoch;
}

}  // namespace

void StreamsRules::update_member(StreamsGroup& group, StreamsBeat& beat) {
  const auto& request = beat.request;
  const StreamsMember* instance =
      request.instance_id ? group.find_static(*request.instance_id) : nullptr;
  const StreamsMember* before = instance != nullptr ? instance : group.find(request.member_id);
  if (before != nullptr && before->is_away()) take_over(group, *before, beat);

  const StreamsMember* known = group.find(request.member_id);
  auto metadata = beat.updated_metadata(known != nullptr ? &known->metadata : nullptr);
  if (known != nullptr && metadata == known->metadata) return;
  if (known == nullptr || !is_assigned_alike(metadata, known->metadata)) beat.raises_epoch = true;
  // A joining member runs nothing. Its new process may already have some of its tasks in another
  // role, so it gets them back one by one as they are free.
  if (known != nullptr && beat.joins() && metadata.process_id != known->metadata.process_id) {
    StreamsMember emptied = *known;
    emptied.owned.clear();
    emptied.revoking.clear();
    emptied.state = StreamsMemberState::kUnreleased;
    change(group, emptied.id, emptied.current_record(), beat.records);
    schedule_revocation(group, emptied, beat.turn);
  }
  change(group, request.member_id, std::move(metadata), beat.records);
}

// A static member is back, usually with a new member ID. It continues with the tasks of `member`.
void StreamsRules::take_over(StreamsGroup& group, StreamsMember member, StreamsBeat& beat) {
  const std::string& member_id = beat.request.member_id;
  if (member_id != member.id && group.find(member_id) != nullptr) {
    remove_member(group, member_id, beat.records);
  }
  const TaskAssignment share = group.target_for(member.id);
  drop_member(group, member.id, beat.records);
  member.epoch = kJoinEpoch;
  member.previous_epoch = kJoinEpoch;
  change(group, member_id, member.metadata, beat.records);
  change(group, member_id, target_record_of(share), beat.records);
  change(group, member_id, member.current_record(), beat.records);
}

void StreamsRules::leave(StreamsGroup& group, StreamsBeat& beat) {
  const auto& request = beat.request;
  if (request.member_epoch == kStaticLeaveEpoch) {
    // The member keeps its tasks, and its session goes on.
    StreamsMember away = *group.find(request.member_id);
    away.previous_epoch = std::exchange(away.epoch, kStaticLeaveEpoch);
    away.state = StreamsMemberState::kStable;
    away.revoking.clear();
    change(group, away.id, away.current_record(), beat.records);
    schedule_revocation(group, away, beat.turn);
  } else {
    remove_member(group, request.member_id, beat.records);
  }
  log_.append_in_parts(group, std::move(beat.records), beat.turn);
  StreamsHeartbeatAnswer answer;
  answer.response.member_id = request.member_id;
  answer.response.member_epoch = request.member_epoch;
  log_.answer_after(group.last_append, beat.call.token, std::move(answer), beat.turn);
}

// The epoch rises first, so that a crash cannot leave the member's tasks without a new target.
void StreamsRules::remove_member(StreamsGroup& group, const std::string& member_id,
                                 std::vector<Record>& records) {
  auto next = group.metadata_record();
  ++next.epoch;
  change(group, "", std::move(next), records);
  drop_member(group, member_id, records);
}

void StreamsRules::drop_member(StreamsGroup& group, std::string member_id,
                               std::vector<Record>& records) {
  group.cancel_member_deadlines(member_id, deadlines_);
  change(group, member_id, StreamsRecord::Current{}, records);
  change(group, member_id, StreamsRecord::TargetMember{}, records);
  change(group, std::move(member_id), StreamsRecord::MemberMetadata{}, records);
}

// Starts the member's rebalance timeout if it has tasks to give up, and cancels it otherwise.
void StreamsRules::schedule_revocation(const StreamsGroup& group, const StreamsMember& member,
                                       Turn& turn) {
  DeadlineKey key{DeadlineKind::kStreamsRevoke, group.id, member.id};
  if (member.state != StreamsMemberState::kUnrevoked) return deadlines_.cancel(key);
  const base::Duration timeout = std::chrono::milliseconds(member.metadata.rebalance_timeout_ms);
  deadlines_.set(std::move(key), turn.now + (timeout > base::Duration()
                                                 ? timeout
                                                 : config_.streams_sessions.timeout_of(group.id)));
}

void StreamsRules::on_deadline(StreamsGroup& group, const std::string& member_id, Turn& turn) {
  CHECK(group.find(member_id) != nullptr);
  if (MUTANT("streams-keeps-the-dead")) return;
  ++stats_.members_expired;
  std::vector<Record> records;
  remove_member(group, member_id, records);
  log_.append_in_parts(group, std::move(records), turn);
}

void StreamsRules::resume(Turn& turn) {
  groups_.for_each<StreamsGroup>([&](StreamsGroup& group) {
    // Members have a number from the last coordinator, which must not be mistaken for this one's.
    group.endpoints_epoch =
        static_cast<std::int32_t>(turn.wall_ms & std::numeric_limits<std::int32_t>::max());
    for (const auto& [member_id, member] : group.members) {
      deadlines_.set({DeadlineKind::kStreamsSession, group.id, member_id},
                     turn.now + config_.streams_sessions.timeout_of(group.id));
      schedule_revocation(group, member, turn);
    }
  });
}

}  // namespace broker::group
