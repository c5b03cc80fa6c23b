#include "broker/group/classic/classic_group.h"

#include <algorithm>
#include <utility>

#include "broker/group/record_codec.h"
#include "common/base/check.h"
#include "common/base/mutant.h"
#include "common/wire/reader.h"

namespace broker::group {

using wire::ErrorCode;

std::string_view name(GroupState state) {
  switch (state) {
    case GroupState::kEmpty:
      return "Empty";
    case GroupState::kPreparingRebalance:
      return "PreparingRebalance";
    case GroupState::kCompletingRebalance:
      return "CompletingRebalance";
    case GroupState::kStable:
      return "Stable";
  }
  CHECK(false);
}

const Protocol* Member::find_protocol(std::string_view protocol) const {
  for (const Protocol& offered : protocols) {
    if (offered.name == protocol) return &offered;
  }
  return nullptr;
}

Member* ClassicGroup::find_member(std::string_view member_id) {
  auto it = members.find(member_id);
  return it == members.end() ? nullptr : &it->second;
}

base::Duration ClassicGroup::rebalance_timeout() const {
  base::Duration longest{};
  for (const auto& [id_, member] : members) longest = std::max(longest, member.rebalance_timeout);
  return longest;
}

bool ClassicGroup::is_subscribed_to(std::string_view topic) const {
  // Subscriptions that cannot be read may be to anything.
  if (!subscribed_topics) return uses_consumer_protocol();
  return subscribed_topics->contains(topic);
}

bool ClassicGroup::supports(std::string_view type, const std::vector<Protocol>& protocols) const {
  if (is(GroupState::kEmpty)) return !type.empty() && !protocols.empty();
  if (!protocol_type || *protocol_type != type) return false;
  return std::ranges::any_of(protocols, [&](const Protocol& offered) {
    auto it = protocol_counts.find(offered.name);
    return (it == protocol_counts.end() ? 0 : it->second) == members.size();
  });
}

std::string ClassicGroup::select_protocol() const {
  CHECK(!members.empty());
  auto common = [&](const std::string& candidate) {
    return protocol_counts.find(candidate)->second == members.size();
  };
  std::map<std::string_view, std::size_t> votes;
  for (const auto& [id_, member] : members) {
    for (const Protocol& offered : member.protocols) {
      if (!common(offered.name)) continue;
      ++votes[offered.name];
      break;
    }
  }
  const auto leading = members.find(leader ? *leader : members.begin()->first);
  const Member& judge = leading == members.end() ? members.begin()->second : leading->second;
  const Protocol* best = nullptr;
  for (const Protocol& offered : judge.protocols) {
    if (!common(offered.name)) continue;
    if (best == nullptr || votes[offered.name] > votes[best->name]) best = &offered;
  }
  CHECK(best != nullptr);  // every protocol that all support is among the judge's
  return best->name;
}

void ClassicGroup::move_to(GroupState next, base::WallMs wall_ms) {
  previous_state = std::exchange(state, next);
  state_since_ms = wall_ms;
}

void ClassicGroup::set_protocols(Member& member, std::vector<Protocol> protocols) {
  for (const Protocol& offered : member.protocols) {
    auto it = protocol_counts.find(offered.name);
    CHECK(it != protocol_counts.end() && it->second > 0);
    if (--it->second == 0) protocol_counts.erase(it);
  }
  member.protocols = std::move(protocols);
  for (const Protocol& offered : member.protocols) ++protocol_counts[offered.name];
}

void ClassicGroup::add_member(Member member, const std::string& type) {
  CHECK(!members.contains(member.id));
  if (members.empty()) protocol_type = type;
  CHECK(protocol_type == type);
  CHECK(!member.instance_id || !static_members.contains(*member.instance_id));
  add_instance_id(member);
  if (!leader) leader = member.id;
  if (member.awaiting_join) ++awaiting_join_count;
  pending_join.erase(member.id);
  for (const Protocol& offered : member.protocols) ++protocol_counts[offered.name];
  std::string key = member.id;
  members.emplace(std::move(key), std::move(member));
}

void ClassicGroup::remove_member(std::string_view member_id) {
  if (auto pending = pending_join.find(member_id); pending != pending_join.end()) {
    pending_join.erase(pending);
  }
  if (auto pending = pending_sync.find(member_id); pending != pending_sync.end()) {
    pending_sync.erase(pending);
  }
  auto it = members.find(member_id);
  if (it == members.end()) return;
  const bool was_leader = is_leader(member_id);
  Member& member = it->second;
  CHECK(!member.awaiting_join && !member.awaiting_sync);  // answered before
  set_protocols(member, {});
  remove_instance_id(member);
  members.erase(it);
  if (was_leader) {
    leader = members.empty() ? std::nullopt : std::optional(members.begin()->first);
  }
}

Member& ClassicGroup::rename_member(std::string_view old_id, const std::string& new_id) {
  auto node = members.extract(members.find(old_id));
  CHECK(!node.empty());
  Member& member = node.mapped();
  CHECK(member.instance_id && !member.awaiting_join && !member.awaiting_sync);
  if (is_leader(old_id)) leader = new_id;
  if (auto pending = pending_sync.find(old_id); pending != pending_sync.end()) {
    pending_sync.erase(pending);
    pending_sync.insert(new_id);
  }
  member.id = new_id;
  add_instance_id(member);
  node.key() = new_id;
  return members.insert(std::move(node)).position->second;
}

bool ClassicGroup::elect_joined_leader() {
  if (members.empty()) return false;
  const Member* current = leader ? find_member(*leader) : nullptr;
  if (current != nullptr && current->awaiting_join) return true;
  for (const auto& [member_id, member] : members) {
    if (!member.awaiting_join) continue;
    leader = member_id;
    return true;
  }
  return false;
}

void ClassicGroup::refresh_subscribed_topics() {
  subscribed_topics.reset();
  if (!uses_consumer_protocol()) return;
  std::set<std::string, std::less<>> all;
  if (!members.empty() && !protocol) return;
  for (const auto& [id_, member] : members) {
    const Protocol* chosen = member.find_protocol(*protocol);
    if (chosen == nullptr) return;
    auto topics = subscribed_topics_of(chosen->metadata);
    if (!topics) return;
    all.insert(std::make_move_iterator(topics->begin()), std::make_move_iterator(topics->end()));
  }
  subscribed_topics = std::move(all);
}

ErrorCode ClassicGroup::check_commit(const Call& /*call*/, const CommitOffsets& request) const {
  const bool is_admin_or_simple = request.generation < 0;
  if (is_admin_or_simple && is_empty()) return ErrorCode::kNone;
  // While the group has members, only they may commit. Old transactional producers are exempt,
  // because they do not name their member.
  if (is_admin_or_simple && request.member_id.empty() && !request.instance_id) {
    return request.producer ? ErrorCode::kNone : ErrorCode::kUnknownMemberId;
  }
  const ErrorCode error = check_member(request.member_id, request.instance_id);
  if (MUTANT("group-takes-anybodys-commits")) return ErrorCode::kNone;
  if (error != ErrorCode::kNone) return error;
  if (request.generation != generation) return ErrorCode::kIllegalGeneration;
  const bool awaits_assignment = is(GroupState::kCompletingRebalance);
  return awaits_assignment && !request.producer ? ErrorCode::kRebalanceInProgress
                                                : ErrorCode::kNone;
}

ErrorCode ClassicGroup::check_fetch(const FetchOffsets& /*request*/) const {
  return ErrorCode::kNone;
}

// The coordinator can tell what members read only if they are consumers.
ErrorCode ClassicGroup::check_offset_delete() const {
  return is_empty() || uses_consumer_protocol() ? ErrorCode::kNone : ErrorCode::kNonEmptyGroup;
}

std::optional<base::WallMs> ClassicGroup::retention_start(base::WallMs commit_ms) const {
  // A simple consumer shows that it is alive only by committing.
  if (!protocol_type) return commit_ms;
  // The group was reading until its last member left.
  if (is_empty()) return state_since_ms.value_or(commit_ms);
  // The group is still reading, but not the topic of this offset.
  const bool knows_topics = uses_consumer_protocol() && subscribed_topics.has_value();
  if (knows_topics && is(GroupState::kStable)) return commit_ms;
  return std::nullopt;
}

std::vector<Record> ClassicGroup::tombstones() const { return {encode_group_tombstone(id)}; }

void ClassicGroup::cancel_deadlines(Deadlines& deadlines) const {
  deadlines.cancel({.kind = DeadlineKind::kJoin, .group_id = id});
  deadlines.cancel({.kind = DeadlineKind::kSync, .group_id = id});
  for (const std::string& member_id : pending_join) {
    deadlines.cancel({.kind = DeadlineKind::kSession, .group_id = id, .member_id = member_id});
  }
  for (const auto& [member_id, member_] : members) {
    deadlines.cancel({.kind = DeadlineKind::kSession, .group_id = id, .member_id = member_id});
  }
}

void ClassicGroup::check_invariants() const {
  check_membership();
  std::size_t awaiting_join = 0;
  std::size_t static_count = 0;
  for (const auto& [member_id, member] : members) {
    CHECK(!member.protocols.empty());
    CHECK(!member.awaiting_join || is(GroupState::kPreparingRebalance));
    CHECK(!member.awaiting_sync || is(GroupState::kCompletingRebalance));
    CHECK(!pending_join.contains(member_id));
    if (member.awaiting_join) ++awaiting_join;
    if (member.instance_id) ++static_count;
  }
  CHECK(static_members.size() == static_count);
  CHECK(awaiting_join_count == awaiting_join);
  CHECK(!is_empty() || members.empty());
  CHECK(members.empty() || members.contains(leader.value_or("")));
  const bool has_generation = is(GroupState::kStable) || is(GroupState::kCompletingRebalance);
  CHECK(!has_generation || (!members.empty() && protocol));
  for (const std::string& member_id : pending_sync) CHECK(members.contains(member_id));
}

std::optional<std::vector<std::string>> subscribed_topics_of(base::BytesView metadata) {
  // Version 0 is a prefix of all versions.
  wire::Reader reader(metadata);
  const auto version = reader.read_number<std::int16_t>("version");
  const auto count = reader.read_array_count("topics", false, false, 2);
  if (!reader.ok() || version < 0 || !count) return std::nullopt;
  std::vector<std::string> topics;
  topics.reserve(*count);
  for (std::size_t i = 0; i < *count && reader.ok(); ++i) {
    topics.push_back(reader.read_string("topic", false));
  }
  if (!reader.ok()) return std::nullopt;
  return topics;
}

}  // namespace broker::group
