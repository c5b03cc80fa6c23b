// The members of a group of any type, by member ID and by the instance ID of static members
// (KIP-345). `MemberType` has the fields `id` and `instance_id`.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/group/group.h"
#include "common/base/check.h"
#include "common/wire/error_code.h"

namespace broker::group {

template <class MemberType>
class GroupWithMembers : public Group {
 public:
  // Each of these returns null if there is no such member.
  const MemberType* find(std::string_view member_id) const {
    const auto found = members.find(member_id);
    return found == members.end() ? nullptr : &found->second;
  }
  const MemberType* find_static(std::string_view instance_id) const {
    const auto found = static_members.find(instance_id);
    return found == static_members.end() ? nullptr : find(found->second);
  }

  bool has_member(ReaderId reader) const override {
    const auto matches = [&](const auto& client) {
      return member_reader_id_of(client.client_host, client.client_id) == reader;
    };
    return std::ranges::any_of(members, [&](const auto& each) {
      if constexpr (requires { each.second.client_id; })
        return matches(each.second);
      else
        return matches(each.second.metadata);
    });
  }

  // Returns UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID unless the IDs name one current member.
  wire::ErrorCode check_member(std::string_view member_id,
                               const std::optional<std::string>& instance_id) const {
    const MemberType* member = instance_id ? find_static(*instance_id) : find(member_id);
    if (member == nullptr) return wire::ErrorCode::kUnknownMemberId;
    return member->id == member_id ? wire::ErrorCode::kNone : wire::ErrorCode::kFencedInstanceId;
  }

  std::map<std::string, MemberType, std::less<>> members;
  // This maps an instance ID to the ID of the member that has it.
  std::map<std::string, std::string, std::less<>> static_members;

 protected:
  using Group::Group;

  // Call these two after a member is added or changed, and before it is changed or removed.
  void add_instance_id(const MemberType& member) {
    if (member.instance_id) static_members[*member.instance_id] = member.id;
  }
  void remove_instance_id(const MemberType& member) {
    if (!member.instance_id) return;
    // During the replay of a compacted log, a successor may have the instance ID already.
    const auto found = static_members.find(*member.instance_id);
    if (found != static_members.end() && found->second == member.id) static_members.erase(found);
  }

  void check_membership() const {
    for (const auto& [member_id, member] : members) {
      CHECK(member.id == member_id);
      if (member.instance_id) CHECK(static_members.contains(*member.instance_id));
    }
    for (const auto& [instance_id, member_id] : static_members) {
      const MemberType* member = find(member_id);
      CHECK(member != nullptr && member->instance_id == instance_id);
    }
  }
};

}  // namespace broker::group
