#include "broker/group/classic/classic_rules.h"

#include <utility>
#include <vector>

#include "broker/group/record_codec.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::group {

void ClassicRules::resume(Turn& turn) {
  const auto size_max = static_cast<std::size_t>(config_.group_size_max);
  groups_.for_each<ClassicGroup>([&](ClassicGroup& group) {
    // If group.max.size was lowered, the rebalance removes the members that are too many.
    if (group.members.size() > size_max) group.needs_rebalance = true;
    resume(group, turn);
  });
}

// The members were alive when their generation was stored, so each gets one session to return.
void ClassicRules::resume(ClassicGroup& group, Turn& turn) {
  for (const auto& [id_, member] : group.members) touch_session(group, member, turn.now);
  if (std::exchange(group.needs_rebalance, false)) prepare_rebalance(group, turn);
}

void ClassicRules::on_commit(const CommitOffsets& request, Turn& turn) {
  if (request.generation < 0) return;
  auto* group = groups_.find_as<ClassicGroup>(request.group_id);
  if (group == nullptr) return;
  const Member* member = group->find_member(request.member_id);
  if (MUTANT("group-takes-anybodys-commits") && member == nullptr) return;
  CHECK(member != nullptr);
  touch_session(*group, *member, turn.now);
}

void ClassicRules::fail_waiting(ClassicGroup& group, wire::ErrorCode error, Turn& turn) {
  for (auto& [member_id, member] : group.members) {
    answer_join(group, member, join_error(member_id, error), turn);
    answer_sync(member, {.error_code = error}, turn);
  }
}

void ClassicRules::answer_join(ClassicGroup& group, Member& member,
                               wire::JoinGroupResponse response, Turn& turn) {
  if (!member.awaiting_join) return;
  CHECK(group.awaiting_join_count > 0);
  --group.awaiting_join_count;
  turn.answer(*std::exchange(member.awaiting_join, std::nullopt), std::move(response));
}

bool ClassicRules::answer_sync(Member& member, wire::SyncGroupResponse response, Turn& turn) {
  if (!member.awaiting_sync) return false;
  turn.answer(*std::exchange(member.awaiting_sync, std::nullopt), std::move(response));
  return true;
}

bool ClassicRules::fits_saved(const ClassicGroup& group) const {
  return log_.fits(encode_group(group));
}

void ClassicRules::save(ClassicGroup& group, Turn& turn) {
  std::vector<Record> records;
  records.push_back(encode_group(group));
  log_.append(group, std::move(records), turn);
  group.logged = true;
}

// Erases a group that holds nothing and was never in the log.
void ClassicRules::forget_if_unused(const ClassicGroup& group) {
  if (group.is_empty() && !group.logged && !group.has_pending_members()) groups_.erase(group.id);
}

}  // namespace broker::group
